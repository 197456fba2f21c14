package daemon

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"sluice/cmd/proxy/internal/process"
	"sluice/cmd/proxy/internal/site"
	"sluice/internal/problem"
)

// latestEvery is how often a pod asks the others for their last reports: every 10 s.
const latestEvery = 10 * time.Second

// latestProblems has those of all pods for pages that must not wait.
type latestProblems struct {
	status *statusPage
	all    atomic.Pointer[[]problem.Problem]
}

func openLatestProblems(status *statusPage, phase *phase) (*latestProblems, service) {
	l := &latestProblems{status: status}
	l.all.Store(new([]problem.Problem))
	return l, service{run: phase.whileServing(func(ctx context.Context) {
		process.Every(ctx, latestEvery, func() { l.refresh(ctx) })
	})}
}

func (l *latestProblems) list() []problem.Problem { return *l.all.Load() }

func (l *latestProblems) refresh(ctx context.Context) {
	var all []problem.Problem
	for _, p := range l.status.gather(ctx, []byte(lastReport)).Problems {
		all = append(all, problem.Problem(p))
	}
	l.all.Store(&all)
}

// watchMX looks up the MX records for the table of tenants.
func watchMX(here *site.Site, phase *phase) service {
	return service{
		run: phase.whileServing(here.MXWatch().Run),
		apply: func(next *site.State) {
			if old := here.State(); old != nil && !slices.Equal(old.Config.ListExchangers(), next.Config.ListExchangers()) {
				here.MXWatch().Forget()
			}
		},
	}
}

// countWaiting implements site.Parts.CountWaiting. s may be nil.
func (s *shelving) countWaiting(tenant string) int {
	if s == nil {
		return 0
	}
	return s.spool.CountWaiting(tenant)
}
