package directory

import (
	"slices"
	"strings"

	"sluice/internal/tenant/mailboxes"
)

// A claim says which entries have an address.
type claim struct {
	last   *entry
	shared bool
	role   string // the lowest of theirs
}

// build returns the mailboxes of entries, sorted. named is the result of readGroups.
//
// Whoever gets the mail of a mailbox has the rights of all its addresses, and some people can edit their
// own entry. So an address that two entries share, or that is reserved, never becomes a further address.
func build(entries []*entry, named map[string]*entry, t Tenant) []mailboxes.Mailbox {
	n := 0
	for _, e := range entries {
		n += len(e.addresses)
	}
	claims, anyShared := make(map[string]claim, n), false
	for _, e := range entries {
		e.addresses = slices.DeleteFunc(e.addresses, func(address string) bool {
			switch c, known := claims[address]; {
			case !known:
				claims[address] = claim{e, false, e.role}
			case c.last == e:
				return true
			case c.last.dn == e.dn: // an entry that changes may come on two pages
				return true
			default:
				claims[address], anyShared = claim{e, true, mailboxes.LowerRole(c.role, e.role)}, true
			}
			return false
		})
	}
	all := make([]mailboxes.Mailbox, 0, len(entries))
	for _, e := range entries {
		own := -1 // the index of the entry's mailbox
		for _, address := range e.addresses {
			m := mailboxes.Mailbox{Address: address, Addresses: []string{}}
			var c claim
			if anyShared {
				c = claims[address]
			}
			switch {
			case c.shared && c.last != e:
				continue
			case c.shared:
				m.Role = c.role
			case own < 0:
				own, m.Role, m.Members = len(all), e.role, membersOf(e, named)
			case len(all[own].Addresses) < mailboxes.MaxFurther && !t.Reserved(address):
				all[own].Addresses = append(all[own].Addresses, address)
				continue
			}
			all = append(all, m)
		}
	}
	slices.SortFunc(all, func(a, b mailboxes.Mailbox) int { return strings.Compare(a.Address, b.Address) })
	return all
}

// maxNested is the largest number of groups that are searched for the members of one: 100.
const maxNested = 100

// membersOf returns the addresses of the people in a group and in the groups within it. It returns none
// if there are too many, so that the digest goes to the group's address.
func membersOf(group *entry, named map[string]*entry) (all []string) {
	if !group.group {
		return nil
	}
	seen := map[*entry]bool{group: true}
	groups := []*entry{group}
	for i := 0; i < len(groups); i++ {
		if groups[i].large || i == maxNested {
			return nil
		}
		for _, name := range groups[i].members {
			e := named[normalName(name)]
			if e == nil || seen[e] || e.disabled {
				continue
			}
			if seen[e] = true; e.group {
				groups = append(groups, e)
			} else if len(e.addresses) > 0 {
				all = append(all, e.addresses[0])
			}
		}
		if len(all) > mailboxes.MaxMembers {
			return nil
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}
