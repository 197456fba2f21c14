package vaultmail

import (
	"cmp"
	"slices"
	"strings"

	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/mailaddr"
	"sluice/policy/tenure"
	"sluice/quarantine/vault"
)

// Names implements tenure.Names.
type Names struct {
	Policy *policy.Snapshot
	Ledger tenure.Ledger // nil: no name has changed hands
}

func (n Names) TenantOf(domain string) (tenant string, ok bool) {
	if n.Policy.Route(domain) == nil {
		return "", false
	}
	return n.Policy.TenantOf(domain), true
}

func (n Names) Mailbox(address string) string {
	m, err := policy.ParseMailbox(mailaddr.Lower(address))
	if err != nil {
		return mailaddr.Lower(address)
	}
	return string(n.Policy.Person(m).AppendAddress(nil))
}

func (n Names) Addresses(mailbox string) []string {
	all := []string{mailbox}
	if m, err := policy.ParseMailbox(mailbox); err == nil {
		for _, alias := range n.Policy.AliasesThrough(m) {
			if address := string(alias.AppendAddress(nil)); n.Mailbox(address) == mailbox {
				all = append(all, address)
			}
		}
	}
	slices.Sort(all[1:])
	return all
}

func (n Names) TenureOf(owner string) tenure.Tenure {
	tenant, is := strings.CutPrefix(owner, policy.TenantOwner)
	if !is {
		tenant = n.Policy.TenantOf(policy.DomainOf(owner))
	}
	if n.Ledger == nil {
		return tenure.Whole(tenant)
	}
	return n.Ledger.TenureOf(tenant, owner)
}

// RecipientOf returns to whom an entry is delivered: to the address that its sender used, as long as that leads to
// the mailbox under which it is filed, or has only been parted from it. A copy of sent mail goes to its sender, never to
// its recipient again.
func (n Names) RecipientOf(c *vault.Card) string {
	rcpt, err := wire.ParseRcpt([]byte("TO:<"+c.Envelope.To+">"), wire.SMTPUTF8)
	if c.Outgoing {
		return cmp.Or(tenure.FindRecipient(n, c.Mailbox, c.Filing()), c.Mailbox)
	}
	if err != nil || rcpt.To.IsPostmaster() {
		return c.Envelope.To
	}
	mailbox, _ := tenure.Place(n, c.Mailbox, c.Filing())
	if person := personOf(n.Policy, rcpt.To); person == mailbox || n.isParted(rcpt.To, person, c) {
		return c.Envelope.To
	}
	return mailbox
}

// isParted reports whether an entry's recipient was joined to its mailbox, and is now a mailbox of its own with the same
// holder and tenant. Mail is also filed in another domain for aliases, which the card notes, and for further addresses,
// which the list notes.
func (n Names) isParted(to wire.Path, person string, c *vault.Card) bool {
	m, _ := policy.ParseMailbox(person)
	name, _, _ := strings.Cut(mailaddr.Lower(to.Local()), "+")
	domain, _ := policy.NormalDomain(to.Domain())
	isOwnMailbox := m.Domain == domain && (m.Local == name || m.Local == mailaddr.Lower(to.Local()))
	if !isOwnMailbox || domain == policy.DomainOf(c.Mailbox) || n.Policy.Route(domain) == nil {
		return false
	}
	t := n.TenureOf(person)
	return !c.Envelope.IsAlias && !t.IsFurther && t.Since <= c.Received.UnixMicro() && t.IsTenants(c.Filing())
}

// belongs reports whether an entry is delivered without the word of an admin: no other person or tenant has its address.
// Waiting mail follows an alias, as it is only on its way.
func (n Names) belongs(to wire.Path, e *vault.Entry) bool {
	c := &e.Card
	if to.IsPostmaster() {
		route := n.Policy.PostmasterRoute()
		if route == nil {
			return false
		}
		t := n.TenureOf(policy.TenantOwner + route.Tenant)
		return t.IsTenants(c.Filing())
	}
	_, standing := tenure.Place(n, c.Mailbox, c.Filing())
	return standing == tenure.Owned || standing == tenure.Lent && e.Shelf == vault.Waiting
}
