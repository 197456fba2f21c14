//go:build integration

package daemon

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"sluice/policy/problem"
	"sluice/test/smtptest"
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
	if err := json.Unmarshal([]byte(page(t, "../deploy/dashboards/sluice.json")), &dashboard); err != nil {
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
	tests, err := filepath.Glob("../deploy/alerts/*_test.yaml")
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
	text := page(t, "../docs/reference/alerts.md")
	for _, alert := range regexp.MustCompile(`alert: (\w+)`).FindAllStringSubmatch(page(t, "../deploy/alerts/sluice.yaml"), -1) {
		if !strings.Contains(tried.String(), `alertname="`+alert[1]+`"`) {
			t.Errorf("no test has %s fire", alert[1])
		}
		if !strings.Contains(text, "`"+alert[1]+"`") {
			t.Errorf("docs/reference/alerts.md has no row for %s", alert[1])
		}
	}
}

// Each code but advice raises one alert, about when its notice is due. A host has all codes at one severity.
func TestEveryProblemRaisesAnAlert(t *testing.T) {
	t.Parallel()
	type object = map[string]any
	promtool := smtptest.NeedPeer(t, "promtool")
	rules, _ := filepath.Abs("../deploy/alerts/sluice.yaml")
	for _, step := range []time.Duration{time.Minute, time.Hour} { // a day in minutes would take long
		series, checks := []object{{"series": "sluice_build_info", "values": "1x60"}}, []object{}
		want := func(at time.Duration, n int, labels string) {
			checks = append(checks, object{
				"expr": `count(ALERTS{alertstate="firing",` + labels + `}) or vector(0)`, "eval_time": at.String(),
				"exp_samples": []object{{"labels": "{}", "value": n}},
			})
		}
		for _, code := range problem.Codes() {
			p := problem.Merge([]problem.Problem{{Code: code}})[0]
			if (p.Wait() >= time.Hour) != (step == time.Hour) {
				continue
			}
			for rank, host := range []string{"healthy", "advice", "warning", "critical", "outage"} {
				if rank <= problem.Advice.Rank() || p.Severity != problem.Advice {
					series = append(series, object{"series": fmt.Sprintf("sluice_problem_severity{instance=%q,code=%q}", host, code), "values": fmt.Sprint(rank, "x60")})
				}
			}
			ofCode, late := fmt.Sprintf("code=%q", code), p.Wait()+(10*time.Minute).Truncate(step)
			want(max(0, p.Wait()-step), 0, ofCode)
			want(late, 0, `instance!~"warning|critical|outage"`)
			if p.Severity != problem.Advice {
				want(late, 1, ofCode+`,severity="warning"`)
				want(late, 2, ofCode+`,severity="critical"`)
			}
		}
		text, _ := json.Marshal(object{
			"rule_files": []string{rules}, "evaluation_interval": step.String(),
			"tests": []object{{"interval": step.String(), "input_series": series, "promql_expr_test": checks}},
		})
		file := filepath.Join(t.TempDir(), "test.yaml")
		writeFile(t, file, string(text))
		if out, err := exec.Command(promtool, "test", "rules", file).CombinedOutput(); err != nil {
			t.Errorf("%v\n%s", err, out)
		}
	}
}
