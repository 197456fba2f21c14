package web

import (
	"maps"
	"net/http"
	"slices"

	"sluice/config/tenant/factor"
	"sluice/policy"
	"sluice/policy/tenure"
)

var ErrUnchecked = &Failure{Status: http.StatusServiceUnavailable, Text: "Second factors cannot be checked right now, as a store does not answer. " +
	"Try again in a minute. On a Sluice host, “sluice console” still prints a link."}

// FindFactor returns the second factor of a mailbox, or nil.
func (c *Rights) FindFactor(mailbox string) (a *factor.Authenticator) {
	if verifier := c.conf.Site.Factors(); verifier != nil {
		a, _ = verifier.Find(mailbox)
	}
	return a
}

// FindHome returns the tenant of p's mailbox. ok is false unless he is of its staff.
func (c *Rights) FindHome(p *Person) (tenant string, ok bool) {
	tenant, ok = c.Setup.TenantOf(p.Mailbox)
	return tenant, ok && p.Tenants[tenant] != Nobody
}

// RequiresFactorOf reports whether p must have a second factor, and so needs a link to enrol. Any tenant can appoint
// him, so besides the file his own tenant decides, or else all must require it. The others only withhold their roles.
func (c *Rights) RequiresFactorOf(p *Person) bool {
	isGuarded := c.FindFactor(p.Mailbox) == nil && len(c.listGuarded(p.Mailbox, p.Addresses)) > 0
	if isGuarded || slices.ContainsFunc(c.listFileRoles(p.Addresses), c.conf.Site.RequiresFactor) {
		return true
	}
	if home, ok := c.FindHome(p); ok {
		return c.conf.Site.RequiresFactor(home)
	}
	left := p.Clone()
	return len(left.DropRoles(c.conf.Site.RequiresFactor)) > 0 && left.Highest() <= User
}

// listFileRoles returns the tenants in which the file gives a role to one of some addresses. "" is the top level.
func (c *Rights) listFileRoles(addresses []string) (tenants []string) {
	for _, address := range addresses {
		for _, name := range c.Setup.Resolver.TenantsNaming(address) {
			if t, _ := c.Setup.Resolver.Tenant(name); slices.Contains(t.Admins, address) || slices.Contains(t.Helpdesk, address) {
				tenants = append(tenants, name)
			}
		}
	}
	return tenants
}

// listGuarded returns the tenants in which a mailbox has a role that the second factor of another address has guarded.
// Leading that address to a mailbox without one must not be a way around it.
func (c *Rights) listGuarded(mailbox string, addresses []string) (tenants []string) {
	if tenant, _ := c.Setup.TenantOf(mailbox); c.AwaitsFactor(tenant, mailbox) {
		tenants = append(tenants, tenant)
	}
	for _, address := range addresses {
		if address != mailbox && c.FindFactor(address) != nil && c.Setup.Resolver.FileMailbox(address) == address && !c.conf.Site.TenureOf(address).IsOldName {
			tenants = append(tenants, c.listFileRoles(append(c.Setup.Resolver.AliasesThrough(address), address))...)
		}
	}
	return tenants
}

// AwaitsFactor reports whether the list gives a role to a mailbox that may be the new name of somebody with a second
// factor. An answer will bring that along, or say that it is not hers.
func (c *Rights) AwaitsFactor(tenant, mailbox string) bool {
	if c.Setup.MailboxIndex().Role(tenant, mailbox) == "" || c.FindFactor(mailbox) != nil {
		return false
	}
	hasFactor := func(address string) bool { return c.FindFactor(address) != nil }
	return slices.ContainsFunc(c.conf.Site.ListQuestions(false), func(q tenure.Question) bool {
		return q.Mailbox == mailbox && q.Earlier != mailbox && (hasFactor(q.Earlier) || slices.ContainsFunc(c.conf.Site.Addresses(mailbox), hasFactor))
	})
}

