package vault

import (
	"context"
	"io"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sluice/cluster/store"
)

// exerciseStores uses all of the vault on real stores. It calls fail in between, and mend before care.
func exerciseStores(t *testing.T, set store.Set, fail, mend func()) {
	w := newWorld(t)
	w.set = set
	var daysAhead atomic.Int64
	start, began := time.Date(2026, 12, 17, 12, 0, 0, 0, time.UTC), time.Now()
	pods := []*Vault{w.addPod(Settings{}), w.addPod(Settings{}), w.addPod(Settings{})}
	for _, v := range pods {
		v.now = func() time.Time { return start.Add(time.Since(began) + time.Duration(daysAhead.Load())*oneDay) }
	}
	w.Vault = pods[0]
	var waiting []Entry
	for day := range 3 {
		daysAhead.Add(1)
		w.putContent(Copy, letter("s"), cardFor(ann, strconv.Itoa(day)), cardFor(bob, "his"))
		waiting = append(waiting, w.put(Waiting, ann, "s"), w.put(Waiting, bea, "s"))
	}
	var deliveries atomic.Int32
	var racing sync.WaitGroup
	for _, v := range pods {
		for _, e := range waiting {
			racing.Go(func() {
				for err := ErrClaimed; err == ErrClaimed; {
					err = v.DeliverOnce(w.ctx, e, func(context.Context, io.Reader) error { deliveries.Add(1); return nil })
				}
			})
		}
	}
	racing.Wait()
	w.want("deliveries", deliveries.Load(), len(waiting))
	for _, v := range pods {
		v.Settle(w.ctx)
	}

	fail()
	content := noise(pieceSize + 5)
	large := w.putContent(Held, content, cardFor(ann, "large"))[0]
	w.wantContent(large, content)
	w.want("pages", w.subjects(pods[1], Query{Shelf: Copy, Scope: anns, Limit: 2}), []int{2, 1, 0})
	w.want("erased", must(w.Erase(w.ctx, OfMailbox("firm", bob))), Erased{Copies: 3})
	w.Settle(w.ctx)
	mend()

	daysAhead.Add(13)
	report := w.care()
	w.want("entries, failed", []any{report.Entries, report.Failed}, []any{2, []string{}})
	for _, s := range set.Stores() {
		names := slices.DeleteFunc(must(s.List(w.ctx, root, "")), func(name string) bool { return name[:len(carePrefix)] == carePrefix })
		w.want("the last copy, a mark of Bob's, the large entry, its piece and its name in the timeline", len(names), 5)
		w.set = store.NewSet(s)
		w.want("it has the message", slices.Equal(must(read(w.ctx, w.addPod(Settings{}), large)), content), true)
	}
}

func TestRealFolder(t *testing.T) {
	t.Parallel()
	exerciseStores(t, openFolder(t, t.TempDir()), func() {}, func() {})
}
