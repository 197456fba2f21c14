package problem

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestMerge(t *testing.T) {
	noon := time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)
	got := Merge([]Problem{
		{Code: ShadowMode, What: "Shadow mode", Pod: "b"},
		{Code: ShadowMode, What: "Shadow mode", Pod: "a"},
		{Code: ServerDown, Subject: "mx", What: "Since 12:00", Since: noon, Pod: "a"},
		{Code: ServerDown, Subject: "mx", What: "Since 13:00", Since: noon.Add(time.Hour), Pod: "b", Severity: Waiting},
		{Code: MailRefused, What: "It said\r\nBcc:\x1b[2J", Pod: "b", Severity: Critical},
	})
	want := []Problem{
		{Code: ServerDown, Subject: "mx", What: "Since 13:00", Since: noon, Severity: Waiting},
		{Code: MailRefused, What: "It said  Bcc: [2J", Pod: "b", Severity: Critical},
		{Code: ShadowMode, What: "Shadow mode", Soon: true, Severity: Advice},
	}
	if !slices.Equal(got, want) {
		t.Errorf("%+v", got)
	}
	if h := Headline(got, noon.AddDate(0, 0, 1).In(time.FixedZone("CET", 3600))); h != "Mail is waiting, since 1 June 13:00 CET." {
		t.Error(h)
	}
}

func TestCodesFitAlertsAndManual(t *testing.T) {
	alerts, _ := os.ReadFile("../../deploy/alerts/sluice.yaml")
	page, _ := os.ReadFile("../../docs/reference/problems.md")
	for code, k := range kinds {
		wait := fmt.Sprint(k.wait.Minutes(), " min")
		if k.wait == 0 {
			wait = "never"
		} else if k.wait >= time.Hour {
			wait = fmt.Sprint(k.wait.Hours(), " h")
		}
		if !regexp.MustCompile(fmt.Sprintf("(?m)^\\| `%s` .*\\| %s[^|]* \\| %s \\|$", code, k.severity, wait)).Match(page) {
			t.Errorf("reference/problems.md has no row for %s: %s, %s", code, k.severity, wait)
		}
		for rule := range strings.SplitSeq(string(alerts), "alert: ") {
			if strings.Contains(rule, "code: "+string(code)+"}") && strings.Contains(rule, " for: ") && !strings.Contains(rule, fmt.Sprintf(" for: %vm\n", k.wait.Minutes())) {
				t.Errorf("%s does not wait as long as %s", code, rule)
			}
		}
	}
}
