package daemon

import (
	"strings"
	"testing"
	"time"

	"sluice/filter/reports/reported"
	"sluice/fingerprint"
	"sluice/test/released"
)

// TestReleasedBucketOpens compares the list of reports, with their hits. This test has what that list does not show.
func TestReleasedRecordsOfReportsHold(t *testing.T) {
	released.Fifth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		p := startOnBucket(t, released.Fifth, "bucket", "")
		time.Sleep(time.Minute)
		further := reported.Message{Sender: "partner.test", Author: reported.Hide("pest@partner.test")}
		if r, rule := p.pod.reports.FindTag(further, "ann@school.test"); rule != reported.RuleSender || r.ID != "7508ecbb963052cc" || !r.Weighs {
			t.Errorf("the sender whom Ann has reported gets %q by %+v", rule, r)
		}
		if r, _ := p.pod.reports.FindTag(further, "bea@school.test"); r != nil {
			t.Errorf("his mail is tagged for Bea too, by %+v", r)
		}
		if r := p.pod.reports.FindReview("416S0HX8ZASVW.1"); r == nil || !r.Neutral || r.Role != reported.Operator {
			t.Errorf("the review without a report is %+v", r)
		}
		if !describeMoves(p.pod).On {
			t.Error("Ann's move to Junk is forgotten")
		}
	})
}

func TestReleasedGentleVoteAndExcerptFindCopies(t *testing.T) {
	released.Fifth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		p := startOnBucket(t, released.Fifth, "bucket", "")
		time.Sleep(time.Minute)
		match := func(sample, more string) []fingerprint.Match {
			sketch, err := p.reports.sketch(t.Context(), []byte(released.Fifth.Read(t, sample)+more))
			if err != nil {
				t.Fatal(err)
			}
			return p.reports.campaigns.Lookup(sketch, nil)
		}
		found := match("reported-gently.eml", "")
		if _, rule := p.pod.reports.FindTag(reported.Message{Matches: found}, "bea@firm.test"); rule != reported.RuleStaff || found[0].State >= fingerprint.Score {
			t.Errorf("a copy of the gentle report matches %+v, and gets %q", found, rule)
		}
		// Only an excerpt is compared with all hashes of a message, and so is found in a long one.
		var long strings.Builder
		for i := range 26 * 26 {
			long.WriteString(string([]rune{'w', 'a' + rune(i/26), 'a' + rune(i%26), '\r', '\n'}))
		}
		if found := match("template-scam.eml", long.String()); len(found) != 1 || found[0].Kind != fingerprint.Campaign || found[0].State != fingerprint.Refuse {
			t.Errorf("the scam within another text matches %+v", found)
		}
		if found := match("template-good.eml", ""); len(found) > 0 {
			t.Errorf("the template without the scam matches %+v", found)
		}
	})
}

func TestReleasedWishForTheSummaryHolds(t *testing.T) {
	released.Fifth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		if got := startOnBucket(t, released.Fifth, "bucket", "").site.SummaryReaders(); len(got) != 1 || got[0].Tenant != "school" {
			t.Errorf("the summary goes to %+v", got)
		}
	})
}
