package site

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"sluice/console/backend"
	"sluice/mail/dns"
	"sluice/stream/tls/tlspolicy"
	"sluice/tracking"
)

// maxMisfits is how many domains with a policy that does not fit are remembered: 20, as each is a line on the status page.
const maxMisfits = 20

// misfits are the MTA-STS policies that somebody's request has found wrong. Nothing else looks for them, as there may be
// 100,000 domains.
type misfits struct {
	mu       sync.Mutex
	byDomain map[string]tlspolicy.Report
}

// NewTLSChecker returns a checker for the certificates in force.
func (s *Site) NewTLSChecker(resolver *dns.Resolver) *tlspolicy.Checker {
	return s.conf().NewTLSChecker(resolver, s.Parts.Ordered())
}

// checkTLS returns what a domain and our hosts for it have published about TLS.
func (s *Site) checkTLS(ctx context.Context, resolver *dns.Resolver, domain string) (all []backend.DNSRecord) {
	c := s.NewTLSChecker(resolver)
	hosts := c.FindHosts(ctx, domain)
	reports := s.checkPolicy(ctx, c, domain, hosts)
	for _, host := range hosts {
		reports = append(reports, c.CheckHost(ctx, host)...)
	}
	for _, r := range append(reports, c.CheckSTARTTLS()...) {
		out := backend.DNSRecord{Purpose: r.Record, Name: r.Name, State: r.State}
		switch r.Record {
		case "MTA-STS":
			out.Type, out.Name = "TXT", "_mta-sts."+r.Name
		case "TLSA":
			out.Type, out.Name = "TLSA", "_25._tcp."+r.Name
			if name, value, is := strings.Cut(r.Publish, ". IN TLSA "); is {
				out.Name, out.Value = name, value
			}
		}
		if r.Problem != "" {
			out.Note = tracking.Sentence(strings.Replace(r.Problem, "not checked, as ", "", 1))
		}
		all = append(all, out)
	}
	return all
}

// checkPolicy is c.CheckPolicy that remembers a misfit of a domain whose mail we take.
func (s *Site) checkPolicy(ctx context.Context, c *tlspolicy.Checker, domain string, hosts []string) []tlspolicy.Report {
	reports := c.CheckPolicy(ctx, domain, hosts)
	_, routed := s.TenantOf(domain)
	m := &s.misfits
	m.mu.Lock()
	defer m.mu.Unlock()
	switch _, known := m.byDomain[domain]; {
	case !routed, len(reports) == 0, reports[0].Works && reports[0].State != tlspolicy.Unknown:
		delete(m.byDomain, domain)
	case !reports[0].Works && (known || len(m.byDomain) < maxMisfits):
		if m.byDomain == nil {
			m.byDomain = map[string]tlspolicy.Report{}
		}
		m.byDomain[domain] = reports[0]
	}
	return reports
}

// ListMisfits returns the enforced MTA-STS policies that did not fit when this pod last checked them.
func (s *Site) ListMisfits() []tlspolicy.Report {
	s.misfits.mu.Lock()
	defer s.misfits.mu.Unlock()
	return slices.SortedFunc(maps.Values(s.misfits.byDomain), func(a, b tlspolicy.Report) int { return strings.Compare(a.Name, b.Name) })
}

// RecheckMisfits checks them again.
func (s *Site) RecheckMisfits(ctx context.Context, c *tlspolicy.Checker) {
	for _, r := range s.ListMisfits() {
		s.checkPolicy(ctx, c, r.Name, c.FindHosts(ctx, r.Name))
	}
}
