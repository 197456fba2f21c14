package heldmail

import (
	"errors"
	"maps"
	"slices"

	"sluice/config/settings"
	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/policy/tenure"
	"sluice/quarantine"
	"sluice/quarantine/vault"
)

// A reading needs no record only if the message is filed under the reader's own mailbox, and came while that was his.
// Every other one is recorded for the address of the message's recipient, wherever that leads by now. Whether two
// addresses are one person's is never asked: admins decide that, and it is they of whom the records tell.

// isFiledUnderRcpt reports whether a stored message came for the very mailbox that has it. It asks no store.
func (m Mail) isFiledUnderRcpt(h quarantine.Held) bool {
	return !h.IsStray() && m.access().Shelves.Covers(vault.OfAddresses(h.Rcpt), h.ID) && len(m.c.backend.TenureOf(h.Rcpt).Renames) == 0
}

// recordUse records access to a message. That is told to its recipient, or, if she has left, to the tenant or the operators.
func (m Mail) recordUse(q *web.Call, h quarantine.Held, kind string) error {
	filed, recipient, standing := h.Rcpt, h.Rcpt, tenure.Owned
	if !m.isFiledUnderRcpt(h) {
		e, err := m.access().Shelves.Get(q.Context(), h.ID)
		if errors.Is(err, vault.ErrNone) {
			return errNotStored
		} else if err != nil {
			return vaultError(err)
		}
		filed, recipient = e.Card.Mailbox, tenure.FindRecipient(m.c.setup.Tenures(), e.Card.Mailbox, e.Card.Filing())
		_, standing = tenure.Place(m.c.setup.Tenures(), filed, e.Card.Filing())
	}
	switch {
	case standing == tenure.Stray && m.who.All:
		recipient = policy.Everybody
	case standing == tenure.Stray, recipient == "":
		recipient = m.c.tenantFor(m.who, h.Rcpt)
	case recipient == filed && m.c.rights.IsOwn(m.who, filed):
		return nil
	}
	return m.c.gate.RecordAccess(q, m.chooseTold(recipient, h.Rcpt), kind, h.ID)
}

// chooseTold returns a recipient, or her mailbox if her address is beyond the visitor's domains, as an alias can be.
func (m Mail) chooseTold(recipient, mailbox string) string {
	if m.c.rights.Over(m.who, recipient) == web.Nobody {
		return mailbox
	}
	return recipient
}

// tenantFor returns the owner who is told what p does with the mail of a mailbox's former holder.
func (c *Pages) tenantFor(p *web.Person, mailbox string) string {
	tenant, _ := c.setup.TenantOf(mailbox)
	if owner := policy.TenantOwner + tenant; c.rights.Over(p, owner) != web.Nobody {
		return owner
	}
	return mailbox // without a tenant, as admins do not see the top level
}

// recordSearch records a search for all whose mail it reads, as even a search without a result tells something.
func (m Mail) recordSearch(q *web.Call, mailbox string, query quarantine.Query, words string) error {
	t, isOwn := m.c.backend.TenureOf(mailbox), m.c.rights.IsOwn(m.who, mailbox)
	if isOwn && !query.NoOthers {
		words = "…" // what he looks for in his own mail is private
	}
	strays := query.Strays && m.Administers(mailbox) && !t.IsWhole()
	var told []string
	if !isOwn || strays {
		told = append(told, mailbox)
	}
	for _, r := range t.Renames {
		if recipient := r.FindRecipient(m.c.setup.Tenures()); strays && recipient != "" {
			told = append(told, m.chooseTold(recipient, mailbox))
		}
	}
	for _, address := range told {
		if err := m.c.gate.RecordAccess(q, address, settings.Search, words); err != nil {
			return err
		}
	}
	if query.NoOthers {
		return nil
	}
	return m.recordForOthers(q, mailbox, vault.Query{Shelf: vault.Shelf(query.Shelf), Since: query.Since, Until: query.Until}, settings.Search, words)
}

// recordForOthers records access to the entries that a query selects among those which a mailbox has under other addresses.
func (m Mail) recordForOthers(q *web.Call, mailbox string, query vault.Query, kind, name string) error {
	recipients, shelves := m.findOthers(mailbox), m.access().Shelves
	if len(recipients) == 0 {
		return nil
	}
	query.Scope = vault.OfMailboxes(m.c.backend.TenureOf(mailbox).Names, slices.Collect(maps.Keys(recipients)))
	boxes := map[string]string{} // an id of each
	for e, err := range shelves.Walk(q.Context(), query) {
		if err != nil {
			return vaultError(err)
		}
		boxes[e.Box] = e.ID
	}
	ids := slices.Collect(maps.Values(boxes))
	for filed, all := range recipients {
		if !slices.ContainsFunc(ids, func(id string) bool { return shelves.Covers(vault.OfAddresses(filed), id) }) {
			continue
		}
		for _, recipient := range all {
			if err := m.c.gate.RecordAccess(q, m.chooseTold(recipient, mailbox), kind, name); err != nil {
				return err
			}
		}
	}
	return nil
}

// findOthers returns the other addresses under which a mailbox may have mail, each with the recipients of that.
func (m Mail) findOthers(mailbox string) map[string][]string {
	own, recipients := tenure.ListOwn(m.c.setup.Tenures(), mailbox, m.c.backend.Addresses(mailbox)), map[string][]string{}
	for _, address := range own {
		if address != mailbox {
			recipients[address] = []string{address}
		}
	}
	for old, r := range tenure.ListGivenUp(m.c.setup.Tenures(), own) {
		recipients[old] = append(recipients[old], r.FindRecipient(m.c.setup.Tenures()))
	}
	return recipients
}
