package quarantine

import (
	"testing"
	"time"

	"sluice/test/storetest"
)

func TestDigestLeavesAtItsTimeInAnyZone(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *world) {
		w.plan = func(string) Plan { return Plan{At: []string{"08:00"}, Zone: time.FixedZone("", 58)} }
		w.start("pod-1")
		w.hold(time.Now(), ann, "offer")
		until(t, "1 09:00")
		w.want("two seconds into a minute of UTC", "1 07:59 ann")
	})
}

type watcher struct {
	obstacle error
	taken    int
}

func (w *watcher) BeginRound()             {}
func (w *watcher) EndRound(obstacle error) { w.obstacle = obstacle }
func (w *watcher) NoteDigest(bool)         { w.taken++ }

func TestRoundsSayWhatStopsThemAndAFullLogbookDoesNot(t *testing.T) {
	w, seen := newVaulted(t), new(watcher)
	w.keep(ann, "offer")
	w.clock = at("15 08:00")
	d := w.start()
	d.Watcher = seen
	d.logbook.add(w.clock, make([]uint64, maxKeys))
	w.store.Set(storetest.Down)
	if d.round(t.Context(), w.clock); seen.obstacle != errSilent {
		t.Errorf("while the store is down: %v", seen.obstacle)
	}
	w.store.Set(nil)
	if d.round(t.Context(), w.clock); seen.obstacle != nil || seen.taken != 1 || len(w.sent) != 1 {
		t.Errorf("%+v, %d digests", seen, len(w.sent))
	}
}
