package vault

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sluice/test/smtptest"
	"sluice/test/storetest"
)

func (w *world) wantSameStores() {
	w.t.Helper()
	for _, shelf := range shelves {
		for _, s := range w.all[1:] {
			w.want("objects of "+s.Name(), s.Names(shelf.prefix()), w.a.Names(shelf.prefix()))
		}
	}
}

func TestCareFillsAnEmptiedStore(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		content := noise(pieceSize + 5)
		large := w.putContent(Waiting, content, cardFor(ann, "s"), cardFor(bea, "s"))[0]
		w.wantError(w.Remove(w.ctx, w.put(Held, ann, "removed")), nil)
		w.put(Copy, ann, "copy")
		// Care must not spread the first copy that it finds.
		w.edit(pathOf(large), flip(-1), w.b)
		w.edit(pieceOf(large, 0), flip(-1), w.b)
		w.a.Empty()
		w.want("report", w.care(), CareReport{Entries: 3, Copied: 5 + 2})
		w.wantSameStores()
		w.want("again", w.care(), CareReport{Entries: 3})
		w.b.Empty()
		w.c.Empty()
		w.wantContent(large, content)
	})
}

func TestReturningStoreBringsNothingBack(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		removed, released, drained := w.put(Held, ann, "removed"), w.put(Held, ann, "released"), w.put(Waiting, ann, "drained")
		w.a.Set(storetest.Down)
		w.wantError(w.Remove(w.ctx, removed), nil)
		w.wantError(w.DeliverOnce(w.ctx, released, discard), nil)
		w.wantError(w.DeliverOnce(w.ctx, drained, discard), nil)
		time.Sleep(2 * oneDay)
		w.want("failed", w.care().Failed, []string{"a"})
		w.want("marks stay for the store that is down", w.countObjects(Waiting), []int{1, 1, 1})

		w.a.Set(nil)
		w.b.Set(storetest.Down)
		w.wantList(Held, anns, "released")
		w.wantList(Waiting, anns)
		w.wantError(w.DeliverOnce(w.ctx, removed, discard), ErrNone)
		w.wantError(w.DeliverOnce(w.ctx, released, discard), ErrSent)
		w.wantError(w.DeliverOnce(w.ctx, drained, discard), ErrSent)

		w.c.Set(storetest.Hang)
		_, err := w.Care(w.ctx)
		w.wantError(err, ErrTooFew)
		w.want("care has failed", w.Status().CareError != nil, true)
		w.b.Set(nil)
		w.c.Set(nil)
		w.care()
		w.wantSameStores()
		w.want("waiting, held", [][]int{w.countObjects(Waiting), w.countObjects(Held)}, [][]int{{0, 0, 0}, {3, 3, 3}})
		w.want("status", w.Status(), Status{LastCare: time.Now()})
	})
}

func TestExpiry(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		time.Sleep(12 * time.Hour)
		content, kept := noise(pieceSize+5), cardFor(ann, "kept")
		kept.NeverExpires = true
		var lasting []Entry
		for _, shelf := range shelves {
			w.putContent(shelf, content, cardFor(ann, "plain"))
			lasting = append(lasting, w.putContent(shelf, content, kept, cardFor(bea, "plain"))[0])
		}
		foreign := []string{"vault/1/other/20000101/x", "vault/1/waiting/20000101/x", "vault/2/copy/20000101/x"}
		for _, path := range append(foreign, "vault/1/copy/20000101/x") {
			w.edit(path, func([]byte) []byte { return []byte{1} }, w.all...)
		}
		time.Sleep(14*oneDay - time.Second)
		w.want("a second before", w.care(), CareReport{Entries: 9})
		w.wantList(Copy, anns, "kept", "plain")
		time.Sleep(time.Second)
		w.wantList(Copy, anns)
		_, err := w.Get(w.ctx, lasting[2].ID)
		w.wantError(err, ErrNone)
		w.wantList(Held, anns, "kept", "plain")

		time.Sleep(400 * oneDay)
		w.c.Set(storetest.Full)
		w.care()
		w.want("copies, held", [][]int{w.countObjects(Copy), w.countObjects(Held)}, [][]int{{0, 0, 0}, {3, 3, 3}})
		w.wantList(Held, anns, "kept")
		w.wantList(Waiting, anns, "kept", "plain")
		w.wantContent(lasting[0], content)
		w.wantContent(lasting[1], content)
		for _, path := range foreign {
			w.want("untouched", w.a.Names(path), []string{path})
		}

		other := w.addPod(Settings{})
		other.survey(w.ctx)
		w.want("never expiring, at two pods", []int{w.Status().NeverExpire, other.Status().NeverExpire}, []int{1, 1})
		w.wantError(w.AllowExpiry(w.ctx, lasting[1]), nil)
		w.want("expires", must(w.Get(w.ctx, lasting[1].ID)).Expires, time.Now().UTC().Add(15*oneDay))
		w.c.Set(nil)
		other.survey(w.ctx)
		w.want("never expiring", []int{w.Status().NeverExpire, other.Status().NeverExpire}, []int{0, 0})
		time.Sleep(15 * oneDay)
		w.care()
		w.want("held", w.countObjects(Held), []int{0, 0, 0})
	})
}

