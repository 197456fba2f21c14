package smtptest

import (
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
)

// Bubble runs f in virtual time. With the race detector of Go 1.26 it skips the test:
// that version crashes in bubbles with many timers (golang/go#76691), and the
// deadlines of net.Pipe are such timers. It skips at run time because a build
// tag would hide the test; run the same scenario under -race on loopback.
func Bubble(t *testing.T, f func(t *testing.T)) {
	t.Helper()
	NeedVirtualTime(t)
	synctest.Test(t, f)
}

// NeedVirtualTime skips a test where Bubble would.
func NeedVirtualTime(t testing.TB) {
	t.Helper()
	if strings.HasPrefix(runtime.Version(), "go1.26") { // go.mod allows no older one
		Unraced(t, "virtual time crashes under -race on Go 1.26 (golang/go#76691)")
	}
}
