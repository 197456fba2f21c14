package settings

import (
	"math/rand/v2"
	"testing"
	"time"

	"sluice/cluster/store"
	"sluice/test/smtptest"
)

// The old process ends once the new one is ready, so by then the first store must have its records.
func TestFirstStoreHasInheritedRecordsAtOnce(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		old := w.grow(1)[0]
		old.putEvery(0, 0, 3)
		w.stores, w.takesOver = []store.Store{newFaulty("one").Memory}, true // it answers sooner than a pod
		p := w.add(0)
		for p.Book.Ready() != nil {
			time.Sleep(time.Millisecond)
		}
		old.kill()
		p.kill()
		w.takesOver = false
		if n := w.grow(1)[0].has(3); n != 3 {
			t.Errorf("%d of 3 changes", n)
		}
	})
}

func (w *world) addReady() *pod {
	p := w.add(0)
	for p.Book.Ready() != nil {
		time.Sleep(10 * time.Millisecond)
	}
	return p
}

func TestLonePodWithEmptyStoreWaitsForNobody(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		p := newWorld(t, newFaulty("one")).add(0)
		time.Sleep(learnEvery / 4)
		if err := p.Book.Ready(); err != nil {
			t.Error(err)
		}
	})
}

// The store has a checkpoint by the time the pod hears of older records.
func TestLateRecordsAreStored(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		old := w.grow(1)[0]
		old.putEvery(day, 0, 2)
		w.stores, w.deafTime = []store.Store{newFaulty("one")}, 5*time.Minute
		p := w.addReady()
		p.putEvery(10*time.Minute, 2, 3)
		old.kill()
		p.kill()
		if n := w.grow(1)[0].has(3); n != 3 {
			t.Errorf("%d of 3 changes", n)
		}
	})
}

func TestStoreAddedPodByPodHasEveryChange(t *testing.T) {
	for seed := range uint64(100) {
		smtptest.Bubble(t, func(t *testing.T) {
			if has, made := addStorePodByPod(newWorld(t), rand.New(rand.NewPCG(seed, 0))); has != made {
				t.Errorf("seed %d: %d of %d changes", seed, has, made)
			}
		})
	}
}

// addStorePodByPod replaces all pods while people make changes at any of them, and ends all. It returns how many of the
// changes a new pod has.
func addStorePodByPod(w *world, r *rand.Rand) (has, made int) {
	pick := func(seconds ...float64) time.Duration {
		return time.Duration(seconds[r.IntN(len(seconds))] * float64(time.Second))
	}
	change := func() {
		pods, from := w.alive(), made
		made += r.IntN(3)
		pods[r.IntN(len(pods))].putEvery(0, from, made)
		time.Sleep(pick(0, 0, 0, 0.1, 1, 30, 45, 100))
	}
	old, s := w.grow(1+r.IntN(4)), newFaulty("one")
	change()
	w.stores = []store.Store{s}
	for _, p := range old {
		if len(old) > 1 && r.IntN(2) == 0 { // without surge
			p.kill()
			change()
		}
		w.joinTime, w.deafTime = pick(0, 0.3, 14), pick(0, 0, 3, 25)
		w.addReady()
		change()
		p.kill()
	}
	if r.IntN(2) == 0 { // kill -9: nothing is saved at the stop
		time.Sleep(2 * wakeEvery)
		s.down()
	}
	for _, p := range w.alive() {
		p.kill()
	}
	s.set(nil)
	return w.addReady().has(made), made
}
