package filter

import (
	"bytes"
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"sluice/internal/mail/dnsname"
	"sluice/stream/mime"
	"sluice/stream/wire"
)

// CustomerNet returns the network that a provider gives to one customer: a /24, or a /64 of IPv6.
// Senders are counted and remembered by this network. It is invalid if a is.
func CustomerNet(a netip.Addr) netip.Prefix {
	bits := 64
	a = a.Unmap()
	if a.Is4() {
		bits = 24
	}
	p, _ := a.Prefix(bits) // fails only for the zero Addr
	return p
}

// Within reports whether an address is in one of the networks.
func Within(networks []netip.Prefix, a netip.Addr) bool {
	a = a.Unmap()
	return slices.ContainsFunc(networks, func(n netip.Prefix) bool { return n.Contains(a) })
}

// RegisteredDomain returns the registered domain of a name, such as x.test for www.x.test, or name
// if there is none. Senders are remembered by it, as its owner can make any number of names in it.
func RegisteredDomain(name string) string { return dnsname.Domain(name) }

// SenderOf returns the proven sender of a message, or "": the registered domain that authenticates
// it. If shared reports that anybody can get an address in this domain, the sender is the address
// with the local part of from in this domain. A nil shared means that no domain is shared.
//
// Of several domains it returns that of the From field, which readers see, or else the first by
// DKIM, or by SPF. author is the domain in From; if empty, it is taken from the identities.
func SenderOf(identities []Identity, author string, from wire.Path, shared func(domain string) bool) string {
	found := ""
	for _, i := range identities {
		if i.Method == "dmarc" {
			author = cmp.Or(author, i.Domain)
			if i.Authenticates {
				found = RegisteredDomain(i.Domain)
				break
			}
		}
	}
	if found == "" {
		found = authenticated(identities, RegisteredDomain(author))
	}
	if found != "" && shared != nil && shared(found) {
		return strings.ToLower(from.Local()) + "@" + found
	}
	return found
}

// authenticated returns the author's domain if it authenticates the message, or else the first
// domain that signed it, or that SPF passes for, or "".
func authenticated(identities []Identity, author string) (first string) {
	for _, method := range [...]string{"dkim", "spf"} {
		for _, i := range identities {
			if i.Method != method || !i.Authenticates || i.Domain == "" {
				continue
			}
			domain := RegisteredDomain(i.Domain)
			if domain == author {
				return domain
			}
			first = cmp.Or(first, domain)
		}
	}
	return first
}

// Tenant returns the name of the recipient's tenant, or the recipient's domain if there is none.
func (r *Recipient) Tenant() string {
	if r.Scope != nil && r.Scope.Tenant != "" {
		return r.Scope.Tenant
	}
	return r.To.Domain()
}

// AuthorDomain returns the domain of the first address in a From field, in lower case, or "".
func AuthorDomain(from []byte) string {
	m, _ := mime.NextMailbox(bytes.ReplaceAll(from, []byte("\r\n"), nil))
	return strings.ToLower(string(m.Domain))
}

// CanLeave reports whether a header field shows that readers can unsubscribe, by writing to an
// address or opening a page (RFC 2369 section 3.2), or that the message comes from a list to which
// people write (section 3.4). Many senders of spam add List-Unsubscribe without an address.
func CanLeave(f mime.Field) bool {
	switch {
	case bytes.EqualFold(f.Name, []byte("List-Post")):
		return true
	case !bytes.EqualFold(f.Name, []byte("List-Unsubscribe")):
		return false
	}
	value := f.Value
	if bytes.Contains(value, []byte("=?")) { // QUIRK: long ones come as encoded-words
		value = mime.AppendWords(nil, value)
	}
	return hasWayOut(value) || hasWayOut(bytes.ToLower(value)) // nearly all are in lower case
}

// hasWayOut reports whether a field's value has a link or a mail address, with its scheme in lower case.
func hasWayOut(value []byte) bool {
	// QUIRK: some services leave out the angle brackets.
	return bytes.Contains(value, []byte("<http")) || bytes.Contains(value, []byte("mailto:")) ||
		bytes.Contains(value, []byte("http://")) || bytes.Contains(value, []byte("https://"))
}
