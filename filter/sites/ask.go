package sites

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/net/publicsuffix"

	"sluice/internal/mail/dnsname"
)

// Of returns all kinds of a host and of the domains above it. host must be in lower case.
func (l *List) Of(host string) (k Kind) {
	for {
		k |= l.kinds[host]
		dot := strings.IndexByte(host, '.')
		if dot < 0 {
			return k
		}
		host = host[dot+1:]
	}
}

// Claimed returns the brand that text names, or "" if there is none or if domain belongs to a
// brand.
func (l *List) Claimed(text, domain string) string {
	words := Words(text)
	for i, word := range words {
		for _, brand := range l.brands[word] {
			if len(brand) <= len(words)-i && slices.Equal(brand, words[i:i+len(brand)]) && !l.isOwner(domain) {
				return strings.Join(brand, " ")
			}
		}
	}
	return ""
}

// isOwner reports whether a domain belongs to a brand. A domain at which anybody can get an address
// or a page belongs to none.
func (l *List) isOwner(domain string) bool {
	domain = dnsname.Fold(domain)
	if l.Of(domain)&(Mailbox|Hosting) != 0 {
		return false
	}
	ending, _ := publicsuffix.PublicSuffix(domain)
	name, _ := strings.CutSuffix(domain, "."+ending)
	if l.owners[name[strings.LastIndexByte(name, '.')+1:]] {
		return true
	}
	for {
		if l.owners[domain] && strings.Contains(domain, ".") {
			return true
		}
		dot := strings.IndexByte(domain, '.')
		if dot < 0 {
			return false
		}
		domain = domain[dot+1:]
	}
}

// Words returns the words of a text in lower case: runs of letters, digits and "&".
func Words(text string) []string {
	return strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '&' })
}
