package greylist

import (
	"net/netip"
	"slices"
	"strings"

	"sluice/filter"
	identify "sluice/filter/sender"
	"sluice/mail/dedup"
	"sluice/mail/wire"
)

// A sender identifies who sent a message, in the form that is recorded.
type sender struct {
	// names identify the sender: the domains that SPF and a signature confirm, as large senders may
	// try again from any of their servers; and the net, as DNS may not answer the next time. There
	// are none if the sender is unknown or exempt.
	names     []string
	net       netip.Prefix // not valid: the client's address is hidden
	domain    string       // registered domain of the reverse-path or, for the null path, of HELO
	confirmed bool         // by SPF
	local     string       // of the reverse-path, without parts that change with each message
}

// senderOf returns the sender of a message with the identities that are known so far. found is
// zero before the end of data.
func (m Module) senderOf(s *filter.Session, e *filter.Envelope, known []filter.Identity, found identify.Sender) sender {
	client := s.Address()
	if filter.Within(m.Exempt, client) {
		return sender{}
	}
	from := sender{domain: filter.RegisteredDomain(e.From.Domain()), local: dedup.Series(e.From)}
	if spf := spfOf(known); spf.Authenticates {
		from.confirmed, from.domain = true, filter.RegisteredDomain(spf.Domain)
		from.names = append(from.names, from.domain)
	}
	if found.Proven() == "" {
		found = identify.Identify(identify.Facts{Envelope: e, Identities: known})
	}
	// At a shared provider, too, it is the provider whose servers try again.
	proven := found.Proven()
	if signer := filter.RegisteredDomain(proven[strings.LastIndexByte(proven, '@')+1:]); signer != "" && !slices.Contains(from.names, signer) {
		from.names = append(from.names, signer)
	}
	if client.IsValid() {
		from.net = filter.CustomerNet(client)
		from.names = append(from.names, from.net.String())
	}
	return from
}

// triplets returns the triplets of this sender and a recipient, one for each of the sender's names.
func (f sender) triplets(to wire.Path) (all [][]byte) {
	address := strings.ToLower(to.Local()) + "@" + to.Domain()
	for _, name := range f.names {
		all = append(all, []byte(strings.Join([]string{name, f.local + "@" + f.domain, address}, "\x00")))
	}
	return all
}
