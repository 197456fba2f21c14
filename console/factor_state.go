package console

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"sluice/console/internal/web"
	"sluice/internal/tenant/factor"
)

// recentCode is how long after a code a session may replace or remove its second factor.
const recentCode = 15 * time.Minute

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
func (c *signinPages) findFactorState(q *web.Call) *factorState {
	session := q.Who.Session
	if mailbox, err := c.rights.Mailbox(session.Mailbox); err != nil || mailbox != session.Mailbox {
		return nil
	}
	whole := c.rights.PersonAt(session.Mailbox)
	if whole.Highest() <= web.User {
		return nil
	}
	s := &factorState{binding: c.bindFactor(whole), Required: c.rights.RequiresFactorOf(whole)}
	s.authenticator, _ = c.site.Factors().Find(session.Mailbox)
	s.Proven = c.rights.HasProven(session, s.authenticator)
	s.recent = s.Proven && c.setup.Now().Sub(time.Unix(session.CodeAt, 0)) < recentCode
	var link enrolment
	hasLink := session.WayIn() != web.ByHost && c.sessions.OpenSealed(q.Request, "enrol", enrolLinkPurpose, &link) && link.holds(s.binding, c.setup.Now())
	s.permitted = session.WayIn() == web.ByHost || hasLink
	s.lacks = whole.Clone().DropRoles(func(tenant string) bool {
		isPermitted := s.permitted && (!hasLink || link.Only == nil || slices.Contains(link.Only, tenant))
		return c.site.RequiresFactor(tenant) && !isPermitted && (!s.recent || c.rights.IsAmong(tenant, s.authenticator.Lacks))
	})
	if home, ok := c.rights.FindHome(whole); ok {
		s.keepers = []string{home}
	} else {
		s.keepers = slices.Sorted(maps.Keys(whole.Tenants))
	}
	if s.Enrolled() && !s.permitted && s.authenticator.Keepers != nil { // a new phone changes nothing about that
		s.keepers = s.authenticator.Keepers
	}
	return s
}

// bindFactor returns a text that changes with the holder of p's mailbox, his roles and his second factor. A link or a
// form that has it works once, and not for more rights than its maker has seen.
func (c *signinPages) bindFactor(p *web.Person) string {
	_, changed := c.site.Factors().Find(p.Mailbox)
	sum := c.sessions.Keys().Hash(enrolLinkPurpose, fmt.Sprintln(p.Mailbox, c.setup.MarkOf(p.Mailbox, ""), changed, p.All, p.Everywhere, p.Tenants))
	return fmt.Sprintf("%x", sum[:16])
}
