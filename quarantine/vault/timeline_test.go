package vault

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sluice/test/smtptest"
	"sluice/test/storetest"
)

// fill holds n entries for 100 mailboxes of school.test, 20 in each second.
func (w *world) fill(n int, subject string) {
	for i := 0; i < n; i += 20 {
		var cards []Card
		for j := range 20 {
			cards = append(cards, cardFor(fmt.Sprintf("u%d@school.test", (i+j)%100), subject))
		}
		w.putContent(Held, letter(subject), cards...)
		time.Sleep(time.Second)
	}
}

// count returns the names and objects that one store is asked for while work runs.
func (w *world) count(work func()) int {
	w.Settle(w.ctx)
	before := w.a.Listed() + w.a.Requests("get")
	work()
	w.Settle(w.ctx)
	return w.a.Listed() + w.a.Requests("get") - before
}

// ids returns those of all pages.
func (w *world) ids(v *Vault, q Query) (ids []string) {
	for {
		page := must(v.List(w.ctx, q))
		for _, e := range page.Entries {
			ids = append(ids, fmt.Sprint(e.ID, e.Sent, e.Card.Subject))
		}
		if q.Next = page.Next; q.Next == "" {
			return ids
		}
	}
}

func TestPageCostsNoMoreAsTheDayFills(t *testing.T) {
	smtptest.Slow(t)
	inWorld(t, func(t *testing.T, w *world) {
		w.put(Held, bob, "a small tenant's")
		costs := map[string][]int{}
		for _, n := range []int{300, 2700} {
			w.fill(n, "offer")
			restarted := w.addPod(Settings{})
			restarted.survey(w.ctx)
			second := must(restarted.List(w.ctx, Query{Shelf: Held, Scope: OfAll(), Limit: 20})).Next
			for what, q := range map[string]Query{
				"all": {Scope: OfAll()}, "a large tenant": {Scope: OfTenants("school")}, "a small tenant": {Scope: OfTenants("firm")},
				"a search": {Scope: OfAll(), Words: "offer"}, "the second page": {Scope: OfAll(), Next: second},
				"until": {Scope: OfAll(), Until: time.Now().Add(-time.Duration(n/40) * time.Second)},
			} {
				q.Shelf, q.Limit = Held, 20
				costs[what] = append(costs[what], w.count(func() {
					if page := must(restarted.List(w.ctx, q)); len(page.Entries) != 20 && what != "a small tenant" {
						t.Errorf("%s: %d entries", what, len(page.Entries))
					}
					restarted.Settle(w.ctx)
				}))
			}
		}
		for what, c := range costs {
			if t.Logf("%s: %d names and objects, and %d at ten times the entries", what, c[0], c[1]); c[1] > 2*c[0] {
				t.Errorf("%s costs more than twice as much", what)
			}
		}
	})
}

// A pod that has made no survey lists whole days, as older versions do.
func TestTimelineGivesTheSamePages(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		began := time.Now()
		w.fill(220, "yesterday")
		time.Sleep(oneDay)
		for i := range 3 {
			w.all[i].Set(storetest.Down)
			w.fill(80, strconv.Itoa(i))
			w.put(Held, bob, "firm")
			w.wantError(w.DeliverOnce(w.ctx, w.put(Held, ann, "released"), discard), nil)
			w.wantError(w.Remove(w.ctx, w.put(Held, ann, "removed")), nil)
			w.Settle(w.ctx)
			w.all[i].Set(nil)
		}
		quick := w.addPod(Settings{})
		quick.survey(w.ctx)
		w.b.Set(storetest.Down)
		for _, q := range []Query{
			{Scope: OfAll(), Limit: 70}, {Scope: OfTenants("firm"), Limit: 1}, {Scope: OfTenants("school"), Words: "re", Limit: 2},
			{Scope: OfAll(), Since: began.Add(5 * time.Second), Until: time.Now().Add(-9 * time.Second), Limit: 33},
			{Scope: OfAll(), Match: func(e Entry) bool { return e.Sent.IsZero() && e.Card.Mailbox == ann }},
		} {
			q.Shelf = Held
			w.want("entries", w.ids(quick, q), w.ids(w.Vault, q))
		}
	})
}

