package auth

import (
	"blitiri.com.ar/go/spf"

	"sluice/filter"
	"sluice/filter/sender"
	"sluice/mail/dkim"
)

// Mail that a relay client sends to one of our own domains has passed no other server, so its address
// says nothing. The client has proven its tenant instead. That counts as SPF would for this tenant's
// domains, and for no others: any other From needs a signature, or fails DMARC.

// vouch returns what stands in for the result of SPF in such mail.
func vouch(s *filter.Session, e *filter.Envelope) filter.Identity {
	i := filter.Identity{Method: methodSPF, Domain: dkim.Domain(e.From.Domain()), Result: string(spf.None)}
	if s.Provenance.Holds(i.Domain) {
		i.Result, i.Authenticates, i.Reason = string(spf.Pass), true, "a relay client of this domain"
	}
	return i
}

// addTenant adds the proof for From if that is the tenant's. The reverse-path must not stand in for
// it, as a related domain may be another tenant's.
func (s *scanner) addTenant(e *evidence) {
	if author := s.authors.only(); s.provenance.Holds(author) && !s.forwarded {
		e.proofs = append(e.proofs, proof{domain: author, worth: true})
	}
}

// readForwarded notes whether the client only forwards a message in its tenant's name that came in without proof.
// Then the client proves nothing, not even by its reverse-path.
func (s *scanner) readForwarded() {
	if s.provenance.IsHandedOver() && s.provenance.Holds(s.authors.only()) {
		passage, _ := sender.ReadPassage(s.message.Values("received"))
		s.forwarded = passage != sender.Vouched
	}
}
