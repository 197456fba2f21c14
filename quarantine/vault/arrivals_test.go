package vault

import (
	"iter"
	"slices"
	"testing"
	"time"

	"sluice/test/storetest"
)

func (w *world) collect(entries iter.Seq2[Entry, error]) (ids []string) {
	w.t.Helper()
	for e, err := range entries {
		w.wantError(err, nil)
		ids = append(ids, e.ID)
	}
	slices.Sort(ids)
	return ids
}

func TestArrivals(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.fill(400, "old")
		w.survey(w.ctx)
		time.Sleep(23 * time.Hour)
		large := w.Begin(Held)
		must(large.Write(noise(2 * pieceSize)))
		time.Sleep(5 * time.Hour)
		since := time.Now()
		want := []string{must(large.Commit(w.ctx, cardFor(ann, "began yesterday")))[0].ID}
		for _, s := range w.all {
			s.Set(storetest.Down)
			want = append(want, w.put(Held, bob, "missed by one store").ID)
			s.Set(nil)
			time.Sleep(oneDay)
		}
		if cost := w.count(func() { w.want("arrivals", w.collect(w.Arrivals(w.ctx, since)), want) }); cost > 2*firstArrivals {
			t.Errorf("%d names", cost)
		}
		w.want("without the timeline", w.collect(w.addPod(Settings{}).Arrivals(w.ctx, since)), want)
	})
}

func TestWalkBox(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.put(Held, ann, "earlier")
		time.Sleep(time.Second)
		first, second := w.put(Held, ann, "first"), w.put(Held, ann, "second")
		w.wantError(w.Remove(w.ctx, w.put(Held, ann, "removed")), nil)
		w.put(Held, bea, "another box")
		time.Sleep(oneDay)
		w.put(Held, ann, "another day")
		w.want("entries", w.collect(w.WalkBox(w.ctx, first.Box, first.Time)), []string{first.ID, second.ID})
		var got error
		for _, got = range w.addPod(Settings{Keys: []string{must(NewKey())}}).WalkBox(w.ctx, first.Box, first.Time) {
		}
		w.wantError(got, ErrKeyMissing)
	})
}
