package daemon

import (
	"context"
	"sync"

	"sluice/cmd/proxy/internal/site"
	"sluice/internal/stats"
	"sluice/internal/stats/mailcount"
	"sluice/policy"
	"sluice/reports"
)

// openCounting makes the counts for the overview and for billing.
func (p *Proxy) openCounting(site.Config) (service, error) {
	counter := stats.New(stats.Config{Stores: p.stores, Keys: p.keys, Pods: p.pod, Now: p.clock.Earliest, Log: p.log})
	p.site.Parts.Counter, p.recorder.stats = counter, mailcount.New(counter, p.pod)
	return service{run: p.runCounting}, nil
}

// runCounting stores counts until ctx ends, which is after the last session, and then the rest of them.
func (p *Proxy) runCounting(ctx context.Context) {
	var running sync.WaitGroup
	running.Go(func() { p.recorder.stats.Run(ctx) })
	running.Go(func() { p.site.Counter().Run(ctx) })
	running.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), leaveWait)
	defer cancel()
	if err := p.site.Counter().Flush(ctx); err != nil {
		p.log.Warn("the latest counts end with this process, as no store has taken them", "error", err)
	}
}

// countReport counts a report for the tenant of its user. An operator's belongs to no tenant.
func (p *Proxy) countReport(r reports.Report) {
	tenant, kind := stats.All, stats.ReportedSpam
	if r.User != "" {
		tenant = p.site.Policy().TenantOf(policy.DomainOf(r.User))
	}
	if r.Ham {
		kind = stats.ReportedHam
	}
	p.site.Counter().AddOne(tenant, kind)
}