func TestPiecesWithoutEntry(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		must(w.Begin(Waiting).Write(noise(pieceSize + 70_000))) // and the pod is killed
		content := noise(pieceSize + 5)
		e := w.putContent(Waiting, content, cardFor(ann, "s"))[0]
		time.Sleep(oneDay)
		w.care()
		w.want("while a writer may be at work", w.countObjects(Waiting), []int{3, 3, 3})
		time.Sleep(2 * oneDay)
		w.edit(pathOf(e), func([]byte) []byte { return nil }, w.b, w.c)
		w.a.Set(storetest.Down)
		w.want("removed while the only entry is out of reach", w.care().Removed, 0)
		w.a.Set(nil)
		w.care()
		w.want("in the end", w.countObjects(Waiting), []int{2, 2, 2})
		w.wantContent(e, content)
	})
}

func TestCareSchedule(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		other := w.addPod(Settings{})
		w.runPod(w.Vault)
		time.Sleep(time.Second)
		w.runPod(other)
		var began atomic.Int32
		w.b.Set(func(_ context.Context, op, name string) error {
			if op == "put" && strings.HasSuffix(name, careBegun) {
				began.Add(1)
			}
			return nil
		})
		pass := func(d time.Duration) int {
			began.Store(0)
			time.Sleep(d)
			return int(began.Load())
		}
		w.want("runs in three days", pass(3*oneDay-time.Hour), 3)
		w.want("runs on the fourth", pass(3*time.Hour), 1)
		w.want("both pods know the last", other.Status().LastCare.Unix(), w.Status().LastCare.Unix())

		w.c.Set(storetest.Down)
		w.put(Copy, ann, "missed")
		w.want("runs within an hour of a failed write", pass(time.Hour), 0)
		w.want("runs while the store is down", pass(time.Hour+3*careSpread), 2)
		w.c.Set(nil)
		w.want("runs after its return", pass(3*time.Hour), 1)
		w.wantSameStores()
		s := w.Status()
		w.want("missed writes, failure", []any{s.FailedWrites, s.CareError}, []any{0, nil})

		e := w.put(Held, ann, "s")
		w.edit(pathOf(e), flip(-1), w.a)
		w.wantContent(e, letter("s"))
		w.want("damaged", w.Status().Damaged, 1)
		w.want("runs after damage", pass(time.Hour+2*careSpread), 1)
		w.want("repaired", slices.Equal(must(w.a.Objects.Get(w.ctx, pathOf(e))), must(w.b.Objects.Get(w.ctx, pathOf(e)))), true)
		w.want("damaged", w.Status().Damaged, 0)

		w.wantError(w.DeliverOnce(w.ctx, w.put(Waiting, ann, "s"), discard), nil)
		w.want("runs after draining", pass(time.Hour+2*careSpread), 0)
		w.want("what is left of it", w.countObjects(Waiting), []int{0, 0, 0})
		w.want("marks of care", len(w.a.Names(carePrefix)), 2)
	})
}