// withholdForCode takes those roles from p for which his session lacks a code: all if he has a second factor, and
// otherwise those that require one. A pod without the records cannot tell, and takes all.
func (c *Rights) withholdForCode(p *Person) {
	if c.conf.Site.Factors() == nil || p.Highest() <= User {
		return
	}
	mailbox, _ := c.Mailbox(p.Mailbox) // it may have been renamed during the session
	a := c.FindFactor(mailbox)
	if c.HasProven(p.Session, a) {
		p.LacksLink = len(p.DropRoles(func(tenant string) bool { return c.IsAmong(tenant, a.Lacks) && c.conf.Site.RequiresFactor(tenant) })) > 0
		return
	}
	takesAll, guarded := a != nil || c.conf.Site.Incomplete(), c.listGuarded(mailbox, p.Addresses)
	p.LacksCode = len(p.DropRoles(func(tenant string) bool {
		return takesAll || c.conf.Site.RequiresFactor(tenant) || slices.Contains(guarded, tenant)
	})) > 0
}

// IsAmong reports whether a tenant has, or has had, one of some names.
func (c *Rights) IsAmong(tenant string, names []string) bool {
	if tenant == "" || len(names) == 0 {
		return slices.Contains(names, tenant)
	}
	return slices.ContainsFunc(c.conf.Site.TenureOf(policy.TenantOwner+tenant).Names, func(name string) bool { return slices.Contains(names, name) })
}

// HasProven reports whether a session has shown a code of a, which may be nil.
func (c *Rights) HasProven(session Pass, a *factor.Authenticator) bool {
	return a != nil && a.ID == session.Factor && !c.IsCarriedTooFar(a, session.Mailbox)
}

// IsCarriedTooFar reports whether a renaming has brought a to a mailbox with rights beyond its tenant. The tenant's
// admin could rename his own mailbox to an operator's.
func (c *Rights) IsCarriedTooFar(a *factor.Authenticator, mailbox string) bool {
	tenant, _ := c.Setup.TenantOf(mailbox)
	return a.Mailbox != mailbox && c.ReservedIn(tenant)(mailbox)
}

// outranks reports whether p may appoint the staff of a tenant, and has a higher role there than other.
func (c *Rights) outranks(p, other *Person, tenant string) bool {
	return p.in(tenant) > other.in(tenant) && c.May(p, policy.TenantOwner+tenant, PeopleRight)
}

// LooksAfterFactor reports whether p may remove the second factor of other, and make an enrolment link for him. For
// that he must outrank him wherever the file gives him a role, and in the tenants for which he has set it up. A later
// appointment gives no tenant a say, and takes none away. Only the host is above an operator.
func (c *Rights) LooksAfterFactor(p, other *Person) bool {
	if p.All || other.SeesAll() {
		return p.All && (!other.All || p.Session.Way == ByHost)
	}
	outranks := func(tenant string) bool { return c.outranks(p, other, tenant) }
	needed := c.listFileRoles(other.Addresses)
	if a := c.FindFactor(other.Mailbox); a != nil {
		needed = append(needed, c.listKeepers(a, other)...)
	} else if !slices.ContainsFunc(slices.Collect(maps.Keys(other.Tenants)), outranks) {
		return false
	}
	return !slices.ContainsFunc(needed, func(tenant string) bool { return !outranks(tenant) })
}

// listKeepers returns the tenants that look after the second factor of p; at least one.
func (c *Rights) listKeepers(a *factor.Authenticator, p *Person) []string {
	roles := slices.Collect(maps.Keys(p.Tenants))
	if present := slices.DeleteFunc(slices.Clone(roles), func(tenant string) bool { return !c.IsAmong(tenant, a.Keepers) }); len(present) > 0 {
		return present
	}
	// A tenant can take a role elsewhere from one of its mailboxes, by removing that from its list.
	all := append(roles, slices.DeleteFunc(slices.Clone(a.Keepers), func(tenant string) bool { _, known := c.Setup.Resolver.Tenant(tenant); return !known })...)
	if len(all) == 0 {
		home, _ := c.Setup.TenantOf(p.Mailbox) // at a foreign domain, the top level
		all = []string{home}
	}
	return all
}

// LimitLink returns the tenants for which p can make an enrolment link for other, or nil if these are all.
func (c *Rights) LimitLink(p, other *Person) []string {
	if p.All {
		return nil
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(other.Tenants)), func(tenant string) bool { return !c.outranks(p, other, tenant) })
}

// CheckFactors returns nil if there are second factors, and the visitor has to do with them.
func (c *Rights) CheckFactors(q *Call) error {
	switch {
	case c.conf.Site.Factors() == nil, q.Who.Highest() <= User && !q.Who.LacksCode && !q.Who.LacksLink:
		return ErrNotFound
	case c.conf.Site.Incomplete():
		return ErrUnchecked
	}
	return nil
}
