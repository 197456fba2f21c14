package spool

import (
	"testing"

	"sluice/policy"
)

// movedPeople have a list that decides. It has all names at main.test, and jo@y.test was removed from it.
type movedPeople struct{ policy.NoPeople }

func (movedPeople) HasMailboxes() bool                               { return true }
func (movedPeople) Decides(string, string, func(string) string) bool { return true }
func (movedPeople) StaysApart(_ string, m policy.Mailbox) bool       { return m.Local == "jo" }

func (movedPeople) MailboxOf(_ string, m policy.Mailbox) (policy.Mailbox, bool) {
	return m, m.Domain == "main.test"
}

func TestNoMailWaitsForAMailboxThatMayHaveLeft(t *testing.T) {
	settings := policy.Settings{People: movedPeople{}, DomainLevels: map[string]policy.Level{"y.test": {AliasOf: "main.test"}}}
	r := startRigWith(t, settings, func(rt *policy.Route) { rt.Domains = append(rt.Domains, "main.test") })
	r.want("250 ", "jo")
	r.want("250 ", "ann")
	r.down.Store(true)
	r.want(unreachable, "jo")
	r.want(spooled, "ann")
}
