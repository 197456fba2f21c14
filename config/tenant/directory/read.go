package directory

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"
	"github.com/zeebo/xxh3"

	"sluice/config/tenant/mailboxes"
	"sluice/policy/mailaddr"
)

const (
	// pageSize is the number of entries that one request asks for: 500, the default limit of OpenLDAP.
	pageSize = 500
	// maxEntries is the largest number of entries that one search may find: 500,000.
	maxEntries = 500_000
	// maxPages is the largest number of pages of one search: 10,000. A server may send short or empty ones.
	maxPages = 10_000
)

var (
	errEndless = errors.New("the search does not end: it has more than 500,000 entries or 10,000 pages")
	errRanged  = errors.New("an entry has more addresses than the server sends at once")
)

// A Tenant says which addresses a reading may use, and how.
type Tenant struct {
	// Owns reports whether a domain is the tenant's.
	Owns func(domain string) bool
	// Reserved reports whether an address has rights beyond the tenant.
	Reserved func(address string) bool
	// Groups are in the tenant's order.
	Groups []GroupFilter
}

// A Reading is what a directory has for a tenant.
type Reading struct {
	Mailboxes []mailboxes.Mailbox // sorted by address
	Entries   int                 // that the filter has found
	Skipped   int                 // entries without a valid address in the tenant's domains
	Shared    []string            // addresses that several entries have, sorted
}

// An entry is what is kept of one in the directory.
type entry struct {
	dn        string
	id        uint64   // see mailboxes.Mailbox
	addresses []string // the tenant's, in canonical form
	primary   bool     // the first of them has the prefix "SMTP:"
	role      string
	memberOf  string   // the name of a GroupFilter
	members   []string // their names
	group     bool
	large     bool // a group whose members were not all sent or kept
	disabled  bool
}

// Attributes that are read beside those with addresses.
const (
	memberAttribute  = "member"
	uniqueAttribute  = "uniqueMember"
	controlAttribute = "userAccountControl" // Active Directory
	// accountDisabled is a bit of controlAttribute.
	accountDisabled = 2
)

// idAttributes stay the same for as long as an entry exists: in Active Directory, in 389 Directory Server, and in
// OpenLDAP (RFC 4530). The first that an entry has counts.
var idAttributes = []string{"objectGUID", "nsUniqueId", "entryUUID"}

// findID returns a hash of an entry's id, or 0 if it shows none.
func findID(found *ldap.Entry) uint64 {
	for _, name := range idAttributes {
		if value := found.GetEqualFoldAttributeValue(name); value != "" {
			return max(1, xxh3.HashString(value))
		}
	}
	return 0
}

// Read reads a directory. With an error it returns nothing of what it has read.
func (s *Source) Read(ctx context.Context, dial Dialer, t Tenant) (*Reading, error) {
	if wrong := s.Check(); len(wrong) > 0 {
		return nil, wrong[0]
	}
	ctx, cancel := context.WithTimeoutCause(ctx, readTime, errSlow)
	defer cancel()
	c, err := s.open(ctx, dial)
	if err != nil {
		return nil, err
	}
	defer c.close()
	r, filter := &Reading{}, cmp.Or(s.Filter, defaultFilter)
	var entries []*entry
	err = c.search("filter", filter, slices.Concat(s.attributes(), []string{memberAttribute, uniqueAttribute, controlAttribute}, idAttributes), func(found *ldap.Entry) error {
		e := newEntry(found)
		if err := e.addAddresses(found, s.attributes(), t); err != nil {
			return err
		}
		r.Entries++
		if len(e.addresses) == 0 {
			r.Skipped++
		}
		entries = append(entries, e)
		return nil
	})
	if err == nil {
		err = c.readRoles(entries, filter)
	}
	if err == nil {
		err = c.readMemberships(entries, filter, t.Groups)
	}
	var named map[string]*entry
	if err == nil {
		named, err = c.readGroups(entries)
	}
	if err != nil {
		return nil, err
	}
	r.Mailboxes, r.Shared = build(entries, named, t)
	return r, nil
}

// search calls f for each entry below the base that matches a filter. References to other servers are
// ignored: Active Directory sends some for each search at the root of a domain.
func (c *session) search(key, filter string, attributes []string, f func(*ldap.Entry) error) error {
	paging := ldap.NewControlPaging(pageSize)
	request := ldap.NewSearchRequest(c.Base, ldap.ScopeWholeSubtree, ldap.NeverDerefAliases, 0, 0, false, filter, attributes, []ldap.Control{paging})
	for pages, entries := 0, 0; pages < maxPages && entries <= maxEntries; pages++ {
		c.meter.expectAnswer()
		result, err := c.ldap.Search(request)
		if err != nil {
			return fmt.Errorf("search for %s: %w", key, c.explain(err))
		}
		for _, e := range result.Entries {
			if err := f(e); err != nil {
				return fmt.Errorf("search for %s: %w", key, err)
			}
		}
		more, ok := ldap.FindControl(result.Controls, ldap.ControlTypePaging).(*ldap.ControlPaging)
		if !ok && pages > 0 { // a server that knows no pages sends all at first, or an error
			return fmt.Errorf("search for %s: %w", key, errGarbled)
		}
		if !ok || len(more.Cookie) == 0 {
			return nil
		}
		entries += len(result.Entries)
		paging.SetCookie(more.Cookie)
	}
	return fmt.Errorf("search for %s: %w", key, errEndless)
}

