package smtptest

import (
	"flag"
	"fmt"
	"runtime/debug"
	"syscall"
	"testing"
	"time"
)

const (
	// fuzzCPU is the processor time that one input may take while the fuzzer searches: 1 s.
	fuzzCPU = time.Second
	// testCPU is the same in an ordinary run, where it only ends a test that hangs: 1 minute.
	testCPU = time.Minute
)

// LimitCPU fails an input of a fuzz target that takes too much processor time. Call it first in the
// function for f.Fuzz. If the input never returns, it ends the process, and the fuzzer then saves the input.
// A busy machine does not matter, since waiting for a processor does not count. It also serves a test of
// an input that takes a moment in linear time, and many minutes in quadratic time.
func LimitCPU(t testing.TB) {
	limit := testCPU
	if flag.Lookup("test.fuzzworker").Value.String() == "true" && !Race {
		limit = fuzzCPU
	}
	began, done := usedCPU(), make(chan struct{})
	watcher := time.AfterFunc(limit, func() {
		for usedCPU()-began <= 2*limit { // an input that returns before gets an ordinary failure
			select {
			case <-done:
				return
			case <-time.After(peerPoll):
			}
		}
		debug.SetTraceback("all")
		panic(fmt.Sprintf("%s has not returned after %v of processor time", t.Name(), 2*limit))
	})
	t.Cleanup(func() {
		watcher.Stop()
		close(done)
		if used := usedCPU() - began; used > limit {
			t.Errorf("the input took %v of processor time", used)
		}
	})
}

// usedCPU returns the processor time of the process so far.
func usedCPU() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u)
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
