package console

import (
	"maps"
	"net/http"
	"slices"

	"sluice/internal/tenant/factor"
	"sluice/internal/tenant/tenure"
	"sluice/policy"
)

var errUnchecked = &failure{Status: http.StatusServiceUnavailable, Text: "Second factors cannot be checked right now, as a store does not answer. " +
	"Try again in a minute. On a Sluice host, “sluice console” still prints a link."}

// findFactor returns the second factor of a mailbox, or nil.
func (c *rights) findFactor(mailbox string) (a *factor.Authenticator) {
	if verifier := c.site.Factors(); verifier != nil {
		a, _ = verifier.Find(mailbox)
	}
	return a
}

// findHome returns the tenant of p's mailbox. ok is false unless he is of its staff.
func (c *rights) findHome(p *person) (tenant string, ok bool) {
	tenant, ok = c.setup.tenantOf(p.mailbox)
	return tenant, ok && p.tenants[tenant] != nobody
}

// requiresFactorOf reports whether p must have a second factor, and so needs a link to enrol. Any tenant can appoint
// him, so besides the file his own tenant decides, or else all must require it. The others only withhold their roles.
func (c *rights) requiresFactorOf(p *person) bool {
	isGuarded := c.findFactor(p.mailbox) == nil && len(c.listGuarded(p.mailbox, p.addresses)) > 0
	if isGuarded || slices.ContainsFunc(c.listFileRoles(p.addresses), c.site.RequiresFactor) {
		return true
	}
	if home, ok := c.findHome(p); ok {
		return c.site.RequiresFactor(home)
	}
	left := p.clone()
	return len(left.dropRoles(c.site.RequiresFactor)) > 0 && left.highest() <= user
}

// listFileRoles returns the tenants in which the file gives a role to one of some addresses. "" is the top level.
func (c *rights) listFileRoles(addresses []string) (tenants []string) {
	for _, address := range addresses {
		for _, name := range c.setup.resolver.TenantsNaming(address) {
			if t, _ := c.setup.resolver.Tenant(name); slices.Contains(t.Admins, address) || slices.Contains(t.Helpdesk, address) {
				tenants = append(tenants, name)
			}
		}
	}
	return tenants
}

// listGuarded returns the tenants in which a mailbox has a role that the second factor of another address has guarded.
// Leading that address to a mailbox without one must not be a way around it.
func (c *rights) listGuarded(mailbox string, addresses []string) (tenants []string) {
	if tenant, _ := c.setup.tenantOf(mailbox); c.awaitsFactor(tenant, mailbox) {
		tenants = append(tenants, tenant)
	}
	for _, address := range addresses {
		if address != mailbox && c.findFactor(address) != nil && c.setup.resolver.FileMailbox(address) == address && !c.site.TenureOf(address).IsOldName {
			tenants = append(tenants, c.listFileRoles(append(c.setup.resolver.AliasesThrough(address), address))...)
		}
	}
	return tenants
}

// awaitsFactor reports whether the list gives a role to a mailbox that may be the new name of somebody with a second
// factor. An answer will bring that along, or say that it is not hers.
func (c *rights) awaitsFactor(tenant, mailbox string) bool {
	if index := c.setup.mailboxIndex(); index == nil || index.Role(tenant, mailbox) == "" || c.findFactor(mailbox) != nil {
		return false
	}
	hasFactor := func(address string) bool { return c.findFactor(address) != nil }
	return slices.ContainsFunc(c.site.ListQuestions(false), func(q tenure.Question) bool {
		return q.Mailbox == mailbox && q.Earlier != mailbox && (hasFactor(q.Earlier) || slices.ContainsFunc(c.conf.Site.Addresses(mailbox), hasFactor))
	})
}

