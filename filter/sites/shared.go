package sites

import "strings"

// A sharing says how the customers of a provider appear in From. It is no Kind, as it says nothing against their mail.
type sharing uint8

const (
	byAddress  sharing = 1 << iota // each has an address
	byName                         // each has a name below the domain
	byService                      // all have the provider's own addresses
	byDeepName                     // each has a name below any name below the domain
)

// sharings has the sharing for each word in an entry.
var sharings = map[string]sharing{"groups": byAddress, "customers": byName, "service": byService}

// addShared adds the names of an entry with one of the words of sharings.
func (b *Builder) addShared(how sharing, names []string) error {
	for _, name := range names {
		how := how
		if rest, is := strings.CutPrefix(name, "*."); is && how == byName {
			name, how = rest, byDeepName
		}
		domain := name
		if local, after, is := strings.Cut(name, "@"); is && local != "" && how == byService {
			domain = after
		}
		if !isDomain(domain) || !strings.Contains(domain, ".") {
			return ErrDomain
		}
		b.list.shared[name] |= how
	}
	return nil
}

// sharingOf is Of for the ways of sharing.
func (l *List) sharingOf(host string) (how sharing) {
	for more := true; more; _, host, more = strings.Cut(host, ".") {
		how |= l.shared[host]
	}
	return how
}

// IsShared reports whether anybody can get an address in a domain, as a mailbox or for a group. A nil List is the
// default one.
func (l *List) IsShared(domain string) bool {
	if l == nil {
		l = Default()
	}
	return l.Of(domain)&Mailbox != 0 || l.sharingOf(domain)&byAddress != 0
}

// CustomerOf returns the name that a provider has given to the customer who owns a host, such as acme.zendesk.com, or "".
func (l *List) CustomerOf(host string) string {
	for {
		_, above, more := strings.Cut(host, ".")
		if !more {
			return ""
		}
		if _, top, _ := strings.Cut(above, "."); l.kinds[above]&Hosting != 0 || l.shared[above]&byName != 0 || l.shared[top]&byDeepName != 0 {
			return host
		}
		host = above
	}
}

// IsService reports whether a service writes for its customers from a domain, or from an address that is listed by itself.
func (l *List) IsService(name string) bool {
	if strings.Contains(name, "@") {
		return l.shared[name] != 0
	}
	return l.sharingOf(name)&byService != 0
}
