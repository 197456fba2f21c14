package console

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"sluice/console/backend"
	"sluice/console/internal/web"
	"sluice/filter/reports/reported"
	"sluice/fingerprint"
	"sluice/tracking"
)

const wronglyRejected = "4F4HGT0NQ0Y9A.1"

// rejectWrongly adds a message that the report "operators" has rejected.
func (w *world) rejectWrongly() {
	w.addReports()
	o := outcome(time.Minute, wronglyRejected, "rejected", "info@partner.test", ann)
	o.Rule, o.Code, o.Findings = "fuzzy.campaign", 550, []tracking.Finding{{Module: "fuzzy", Rule: "fuzzy.campaign", Detail: fingerprint.ID(6).String()}}
	w.ring.Add(o)
}

func wantInPage(t *testing.T, page string, want ...string) {
	t.Helper()
	for _, words := range want {
		if words, lacks := strings.CutPrefix(words, "!"); strings.Contains(page, words) == lacks {
			t.Errorf("%q is wrong in:\n%s", words, page)
		}
	}
}

func TestHelpdeskAsksAnOperator(t *testing.T) {
	w := newWorld(t)
	w.rejectWrongly()
	const story, report, button = "/mail/" + wronglyRejected, "/reports/operators", ">Ask an operator<"
	help, ops := w.as("user", "help@school.test"), w.as("operator", "")
	wantInPage(t, text(w.as("user", ann).get(story)), "!"+button)
	wantInPage(t, text(ops.get(story)), "!"+button)
	wantInPage(t, text(help.get(story)), button)
	wantInPage(t, text(help.press(story+"/appeal")), "They were asked", "!"+button)
	if r := help.send("POST", story+"/appeal", ""); r.Code != http.StatusOK || len(w.book.all()) != 1 {
		t.Errorf("asked again: %d, %v", r.Code, w.book.all())
	}
	wantInPage(t, text(ops.get(report)), "help@school.test asks you", `href="`+story+`"`, "Keep rejecting")

	wantInPage(t, text(ops.press("/changes", "time", w.book.all()[0].Time.Format(time.RFC3339Nano))), "declined")
	wantInPage(t, text(ops.get(report)), "!Keep rejecting")
	wantInPage(t, text(help.get(story)), button)

	help.press(story + "/appeal")
	again := *w.site.reports.Get("operators")
	ops.press(report)
	wantInPage(t, text(help.get(story)), "!"+button, "!They were asked")
	w.pass(time.Minute)
	again.Time = w.now()
	w.site.reports.Put(&again)
	wantInPage(t, text(ops.get(report)), "!Keep rejecting")
}

func TestChangesShowRejections(t *testing.T) {
	w := newWorld(t)
	w.fill()
	w.addReports()
	made := &reported.Record{ID: "new", Time: w.now(), Role: reported.Operator, Copies: true, Message: annsMail}
	w.Report = func(_ context.Context, r web.Report) (web.Reported, error) {
		if r.Ham {
			w.site.reports.Remove(made.ID)
		} else if !r.Gentle {
			w.site.reports.Put(made)
			return Reported{Result: "counted", Record: made}, nil
		}
		return web.Reported{Result: "counted"}, nil
	}
	ops := w.as("operator", "")
	ops.press("/mail/"+annsMail+"/report", "as", "spam")
	ops.press("/reports/staffs")
	if got := w.Book.Of("tenant:", backend.RejectionKind); len(got) > 0 {
		t.Errorf("reports that only tag are noted: %v", got)
	}
	ops.press("/reports/anns/reject")
	wantInPage(t, text(ops.get("/changes")), "Copies of "+annsMail+" rejected", `href="/mail/`+annsMail+`"`, "!no longer rejected")
	ops.press("/mail/"+annsMail+"/report", "as", "ham")
	wantInPage(t, text(ops.get("/changes")), "Copies of "+annsMail+" rejected", "Copies of "+annsMail+" no longer rejected", "!Copies of operators")
	ops.press("/reports/operators")
	wantInPage(t, text(ops.get("/changes")), "Copies of operators no longer rejected")
	wantInPage(t, text(w.as("user", "help@school.test").get("/changes")), "!Copies of")
}
