package site

import (
	"context"
	"slices"

	"sluice/config"
	"sluice/config/tenant/mxwatch"
	"sluice/console/backend"
	"sluice/filter/antivirus"
	"sluice/mail/dns"
	"sluice/policy/problem"
)

// This file implements backend.Health.

func (s *Site) LatestProblems() []problem.Problem   { return s.Parts.LatestProblems() }
func (s *Site) LastHour() problem.Hour              { return s.Parts.LastHour() }
func (s *Site) HasDelivered() bool                  { return s.Parts.HasDelivered() }
func (s *Site) CountWaiting(tenant string) int      { return s.Parts.CountWaiting(tenant) }
func (s *Site) MXState(domain string) mxwatch.State { return s.mx.State(domain) }
func (s *Site) TenantNames() []string               { return s.Policy().Tenants() }

func (s *Site) ProblemsOf(tenant string) []problem.Problem {
	return problem.OfTenant(s.LatestProblems(), s.Policy(), tenant)
}

func (s *Site) HasVirusScanner() bool { return s.Config().HasVirusScanner() }

// HasVirusScanner reports whether an engine looks for viruses, and not only for spam.
func (c Config) HasVirusScanner() bool {
	return slices.ContainsFunc(c.Antivirus.Engines, func(e config.Engine) bool {
		return e.Type == string(antivirus.TypeClamd) || e.Type == string(antivirus.TypeICAP)
	})
}

// MXWatch returns what MXState reads. The caller runs it.
func (s *Site) MXWatch() *mxwatch.Watch { return s.mx }

func (s *Site) listTenantDomains() (all []string) {
	for t := range s.TenantsFrom("") {
		all = append(all, t.Domains...)
	}
	return all
}

// lookUpMX uses a resolver of its own, so that customers' broken zones count for nothing in that of the mail.
func (s *Site) lookUpMX(ctx context.Context, domain string) mxwatch.State {
	conf := s.conf()
	resolver := dns.New(conf.DNSSettings())
	defer resolver.Close()
	ctx, cancel := context.WithTimeout(ctx, askWait)
	defer cancel()
	return stateOfMX(checkMX(ctx, conf, resolver, domain))
}

// stateOfMX sums up a result of checkMX.
func stateOfMX(records []backend.DNSRecord) mxwatch.State {
	if len(records) == 0 {
		return mxwatch.Yes // it needs none
	}
	var all []mxwatch.State
	for _, r := range records {
		switch {
		case backend.IsSettled(r.Purpose, r.State, r.Note):
			all = append(all, mxwatch.Yes)
		case r.State == "found":
			all = append(all, mxwatch.Partly)
		case r.State == "unknown":
			all = append(all, mxwatch.Unknown)
		default:
			all = append(all, mxwatch.No)
		}
	}
	return mxwatch.Join(all...)
}
