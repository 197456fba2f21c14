package directory

import (
	"maps"
	"slices"
	"strings"

	"sluice/config/tenant/mailboxes"
)

// A claim says which entries have an address.
type claim struct {
	last      *entry
	shared    bool
	role      string // the lowest of theirs
	primaries int    // how many have it as their primary address
}

// findClaims returns the claims to the addresses that several entries have. It removes repetitions from the
// entries.
func findClaims(entries []*entry) map[string]claim {
	n := 0
	for _, e := range entries {
		n += len(e.addresses)
	}
	claims, shared := make(map[string]claim, n), map[string]claim{}
	for _, e := range entries {
		primary := e.primaryAddress()
		e.addresses = slices.DeleteFunc(e.addresses, func(address string) bool {
			c, known := claims[address]
			if known && c.last.dn == e.dn { // an entry that changes may come on two pages
				e.primary = e.primary && (c.last == e || address != primary)
				return true
			}
			if !known {
				c.role = e.role
			}
			c.last, c.shared, c.role = e, known, mailboxes.LowerRole(c.role, e.role)
			if address == primary {
				c.primaries++
			}
			claims[address] = c
			if known {
				shared[address] = c
			}
			return false
		})
	}
	return shared
}

// primaryAddress returns the address that has the prefix "SMTP:", or "".
func (e *entry) primaryAddress() string {
	if !e.primary {
		return ""
	}
	return e.addresses[0]
}

// settleClaims gives each shared address that is the primary one of a single entry to that entry, and removes its
// claim. An entry that still shares its first address may be a second account of the same person, or a
// stranger's, so it gets the lowest of their roles for all its addresses.
func settleClaims(entries []*entry, claims map[string]claim) {
	for _, e := range entries {
		primary := e.primaryAddress()
		e.addresses = slices.DeleteFunc(e.addresses, func(address string) bool { return claims[address].primaries == 1 && address != primary })
	}
	maps.DeleteFunc(claims, func(_ string, c claim) bool { return c.primaries == 1 })
	for _, e := range entries {
		if len(e.addresses) > 0 && claims[e.addresses[0]].shared {
			e.role = claims[e.addresses[0]].role
		}
	}
}

// build returns the mailboxes of entries, and the addresses that several have, both sorted. named is the
// result of readGroups.
//
// Whoever gets the mail of a mailbox has the rights of all its addresses, and some people can edit their
// own entry. So an address that two entries share, or that is reserved, never becomes a further address.
func build(entries []*entry, named map[string]*entry, t Tenant) (all []mailboxes.Mailbox, shared []string) {
	claims := findClaims(entries)
	shared = slices.Sorted(maps.Keys(claims))
	settleClaims(entries, claims)
	all = make([]mailboxes.Mailbox, 0, len(entries))
	for _, e := range entries {
		own := -1 // the index of the entry's mailbox
		for _, address := range e.addresses {
			m := mailboxes.Mailbox{Address: address, Addresses: []string{}}
			switch c := claims[address]; {
			case c.shared && c.last != e:
				continue
			case c.shared:
				m.Role = c.role
			case own < 0:
				own, m.Role, m.Members, m.Group = len(all), e.role, membersOf(e, named), e.memberOf
				m.ID = e.id
			case len(all[own].Addresses) < mailboxes.MaxFurther && !t.Reserved(address):
				all[own].Addresses = append(all[own].Addresses, address)
				continue
			}
			all = append(all, m)
		}
	}
	slices.SortFunc(all, func(a, b mailboxes.Mailbox) int { return strings.Compare(a.Address, b.Address) })
	return all, shared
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
			seen[e] = true
			if e.group {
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
