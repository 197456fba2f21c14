package tenure

import "strings"

// Names say what names stand for now.
type Names interface {
	// TenantOf returns the tenant of a domain. ok is false if no route takes its mail.
	TenantOf(domain string) (tenant string, ok bool)
	// Mailbox returns the mailbox to which an address leads.
	Mailbox(address string) string
	// Addresses returns a mailbox, and then the addresses that lead to it.
	Addresses(mailbox string) []string
	// TenureOf is that of the Ledger, for the owner's present tenant.
	TenureOf(owner string) Tenure
}

// A Standing says who has stored mail now. From Lent on, it is no user's.
type Standing int

const (
	Owned  Standing = iota // the person for whom it was stored has a mailbox
	Lent                   // her address leads to somebody else's, so the tenant's admins have it
	Former                 // somebody else has got her address; the same
	Stray                  // its tenant no longer has the domain, so only operators have it
)

// Place returns the Standing of mail that is filed under an address. mailbox is its owner's, or else that address.
func Place(n Names, address string, f Filing) (mailbox string, s Standing) {
	isOurs := func(address string) bool {
		_, ok := n.TenantOf(address[strings.LastIndexByte(address, '@')+1:])
		return ok
	}
	t := n.TenureOf(address)
	recipient, hers := address, t
	if !t.FindStart().Precedes(f) {
		recipient = FindRecipient(n, address, f)
		if recipient != "" {
			hers = n.TenureOf(recipient)
		}
	}
	if recipient != "" {
		theirs, isHers := hers, true
		mailbox = n.Mailbox(recipient)
		if mailbox != recipient {
			theirs = n.TenureOf(mailbox)
			// An alias of the file outlasts the person to whom it led.
			isHers = hers.Lent == 0 && (hers.To == "" || f.Time.UnixMicro() >= theirs.FindStart().Since)
		}
		if isHers && isOurs(mailbox) && theirs.IsTenants(f) {
			return mailbox, Owned
		}
	}
	switch {
	case !isOurs(address) || !t.IsTenants(f):
		return address, Stray
	case recipient != address:
		return address, Former
	}
	return address, Lent
}
