package mailboxes

import (
	"cmp"
	"fmt"

	"sluice/config/tenant/audit"
	"sluice/policy"
)

// The kinds of the trail's lines about lists.
const listKind, roleKind, answerKind = "mailboxes", "role", "person"

// ListChanges returns the trail's lines for a plan by hand: one for each address, or else as for a reading.
func (p *Plan) ListChanges() (all []audit.Change) {
	for _, a := range p.Answers {
		c := p.newChange(answerKind, a.Earlier, a.Answer, a.Given)
		c.Owner = a.Mailbox
		all = append(all, c)
	}
	if all != nil {
		return all
	}
	if len(p.Effects) > audit.MaxEntries || len(p.Effects) == 0 {
		return audit.Summarise(p.CountChanges())
	}
	for _, e := range p.Effects {
		all = append(all, p.newChange(listKind, e.Address, e.Before.describe(), e.After.describe()))
	}
	return all
}

// CountChanges returns the trail's lines for a reading: one with counts, and one for each role that changes.
func (p *Plan) CountChanges() []audit.Change {
	if len(p.Changes) == 0 {
		return nil
	}
	added, changed, removed := p.Counts()
	all := []audit.Change{p.newChange(listKind, fmt.Sprintf("%d added, %d changed, %d removed", added, changed, removed), "", "")}
	all[0].Entries = len(p.Effects)
	for _, e := range p.Effects {
		if e.Before.Role != e.After.Role {
			all = append(all, p.newChange(roleKind, e.Address, e.Before.Role, e.After.Role))
		}
	}
	return all
}

func (p *Plan) newChange(kind, name, before, after string) audit.Change {
	return audit.Change{Tenant: p.Tenant, Owner: policy.TenantOwner + p.Tenant, Kind: kind, Name: name, Before: before, After: after}
}

// describe returns the mailbox of a further address, or the role of a mailbox, or "" for an address that is not listed.
func (s State) describe() string {
	if !s.Listed {
		return ""
	}
	return cmp.Or(s.Of, s.Role, "user")
}
