package links

import (
	"net/netip"
	"slices"
	"strings"

	"sluice/internal/ipaddr"
	"sluice/mail/dnsname"
)

// isOwn reports whether a registered domain is the reader's own: that of a recipient, or a host inside his network.
// No stranger gains by a link there, so it is no trait. Nor does it count as the sender's site, as anybody can add one.
func (s *scanner) isOwn(domain string) bool {
	if s.traits.own == nil {
		s.traits.own = s.listRecipientDomains()
	}
	return slices.Contains(s.traits.own, domain) || isInner(domain)
}

// listRecipientDomains returns the registered domains of the recipients. A message from a file has only To.
func (s *scanner) listRecipientDomains() []string {
	domains := s.traits.ownSpace[:0]
	if s.envelope == nil || len(s.envelope.Recipients) == 0 {
		if _, domain, _ := strings.Cut(s.traits.to, "@"); domain != "" {
			return append(domains, registered(dnsname.Fold(domain)))
		}
		return nil // To may still come
	}
	last := ""
	for i := range s.envelope.Recipients {
		if domain := s.envelope.Recipients[i].To.Domain(); domain != last {
			domains, last = append(domains, registered(dnsname.Fold(domain))), domain
		}
	}
	return domains
}

// isInner reports whether a host, or its registered domain, cannot be reached from the Internet.
func isInner(host string) bool {
	dot := strings.LastIndexByte(host, '.')
	if host == "" || dot == len(host)-1 {
		return false
	}
	if isDigit(host[dot+1]) || strings.IndexByte(host, ':') >= 0 {
		a, err := netip.ParseAddr(strings.Trim(host, "[]"))
		a = a.Unmap()
		return err == nil && ipaddr.IsPrivate(a)
	}
	switch host[dot+1:] { // by RFC 6762 and its appendix G, by RFC 8375, or by habit
	case "local", "localhost", "localdomain", "internal", "intranet", "intern", "private", "corp", "home", "lan", "svc":
		return true
	case "arpa":
		return dot < 0 || strings.HasSuffix("."+host, ".home.arpa")
	}
	return dot < 0
}
