package daemon

import (
	"context"
	"sync/atomic"
	"time"

	"sluice/daemon/notice"
	"sluice/internal/pace"
	"sluice/policy/problem"
)

// evictionShown is how long an eviction is a problem: an hour, as a nearly full Redis evicts in bursts.
const evictionShown = time.Hour

// An evictionWatch notices when Redis's count of evicted keys rises.
type evictionWatch struct {
	counts map[string]int64 // by server
	last   atomic.Int64     // Unix seconds
}

func watchEvictions(pod *pod, phase *phase) service {
	var w evictionWatch
	return service{
		run: phase.whileServing(func(ctx context.Context) {
			for more := true; more; more = pace.Sleep(ctx, notice.Interval) {
				limited, cancel := context.WithTimeout(ctx, time.Second)
				w.note(pod.RedisEvictions(limited), time.Now())
				cancel()
			}
		}),
		problems: func() []problem.Problem { return w.problems(time.Now()) },
	}
}

func (w *evictionWatch) note(counts map[string]int64, now time.Time) {
	for server, n := range counts {
		if before, known := w.counts[server]; known && n > before {
			w.last.Store(now.Unix())
		}
	}
	if len(counts) > 0 {
		w.counts = counts
	}
}

func (w *evictionWatch) problems(now time.Time) []problem.Problem {
	if now.Sub(time.Unix(w.last.Load(), 0)) > evictionShown {
		return nil
	}
	return []problem.Problem{{
		Code: problem.RedisEvicting, What: "Redis is full, and evicts keys",
		Remedy: "Senders may be greylisted again, and without a store, list entries and reports may be lost. " +
			"Raise its maxmemory. This warning clears an hour after the last eviction.",
	}}
}
