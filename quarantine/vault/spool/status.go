package spool

import (
	"cmp"
	"slices"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/policy"
	"sluice/quarantine/vault"
)

var (
	unknown = metrics.NewCounter("sluice_spool_unknown_recipients_total")
	panics  = metrics.GetOrCreateCounter("sluice_panics_total")
	failed  = map[string]*metrics.Counter{
		RuleRefused: metrics.NewCounter(`sluice_spool_failed_total{rule="` + RuleRefused + `"}`),
		RuleExpired: metrics.NewCounter(`sluice_spool_failed_total{rule="` + RuleExpired + `"}`),
	}
	notices = map[string]*metrics.Counter{
		"sent":     metrics.NewCounter(`sluice_spool_notices_total{result="sent"}`),
		"failed":   metrics.NewCounter(`sluice_spool_notices_total{result="failed"}`),
		"withheld": metrics.NewCounter(`sluice_spool_notices_total{result="withheld"}`),
	}
)

// A survey is what a pass has found on the shelf.
type survey struct {
	waiting, stranded int
	withheld          int
	byTenant          map[string]int // those of waiting whose addressee is known
	oldest            time.Time
	due               time.Time        // from when there may be something to do, if no server returns; zero: never
	policy            *policy.Snapshot // by which that was found
	err               error            // the shelf could not be listed; the numbers are from the pass before
}

// count adds an entry. p is zero if its addressee is not known yet.
func (s *survey) count(e *vault.Entry, p *plan) {
	due := p.expires
	if !p.up.IsZero() || due.IsZero() {
		due = e.Time
	} else if p.route == nil {
		s.stranded++
	}
	s.waiting, s.oldest, s.due = s.waiting+1, earlier(s.oldest, e.Time), earlier(s.due, due)
}

// countFor adds an entry to those of the tenant who gets it, which may have been renamed since it came.
func (s *survey) countFor(a addressee, p *plan) {
	if p.route != nil {
		a.tenant = s.policy.TenantOf(a.to.Domain())
	}
	s.byTenant[a.tenant]++
}

// earlier returns the earlier of two times that are not zero.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// conclude publishes the survey of a pass that has come to its end. before is Spool.done at its beginning.
func (p *pass) conclude(found *survey, before int64) {
	last := *p.shelf.Load()
	if found.err != nil {
		if last.err == nil {
			p.Log.Warn("waiting mail cannot be listed", "error", found.err)
		}
		last.err = found.err
		p.shelf.Store(&last)
		return
	}
	if found.waiting == 0 {
		p.boxes.forget()
		p.formers.Clear()
	}
	// Of the entries that have left meanwhile, not all were counted. The next pass has the exact number.
	found.waiting = max(0, found.waiting-int(p.done.Swap(0)-before))
	p.pauses.sweep(time.Now())
	p.shelf.Store(found)
}

// A Status is what operators should know of waiting mail, as this pod last saw it.
type Status struct {
	// Waiting counts entries: a message counts once for each recipient. Stranded counts those of them whose recipient has
	// no route, or is another tenant's or another person by now.
	Waiting, Stranded int
	Withheld          int       // of Waiting; see Config.Withholds
	Oldest            time.Time // when the oldest came; zero: none waits
	Err               error     // why the shelf cannot be listed; nil: it can
	Down              []Outage  // of routes with a spool, by name
}

// An Outage is a route none of whose servers can be reached.
type Outage struct {
	Route    string
	Since    time.Time
	Spooling bool // it has lasted long enough, so mail is taken
}

// Status returns the present state, from memory.
func (s *Spool) Status() Status {
	last := s.shelf.Load()
	status := Status{Waiting: max(0, last.waiting-int(s.done.Load())), Stranded: last.stranded, Withheld: last.withheld, Err: last.err}
	if status.Waiting > 0 {
		status.Oldest = last.oldest
	}
	for name, since := range s.outages.downSince() {
		if rt := s.Setup().Policy.RouteNamed(name); rt != nil && rt.Spool != nil {
			status.Down = append(status.Down, Outage{name, since, time.Since(since) >= rt.Spool.After})
		}
	}
	slices.SortFunc(status.Down, func(a, b Outage) int { return cmp.Compare(a.Route, b.Route) })
	return status
}

// CountWaiting returns a tenant's part of Status.Waiting, as of the last pass.
func (s *Spool) CountWaiting(tenant string) int {
	last := s.shelf.Load()
	return max(0, min(last.byTenant[tenant], last.waiting-int(s.done.Load())))
}

// CountByTenant returns CountWaiting for all tenants whose mail waits.
func (s *Spool) CountByTenant() map[string]int {
	all := map[string]int{}
	for tenant := range s.shelf.Load().byTenant {
		all[tenant] = s.CountWaiting(tenant)
	}
	return all
}
