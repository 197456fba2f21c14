package mailboxes

import (
	"slices"
	"strings"

	"sluice/policy"
	"sluice/policy/mailaddr"
)

// A List is one tenant's part of an Index.
type List struct {
	Index  *Index
	Tenant string // "": the domains without one
	// Owns reports whether a domain is the tenant's. It is called with the Index locked.
	Owns func(domain string) bool
	// Groups are the names of the tenant's groups. Nil: any name is taken.
	Groups []string
}

func (l List) owns(address string) bool { return l.Owns(policy.DomainOf(address)) }

// each calls f for the addresses with an entry of the tenant, in order, until it returns false. The
// caller has the lock.
func (l List) each(from string, f func(address string) bool) {
	if s := l.Index.tenants[l.Tenant]; s != nil {
		s.sorted.AscendGreaterOrEqual(from, f)
	}
}

// size returns the number of addresses. The caller has the lock.
func (l List) size() int {
	if s := l.Index.tenants[l.Tenant]; s != nil {
		return s.sorted.Len()
	}
	return 0
}

// Size returns the number of addresses, further ones included.
func (l List) Size() int {
	l.Index.mu.RLock()
	defer l.Index.mu.RUnlock()
	return l.size()
}

// Count returns the number of mailboxes that all pages have together.
func (l List) Count() (n int) {
	l.Index.mu.RLock()
	defer l.Index.mu.RUnlock()
	l.each("", func(address string) bool {
		if l.isMailbox(address, l.Index.entry(l.Tenant, address)) {
			n++
		}
		return true
	})
	return n
}

// CountByDomain returns the number of addresses at each domain, further ones included.
func (l List) CountByDomain() map[string]int {
	l.Index.mu.RLock()
	defer l.Index.mu.RUnlock()
	counts := map[string]int{}
	l.each("", func(address string) bool {
		counts[policy.DomainOf(address)]++
		return true
	})
	return counts
}

// isMailbox reports whether an address with its entry is a mailbox of the tenant, and no further address of one.
func (l List) isMailbox(address string, e Entry) bool {
	return (e.of == "" || !l.owns(e.of)) && l.owns(address)
}

// Has reports whether an address is in the list.
func (l List) Has(address string) bool {
	l.Index.mu.RLock()
	defer l.Index.mu.RUnlock()
	return l.Index.entry(l.Tenant, address).listed && l.owns(address)
}

// Page returns up to limit mailboxes in the order of their addresses, beginning with from, and the
// address of the next one, or "". With search, it returns those that have this text in an address, or
// as their role or group. The slice is never nil.
func (l List) Page(from, search string, limit int) (page []Mailbox, next string) {
	x, page := l.Index, []Mailbox{}
	search = strings.ToLower(search)
	matches := mailaddr.NewSearch(search)
	x.mu.RLock()
	defer x.mu.RUnlock()
	l.each(from, func(address string) bool {
		e := x.entry(l.Tenant, address)
		if !matches(address) && e.role != search && e.group != search && !slices.ContainsFunc(x.further[address], matches) || !l.isMailbox(address, e) {
			return true
		}
		if len(page) == limit {
			next = address
			return false
		}
		isGone := func(a string) bool { return !l.owns(a) } // with its domain
		further, members := slices.DeleteFunc(x.furtherOf(l.Tenant, address), isGone), slices.DeleteFunc(e.memberList(), isGone)
		m := Mailbox{Address: address, Addresses: further, Role: e.role, Members: members}
		if l.hasGroup(e.group) { // else the page could not be sent back
			m.Group = e.group
		}
		if x.addresses[address][Directory].isIn(l.Tenant) {
			m.Source = "ldap"
		}
		page = append(page, m)
		return true
	})
	return page, next
}
