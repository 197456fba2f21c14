package daemon

import (
	"context"
	"sync/atomic"
	"time"

	"sluice/daemon/site"
	"sluice/filter/dnsbl"
	"sluice/policy/problem"
)

// DNS lists are asked for their test entries 5 s after a start or a reload, which have probes of their own, and then
// every 10 minutes, so twice before operators get a mail.
const testEntryFirst, testEntryEvery = 5 * time.Second, 10 * time.Minute

// watchTestEntries reports DNS lists that list nothing. They stay in use, as they can do no harm.
func watchTestEntries(here *site.Site, phase *phase) service {
	var found atomic.Pointer[[]problem.Problem]
	found.Store(new([]problem.Problem))
	timer := time.NewTimer(testEntryFirst)
	return service{
		apply: func(*site.State) { timer.Reset(testEntryFirst) },
		run: phase.whileServing(func(ctx context.Context) {
			for {
				select {
				case <-timer.C:
					timer.Reset(testEntryEvery)
					found.Store(new(emptyListProblems(ctx, here.State().Chains.Lists)))
				case <-ctx.Done():
					return
				}
			}
		}),
		problems: func() []problem.Problem { return *found.Load() },
	}
}

func emptyListProblems(ctx context.Context, lists *dnsbl.Module) (all []problem.Problem) {
	if lists == nil {
		return nil
	}
	for _, name := range lists.FindEmpty(ctx) {
		all = append(all, problem.Problem{
			Code: problem.DNSListEmpty, Subject: name, What: "The DNS list " + name + " lacks its test entry, so it probably lists nothing",
			Remedy: "More spam passes. Lists answer so through public resolvers: use one of your own. Remove a list that has shut down. " +
				`If it is yours, add 127.0.0.2, or the name "test".`,
		})
	}
	return all
}
