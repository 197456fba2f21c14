package cpulimit

import (
	"runtime/metrics"
	"syscall"
	"time"
)

// A share estimates one goroutine's part of the processor time of the process.
type share struct {
	total time.Duration // of the process at the last estimate
}

// estimate returns the processor time of calls that took the time worked since the last estimate. inCall is set if one goes on.
func (s *share) estimate(worked time.Duration, inCall bool) time.Duration {
	before := s.total
	s.total = readProcessTime()
	busy := countBusy()
	if busy == 0 && inCall {
		return worked // the call is blocked, and waiting for a processor is no excuse
	}
	return min(worked, (s.total-before)/time.Duration(max(busy, 1)))
}

func readProcessTime() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // fails only for wrong arguments
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// countBusy returns the number of other goroutines that have a processor or wait for one.
func countBusy() int {
	counts := []metrics.Sample{{Name: "/sched/goroutines/running:goroutines"}, {Name: "/sched/goroutines/runnable:goroutines"}}
	metrics.Read(counts)
	return max(int(counts[0].Value.Uint64()+counts[1].Value.Uint64())-1, 0)
}
