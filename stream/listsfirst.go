package stream

import (
	"time"

	"sluice/policy"
)

// The look-ups of a client's host name, its HELO name and SPF wait for the DNS lists, and are never made
// if they cannot change that all recipients are rejected (filter.Visit.ConnectListsFirst).

// listPatience is how long these look-ups wait for a list: 250 ms. Few answers take longer. Tests change it.
var listPatience = 250 * time.Millisecond

// connectModules starts the modules on the connection.
func (s *session) connectModules() {
	s.postponed = true
	s.visit.ConnectListsFirst(s.server.ctx, s.info, listPatience, func() {
		s.postponed = false
		s.lookUpName()
	})
}

// rejectsAnyway reports whether policy rejects all open recipients of a group, whatever the postponed
// look-ups would find. early is about the session and the sender, and found about each open recipient.
func (tx *transaction) rejectsAnyway(asks []ask, early []policy.Finding, found [][]policy.Finding) bool {
	for i := range asks {
		a := &asks[i]
		if !a.open() {
			continue
		}
		c := tx.caseOfAsk(a, early, found[0])
		found = found[1:]
		if a.report || tx.setup.Policy.Decide(&c).Action != policy.Reject {
			return false
		}
		tx.awaitAuthor(a, &c)
		if !tx.setup.Policy.IsRejectionFinal(&c) {
			return false
		}
	}
	return true
}
