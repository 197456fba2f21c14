package mailcount

import (
	"sluice/policy"
	"sluice/stream"
	"sluice/tracking/stats"
)

// addKind adds one kind to the event of a message that was stopped, or would have been without shadow mode.
func addKind(e *stats.Event, rec *stream.Record) {
	n := &e.Counts
	switch {
	case n[stats.Marked]+n[stats.Held] > 0, n[stats.Refused] > 0 && stats.IsFiltering(e.Rule):
		n[stats.Classify(e.Rule, rec.Threshold, rec.Findings, readFinding)] = 1
		n[stats.StoppedWouldMark] = n[stats.WouldMark]
		n[stats.StoppedWouldHold] = n[stats.WouldHold]
		n[stats.StoppedWouldRefuse] = n[stats.WouldRefuse]
	case n[stats.WouldMark]+n[stats.WouldHold]+n[stats.WouldRefuse] > 0:
		n[stats.Classify(rec.Forecast.Rule, rec.Forecast.Threshold, rec.Findings, readFinding)] = 1
	}
}

func readFinding(f *policy.Finding) (rule string, score float64) { return f.Rule, f.Score }
