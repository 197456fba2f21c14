package stream

import (
	"cmp"

	"sluice/filter"
	"sluice/policy"
	"sluice/stream/wire"
)

// A session's policy.Provenance is in its filter.Session. It chooses the chain of modules, and the
// settings and the route of each recipient.

// direction returns which way the session's mail goes.
func (s *session) direction() policy.Direction { return s.info.Provenance.Direction }

// isIncoming reports whether the session's mail is judged by its recipients' settings and lists.
func (s *session) isIncoming() bool { return s.direction() == policy.Incoming }

// chain returns the modules that inspect the session's mail. Our own has those of its Sending.
func (s *session) chain(setup *Setup) *filter.Chain {
	if m := s.listen.sending; m != nil {
		return m.Chain
	}
	if s.isIncoming() {
		return setup.Chain
	}
	return setup.Relay.Chain
}

// isPublic reports whether the session is at a listener for incoming mail.
func (s *session) isPublic() bool { return s.info.Provenance == policy.Provenance{} }

// beginRun starts the modules on the transaction. They see nothing of strangers at a relay listener.
func (tx *transaction) beginRun() {
	s := tx.session
	visit := s.visit
	if s.relay != nil && s.info.Provenance.Client == "" {
		visit = (*filter.Chain)(nil).Visit()
	}
	tx.run = visit.Begin(s.server.ctx, filter.Envelope{ID: tx.id, From: tx.mail.From, Size: tx.mail.Size})
}

// place finds the scope, tenant and route of a recipient, and where its alias leads. It sets the
// reply if the recipient cannot get the message.
func (tx *transaction) place(a *ask) {
	s, p := tx.session, tx.setup.Policy
	if s.direction() == policy.Outgoing {
		tx.placeOutward(a)
		return
	}
	a.scope = p.Scope(mailbox(a.given))
	a.tenant = a.scope.Tenant
	if s.isIncoming() {
		a.personal = p.Personal(mailbox(a.given), mailbox(tx.mail.From), s.info.Peer.Addr())
	} else {
		a.scope = s.listen.sending.scope(a.scope)
	}
	if m := s.listen.sending; m != nil && m.Route != "" {
		a.route, a.tenant, a.reply = namedRoute(p, m.Route)
		return
	}
	if to, is := p.Alias(mailbox(a.given)); is {
		a.To = wire.PathOf(to.Local, to.Domain)
		if !tx.mail.SMTPUTF8 && a.To.NeedsUTF8() {
			a.reply = wire.ReplyNeedsUTF8 // RFC 6531 section 3.4: it must not be sent to a server
			return
		}
	}
	switch a.route = tx.routeFor(a.To); {
	case a.route != nil:
		a.tenant = cmp.Or(a.tenant, a.route.Tenant)
	case s.listen.sending != nil && s.listen.sending.Anywhere:
		if tx.out == nil {
			tenant, _ := p.HolderOf(tx.mail.From.Domain())
			tx.out = &outgoing{tenant: tenant, scope: &policy.Scope{Tenant: tenant}}
		}
		tx.placeOutward(a)
	default:
		a.reply = wire.ReplyRelayDenied
	}
}
