package daemon

import (
	"testing"
	"time"
)

func TestOnlyAnOldProcessWantsARestart(t *testing.T) {
	for _, c := range []struct {
		stuck  int
		uptime time.Duration
		want   bool
	}{
		{0, time.Hour, false},
		{46, 9*time.Minute + 59*time.Second, false},
		{1, 10 * time.Minute, true},
	} {
		if got := wantsRestart(c.stuck, c.uptime); got != c.want {
			t.Errorf("%d stuck scans after %v: %v", c.stuck, c.uptime, got)
		}
	}
}
