package smtptest

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// Long leaves a test that takes seconds out of "go test -short".
func Long(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("short: takes seconds")
	}
}

// Slow is Long for a test that runs many seeds or cases, or compiles a program: "make test" leaves it to "make slow",
// and so does "make race". The test itself must call it, since .ci/test looks for it there.
func Slow(t *testing.T) {
	t.Helper()
	SlowRaced(t)
	Unraced(t, "it is slow, and not about concurrency")
}

// SlowRaced is Slow for a test about concurrency, which "make race" runs too.
func SlowRaced(t *testing.T) {
	t.Helper()
	Long(t)
	if slices.Contains(strings.Split(os.Getenv("SLUICE_SLOW_TESTS"), "|"), t.Name()) {
		t.Skip(`slow: "make slow" runs it`)
	}
}

// NeedInlining is Slow for a count of allocations that holds only with inlining, which "make test" and "make race" turn off.
func NeedInlining(t *testing.T) {
	t.Helper()
	Slow(t)
}

// Unraced leaves a test out under the race detector, where it takes long or cannot work, and would
// find nothing more. why says so in a few words.
func Unraced(t testing.TB, why string) {
	t.Helper()
	if Race {
		t.Skip("race: " + why)
	}
}