// withholdForCode takes those roles from p for which his session lacks a code: all if he has a second factor, and
// otherwise those that require one. A pod without the records cannot tell, and takes all.
func (c *rights) withholdForCode(p *person) {
	if c.site.Factors() == nil || p.highest() <= user {
		return
	}
	mailbox, _ := c.mailbox(p.mailbox) // it may have been renamed during the session
	a := c.findFactor(mailbox)
	if c.hasProven(p.session, a) {
		p.lacksLink = len(p.dropRoles(func(tenant string) bool { return c.isAmong(tenant, a.Lacks) && c.site.RequiresFactor(tenant) })) > 0
		return
	}
	takesAll, guarded := a != nil || c.site.Incomplete(), c.listGuarded(mailbox, p.addresses)
	p.lacksCode = len(p.dropRoles(func(tenant string) bool {
		return takesAll || c.site.RequiresFactor(tenant) || slices.Contains(guarded, tenant)
	})) > 0
}

// isAmong reports whether a tenant has, or has had, one of some names.
func (c *rights) isAmong(tenant string, names []string) bool {
	if tenant == "" || len(names) == 0 {
		return slices.Contains(names, tenant)
	}
	return slices.ContainsFunc(c.site.TenureOf(policy.TenantOwner+tenant).Names, func(name string) bool { return slices.Contains(names, name) })
}

// hasProven reports whether a session has shown a code of a, which may be nil.
func (c *rights) hasProven(session pass, a *factor.Authenticator) bool {
	return a != nil && a.ID == session.Factor && !c.isCarriedTooFar(a, session.Mailbox)
}

// isCarriedTooFar reports whether a renaming has brought a to a mailbox with rights beyond its tenant. The tenant's
// admin could rename his own mailbox to an operator's.
func (c *rights) isCarriedTooFar(a *factor.Authenticator, mailbox string) bool {
	tenant, _ := c.setup.tenantOf(mailbox)
	return a.Mailbox != mailbox && c.ReservedIn(tenant)(mailbox)
}

// outranks reports whether p may appoint the staff of a tenant, and has a higher role there than other.
func (c *rights) outranks(p, other *person, tenant string) bool {
	return p.in(tenant) > other.in(tenant) && c.may(p, policy.TenantOwner+tenant, peopleRight)
}

// looksAfterFactor reports whether p may remove the second factor of other, and make an enrolment link for him. For
// that he must outrank him wherever the file gives him a role, and in the tenants for which he has set it up. A later
// appointment gives no tenant a say, and takes none away. Only the host is above an operator.
func (c *rights) looksAfterFactor(p, other *person) bool {
	if p.all || other.seesAll() {
		return p.all && (!other.all || p.session.Way == byHost)
	}
	outranks := func(tenant string) bool { return c.outranks(p, other, tenant) }
	needed := c.listFileRoles(other.addresses)
	if a := c.findFactor(other.mailbox); a != nil {
		needed = append(needed, c.listKeepers(a, other)...)
	} else if !slices.ContainsFunc(slices.Collect(maps.Keys(other.tenants)), outranks) {
		return false
	}
	return !slices.ContainsFunc(needed, func(tenant string) bool { return !outranks(tenant) })
}

// listKeepers returns the tenants that look after the second factor of p; at least one.
func (c *rights) listKeepers(a *factor.Authenticator, p *person) []string {
	roles := slices.Collect(maps.Keys(p.tenants))
	if present := slices.DeleteFunc(slices.Clone(roles), func(tenant string) bool { return !c.isAmong(tenant, a.Keepers) }); len(present) > 0 {
		return present
	}
	// A tenant can take a role elsewhere from one of its mailboxes, by removing that from its list.
	all := append(roles, slices.DeleteFunc(slices.Clone(a.Keepers), func(tenant string) bool { _, known := c.setup.resolver.Tenant(tenant); return !known })...)
	if len(all) == 0 {
		home, _ := c.setup.tenantOf(p.mailbox) // at a foreign domain, the top level
		all = []string{home}
	}
	return all
}

// limitLink returns the tenants for which p can make an enrolment link for other, or nil if these are all.
func (c *rights) limitLink(p, other *person) []string {
	if p.all {
		return nil
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(other.tenants)), func(tenant string) bool { return !c.outranks(p, other, tenant) })
}

// checkFactors returns nil if there are second factors, and the visitor has to do with them.
func (c *rights) checkFactors(q *call) error {
	switch {
	case c.site.Factors() == nil, q.who.highest() <= user && !q.who.lacksCode && !q.who.lacksLink:
		return errNotFound
	case c.site.Incomplete():
		return errUnchecked
	}
	return nil
}
