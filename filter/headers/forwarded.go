package headers

import (
	"sluice/filter"
	"sluice/filter/sites"
	"sluice/internal/filter/catalog"
	"sluice/internal/mail/dnsname"
	"sluice/policy"
)

// QUIRK: a forwarder sends from its own address, and moves the author's into the name and into Reply-To. Phishing does
// that too, but has to lead its readers elsewhere. So the findings about such a name wait for the links.

// findNamedAuthor returns the registered domain that both the name in From and Reply-To have, or "". It is "" too if the
// name has a company whose domain that is not.
func (m *message) findNamedAuthor() string {
	if len(m.replyTo.Domain) == 0 {
		return ""
	}
	named, _ := claimedDomain(m.author)
	if named == "" || !sameOwner([]byte(named), m.replyTo.Domain) {
		return ""
	}
	named = dnsname.Fold(named)
	if m.sites.Of(named)&(sites.Mailbox|sites.Hosting) != 0 || m.sites.Claimed(string(withoutEmployer(m.author)), named) != "" {
		return ""
	}
	return filter.RegisteredDomain(named)
}

// holdBack reports whether a finding must wait for the message's links, and then keeps it.
func (s *scanner) holdBack(f policy.Finding) bool {
	waits := s.named != "" && catalog.Find(f.Rule).Has(catalog.AboutName)
	if waits {
		s.held = append(s.held, f)
	}
	return waits
}

// judgeForwarding publishes the findings that were held back, unless there are links and all lead to the named author.
func (s *scanner) judgeForwarding() {
	if s.traits.Forwarded = s.named != "" && s.traits.LeadsOnlyTo(s.named); s.traits.Forwarded {
		return
	}
	for _, f := range s.held {
		s.traits.Publish(s.channel, f)
	}
}
