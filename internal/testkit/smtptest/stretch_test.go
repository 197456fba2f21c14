package smtptest

import (
	"testing"
	"time"
)

func TestStretch(t *testing.T) {
	for loadavg, want := range map[string]time.Duration{
		"":                             time.Minute,
		"0.11 0.05 0.02 1/90 412\n":    time.Minute,
		"9.00 4.20 1.30 12/400 9120\n": 270 * time.Second,
		"80.5 40.0 9.00 85/900 9120\n": maxStretch,
	} {
		if got := stretch(time.Minute, loadavg, 2); got != want {
			t.Errorf("%q: got %v, want %v", loadavg, got, want)
		}
	}
}
