package smtptest

import "testing"

// Long leaves a test that takes seconds out of "go test -short".
func Long(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("short: takes seconds")
	}
}

// Unraced leaves a test out under the race detector, where it takes long or cannot work, and would
// find nothing more. why says so in a few words.
func Unraced(t testing.TB, why string) {
	t.Helper()
	if Race {
		t.Skip("race: " + why)
	}
}
