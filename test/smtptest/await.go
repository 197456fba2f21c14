package smtptest

import (
	"testing"
	"time"
)

// Patience is the limit that ends a test that hangs: 5 minutes. That is far more than any step
// takes on a busy machine, and less than "go test" gives a package, so the test fails with its
// own message.
const Patience = 5 * time.Minute

// peerPoll is how often the state of a real program is polled: 10 ms, which is
// short beside the start of any of them.
const peerPoll = 10 * time.Millisecond

// Await polls until done returns true, and fails the test after limit. Use it for real
// programs only; our own code has channels to wait for.
func Await(t testing.TB, limit time.Duration, what string, done func() bool) {
	t.Helper()
	tick := time.NewTicker(peerPoll)
	defer tick.Stop()
	for start := time.Now(); !done(); <-tick.C {
		if waited := time.Since(start); waited > limit {
			t.Fatalf("no %s within %v", what, waited.Round(time.Second))
		}
	}
}
