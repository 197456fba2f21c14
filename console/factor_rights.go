package console

import (
	"fmt"
	"time"

	"sluice/internal/tenant/factor"
	"sluice/policy"
)

// recentCode is how long after a code a session may replace or remove its second factor.
const recentCode = 15 * time.Minute

// requiresFactorOf reports whether any role of p needs a second factor.
func (c *Console) requiresFactorOf(p *person) bool {
	return len(p.clone().dropRoles(c.site.RequiresFactor)) > 0
}

// withholdForCode takes those roles from p for which his session lacks a code: all if he has a second factor, and
// otherwise those that require one. A pod without the records cannot tell, and takes all.
func (c *Console) withholdForCode(p *person) {
	verifier := c.site.Factors()
	if verifier == nil || p.highest() <= user {
		return
	}
	mailbox, _ := c.mailbox(p.mailbox) // it may have been renamed during the session
	a, _ := verifier.Find(mailbox)
	if !c.hasProven(p.session, a) {
		takesAll := a != nil || c.site.Incomplete()
		p.lacksCode = len(p.dropRoles(func(tenant string) bool { return takesAll || c.site.RequiresFactor(tenant) })) > 0
	}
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
	s.permitted = session.way() == byHost || c.openSealed(q.Request, "enrol", enrolLinkPurpose, &link) && link.holds(s.binding, c.Now())
	return s
}

// bindFactor returns a text that changes with the holder of p's mailbox, his roles and his second factor. A link or a
// form that has it works once, and not for more rights than its maker has seen.
func (c *Console) bindFactor(p *person) string {
	_, changed := c.site.Factors().Find(p.mailbox)
	sum := c.Keys.Hash(enrolLinkPurpose, fmt.Sprintln(p.mailbox, c.markOf(p.mailbox, ""), changed, p.all, p.everywhere, p.tenants))
	return fmt.Sprintf("%x", sum[:16])
}

// outranks reports whether p looks after the second factor of other: his role is higher wherever other has one.
// Only the host is above an operator.
func (c *Console) outranks(p, other *person) bool {
	if p.all || other.seesAll() {
		return p.all && (!other.all || p.session.Way == byHost)
	}
	for tenant := range other.tenants {
		if p.in(tenant) <= other.in(tenant) || !c.may(p, policy.TenantOwner+tenant, peopleRight) {
			return false
		}
	}
	return other.highest() > user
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
