package banned

import (
	"slices"
	"strings"

	"sluice/filter"
	"sluice/filter/leak"
	"sluice/mail/dnsname"
	"sluice/policy"
	"sluice/policy/banlist"
	"sluice/policy/mailaddr"
)

// A matcher finds the entries of one list. Matchers are kept by the sum of their list, so a change builds only the
// list that it is in.
type matcher struct {
	words   *leak.WordList  // nil: the list has links
	hosts   map[string]int  // the index of each entry
	paged   map[string]bool // the hosts of which single pages are entries
	queried map[string]bool // the entries that have a query, without it
}

const (
	// keptOctets is the memory for the matchers that stay ready for use: 60 MB, as for a million links.
	keptOctets = 60_000_000
	// linkOctets is what a link takes in a map, without its text.
	linkOctets = 60
)

// buildMatcher returns the matcher of a list, and its size in octets.
func buildMatcher(l *banlist.List) (*matcher, int) {
	if l.Kind == banlist.Word {
		words := leak.NewWordList(l.Entries)
		return &matcher{words: words}, words.CountOctets()
	}
	m := &matcher{hosts: make(map[string]int, len(l.Entries)), paged: map[string]bool{}, queried: map[string]bool{}}
	for i, entry := range l.Entries {
		m.hosts[entry] = i
		if host, isPage := banlist.HostOfPage(entry); isPage {
			m.paged[host] = true
			_, rest, _ := strings.Cut(entry, "/")
			if path, _, hasQuery := strings.Cut(rest, "?"); hasQuery {
				m.queried[banlist.NamePage(host, path)] = true
				m.hosts[banlist.MaskAddresses(entry, maskWhole)], m.hosts[banlist.MaskAddresses(entry, maskLocalPart)] = i, i
			}
		}
	}
	return m, linkOctets * (len(m.hosts) + len(m.paged) + len(m.queried))
}

// findLink returns the index of the entry that bans a link.
func (m *matcher) findLink(link filter.Link, to []filter.Recipient) (entry int, is bool) {
	find := func(name string) (int, bool) { entry, is := m.hosts[name]; return entry, is }
	host := strings.TrimRight(link.Host, ".")
	entry, is = dnsname.FindNearest(host, find)
	if is || !m.paged[host] {
		return entry, is
	}
	_, address, _ := strings.Cut(link.URL, "://")
	_, rest, _ := strings.Cut(address, "/")
	path, _, _ := strings.Cut(rest, "?")
	page := banlist.NamePage(host, path)
	if m.queried[page] { // else the query, which a sender can make long, need not be read
		for _, name := range listNames(banlist.NamePage(host, rest), to) {
			entry, is = find(name)
			if is {
				return entry, is
			}
		}
	}
	return find(page) // an entry without a query bans the page with any
}

func maskWhole(string) string             { return "@" }
func maskLocalPart(address string) string { return "@" + policy.DomainOf(address) }

// listNames returns the names under which an entry for a page may be filed. A recipient's address matches any in the
// entry, and a colleague's matches those at their domain. Other addresses may choose the page, as that of a payee does.
func listNames(page string, to []filter.Recipient) [3]string {
	// maskIf masks the addresses that have something in common with a recipient's.
	maskIf := func(part, mask func(address string) string) string {
		return banlist.MaskAddresses(page, func(address string) string {
			isShared := func(r filter.Recipient) bool {
				return part(mailaddr.Fold(r.To.Local()+"@"+r.To.Domain())) == part(address)
			}
			if slices.ContainsFunc(to, isShared) {
				return mask(address)
			}
			return address
		})
	}
	return [3]string{page, maskIf(strings.ToLower, maskWhole), maskIf(policy.DomainOf, maskLocalPart)}
}
