package routing

import "sluice/policy"

// A Join is what a change of roles, settings or mailboxes does to an address at an alias domain.
type Join struct {
	Step    Step
	Address string
	Mailbox string // to which it will be joined, was joined, or is not joined
}

// A Step is the kind of a Join.
type Step int

const (
	Joins      Step = iota // nothing keeps the address apart any more
	Moves                  // the same for an address that has led to another mailbox, which keeps the earlier mail
	Parts                  // it becomes a mailbox of its own
	StaysApart             // it is a mailbox that leaves the list, or has left it
)

// String describes j in words that are true both before the change and after it.
func (j Join) String() string {
	switch j.Step {
	case Joins:
		return "This joins " + j.Address + " to " + j.Mailbox + ", as nothing else keeps it apart. Whoever has " + j.Mailbox +
			" can then read its quarantine, its copies and its history."
	case Moves:
		return "This joins " + j.Address + " to " + j.Mailbox + ", as it leads nowhere else any more. Whoever has " + j.Mailbox +
			" can then read its new mail."
	case Parts:
		return "This parts " + j.Address + " from " + j.Mailbox + ". It then has its own quarantine, digest and sign-in, and the lists and settings of " +
			j.Mailbox + " no longer count for it."
	}
	return "As a removed mailbox, " + j.Address + " stays apart from " + j.Mailbox + ". " +
		"If only listed mailboxes are accepted, it gets mail only while " + j.Mailbox + " exists. " +
		"If both are the same person’s, list it as an additional address of " + j.Mailbox + "."
}

// MayHaveMoved reports whether an address is at an alias domain, and its name is not known to be missing at the main
// domain. If such a mailbox is removed from the list, its user may have left or have moved, and only the mail server knows which.
func MayHaveMoved(p *policy.Snapshot, m policy.Mailbox) bool {
	main := p.MainDomain(m.Domain)
	return main != "" && !p.LacksMailbox(policy.Mailbox{Local: m.Local, Domain: main})
}
