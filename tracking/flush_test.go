package tracking

import (
	"bytes"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sluice/test/smtptest"
)

// Whenever a pod is killed, the store has all but the last seconds, in few objects.
func TestOutcomesAreStoredWithinSeconds(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		d := newDepot("eu")
		l := podOn(Config{}, d)
		defer start(t, l)()
		var want []string
		for n := range 150 {
			l.ring.Add(ordinary(n, time.Now()))
			want = append(want, number(n))
			time.Sleep(flushEvery)
			synctest.Wait()
			if n%13 > 0 {
				continue
			}
			if got := stored(t, Config{}, d); !slices.Equal(got, want) {
				t.Fatalf("%d of %d are stored", len(got), len(want))
			}
		}
		time.Sleep(tidyEvery)
		synctest.Wait()
		if n := len(d.names("")); n != 2+2+6 { // 150 is 226 in base 8
			t.Errorf("%d objects, want 10", n)
		}
		d.set(0, nil)
		if got := pages(t, l, Query{Owners: everybody}); len(got) != len(want) || d.count("GET") > 0 {
			t.Errorf("the pod itself finds %d, and reads %d objects for that", len(got), d.count("GET"))
		}
		time.Sleep(3 * tidyAllEvery)
		if n := d.count("PUT") + d.count("DELETE"); n > 0 {
			t.Errorf("%d writes while nothing happens", n)
		}
	})
}

// Outcomes wait for a store as long as there is room, and the log says when there is none.
func TestOutcomesWaitForStores(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		d := newDepot("eu")
		d.set(0, failing("PUT"))
		c := atNoon()
		c.Memory, c.Now = 2*segmentSize, func() time.Time { return noon.Add(time.Hour) }
		l := podOn(c, d)
		var log bytes.Buffer
		l.archive.Log = slog.New(slog.NewTextHandler(&log, nil))
		kill := start(t, l)
		fill(l, 0, 12_000)
		time.Sleep(time.Minute)
		d.set(0, nil)
		time.Sleep(2 * flushEvery)
		kill()
		want := everything(t, l)
		if slices.Reverse(want); len(want) >= 12_000 || !slices.Equal(stored(t, c, d), want) {
			t.Errorf("the store lacks some of the %d in memory", len(want))
		}
		if text := log.String(); strings.Count(text, "not stored") != 1 || !strings.Contains(text, "dropped from memory") {
			t.Errorf("the log has %s", text)
		}
	})
}

func TestHangingStoreDelaysNoOther(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		hangs, works := newDepot("eu"), newDepot("us")
		hangs.set(time.Hour, nil)
		l := podOn(Config{}, hangs, works)
		kill := start(t, l)
		for n := range 40 {
			l.ring.Add(ordinary(n, time.Now()))
			time.Sleep(flushEvery)
		}
		synctest.Wait()
		if got := stored(t, Config{}, works); len(got) != 40 || len(works.names("")) > 24 {
			t.Errorf("%d outcomes in %d objects", len(got), len(works.names("")))
		}
		kill()
		time.Sleep(30 * time.Second) // for the writes that go on
	})
}

// Requests fail at random, also after the store has carried them out, while pods write, are killed and tidy.
// What was confirmed is always found, and only once.
func TestNothingConfirmedIsLost(t *testing.T) {
	for seed := range uint64(8) {
		random := rand.New(rand.NewPCG(seed, 1))
		d, c := newDepot("eu"), Config{Now: func() time.Time { return noon.Add(time.Hour) }}
		faults := func(string, string) error {
			if random.IntN(6) == 0 {
				return errGone
			}
			return nil
		}
		var f *flusher
		var confirmed, waiting []string
		for n := range 120 {
			if f == nil || random.IntN(25) == 0 {
				f, waiting = &flusher{archive: archiveOf(d), ring: New(c), wrote: func(folder) {}}, nil
			}
			f.ring.Add(ordinary(n, noon.Add(time.Duration(n+random.IntN(5))*time.Second))) // not quite in order
			waiting = append(waiting, number(n))
			d.set(0, faults)
			if f.flush(t.Context()) == nil {
				confirmed, waiting = append(confirmed, waiting...), nil
			}
			if random.IntN(10) > 0 {
				continue
			}
			other := podOn(c, d) // it takes the pod that writes for dead
			_ = newTidier(other, 0).tidy(t.Context(), folder{allMail, dayOf(noon.UnixMilli())})
			d.set(0, nil)
			got := stored(t, c, d)
			slices.Sort(got)
			if len(slices.Compact(slices.Clone(got))) != len(got) || slices.ContainsFunc(confirmed, func(id string) bool { return !slices.Contains(got, id) }) {
				t.Fatalf("seed %d, step %d: %d found, %d confirmed", seed, n, len(got), len(confirmed))
			}
		}
	}
}