// nameOf returns the name of an attribute, and whether the server has sent only some of its values:
// "member;range=0-1499".
func nameOf(a *ldap.EntryAttribute) (name string, ranged bool) {
	name, options, _ := strings.Cut(a.Name, ";")
	return name, strings.Contains(strings.ToLower(options), "range=") && !strings.HasSuffix(options, "=0-*")
}

// maxNames is the largest number of direct members of a group that are kept: 1,000. Not all of them need
// have a mailbox.
const maxNames = 1000

func newEntry(found *ldap.Entry) *entry {
	e := &entry{dn: found.DN, id: findID(found)}
	for _, a := range found.Attributes {
		switch name, ranged := nameOf(a); {
		case len(a.Values) == 0:
		case strings.EqualFold(name, memberAttribute), strings.EqualFold(name, uniqueAttribute):
			e.group, e.large = true, e.large || ranged || len(a.Values) > maxNames
			if !e.large {
				e.members = append(e.members, a.Values...)
			}
		case strings.EqualFold(name, controlAttribute):
			e.disabled = parseNumber(a.Values[0])&accountDisabled != 0
		}
	}
	return e
}

// addAddresses adds the values of the named attributes that are addresses of the tenant. The primary address
// comes first: Exchange marks it by the prefix in upper case, and mail may be missing or old.
func (e *entry) addAddresses(found *ldap.Entry, names []string, t Tenant) error {
	for _, wanted := range names {
		for _, a := range found.Attributes {
			name, ranged := nameOf(a)
			if !strings.EqualFold(name, wanted) {
				continue
			}
			if ranged {
				return errRanged
			}
			e.addresses = slices.Grow(e.addresses, len(a.Values))
			for _, value := range a.Values {
				const prefix = "smtp:" // with any other prefix it is no address, as that has no colon
				primary := !e.primary && strings.HasPrefix(value, "SMTP:")
				if len(value) > len(prefix) && strings.EqualFold(value[:len(prefix)], prefix) {
					value = value[len(prefix):]
				}
				switch address, err := mailaddr.Account(value); {
				case err != nil || len(address) > mailboxes.MaxAddress || !t.Owns(address[strings.LastIndexByte(address, '@')+1:]):
				case primary:
					e.addresses, e.primary = slices.Insert(e.addresses, 0, address), true
				default:
					e.addresses = append(e.addresses, address)
				}
			}
		}
	}
	return nil
}

// readRoles sets the roles of people whose accounts work. A group gets none, as all its members would get its
// sign-in links. Nor does a disabled account, which still gets mail: shared mailboxes and rooms are such accounts.
func (c *session) readRoles(entries []*entry, filter string) error {
	roles, now := map[string]string{}, time.Now()
	for _, r := range []struct{ key, filter, role string }{{"helpdesk", c.Helpdesk, mailboxes.Helpdesk}, {"admins", c.Admins, mailboxes.Admin}} {
		if r.filter == "" {
			continue
		}
		err := c.search(r.key, "(&"+filter+r.filter+")", accountAttributes, func(found *ldap.Entry) error {
			if isPerson(found) && !hasEnded(found, now) {
				roles[found.DN] = r.role
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	for _, e := range entries {
		if !e.group && !e.disabled {
			e.role = roles[e.dn]
		}
	}
	return nil
}

// groupFilter finds all groups. The server skips classes that it does not know.
const groupFilter = "(|(objectClass=group)(objectClass=groupOfNames)(objectClass=groupOfUniqueNames))"

// readGroups returns the entries by normalName, or nil if none is a group. If a group has a member that
// the filter has not found, that may be a group without an address, and those are read as well.
func (c *session) readGroups(entries []*entry) (map[string]*entry, error) {
	if !slices.ContainsFunc(entries, func(e *entry) bool { return e.group }) {
		return nil, nil
	}
	named := make(map[string]*entry, len(entries))
	for _, e := range slices.Backward(entries) { // of one that came twice, build keeps the first
		named[normalName(e.dn)] = e
	}
	isUnknown := func(member string) bool { return named[normalName(member)] == nil }
	if !slices.ContainsFunc(entries, func(e *entry) bool { return len(e.addresses) > 0 && slices.ContainsFunc(e.members, isUnknown) }) {
		return named, nil
	}
	return named, c.search("groups", groupFilter, []string{memberAttribute, uniqueAttribute}, func(found *ldap.Entry) error {
		if name := normalName(found.DN); named[name] == nil {
			named[name] = newEntry(found)
		}
		return nil
	})
}

// normalName returns a distinguished name in a form that can be compared.
func normalName(dn string) string {
	if strings.Contains(dn, ", ") || strings.ContainsAny(dn, `\+`) {
		if parsed, err := ldap.ParseDN(dn); err == nil {
			dn = parsed.String()
		}
	}
	return mailaddr.Lower(dn)
}
