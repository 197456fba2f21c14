package vault

import (
	"fmt"
	"testing"
	"time"

	"sluice/test/smtptest"
	"sluice/test/storetest"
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
	q := Query{
		Shelf: Held, Scope: OfAll(), Since: time.Now().Add(-time.Minute), Until: time.Now(), Limit: maxLimit,
		OneMessage: true, Match: func(e Entry) bool { return e.Card.Tracking == id },
	}
	time.Sleep(2 * time.Millisecond)
	return q, entries
}

func TestOneMessageCostsNoMoreAsTheDayFills(t *testing.T) {
	smtptest.Slow(t)
	inWorld(t, func(t *testing.T, w *world) {
		costs := map[string][]int{}
		for _, n := range []int{100, 900} {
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
	for _, hasTimeline := range []bool{false, true} {
		inWorld(t, func(t *testing.T, w *world) {
			if hasTimeline {
				w.survey(w.ctx)
			}
			const others = 70
			flood := func() {
				for i := range others {
					w.putTransaction(fmt.Sprint("F.", i), letter("flood"), ann)
				}
			}
			check := func(what string, q Query, found, mostReads int) {
				t.Helper()
				gets := func() int { w.Settle(w.ctx); return w.a.Requests("get") + w.b.Requests("get") + w.c.Requests("get") }
				before := gets()
				page := must(w.List(w.ctx, q))
				if reads := gets() - before; len(page.Entries) != found || page.Next != "" || reads > mostReads {
					t.Errorf("%s, timeline %t: %d entries, next %q, %d reads", what, hasTimeline, len(page.Entries), page.Next, reads)
				}
			}
			flood()
			q, entries := w.putTransaction("T.1", letter("wanted"), ann, bob)
			flood()
			slow := q
			slow.Until = time.Now().Add(4 * time.Second)
			check("quick", q, 2, 2)
			check("slow", slow, 2, others+2+3*(others+2)/2) // a read that is cancelled, or finds nothing, may ask all three stores
			none := q
			none.Match = func(Entry) bool { return false }
			check("none", none, 0, 2*others+2)
			w.wantError(w.Remove(w.ctx, entries[0]), nil)
			check("half removed", q, 1, 1+3)

			// The first piece is late in its second, and the end early in the next.
			time.Sleep(time.Until(time.Now().Truncate(time.Hour).Add(time.Hour + 900*time.Millisecond)))
			large, card := w.Begin(Held), cardFor(ann, "large")
			card.Tracking = "T.1"
			must(large.Write(noise(2 * pieceSize)))
			time.Sleep(200 * time.Millisecond)
			must(large.Commit(w.ctx, card))
			q.Since, q.Until = time.Now().Add(-time.Minute), time.Now().Add(time.Millisecond)
			check("large", q, 1, 1)

			w.latest = func() time.Time { return time.Now().Add(48 * time.Hour) }
			q, _ = w.putTransaction("T.2", letter("dated ahead"), ann)
			check("clock in doubt", q, 1, 1)

			w.a.Set(storetest.Down)
			w.b.Set(storetest.Down)
			for _, q := range []Query{q, {Shelf: Held, Scope: OfAll(), ID: entries[0].ID}} {
				_, err := w.List(w.ctx, q)
				w.wantError(err, ErrTooFew)
			}
		})
	}
}
