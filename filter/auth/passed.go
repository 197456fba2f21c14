package auth

import (
	"slices"

	"sluice/filter"
	"sluice/filter/sender"
	"sluice/mail/dkim"
	"sluice/mail/wire"
	"sluice/stream/mime"
)

// signs are what shows that a list or a forwarder has passed a message on. A forger can imitate
// them all, so they lessen the score and do not remove it.
type signs struct {
	stated bool // by a header field, or by the form of the reverse-path
	// carriers are the domains in Sender and To. If one authenticates the message, it has sent it on
	// behalf of the author, or got it from him.
	carriers []string
}

// passingFields are added by forwarders.
var passingFields = [...]string{"resent-from", "x-forwarded-for", "x-forwarded-to"}

func readSigns(m *dkim.Message, from wire.Path, post sender.Post) signs {
	s := signs{stated: post.IsStated() || sender.IsRewritten(from)}
	for _, name := range passingFields {
		s.stated = s.stated || len(m.Values(name)) > 0
	}
	for _, name := range [...]string{"sender", "to"} {
		values := m.Values(name)
		if len(values) != 1 {
			continue
		}
		list := values[0]
		for n := 0; n < sender.MostPlain && len(list) > 0; n++ {
			var box mime.Mailbox
			box, list = mime.NextMailbox(list)
			if len(box.Domain) > 0 {
				s.carriers = append(s.carriers, dkim.Domain(string(box.Domain)))
			}
		}
	}
	return s
}

// show reports whether the message was passed on by one of the domains in proofs.
func (s *signs) show(proofs []proof) bool {
	return s.stated || slices.ContainsFunc(proofs, func(p proof) bool {
		return p.authenticates() && slices.ContainsFunc(s.carriers, func(d string) bool { return areRelated(d, p.domain) })
	})
}

// areRelated reports whether two names are in one registered domain.
func areRelated(a, b string) bool {
	return a != "" && filter.RegisteredDomain(a) == filter.RegisteredDomain(b)
}
