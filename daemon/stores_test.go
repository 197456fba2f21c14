package daemon

import (
	"strings"
	"testing"

	"sluice/daemon/site"
)

func TestStatusSaysWhatARestartLoses(t *testing.T) {
	const secret = "secret: 0123456789abcdef0123456789abcdef"
	for extra, want := range map[string][2]string{
		"": {"A restart loses what people have changed, releases", "greylisting"},
		"cluster: {" + secret + ", peers: [127.0.0.1]}\n":             {"Stopping all pods at once loses", "reports"},
		"cluster: {" + secret + ", redis: \"redis://127.0.0.1:9\"}\n": {"Stopping all pods at once loses", "quarantined mail, and the history."},
	} {
		if got := describeLoss(site.Config{Loaded: mustLoad(t, goodConfig(t, extra))}); !strings.HasPrefix(got, want[0]) || !strings.Contains(got, want[1]) {
			t.Errorf("%s: %s", extra, got)
		}
	}
	p := newTestProgram(t, goodConfig(t, ""))
	if status := p.site.Status(t.Context()); status.Restart == "" {
		t.Errorf("the status is %+v", status)
	}
}