func TestEntriesOfOlderPodsAreFound(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		putAsOlder := func(subject string) {
			n := must(parseID(w.put(Held, ann, subject).ID))
			w.edit(nameInTimeline(n.rank()), func([]byte) []byte { return nil }, w.all...)
			time.Sleep(time.Second)
		}
		newest := func(n int) string {
			var subjects []string
			for _, e := range must(w.List(w.ctx, Query{Shelf: Held, Scope: OfAll(), Limit: n})).Entries {
				subjects = append(subjects, e.Card.Subject)
			}
			return strings.Join(slices.Compact(subjects), ", ")
		}
		w.fill(220, "new")
		putAsOlder("before the upgrade")
		w.want("before a survey", newest(2), "before the upgrade, new")
		w.survey(w.ctx)
		w.fill(20, "newer")
		w.want("after it", newest(22), "newer, before the upgrade, new")
	})
}

func TestCareTendsTheTimeline(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.put(Held, ann, "expires")
		time.Sleep(oneDay)
		stays := nameInTimeline(must(parseID(w.put(Held, ann, "stays").ID)).rank())
		w.put(Copy, ann, "has none")
		w.a.Empty()
		time.Sleep(14 * oneDay)
		w.care()
		for _, s := range w.all {
			w.want("the timeline", s.Names(timelinePrefix), []string{stays})
		}
	})
}

// The stores are so slow that care takes hours.
func TestExpiryIsDoneOnceByAnyNumberOfPods(t *testing.T) {
	smtptest.SlowRaced(t)
	for _, pods := range []int{1, 10} {
		inWorld(t, func(t *testing.T, w *world) {
			perDay := 2000 * pods
			for range 2 {
				for _, id := range w.plant(Held, perDay) {
					w.edit(pathOf(Entry{ID: id})+".later-kind", func([]byte) []byte { return nil }, w.all...)
				}
				time.Sleep(oneDay)
			}
			time.Sleep(13 * oneDay)
			var deletes atomic.Int64
			for _, s := range w.all {
				s.Set(func(ctx context.Context, op, name string) error {
					if op == "delete" && strings.HasPrefix(name, Held.prefix()) {
						deletes.Add(1)
						return storetest.Slow(25*time.Second)(ctx, op, name)
					}
					return nil
				})
			}
			for range pods {
				w.runPod(w.addPod(Settings{}))
			}
			time.Sleep(3 * time.Hour)
			w.want("cares", len(slices.DeleteFunc(w.a.Names(carePrefix), func(n string) bool { return !strings.HasSuffix(n, careBegun) })), 1)
			w.want("deletions", deletes.Load(), 2*perDay) // two stores have each entry
		})
	}
}

func randomName(random *rand.Rand) name {
	hex := func(size int) string { return fmt.Sprintf("%0*x", size, random.IntN(20)) }
	clock := time.Unix(random.Int64N(3)*40_000, 0).UTC().Format("150405")
	n, _ := parseName(Held.dayPrefix("20261215") + hex(hashSize) + "/" + hex(hashSize) + "/" + clock + "-" + hex(idSize) + "-" +
		[]string{"9", "90", "900", "1000"}[random.IntN(4)])
	return n
}

func TestTimelineReversesRanks(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		a, b := randomName(random), randomName(random)
		x, y := nameInTimeline(a.rank()), nameInTimeline(b.rank())
		if back, ok := parseInTimeline(x); !ok || back != a || strings.Compare(x, y) != strings.Compare(b.rank(), a.rank()) {
			t.Fatalf("%s and %s are %s and %s", a.path, b.path, x, y)
		}
	}
}

func FuzzTimeline(f *testing.F) {
	f.Add(nameInTimeline(randomName(rand.New(rand.NewPCG(1, 2))).rank()))
	f.Add(timelinePrefix + "//")
	f.Fuzz(func(t *testing.T, path string) {
		if n, ok := parseInTimeline(path); ok && (n.shelf != Held || nameInTimeline(n.rank()) != path) {
			t.Errorf("%q is taken for %q", path, n.path)
		}
	})
}
