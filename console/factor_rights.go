package console

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"sluice/internal/tenant/factor"
	"sluice/internal/tenant/tenure"
	"sluice/policy"
)

// recentCode is how long after a code a session may replace or remove its second factor.
const recentCode = 15 * time.Minute

// findFactor returns the second factor of a mailbox, or nil.
func (c *Console) findFactor(mailbox string) (a *factor.Authenticator) {
	if verifier := c.site.Factors(); verifier != nil {
		a, _ = verifier.Find(mailbox)
	}
	return a
}

// findHome returns the tenant of p's mailbox. ok is false unless he is of its staff.
func (c *Console) findHome(p *person) (tenant string, ok bool) {
	tenant, ok = c.tenantOf(p.mailbox)
	return tenant, ok && p.tenants[tenant] != nobody
}

// requiresFactorOf reports whether p must have a second factor, and so needs a link to enrol. Any tenant can appoint
// him, so besides the file his own tenant decides, or else all must require it. The others only withhold their roles.
func (c *Console) requiresFactorOf(p *person) bool {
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
func (c *Console) listFileRoles(addresses []string) (tenants []string) {
	for _, address := range addresses {
		for _, name := range c.resolver.TenantsNaming(address) {
			if t, _ := c.resolver.Tenant(name); slices.Contains(t.Admins, address) || slices.Contains(t.Helpdesk, address) {
				tenants = append(tenants, name)
			}
		}
	}
	return tenants
}

// listGuarded returns the tenants in which a mailbox has a role that the second factor of another address has guarded.
// Leading that address to a mailbox without one must not be a way around it.
func (c *Console) listGuarded(mailbox string, addresses []string) (tenants []string) {
	if tenant, _ := c.tenantOf(mailbox); c.awaitsFactor(tenant, mailbox) {
		tenants = append(tenants, tenant)
	}
	for _, address := range addresses {
		if address != mailbox && c.findFactor(address) != nil && c.resolver.FileMailbox(address) == address && !c.site.TenureOf(address).IsOldName {
			tenants = append(tenants, c.listFileRoles(append(c.resolver.AliasesThrough(address), address))...)
		}
	}
	return tenants
}

// awaitsFactor reports whether the list gives a role to a mailbox that may be the new name of somebody with a second
// factor. An answer will bring that along, or say that it is not hers.
func (c *Console) awaitsFactor(tenant, mailbox string) bool {
	if index := c.lists.MailboxIndex(); index == nil || index.Role(tenant, mailbox) == "" || c.findFactor(mailbox) != nil {
		return false
	}
	hasFactor := func(address string) bool { return c.findFactor(address) != nil }
	return slices.ContainsFunc(c.site.ListQuestions(false), func(q tenure.Question) bool {
		return q.Mailbox == mailbox && q.Earlier != mailbox && (hasFactor(q.Earlier) || slices.ContainsFunc(c.Site.Addresses(mailbox), hasFactor))
	})
}

// withholdForCode takes those roles from p for which his session lacks a code: all if he has a second factor, and
// otherwise those that require one. A pod without the records cannot tell, and takes all.
func (c *Console) withholdForCode(p *person) {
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
func (c *Console) isAmong(tenant string, names []string) bool {
	if tenant == "" || len(names) == 0 {
		return slices.Contains(names, tenant)
	}
	return slices.ContainsFunc(c.site.TenureOf(policy.TenantOwner+tenant).Names, func(name string) bool { return slices.Contains(names, name) })
}

// hasProven reports whether a session has shown a code of a, which may be nil.
func (c *Console) hasProven(session pass, a *factor.Authenticator) bool {
	return a != nil && a.ID == session.Factor && !c.isCarriedTooFar(a, session.Mailbox)
}

// isCarriedTooFar reports whether a renaming has brought a to a mailbox with rights beyond its tenant. The tenant's
// admin could rename his own mailbox to an operator's.
func (c *Console) isCarriedTooFar(a *factor.Authenticator, mailbox string) bool {
	tenant, _ := c.tenantOf(mailbox)
	return a.Mailbox != mailbox && c.ReservedIn(tenant)(mailbox)
}

// A factorState says how a session stands to the second factor of its own mailbox.
type factorState struct {
	authenticator *factor.Authenticator // nil: none
	binding       string                // see bindFactor

	Required  bool
	Proven    bool // the session has shown a code
	recent    bool // within recentCode
	permitted bool // by a link of the host or of a higher role

	keepers, lacks []string // of one that the session sets up
}

// Enrolled reports whether the mailbox has a second factor.
func (s *factorState) Enrolled() bool { return s.authenticator != nil }

// MayEnrol reports whether the session may set up a second factor, or replace it.
func (s *factorState) MayEnrol() bool { return s.permitted || s.recent || !s.Enrolled() && !s.Required }

// MayRemove reports whether the session may remove the second factor.
func (s *factorState) MayRemove() bool {
	return s.Enrolled() && (s.permitted || s.recent && !s.Required)
}

// findFactorState returns nil unless the visitor is of the staff, and has signed in with a link for his mailbox.
func (c *Console) findFactorState(q *call) *factorState {
	session := q.who.session
	if mailbox, err := c.mailbox(session.Mailbox); err != nil || mailbox != session.Mailbox {
		return nil
	}
	whole := c.personAt(session.Mailbox)
	if whole.highest() <= user {
		return nil
	}
	s := &factorState{binding: c.bindFactor(whole), Required: c.requiresFactorOf(whole)}
	s.authenticator, _ = c.site.Factors().Find(session.Mailbox)
	s.Proven = c.hasProven(session, s.authenticator)
	s.recent = s.Proven && c.Now().Sub(time.Unix(session.CodeAt, 0)) < recentCode
	var link enrolment
	hasLink := session.way() != byHost && c.openSealed(q.Request, "enrol", enrolLinkPurpose, &link) && link.holds(s.binding, c.Now())
	s.permitted = session.way() == byHost || hasLink
	s.lacks = whole.clone().dropRoles(func(tenant string) bool {
		isPermitted := s.permitted && (!hasLink || link.Only == nil || slices.Contains(link.Only, tenant))
		return c.site.RequiresFactor(tenant) && !isPermitted && (!s.recent || c.isAmong(tenant, s.authenticator.Lacks))
	})
	if home, ok := c.findHome(whole); ok {
		s.keepers = []string{home}
	} else {
		s.keepers = slices.Sorted(maps.Keys(whole.tenants))
	}
	if s.Enrolled() && !s.permitted && s.authenticator.Keepers != nil { // a new phone changes nothing about that
		s.keepers = s.authenticator.Keepers
	}
	return s
}

// bindFactor returns a text that changes with the holder of p's mailbox, his roles and his second factor. A link or a
// form that has it works once, and not for more rights than its maker has seen.
func (c *Console) bindFactor(p *person) string {
	_, changed := c.site.Factors().Find(p.mailbox)
	sum := c.Keys.Hash(enrolLinkPurpose, fmt.Sprintln(p.mailbox, c.markOf(p.mailbox, ""), changed, p.all, p.everywhere, p.tenants))
	return fmt.Sprintf("%x", sum[:16])
}

// outranks reports whether p may appoint the staff of a tenant, and has a higher role there than other.
func (c *Console) outranks(p, other *person, tenant string) bool {
	return p.in(tenant) > other.in(tenant) && c.may(p, policy.TenantOwner+tenant, peopleRight)
}

// looksAfterFactor reports whether p may remove the second factor of other, and make an enrolment link for him. For
// that he must outrank him wherever the file gives him a role, and in the tenants for which he has set it up. A later
// appointment gives no tenant a say, and takes none away. Only the host is above an operator.
func (c *Console) looksAfterFactor(p, other *person) bool {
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
func (c *Console) listKeepers(a *factor.Authenticator, p *person) []string {
	roles := slices.Collect(maps.Keys(p.tenants))
	if present := slices.DeleteFunc(slices.Clone(roles), func(tenant string) bool { return !c.isAmong(tenant, a.Keepers) }); len(present) > 0 {
		return present
	}
	// A tenant can take a role elsewhere from one of its mailboxes, by removing that from its list.
	all := append(roles, slices.DeleteFunc(slices.Clone(a.Keepers), func(tenant string) bool { _, known := c.resolver.Tenant(tenant); return !known })...)
	if len(all) == 0 {
		home, _ := c.tenantOf(p.mailbox) // at a foreign domain, the top level
		all = []string{home}
	}
	return all
}

// limitLink returns the tenants for which p can make an enrolment link for other, or nil if these are all.
func (c *Console) limitLink(p, other *person) []string {
	if p.all {
		return nil
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(other.tenants)), func(tenant string) bool { return !c.outranks(p, other, tenant) })
}

// checkSecondFactor guards the setting. Nobody may lock himself out by it.
func (c *Console) checkSecondFactor(a *attempt) error {
	switch session := a.who.session; {
	case a.Owner == policy.Everybody && !a.who.all:
		return lackOfRights(factor.Setting, "This also holds for operators, so only they can change it.")
	case a.Value != factor.Required:
	case c.site.Factors() == nil:
		return conflict(factor.Setting, "A second factor needs a store.")
	case session.Mailbox != "" && session.way() != byHost && (!a.who.all || a.Owner == policy.Everybody):
		if own, _ := c.site.Factors().Find(session.Mailbox); own == nil {
			return conflict(factor.Setting, "Set up your own second factor first, or this would lock you out.")
		}
	}
	return nil
}
