package console

import (
	"context"
	"strings"
	"testing"
	"time"

	"sluice/filter/reports/origin"
	"sluice/fingerprint"
)

func TestLinkIsNewByTheVisitorsOwnMail(t *testing.T) {
	w := newWorld(t)
	w.addReports()
	w.ring.Add(outcome(9*time.Hour, "stale", "delivered", "a@lure.test", "ann@school.test"))
	theirs := outcome(8*time.Hour, "theirs", "delivered", "c@far.test", "eva@firm.test")
	theirs.Tenant = "firm"
	w.ring.Add(theirs)
	w.ring.Add(outcome(2*time.Minute, "source", "delivered", "a@lure.test", "ann@school.test"))
	w.ring.Add(outcome(time.Minute, "linked", "delivered", "b@pest.test", "ann@school.test"))
	w.site.reports.FindCopies = func(context.Context, origin.Search) (f origin.Found) {
		for _, id := range []string{"theirs", "source", "linked"} {
			f.Copies = append(f.Copies, origin.Copy{ID: id, Likeness: origin.Likeness{Link: true}, Links: 1})
		}
		return f
	}
	w.site.reports.FindOrigin = func(context.Context, string, string) (o origin.Origin, err error) {
		o.Sketch, err = (&fingerprint.Sketch{Marks: fingerprint.Marks{Links: []uint64{1}}}).AppendBinary(nil)
		return o, err
	}
	for tenant, isNew := range map[string]bool{"": false, "school": true} {
		got := w.as("operator", "").send("GET", "/mail?related_to=source&tenant="+tenant, "").Body.String()
		if strings.Contains(got, `"linked"`) != isNew || !strings.Contains(got, `"id":"source"`) || strings.Contains(got, "stale") {
			t.Errorf("tenant %q: %s", tenant, got)
		}
	}
}