func TestErase(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		content := noise(pieceSize + 5)
		w.put(Copy, ann, "expired")
		time.Sleep(20 * oneDay)
		shared := w.putContent(Copy, content, cardFor(ann, "s"), cardFor(bea, "s"))
		w.putContent(Held, content, fullCard)
		w.wantError(w.Reload(Settings{Keys: []string{must(NewKey()), w.key}}), nil)
		w.put(Copy, "alias@school.test", "under another key")
		waiting, her := w.put(Waiting, ann, "s"), OfMailbox("school", ann, "alias@school.test")

		_, err := w.Erase(w.ctx, her)
		w.wantError(err, ErrMailWaits)
		w.wantList(Held, her, "lighthouse")
		_, err = w.Erase(w.ctx, OfAll())
		w.want("erasing all is refused", err != nil, true)
		w.wantError(w.DeliverOnce(w.ctx, waiting, discard), nil)
		w.a.Set(storetest.Down)
		w.want("erased", must(w.Erase(w.ctx, her)), Erased{Held: 1, Copies: 2})
		w.Settle(w.ctx)
		entries := slices.DeleteFunc(w.b.Names(root), func(name string) bool { return strings.Contains(name, ".") })
		w.want("entries", entries, []string{pathOf(shared[1])})

		w.a.Set(nil)
		w.b.Set(storetest.Down)
		w.wantList(Copy, her)
		w.c.Set(storetest.Down)
		_, err = w.Erase(w.ctx, her)
		w.wantError(err, ErrTooFew)
		w.b.Set(nil)
		w.c.Set(nil)
		time.Sleep(2 * settled)
		w.want("entries after care", w.care().Entries, 1)
		w.wantSameStores()
		w.want("her own pieces", w.a.Names(Held.dayPrefix(formatDay(time.Now()))+pieceDir), []string{})
		w.wantContent(shared[1], content)
	})
}

// TestExpiryIsDoneOnceByAnyNumberOfPods has the pods.
func TestDailyCareCostsWhatIsNewOrExpires(t *testing.T) {
	smtptest.Slow(t)
	measure := func(perDay, days int) (cost int) {
		inWorld(t, func(t *testing.T, w *world) {
			w.wantError(w.Reload(Settings{Keys: []string{w.key}, Held: time.Duration(days) * oneDay}), nil)
			pass := func() {
				time.Sleep(12 * time.Hour)
				w.fill(perDay, "offer")
				time.Sleep(time.Until(time.Now().Truncate(oneDay).Add(oneDay)))
			}
			for range days + 1 {
				pass()
			}
			last := time.Now()
			w.care()
			pass()
			cost = w.count(func() {
				w.want("removed", must(w.careSince(w.ctx, last)).Removed, len(w.all)*perDay)
			})
			w.want("what stays", []int{len(w.a.Names(Held.prefix())), len(w.a.Names(timelinePrefix))}, []int{days * perDay, days * perDay})
		})
		t.Logf("%d entries a day for %d days: %d names and objects", perDay, days, cost)
		return cost
	}
	base := measure(40, 4)
	if cost := measure(40, 40); cost > base*3/2 {
		t.Errorf("ten times the days cost %d, against %d", cost, base)
	}
	if cost := measure(400, 4); cost > 10*base {
		t.Errorf("ten times the entries cost %d, against %d", cost, base)
	}
}

func TestWhenCareTendsAllDays(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		time.Sleep(time.Until(time.Now().Truncate(careForAll).Add(careForAll)))
		old := w.put(Held, ann, "old")
		lose := func() { w.edit(pathOf(old), func([]byte) []byte { return nil }, w.a) }
		isRepaired := func() bool { return len(w.a.Names(pathOf(old))) == 1 }
		other := w.addPod(Settings{})
		w.runPod(w.Vault)
		w.runPod(other)
		time.Sleep(3*oneDay + 12*time.Hour)
		lose()
		time.Sleep(2 * oneDay)
		w.want("repaired by daily care", isRepaired(), false)
		w.want("daily care counts", time.Since(other.Status().LastCare) < oneDay && time.Since(w.Status().LastCare) < oneDay, true)
		time.Sleep(2 * oneDay)
		w.want("repaired within a week", isRepaired(), true)

		// Another pod's daily care must not be taken for the repair of a missed write.
		lose()
		w.noteMiss()
		time.Sleep(time.Minute)
		must(other.careSince(w.ctx, time.Now().Add(-oneDay)))
		time.Sleep(2 * careAgain)
		w.want("repaired after a missed write", isRepaired(), true)

		restarted := w.addPod(Settings{})
		restarted.survey(w.ctx)
		w.want("all days are due after a start", restarted.findInOrder(time.Now()).IsZero(), true)
	})
}
