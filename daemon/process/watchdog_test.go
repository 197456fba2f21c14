package process

import (
	"context"
	"net"
	"path/filepath"
	"testing"
)

// Live upgrades can follow each other sooner than the first interval ends.
func TestWatchdogReportsAtOnce(t *testing.T) {
	path := filepath.Join(t.TempDir(), "n")
	systemd, err := net.ListenPacket("unixgram", path)
	if err != nil {
		t.Fatal(err)
	}
	defer systemd.Close()
	t.Setenv("NOTIFY_SOCKET", path)
	t.Setenv("WATCHDOG_USEC", "3600000000")
	t.Setenv("WATCHDOG_PID", "")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	Watchdog(ctx, func() bool { return true })
	Notify("STATUS=The end")
	got := make([]byte, 64)
	if n, _, err := systemd.ReadFrom(got); err != nil || string(got[:n]) != "WATCHDOG=1" {
		t.Errorf("got %q, %v", got[:n], err)
	}
}
