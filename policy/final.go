package policy

import "strings"

// IsRejectionFinal reports whether a Case at RCPT is rejected whatever the look-ups of the client's host name,
// its HELO name and SPF will find. Their rules have no negative scores of their own.
//
// If SPF passes, an allow entry may put the rejection off. So c.Author.Proof must be Awaited, and c.Personal be for that.
func (s *Snapshot) IsRejectionFinal(c *Case) bool {
	sc := c.scope(s)
	if sc.UserRules() || s.incomplete { // user rules can read all that is found, and do anything
		return false
	}
	if sc.rules != nil {
		for name, r := range sc.rules.byName {
			if r.scored && r.score < 0 && (strings.HasPrefix(name, "connection.") || strings.HasPrefix(name, "auth.")) {
				return false
			}
		}
	}
	return s.Decide(c).Action == Reject
}
