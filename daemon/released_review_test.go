package daemon

import (
	"strings"
	"testing"
	"time"

	"sluice/filter/reports"
	"sluice/fingerprint"
	"sluice/test/released"
)

// The operator's vote rejects its message for everybody. Ann's is one of the three that reject hers for her tenant.
func TestReleasedVotesCount(t *testing.T) {
	released.Fourth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		p := startOnBucket(t, released.Fourth, "bucket", "")
		time.Sleep(time.Minute)
		find := func(sample string, want fingerprint.State) (*fingerprint.Sketch, fingerprint.ID) {
			sketch, err := p.reports.sketch(t.Context(), []byte(released.Fourth.Read(t, sample)))
			if err != nil {
				t.Fatal(err)
			}
			found := p.reports.campaigns.Lookup(sketch, nil)
			if len(found) != 1 || found[0].State != want {
				t.Fatalf("%s: got %+v, want a campaign with the state %v", sample, found, want)
			}
			return sketch, found[0].ID
		}
		find("reported-by-operator.eml", fingerprint.Refuse)
		sketch, id := find("reported-by-user.eml", fingerprint.Score)
		for i, user := range []string{"bea@school.test", "tom@school.test"} {
			p.reports.desk.Take(t.Context(), reports.Report{Sketch: sketch, User: user, Tenant: "school"})
			if got := p.reports.desk.Refuses(id, "school"); got != (i == 1) {
				t.Errorf("after the report of %s it is rejected: %t", user, got)
			}
		}
	})
}

func TestReleasedSubjectsAndForwardingAreBack(t *testing.T) {
	released.Fourth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		p := startOnBucket(t, released.Fourth, "bucket", "tracking: {subjects: true}\n")
		wantInAnswers(t, p, map[string]string{
			"GET /-/api/v1/mail?q=shadow": `"subject":"an offer in shadow mode"`,
			"GET /-/settings":             "outgoing.sender",
		})
		if got := callAdmin(p, "GET /-/api/v1/mail?rcpt=tom@school.test", "").Body.String(); !strings.Contains(got, "info@partner.test") || strings.Contains(got, `"subject"`) {
			t.Errorf("the mail whose subject was erased is %s", got)
		}
	})
}
