package signin

import (
	"slices"
	"strings"

	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/policy/mailaddr"
)

// A signOutPage asks whose sessions and links to end, and says whose were.
type signOutPage struct {
	For     string       `json:"for"`
	Warning string       `json:"warning,omitempty"` // why For may not be the person who was meant, and that a restart undoes it
	Saved   *web.Note    `json:"-"`
	Wrong   *web.Failure `json:"-"`
}

func (c *Pages) askSignOut(*web.Call) (any, error) { return new(signOutPage), nil }

// signOutEverywhere ends the sessions and links of a person.
func (c *Pages) signOutEverywhere(q *web.Call) (any, error) {
	page := &signOutPage{For: q.Form("for")}
	if err := q.Input(page); err != nil {
		return nil, err
	}
	mailbox, err := c.findPerson(page.For)
	if err != nil {
		err = web.BadInput("for", "This is not a mail address.")
	} else if err = c.rights.PermitSignOut(q.Who, mailbox); err == nil {
		err = c.gate.SignOut(q, mailbox)
	}
	if err != nil {
		page.Wrong = c.log.FailureOf(err)
		return page, page.Wrong
	}
	if mailbox == q.Who.Mailbox && !q.JSON {
		return c.signOut(q)
	}
	note := web.Note{Head: "Sessions and links of " + web.Plain(mailbox) + " ended", Text: c.describeDoubt(page.For, mailbox)}
	if note.Text != "" {
		note.Class = "soon"
	}
	saved := c.gate.Saved(q, note)
	return &signOutPage{For: mailbox, Warning: saved.Text, Saved: saved}, nil
}

// findPerson follows an address to its mailbox, but stops at the first one that is lent: that may be a leaver's, whose
// mail goes to a colleague.
func (c *Pages) findPerson(typed string) (string, error) {
	person, err := c.rights.Mailbox(typed)
	if err != nil {
		return "", err
	}
	address, _ := mailaddr.Normal(typed) // Mailbox has checked it
	all := c.backend.Addresses(person)
	if local, _, isPlusForm := strings.Cut(address, "+"); isPlusForm && !slices.Contains(all, address) {
		address = local + "@" + policy.DomainOf(address)
	}
	leads := func(from, to string) bool {
		return from == to || slices.Contains(c.setup.Resolver.AliasesThrough(to), from)
	}
	for _, hop := range all {
		if c.backend.TenureOf(hop).Lent != 0 && leads(address, hop) && leads(hop, person) {
			person = hop
		}
	}
	return person, nil
}

// describeDoubt returns why the address that was signed out may not be the one that was meant, or "".
func (c *Pages) describeDoubt(typed, ended string) string {
	switch address, _ := mailaddr.Normal(typed); {
	case address != ended:
		return "The address that you gave leads to this mailbox."
	case c.setup.RecordOwner(ended) != ended:
		return "This address leads to another mailbox, which was not signed out."
	case c.isUnknown(ended):
		return "This address has no role and is in no list of mailboxes, so check its spelling."
	}
	return ""
}

// isUnknown reports whether an address has no role, and is foreign or has never been in its tenant's list. Without a
// list, any address of the tenant may exist.
func (c *Pages) isUnknown(address string) bool {
	if c.rights.PersonAt(address).Highest() > web.User || c.backend.TenureOf(address).IsRemoved {
		return false
	}
	tenant, ours := c.setup.TenantOf(address)
	if !ours {
		return true
	}
	index := c.setup.MailboxIndex()
	m, _ := policy.ParseMailbox(address)
	_, isListed := index.MailboxOf(tenant, m)
	return !isListed && index.HasList(tenant)
}
