package vault

import (
	"fmt"
	"testing"
	"time"

	"sluice/internal/testkit/smtptest"
	"sluice/internal/testkit/storetest"
)

// putTransaction holds a message for some mailboxes, and returns the query that finds it a moment later.
func (w *world) putTransaction(id string, content []byte, mailboxes ...string) (Query, []Entry) {
	var cards []Card
	for _, mailbox := range mailboxes {
		card := cardFor(mailbox, id)
		card.Tracking = id
		cards = append(cards, card)
	}
	entries := w.putContent(Held, content, cards...)
	time.Sleep(time.Millisecond)
	q := Query{Shelf: Held, Scope: OfAll(), Tracking: id, Since: time.Now().Add(-time.Hour), Until: time.Now(), Limit: 20}
	time.Sleep(2 * time.Millisecond)
	return q, entries
}

func TestOneMessageCostsNoMoreAsTheDayFills(t *testing.T) {
	smtptest.Slow(t)
	inWorld(t, func(t *testing.T, w *world) {
		costs := map[string][]int{}
		for _, n := range []int{400, 1200} {
			w.fill(n/2, "earlier")
			byTracking, entries := w.putTransaction(fmt.Sprint("T", n, ".1"), letter("wanted"), ann, bob)
			w.fill(n/2, "later")
			w.survey(w.ctx)
			for what, c := range map[string]struct {
				q    Query
				want int
			}{
				"a transaction": {byTracking, 2},
				"an id":         {Query{Shelf: Held, Scope: OfAll(), ID: entries[0].ID}, 1},
				"a mistyped id": {Query{Shelf: Held, Scope: OfAll(), ID: entries[0].ID + "0"}, 0},
				"another shelf": {Query{Shelf: Copy, Scope: OfAll(), ID: entries[0].ID}, 0},
				"another scope": {Query{Shelf: Held, Scope: OfTenants("firm"), ID: entries[0].ID}, 0},
			} {
				costs[what] = append(costs[what], w.count(func() { w.want(what, len(w.ids(w.Vault, c.q)), c.want) }))
			}
		}
		for what, cost := range costs {
			if cost[1] > 2*cost[0] {
				t.Errorf("%s: %v names and objects", what, cost)
			}
		}
	})
}

func TestTransactionAmongOthersOfItsSecond(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		flood := func() {
			for i := range maxTried + 1 {
				w.putTransaction(fmt.Sprint("F.", i), letter("flood"), ann)
			}
		}
		flood()
		q, entries := w.putTransaction("T.1", letter("wanted"), ann, bob)
		flood()
		check := func(found int, unsure bool, mostReads int) {
			t.Helper()
			gets := func() int { return w.a.Requests("get") + w.b.Requests("get") + w.c.Requests("get") }
			before := gets()
			page := must(w.List(w.ctx, q))
			if len(page.Entries) != found || page.Unsure != unsure || page.Next != "" || gets()-before > mostReads {
				t.Errorf("%d entries, unsure %t, next %q, %d reads", len(page.Entries), page.Unsure, page.Next, gets()-before)
			}
		}
		check(2, false, 3)
		w.wantError(w.Remove(w.ctx, entries[0]), nil)
		check(1, false, 2)
		w.wantError(w.Remove(w.ctx, entries[1]), nil)
		check(0, true, maxTried)

		time.Sleep(2 * time.Hour)
		q, entries = w.putTransaction("T.2", noise(2*pieceSize), ann)
		check(1, false, 2)
		w.wantError(w.Remove(w.ctx, entries[0]), nil)
		check(0, false, 0)

		w.a.Set(storetest.Down)
		w.b.Set(storetest.Down)
		for _, q := range []Query{q, {Shelf: Held, Scope: OfAll(), ID: entries[0].ID}} {
			_, err := w.List(w.ctx, q)
			w.wantError(err, ErrTooFew)
		}
	})
}
