package correspondents

import (
	"testing"
	"time"

	"sluice/filter"
	"sluice/filter/sender"
)

// accusing is a memory in which every sender has just been reported.
type accusing struct{ sender.Memory }

func (accusing) LastReport(string, string) (bool, time.Duration, bool) { return false, 0, true }
func (accusing) CountReports(string, string) float32                   { return 1 }

// A reported correspondent has leeway for each finding that he has lost, and only with whom he would have had it.
func TestReportWithholdsFindings(t *testing.T) {
	w := newWorld(t)
	w.write(ann, "", filter.Outcome{}, pat)
	w.Known.Memory = accusing{w.Known.Memory}
	for _, c := range []struct{ to, fields, want string }{
		{ann, "In-Reply-To: <1@x.test>\r\n", "reports.demoted reports.demoted"},
		{ann, "", "reports.demoted"},
		{bea, "In-Reply-To: <1@x.test>\r\n", ""},
	} {
		if got, early, late := w.receive(pat, "partner.test", c.to, "From: "+pat+"\r\n"+c.fields+"\r\n"); got != c.want || early || late {
			t.Errorf("%+v: %q, %t, %t", c, got, early, late)
		}
	}
}
