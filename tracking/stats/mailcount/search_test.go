package mailcount

import (
	"testing"
	"time"

	"sluice/policy"
	"sluice/stream"
	"sluice/tracking"
	"sluice/tracking/maillog"
	"sluice/tracking/stats"
)

func TestSearchFindsWhatEachKindHasCounted(t *testing.T) {
	tag := func(r *stream.Record) { r.Tagged = true }
	shadowed := func(a policy.Action) *stream.Record {
		f := policy.Forecast{Action: a, Rule: "auth.forged"}
		return with(record(stream.Delivered, 250, f.Rule), func(r *stream.Record) {
			r.Forecast, r.Recipients[0].Forecast, r.Recipients[0].Weight.Action = f, &f, a
		})
	}
	unknown := to{Tenant: "school", Code: 550, Verdict: stream.RefusedByServer}
	for name, rec := range map[string]*stream.Record{
		"delivered":              record(stream.Delivered, 250, ""),
		"greylisted":             record(stream.Greylisted, 451, "greylist.new"),
		"too large":              record(stream.Rejected, 552, "smtp.size"),
		"no such mailbox":        record(stream.RefusedByServer, 550, "list.block", unknown),
		"blocked":                record(stream.Rejected, 550, "list.block", unknown, ann),
		"quarantined":            record(stream.Quarantined, 250, "auth.forged"),
		"held at its sender":     record(stream.Held, 451, "learned.score"),
		"tagged":                 with(record(stream.Delivered, 250, "learned.score"), tag),
		"tagged and spooled":     with(record(stream.Spooled, 250, "learned.score"), tag),
		"would be rejected":      shadowed(policy.Reject),
		"spooled in shadow mode": with(shadowed(policy.Tag), func(r *stream.Record) { r.Verdict = stream.Spooled }),
		"would be deferred":      shadowed(policy.Defer),
		"a banned file with a virus": with(record(stream.Rejected, 550, "attachment.banned"), func(r *stream.Record) {
			r.Findings = []policy.Finding{{Rule: "antivirus.infected"}}
		}),
	} {
		counts, ring := New(stats.New(stats.Config{}), labels{}), tracking.New(tracking.Config{Now: func() time.Time { return noon }})
		counts.Record(rec)
		maillog.NewTracker(ring, false).Record(rec)
		row := finish(counts)
		for word, kind := range stats.KindNames {
			found, err := tracking.NewLog(ring, nil, nil).Search(t.Context(), tracking.Query{Owners: []string{policy.Everybody}, Kind: word})
			if err != nil || int64(len(found.Mail)) != row.Counts[kind] {
				t.Errorf("%s: %d found as %s, and %d counted (%v)", name, len(found.Mail), word, row.Counts[kind], err)
			}
		}
	}
}
