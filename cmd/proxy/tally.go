package main

import (
	"context"
	"sync"

	"sluice/internal/stats"
	"sluice/internal/stats/mailcount"
	"sluice/policy"
	"sluice/reports"
)

// A counting has the counts for the overview and for billing.
type counting struct {
	counter *stats.Counter
	mail    *mailcount.Recorder
}

func (p *program) openCounting() {
	p.counting.counter = stats.New(stats.Config{Stores: p.stores, Keys: p.keys, Pods: p.pod, Log: p.log})
	p.counting.mail = mailcount.New(p.counting.counter, p.pod)
}

// runCounting stores counts until ctx ends, which is after the last session, and then the rest of them.
func (p *program) runCounting(ctx context.Context) {
	var running sync.WaitGroup
	running.Go(func() { p.counting.mail.Run(ctx) })
	running.Go(func() { p.counting.counter.Run(ctx) })
	running.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), leaveWait)
	defer cancel()
	if err := p.counting.counter.Flush(ctx); err != nil {
		p.log.Warn("the latest counts end with this process, as no store has taken them", "error", err)
	}
}

// Counter returns the counts for the console's overview.
func (s site) Counter() *stats.Counter { return s.counting.counter }

// countReport counts a report for the tenant of its user. An operator's belongs to no tenant.
func (p *program) countReport(r reports.Report) {
	tenant, kind := stats.All, stats.ReportedSpam
	if r.User != "" {
		tenant = p.state.Load().setup.Policy.TenantOf(policy.DomainOf(r.User))
	}
	if r.Ham {
		kind = stats.ReportedHam
	}
	p.counting.counter.AddOne(tenant, kind)
}
