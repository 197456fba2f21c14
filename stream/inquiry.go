package stream

import (
	"context"

	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream/upstream"
)

// An Inquiry offers recipients to one server, one after the other. It lets several calls of Server.Ask share one
// transaction, as servers limit a client's connections and messages per minute. The zero value is ready for use.
type Inquiry struct {
	delivery *upstream.Delivery
	accepted *policy.Route // of the recipients that the server has accepted; nil: no transaction is open
}

// IsOpenFor reports whether a recipient of a route would join the open transaction.
func (s *Inquiry) IsOpenFor(rt *policy.Route) bool {
	return s.accepted != nil && s.accepted.Name == rt.Name && s.accepted.TLS == rt.TLS
}

// Offer returns the reply to RCPT. It uses fresh unless a transaction is open for the route.
func (s *Inquiry) Offer(ctx context.Context, rt *policy.Route, to policy.Mailbox, fresh *upstream.Delivery) wire.Reply {
	if !s.IsOpenFor(rt) {
		s.Close()
		s.delivery = fresh
	}
	replies, err := s.delivery.Add(ctx, []wire.Rcpt{{To: wire.PathOf(to.Local, to.Domain)}})
	if err != nil {
		return wire.ReplyFor(err)
	}
	if replies[0].Class() == 2 {
		s.accepted = rt
	}
	return replies[0]
}

// Close ends the transaction.
func (s *Inquiry) Close() {
	if s.delivery != nil {
		s.delivery.Close()
	}
	*s = Inquiry{}
}
