package unpack

import (
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sluice/test/smtptest"
)

// Archives that grow together fill the memory long before one of them is complete. Each must
// pass or be deferred without waiting in vain, also beside a sender who has stopped.
func TestBurstDrains(t *testing.T) {
	for _, c := range []struct {
		networks int
		stopped  int64
	}{{1, 0}, {48, 0}, {1, 40 << 20}, {48, 40 << 20}} {
		smtptest.Bubble(t, func(t *testing.T) {
			m := NewMemory(128 << 20)
			NewBudget(Limits{}, m, "slow").reserve(c.stopped)
			var passed, expired atomic.Int64
			var senders sync.WaitGroup
			for i := range 48 {
				senders.Go(func() {
					b := NewBudget(Limits{}, m, strconv.Itoa(i%c.networks))
					defer b.Release()
					for size := int64(1 << 20); size < 30<<20 && b.reserve(size); size += size / 2 {
						b.free(b.used - size)
						time.Sleep(time.Millisecond + time.Duration(i))
					}
					if b.waited >= maxWait {
						expired.Add(1)
					} else if b.end.Rule == "" {
						passed.Add(1)
					}
				})
			}
			senders.Wait()
			if passed.Load() == 0 || expired.Load() > 0 || m.Held() != c.stopped {
				t.Errorf("%+v: %d passed, %d waited in vain, %d bytes held", c, passed.Load(), expired.Load(), m.Held())
			}
		})
	}
}

func TestWhoGivesWay(t *testing.T) {
	type message struct {
		net        string
		held, more int64  // MiB of 100
		want       string // "": it still waits
	}
	for name, messages := range map[string][]message{
		"the smaller one":    {{"a", 40, 30, "deferred"}, {"b", 50, 30, "served"}},
		"large dictionaries": {{"a", 20, 75, "served"}, {"b", 10, 75, "deferred"}},
		"the flood":          {{"a", 25, 20, "deferred"}, {"b", 24, 20, ""}, {"a", 50, 20, "served"}},
		"a wait is enough":   {{"a", 70, 0, "served"}, {"b", 20, 10, ""}, {"c", 10, 10, ""}},
		"a slow sender":      {{"a", 30, 0, "served"}, {"b", 60, 30, ""}, {"c", 1, 1, "served"}},
	} {
		smtptest.Bubble(t, func(t *testing.T) {
			m := NewMemory(100 << 20)
			var mu sync.Mutex // guards got
			got := make([]string, len(messages))
			var senders sync.WaitGroup
			for i, c := range messages {
				b := NewBudget(Limits{}, m, c.net)
				b.reserve(c.held << 20)
				senders.Go(func() {
					time.Sleep(time.Duration(i + 1))
					served := b.reserve(c.more << 20)
					mu.Lock()
					defer mu.Unlock()
					if served {
						got[i] = "served"
					} else if b.end.Class == Strained {
						got[i] = "deferred"
						b.Release()
					}
				})
			}
			time.Sleep(time.Second)
			synctest.Wait()
			mu.Lock()
			for i, c := range messages {
				if got[i] != c.want {
					t.Errorf("%s: %+v: %q", name, c, got[i])
				}
			}
			mu.Unlock()
			senders.Wait()
		})
	}
}
