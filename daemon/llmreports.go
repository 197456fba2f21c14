package daemon

import (
	"context"

	"sluice/console/backend"
	"sluice/daemon/site"
	"sluice/policy"
	"sluice/tracking"
	"sluice/tracking/stats"
)

// mostRejudged is the number of reports that wait for their message to be looked up: 1,000. More are not counted.
const mostRejudged = 1000

// openModelReports counts the messages that a language model took for spam, and people did not. A report does not say
// what has decided about its message, so the history is asked. The function is for reported.Index.Rejudged.
func openModelReports(here *site.Site, mail *tracking.Log, counter *stats.Counter) (func(string, bool), service) {
	type rejudged struct {
		message string
		kind    stats.Kind
	}
	queue := make(chan rejudged, mostRejudged)
	note := func(message string, isHam bool) {
		r := rejudged{message, stats.ModelHamUndone}
		if isHam {
			r.kind = stats.ModelHam
		}
		select {
		case queue <- r:
		default:
		}
	}
	return note, service{run: func(ctx context.Context) {
		for {
			select {
			case <-ctx.Done():
				return
			case r := <-queue:
				if !here.HasModel() {
					continue // the search may read stores
				}
				if o, _ := mail.Get(ctx, r.message, policy.Everybody); o != nil && backend.IsModelsCall(o) {
					counter.AddOne(o.Tenant, r.kind)
				}
			}
		}
	}}
}
