package console

import (
	"strings"
	"testing"

	"sluice/policy/problem"
	"sluice/tracking/stats"
)

func TestOutageIsMarked(t *testing.T) {
	const mark = `Status <b class="outage"`
	w := newWorld(t)
	site, ops := w.ail(), w.as("operator", "")
	if strings.Contains(text(ops.get("/overview")), mark) {
		t.Error("the menu has a mark while mail flows")
	}
	site.ofSite = []problem.Problem{{Code: problem.MailRefused, Severity: problem.Waiting, Since: noon}}
	w.site.status.Problems = []problem.Problem{problem.Problem(site.ofSite[0])}
	wantOnPage(t, text(ops.get("/overview")), mark)
	wantOnPage(t, text(ops.get("/status")), mark, `<h1 class="bad">Mail is bouncing`, "Reachable")
}

func TestMenuCountsTheProblemsThatNeedAttention(t *testing.T) {
	w := newWorld(t)
	site, ops := w.ail(), w.as("operator", "")
	for _, step := range []struct {
		added problem.Problem
		want  string
	}{
		{problem.Problem{Code: "a", Severity: problem.Advice}, "Status sluice console"},
		{problem.Problem{Code: "b", Severity: problem.Warning}, "Status 1 problem needs attention sluice console"},
		{problem.Problem{Code: "c", Severity: problem.Critical, Cause: "b "}, "Status 1 problem needs attention sluice console"},
		{problem.Problem{Code: "d", Severity: problem.Critical}, "Status 2 problems need attention sluice console"},
		{problem.Problem{Code: "e", Severity: problem.Waiting, Since: noon}, "Status Outage sluice console"},
	} {
		site.ofSite = append(site.ofSite, step.added)
		wantInOrder(t, readText(findView(t, text(ops.get("/mail"))).Parent.Parent), step.want)
	}
	wantTexts(t, text(w.as("user", "it@school.test").get("/mail")), nil, "Outage", "attention")
}

func TestOverviewNamesStaffAndAMissingScanner(t *testing.T) {
	w := newWorld(t)
	counter := stats.New(stats.Config{Now: w.now})
	w.ail().counter = counter
	counter.Add(&stats.Event{Time: noon, Tenant: "school", Counts: stats.Counts{stats.Marked: 3, stats.Spam: 3, stats.ReportedSpam: 32, stats.StaffSpam: 30}})
	wantOnPage(t, text(w.as("operator", "").get("/overview")),
		"Users reported 2 as spam", "Staff reported 30 as spam", `kind=spam"><b>3</b>`, "<b>–</b> Malware <small>No virus scanner")
}
