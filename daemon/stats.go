package daemon

import (
	"context"
	"log/slog"
	"sync"

	"sluice/filter/reports"
	"sluice/policy"
	"sluice/tracking/stats"
	"sluice/tracking/stats/mailcount"
)

// openCounting makes the counts for the overview and for billing.
func openCounting(stores *storage, pod *pod, log *slog.Logger) (*stats.Counter, *mailcount.Recorder, service) {
	counter := stats.New(stats.Config{Stores: stores.Set, Keys: stores.keys, Pods: pod, Now: stores.clock.Earliest, Log: log})
	messages := mailcount.New(counter, pod)
	return counter, messages, service{run: func(ctx context.Context) { runCounting(ctx, counter, messages, log) }}
}

// runCounting stores counts until ctx ends, which is after the last session, and then the rest of them.
func runCounting(ctx context.Context, counter *stats.Counter, messages *mailcount.Recorder, log *slog.Logger) {
	var running sync.WaitGroup
	running.Go(func() { messages.Run(ctx) })
	running.Go(func() { counter.Run(ctx) })
	running.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), leaveWait)
	defer cancel()
	err := counter.Flush(ctx)
	isSafe := err == nil && counter.Durable() || counter.HandOver(context.Background()) // calls have their own limit
	if err != nil && !isSafe {
		log.Warn("the latest counts end with this process, as no store and no other pod has taken them", "error", err)
	}
}

// countReport counts a report for the tenant of its user. An operator's belongs to no tenant.
func (rp *reporting) countReport(r reports.Report) {
	tenant, kind, byStaff := stats.All, stats.ReportedSpam, stats.StaffSpam
	if r.StaffDomain != "" {
		tenant = rp.site.Policy().TenantOf(r.StaffDomain)
	} else if r.User != "" {
		tenant = rp.site.Policy().TenantOf(policy.DomainOf(r.User))
	}
	if r.Ham {
		kind, byStaff = stats.ReportedHam, stats.StaffHam
	}
	if r.User == "" || r.Staff != "" {
		rp.site.Counter().AddOne(tenant, kind, byStaff)
	} else {
		rp.site.Counter().AddOne(tenant, kind)
	}
}
