package site

import (
	"iter"
	"slices"
	"strings"

	"sluice/config/settings"
	"sluice/policy"
)

// KeepsCopies reports whether a mailbox's mail gets copies, or that of any mailbox of another owner.
func (s *Site) KeepsCopies(owner string) bool {
	in := s.Policy()
	name, isTenant := strings.CutPrefix(owner, policy.TenantOwner)
	if !isTenant {
		return in.Scope(someMailboxOf(owner)).Copies()
	}
	setting := func(owner string) *bool {
		if level, _ := in.Own(owner); level != nil {
			return level.Copies
		}
		return nil
	}
	if top := setting(policy.Everybody); top != nil && *top && (name == "" || setting(owner) == nil) {
		return true
	}
	candidates, terms := []iter.Seq[string]{slices.Values([]string{owner}), slices.Values(s.tenantIndex().copying)}, []string{"copies"}
	if name != "" {
		terms = nil
		for _, g := range s.GroupNames(name) {
			candidates = append(candidates, slices.Values([]string{policy.GroupOwner(name, g)}))
		}
		for _, domain := range in.DomainsOf(name) {
			terms = append(terms, "copies "+domain)
		}
	}
	for _, term := range terms {
		candidates = append(candidates, s.book.Find(term))
	}
	for _, owners := range candidates {
		for other := range owners {
			if on := setting(other); on != nil && *on {
				if of, _, _ := policy.ParseGroupOwner(other); name == "" || other == owner || of == name || !strings.HasPrefix(other, policy.TenantOwner) && in.TenantOf(policy.DomainOf(other)) == name {
					return true
				}
			}
		}
	}
	return false
}

// Spools reports whether mail for any mailbox of an owner is taken while its server is down.
func (s *Site) Spools(owner string) bool {
	in := s.Policy()
	spools := func(rt *policy.Route) bool { return rt != nil && rt.Spool != nil }
	name, isTenant := strings.CutPrefix(owner, policy.TenantOwner)
	if !isTenant {
		return spools(in.Route(policy.DomainOf(owner)))
	}
	if name == "" {
		for other := range s.book.Find(settings.Spool) {
			if spools(in.RouteNamed(other)) { // a provisioned route has its owner's name
				return true
			}
		}
	}
	tenant, _ := s.Tenant(name)
	return s.tenantIndex().spooling[name] || slices.ContainsFunc(tenant.Domains, func(domain string) bool { return spools(in.Route(domain)) })
}

// someMailboxOf returns the mailbox that an owner is, or one of a domain that has no settings of its own.
func someMailboxOf(owner string) policy.Mailbox {
	if m, err := policy.ParseMailbox(owner); err == nil {
		return m
	}
	return policy.Mailbox{Domain: owner}
}
