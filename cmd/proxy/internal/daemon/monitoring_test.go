package daemon

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sluice/internal/testkit/smtptest"
)

// seriesIn finds a metric and the labels in braces after it.
var seriesIn = regexp.MustCompile(`(sluice_[a-z_]+)(?:\{([^}]*)\})?`)

// Alerts and dashboards use only metrics and labels that the program has.
func TestMonitoringNamesRealMetrics(t *testing.T) {
	found := 0
	for _, pattern := range []string{"../../../../deploy/alerts/*.yaml", "../../../../deploy/dashboards/*.json", "../../../../deploy/chart/templates/*.yaml"} {
		files, err := filepath.Glob(pattern)
		if err != nil || len(files) == 0 {
			t.Fatal(pattern, err)
		}
		for _, file := range files {
			text := strings.ReplaceAll(page(t, file), `\"`, `"`)
			for _, series := range seriesIn.FindAllStringSubmatch(text, -1) {
				found++
				name := series[1]
				i := slices.IndexFunc(metricDocs, func(m metricDoc) bool {
					return m.name == name || m.kind == "histogram" && strings.HasPrefix(name, m.name+"_")
				})
				if i < 0 {
					t.Errorf("%s: there is no metric %s", file, name)
					continue
				}
				known := append(strings.Split(metricDocs[i].labels, ", "), "le", "instance")
				for _, label := range regexp.MustCompile(`(\w+)(?:=|!=|=~|!~)"`).FindAllStringSubmatch(series[2], -1) {
					if !slices.Contains(known, label[1]) {
						t.Errorf("%s: %s has no label %s", file, name, label[1])
					}
				}
			}
		}
	}
	if found < 50 {
		t.Errorf("found only %d", found)
	}
}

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
	text := page(t, "../../../../docs/operate/monitoring.md")
	for _, alert := range regexp.MustCompile(`alert: (\w+)`).FindAllStringSubmatch(page(t, "../../../../deploy/alerts/sluice.yaml"), -1) {
		if !strings.Contains(tried.String(), `alertname="`+alert[1]+`"`) {
			t.Errorf("no test has %s fire", alert[1])
		}
		if !strings.Contains(text, "`"+alert[1]+"`") {
			t.Errorf("docs/operate/monitoring.md has no row for %s", alert[1])
		}
	}
}
