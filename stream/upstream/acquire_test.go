package upstream

import (
	"context"
	"fmt"
	"sync"
	"syscall"
	"testing"
	"time"
)

// BenchmarkWaiting reports the CPU time that clients cost while they wait for a busy server, in all and for each.
func BenchmarkWaiting(b *testing.B) {
	for _, waiters := range []int{100, 1000, 10_000} {
		b.Run(fmt.Sprint(waiters), func(b *testing.B) {
			p := &Servers{now: time.Now}
			h := newHost("h", time.Now())
			h.limitTo(1)
			pl := testPool(h)
			h.acquire(pl, nil, time.Now())
			ctx, cancel := context.WithCancel(b.Context())
			var waiting sync.WaitGroup
			defer waiting.Wait()
			defer cancel()
			for i := range waiters {
				waiting.Go(func() {
					time.Sleep(pauseGrace * time.Duration(i) / time.Duration(waiters)) // clients do not come in step
					p.awaitSlot(ctx, pl, nil, in(time.Hour))
				})
			}
			time.Sleep(5 * pauseGrace)

			before := readCPUTime(b)
			for b.Loop() {
				time.Sleep(pauseGrace)
			}
			perSecond := float64((readCPUTime(b) - before).Microseconds()) / b.Elapsed().Seconds()
			b.ReportMetric(perSecond, "cpu-µs/s")
			b.ReportMetric(perSecond/float64(waiters), "cpu-µs/s/waiter")
		})
	}
}

func readCPUTime(b *testing.B) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
