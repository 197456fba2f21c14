package vault

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"sluice/test/storetest"
)

func TestScopes(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		moved := cardFor(ann, "moved")
		moved.Tenant = "firm"
		entries := w.putContent(Held, letter("s"), moved)
		for _, mailbox := range []string{ann, bea, bob} {
			time.Sleep(oneDay)
			entries = append(entries, w.put(Held, mailbox, mailbox[:3]))
		}
		w.put(Copy, ann, "another shelf")
		many := []string{"firm"}
		for i := range 40 {
			many = append(many, strconv.Itoa(i))
		}
		for _, c := range []struct {
			scope Scope
			want  string
		}{
			{Scope{}, ""}, {OfMailbox("school"), ""}, {OfTenants(), ""}, {OfAddresses(), ""}, {OfBox(""), ""}, {OfMailbox("", ann), ""},
			{OfMailbox("school", "Ann@School.test"), "ann"}, {OfMailbox("school", ann, bea, bob, ann), "bea ann"},
			{OfMailbox("school", append(many[1:], bea)...), "bea"}, {OfBox(entries[2].Box), "bea"},
			{OfAddresses(ann), "ann moved"}, {OfTenants("firm"), "bob moved"}, {OfTenants(many...), "bob moved"}, {OfAll(), "bob bea ann moved"},
		} {
			want := strings.Fields(c.want)
			w.wantList(Held, c.scope, want...)
			var walked, covered []string
			for e, err := range w.Walk(w.ctx, Query{Shelf: Held, Scope: c.scope}) {
				w.wantError(err, nil)
				walked = append(walked, must(w.Load(w.ctx, e)).Card.Subject)
			}
			for _, e := range entries {
				if w.Covers(c.scope, e.ID) {
					covered = append(covered, e.Card.Subject)
				}
			}
			slices.Reverse(want)
			w.want("walked, covered", [][]string{walked, covered}, [][]string{want, want})
		}
	})
}

func TestPagesAreNewestFirst(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		began, want := time.Now(), []string(nil)
		for i := range 40 { // in fours of the same instant
			w.all[i%3].Set(storetest.Down)
			w.put(Held, []string{ann, bea}[i%2], strconv.Itoa(i))
			w.all[i%3].Set(nil)
			want = append([]string{strconv.Itoa(i)}, want...)
			if i%4 == 3 {
				time.Sleep(30 * time.Hour)
			}
		}
		w.a.Set(storetest.Hang)
		for _, limit := range []int{1, 7, 40, 0, -1, 5000} {
			w.want("listed", w.subjects(w.Vault, Query{Shelf: Held, Scope: OfTenants("school"), Limit: limit}), want)
		}
		w.want("next of a full last page", must(w.List(w.ctx, Query{Shelf: Held, Scope: OfAll(), Limit: 40})).Next, "")
		between := Query{Shelf: Held, Scope: anns, Since: began.Add(30 * time.Hour), Until: began.Add(90 * time.Hour)}
		w.want("between", w.subjects(w.Vault, between), []int{10, 8, 6, 4})
		between.Skip = func(e Entry) bool { return e.Time.Equal(between.Since) }
		between.Match = func(e Entry) bool { return e.Card.Subject != "8" }
		w.want("filtered", w.subjects(w.Vault, between), []int{10})

		_, err := w.List(w.ctx, Query{Shelf: Held, Scope: anns, Next: "../x"})
		w.wantError(err, ErrNext)
		w.b.Set(storetest.Down)
		_, err = w.List(w.ctx, between)
		w.wantError(err, ErrTooFew)
	})
}

