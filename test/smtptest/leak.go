package smtptest

import (
	"testing"

	"go.uber.org/goleak"
)

// CheckLeaks fails the test if goroutines that it started still run after it and
// its subtests have ended. Call it first in a test that starts goroutines.
func CheckLeaks(t testing.TB) {
	t.Helper()
	before := goleak.IgnoreCurrent()
	t.Cleanup(func() { goleak.VerifyNone(t, before) })
}
