//go:build integration

package daemon

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"sluice/internal/testkit/smtptest"
)

// Prometheus accepts the dashboard's queries.
func TestDashboardQueriesAreValid(t *testing.T) {
	promtool := smtptest.NeedPeer(t, "promtool")
	var dashboard struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr string }
		}
	}
	if err := json.Unmarshal([]byte(page(t, "../../../../deploy/dashboards/sluice.json")), &dashboard); err != nil {
		t.Fatal(err)
	}
	type rule struct {
		Record string `json:"record"`
		Expr   string `json:"expr"`
	}
	var rules []rule
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			rules = append(rules, rule{"panel", strings.ReplaceAll(target.Expr, "$__rate_interval", "5m")})
		}
	}
	if len(rules) < 15 {
		t.Errorf("found only %d queries", len(rules))
	}
	text, err := json.Marshal(map[string]any{"groups": []any{map[string]any{"name": "dashboard", "rules": rules}}})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "rules.yaml")
	writeFile(t, file, string(text))
	if out, err := exec.Command(promtool, "check", "rules", "--lint=none", file).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// Each alert fires when it should and is quiet when not, and the page about them says
// what to do.
func TestAlerts(t *testing.T) {
	promtool := smtptest.NeedPeer(t, "promtool")
	tests, err := filepath.Glob("../../../../deploy/alerts/*_test.yaml")
	if err != nil || len(tests) == 0 {
		t.Fatal(tests, err)
	}
	if out, err := exec.Command(promtool, append([]string{"test", "rules"}, tests...)...).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	var tried strings.Builder
	for _, file := range tests {
		tried.WriteString(page(t, file))
	}
	text := page(t, "../../../../docs/monitoring.md")
	for _, alert := range regexp.MustCompile(`alert: (\w+)`).FindAllStringSubmatch(page(t, "../../../../deploy/alerts/sluice.yaml"), -1) {
		if !strings.Contains(tried.String(), `alertname="`+alert[1]+`"`) {
			t.Errorf("no test has %s fire", alert[1])
		}
		if !strings.Contains(text, "`"+alert[1]+"`") {
			t.Errorf("docs/monitoring.md has no row for %s", alert[1])
		}
	}
}