func TestSearchMatchesAllWords(t *testing.T) {
	w := newWorld(t)
	card := cardFor(ann, "Trip")
	card.Name, card.Text, card.Attachments = "Jörg", "The LIGHTHOUSE in Zu\u0308rich, Seestraße, οδός.", []string{"map.pdf"}
	w.putContent(Copy, letter("s"), card)
	for words, want := range map[string][2]int{ // without the text, and with it
		" ": {1, 1}, "trip JÖRG partner.test": {1, 1}, "lighthouse zürich": {0, 1}, "SEESTRASSE map.pdf ΟΔΌΣ": {0, 1}, "lighthouse bern": {0, 0},
	} {
		for i, inText := range []bool{false, true} {
			w.want(words, len(w.subjects(w.Vault, Query{Shelf: Copy, Scope: anns, Words: words, InText: inText})), want[i])
		}
	}
}

func TestSearchStopsAfterFiveSeconds(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.put(Copy, ann, "needle")
		for range 400 {
			w.put(Copy, ann, "hay")
		}
		for _, s := range w.all {
			s.Set(func(ctx context.Context, op, name string) error {
				if op == "get" {
					return storetest.Slow(time.Second)(ctx, op, name)
				}
				return nil
			})
		}
		began, q := time.Now(), Query{Shelf: Copy, Scope: anns, Words: "needle"}
		page := must(w.List(w.ctx, q))
		w.want("virtual time, found", []any{time.Since(began), len(page.Entries)}, []any{searchTime, 0})
		q.Next = page.Next
		w.want("the rest", w.subjects(w.Vault, q), []string{"needle"})
		w.want("virtual time for 401 cards, 64 at once", time.Since(began), 8*time.Second)
	})
}

func TestSlowListsAreNotRepeatedForEachCard(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		for range 10 {
			w.put(Copy, ann, "s")
		}
		for _, s := range w.all {
			s.Set(func(ctx context.Context, op, name string) error {
				if op == "list" {
					return storetest.Slow(3*time.Second)(ctx, op, name)
				}
				return nil
			})
		}
		page := must(w.List(w.ctx, Query{Shelf: Copy, Scope: anns}))
		w.want("entries", len(page.Entries), 10)
	})
}

// plant puts empty entries into all stores, each with a mark, and returns their ids in order.
func (w *world) plant(shelf Shelf, n int) (ids []string) {
	k := w.ring.Load().keys[0]
	box := shelf.dayPrefix(formatDay(time.Now())) + k.hashTenant("school") + "/" + k.hashAddress(ann)
	for i := range n {
		n, _ := parseName(fmt.Sprintf("%s/000000-%024x-1", box, i))
		for j, s := range w.all {
			if i%3 != j {
				w.wantError(s.Objects.Put(w.ctx, n.path, nil), nil)
				w.wantError(s.Objects.Put(w.ctx, n.path+".later-kind", nil), nil)
			}
		}
		ids = append(ids, n.id())
	}
	return ids
}

func TestWalkHoldsOnePage(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		ids := w.plant(Waiting, 2500)
		for i := 0; i < len(ids); i += 2 {
			w.edit(pathOf(Entry{ID: ids[i]})+".gone-x", func([]byte) []byte { return []byte{} }, w.a, w.c)
		}
		w.c.Set(storetest.Down)
		var got []string
		for e, err := range w.Walk(w.ctx, Query{Shelf: Waiting, Scope: OfAll(), Next: ids[1]}) {
			w.wantError(err, nil)
			if got = append(got, e.ID); len(got) == 1 {
				w.want("lists before the first entry", w.a.Requests("list"), 1)
			}
		}
		w.want("entries, cards read", []int{len(got), w.a.Requests("get")}, []int{1249, 0})
		for i, id := range got {
			w.want("id", id, ids[3+2*i])
		}
	})
}

func TestListGoesOnBeyondItsCandidates(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.put(Held, ann, "oldest")
		time.Sleep(oneDay)
		w.plant(Held, maxCandidates+10)
		w.wantError(w.Reload(Settings{Keys: []string{must(NewKey())}}), nil)
		page := must(w.List(w.ctx, Query{Shelf: Held, Scope: OfAll()}))
		w.want("page", page, Page{KeyMissing: maxCandidates + 11})
	})
}
