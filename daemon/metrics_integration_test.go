//go:build integration

package daemon

import (
	"os/exec"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// promtool accepts the metrics.
func TestPromtoolAcceptsMetrics(t *testing.T) {
	promtool := smtptest.NeedPeer(t, "promtool")
	check := exec.Command(promtool, "check", "metrics")
	check.Stdin = strings.NewReader(metricsPage(t))
	if out, err := check.CombinedOutput(); err != nil || len(out) > 0 {
		t.Errorf("promtool check metrics: %v\n%s", err, out)
	}
}
