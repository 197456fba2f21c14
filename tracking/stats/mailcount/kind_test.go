package mailcount

import (
	"testing"

	"sluice/policy"
	"sluice/stream"
	"sluice/tracking/stats"
)

func TestStoppedMailHasOneKind(t *testing.T) {
	rejected := func(rule string, threshold float64, findings ...policy.Finding) *stream.Record {
		return with(record(stream.Rejected, 550, rule), func(r *stream.Record) { r.Threshold, r.Findings = threshold, findings })
	}
	unknown, exempt := to{Tenant: "school", Code: 550, Verdict: stream.RefusedByServer}, to{Tenant: "school", Code: 250, Verdict: stream.Delivered}
	banned := to{Tenant: "school", Code: 250, Verdict: stream.Delivered, Rule: "banned.word"}
	for name, c := range map[string]struct {
		record *stream.Record
		want   stats.Kind
	}{
		"by score":                   {rejected("learned.score", 15), stats.Spam},
		"with points for fraud":      {rejected("learned.score", 15, policy.Finding{Rule: "text.scam", Score: 1}), stats.Phishing},
		"a finding without points":   {rejected("learned.score", 15, policy.Finding{Rule: "text.scam"}), stats.Spam},
		"the test virus":             {rejected("literal.eicar", 0), stats.Malware},
		"a banned file":              {rejected("attachment.banned", 0), stats.OwnRules},
		"a banned file with a virus": {rejected("attachment.banned", 0, policy.Finding{Rule: "antivirus.infected"}), stats.Malware},
		"points for a file":          {rejected("attachment.html", 15), stats.Spam},
		"blocked":                    {rejected("list.block", 0), stats.OwnRules},
		"a user rule":                {rejected("user.offer", 15), stats.OwnRules},
		"after an unknown recipient": {record(stream.Rejected, 550, "auth.forged", unknown, ann), stats.Phishing},
		"after an exempt recipient":  {with(record(stream.Delivered, 250, "", exempt, banned), func(r *stream.Record) { r.Tagged = true }), stats.OwnRules},
		"tagged, and would be rejected": {with(record(stream.Delivered, 250, "auth.unproven"), func(r *stream.Record) {
			r.Tagged, r.Forecast = true, policy.Forecast{Action: policy.Reject, Rule: "user.trial"}
		}), stats.Phishing},
	} {
		r := New(stats.New(stats.Config{}), labels{})
		r.Record(c.record)
		r.Record(record(stream.Delivered, 250, ""))
		r.Record(rejected("smtp.size", 0))
		row := finish(r)
		if e := row.Effect(); row.Counts[c.want] != 1 || e.Messages != 2 || e.Stopped != 1 || e.WouldStop != 0 || e.NoKind != 0 {
			t.Errorf("%s: %+v", name, e)
		}
	}
}

func TestHeldMailThatIsRejectedCountsOnce(t *testing.T) {
	counter, shared := stats.New(stats.Config{}), labels{}
	for _, step := range []struct {
		record  *stream.Record
		refused int64
	}{
		{record(stream.Held, 451, "r"), 0},
		{record(stream.Rejected, 550, "r"), 0},
		{record(stream.Rejected, 550, "r"), 1}, // the same octets anew
	} {
		pod := New(counter, shared)
		step.record.Sum[0] = 1
		pod.Record(step.record)
		want := stats.Counts{stats.Held: 1, stats.Recipients: 1, stats.Bytes: 100, stats.Refused: step.refused, stats.Spam: 1 + step.refused}
		if got := finish(pod).Counts; got != want {
			t.Errorf("%v, want %v", got, want)
		}
	}
}
