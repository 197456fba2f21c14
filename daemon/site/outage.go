package site

import (
	"context"
	"iter"
	"maps"
	"slices"
	"strings"

	"sluice/console/backend"
	"sluice/policy"
	"sluice/quarantine/feedback"
	"sluice/tracking"
)

// findOutageAddress returns the address that is told of a tenant's outages, or "".
func (s *Site) findOutageAddress(tenant string) string {
	for _, r := range s.book.Of(policy.TenantOwner+tenant, backend.OutageKind) {
		return strings.TrimSpace(r.Value)
	}
	if t := s.tenantIndex().written(tenant); t != nil {
		return t.OutageAddress
	}
	return ""
}

// OutageAddresses yields the tenants that have an address for outages, each with it.
func (s *Site) OutageAddresses() iter.Seq2[string, string] {
	all := map[string]string{}
	add := func(tenant string) {
		if address := s.findOutageAddress(tenant); address != "" && s.Policy().HasTenant(tenant) {
			all[tenant] = address
		}
	}
	for i, tenants := 0, s.conf().Tenants; i < len(tenants); i++ {
		if tenants[i].OutageAddress != "" {
			add(tenants[i].Name)
		}
	}
	for _, r := range slices.Collect(s.book.All(backend.OutageKind)) {
		add(strings.TrimPrefix(r.Owner, policy.TenantOwner))
	}
	return maps.All(all)
}

// warnOfOutageAddress returns why an owner's address for outages would get no notice, if it would not.
func (s *Site) warnOfOutageAddress(owner string) []string {
	tenant, is := strings.CutPrefix(owner, policy.TenantOwner)
	if address := s.findOutageAddress(tenant); is && address != "" {
		if reason := feedback.CheckOutageAddress(s.Policy(), tenant, address); reason != "" {
			return []string{tracking.Sentence(reason)}
		}
	}
	return nil
}

// ServersAnswer connects to a tenant's servers, and reports whether each of its routes has one that works.
func (s *Site) ServersAnswer(ctx context.Context, tenant string) bool {
	state, tried := s.State(), map[*policy.Route]bool{}
	for _, domain := range s.routedDomains(state, policy.TenantOwner+tenant) {
		route := state.Setup.Policy.Route(domain)
		if !tried[route] && s.Parts.Server.Reach(ctx, route, domain) != nil {
			return false
		}
		tried[route] = true
	}
	return true
}
