package stream

import (
	"context"
	"net"
	"time"

	"sluice/filter"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream/upstream"
)

// A Destination takes one message and confirms it (I1): the recipients' server, or what policy
// chose instead. It is used by one goroutine. Any error is a *wire.ReplyError.
type Destination interface {
	// Open begins a new transaction for these recipients and returns a reply to each. Only those
	// with a 2xx will get the message.
	Open(ctx context.Context, to []wire.Rcpt) ([]wire.Reply, error)
	// Add offers the message for further recipients in the open transaction, and returns a reply to
	// each.
	Add(ctx context.Context, to []wire.Rcpt) ([]wire.Reply, error)
	// Chunks reports whether the destination accepts content with bare CR and LF. Only stored mail can still have a bare CR.
	Chunks() bool
	// Begin prepares the destination for the message. If counted is true, Write and Commit get the
	// content as it is sent by BDAT, else as it is sent after DATA, with dots stuffed.
	Begin(ctx context.Context, counted bool) error
	// Write takes octets of the message, but never its end.
	Write(ctx context.Context, octets net.Buffers) error
	// Commit takes the last octets and ends the message. It returns a reply for each
	// recipient, in order. After an error that is Uncertain the message may have been
	// delivered: the replies are those that came in time, and Late waits for the missing ones.
	Commit(ctx context.Context, octets net.Buffers, deadline time.Time) ([]wire.Reply, error)
	Late(ctx context.Context, missing int) ([]wire.Reply, error)
	// Close ends the delivery. A message that was not committed is never completed (I2).
	Close()
	// Address returns the destination's name for the log, or "" if it was not reached.
	Address() string
}

// A Local accepts the mail of some recipients in this process, without a server. Findings in such
// mail do not count against its sender.
type Local struct {
	// Route is the route of this mail. Its settings for servers have no effect.
	Route *policy.Route
	// Takes reports whether this process accepts a recipient's mail. If not, a route is looked up.
	Takes func(to policy.Mailbox) bool
	// Open returns the Destination of one message. run.Identities returns the domains
	// that authenticate the message, but is complete only after run.Finish.
	Open func(s *filter.Session, from wire.Path, run *filter.Run) Destination
}

// takes reports whether l takes a recipient's mail.
func (l *Local) takes(to wire.Path) bool { return l != nil && l.Takes(mailbox(to)) }

// has reports whether a route is l's.
func (l *Local) has(rt *policy.Route) bool { return l != nil && rt == l.Route }

// destination returns the Destination of a route. No server is contacted yet.
func (tx *transaction) destination(rt *policy.Route) Destination {
	if !rt.Recipient.IsNull() {
		return &oneMailbox{
			Destination: tx.serverOf(rt, withoutSender(tx.mail)),
			to:          wire.Rcpt{To: wire.PathOf(rt.Recipient.Local, rt.Recipient.Domain)},
		}
	}
	return tx.serverOf(rt, tx.mail)
}

// serverOf returns the route's servers, or what the Setup has in their place, as the Destination
// for a message with mail's reverse-path and parameters.
func (tx *transaction) serverOf(rt *policy.Route, mail wire.Mail) Destination {
	s := tx.session
	if l := tx.setup.Local; l.has(rt) {
		return l.Open(&s.info, mail.From, tx.run)
	}
	if open := tx.setup.Destinations[rt.Name]; open != nil {
		return open(tx.parcel(rt))
	}
	server := s.server.servers.Deliver(&tx.setup.Servers, rt, mail, tx.client)
	if rt != tx.route {
		return server
	}
	tx.delivery = server
	if tx.setup.Wrap != nil {
		return tx.setup.Wrap(tx.parcel(rt), server)
	}
	return server
}

// offerTo offers the message to dest for these recipients, and returns a reply to each. If
// alone is set, it begins a new transaction for them; otherwise it adds them to the open one.
func (tx *transaction) offerTo(ctx context.Context, dest Destination, rcpts []wire.Rcpt, alone bool) (replies []wire.Reply, err error) {
	start := time.Now()
	if alone {
		replies, err = dest.Open(ctx, rcpts)
		tx.connect += time.Since(start)
	} else {
		replies, err = dest.Add(ctx, rcpts)
	}
	tx.server += time.Since(start)
	return replies, err
}

// client describes the client for servers that want to know it (XCLIENT, PROXY).
func (s *session) client() *upstream.Client {
	if m := s.listen.sending; m != nil && m.Client != nil {
		c := m.Client
		return &upstream.Client{
			Addr: c.Addr, Local: c.Local, PTR: c.PTR, Helo: c.Helo,
			Proto: c.Proto, Net: s.net, Exempt: s.exempt, PTRUnknown: c.PTRUnknown,
		}
	}
	proto := "SMTP"
	if s.esmtp {
		proto = "ESMTP"
	}
	return &upstream.Client{
		Addr: s.info.Peer, Local: s.local, PTR: s.info.PTR, Helo: s.helo,
		Proto: proto, Net: s.net, Exempt: s.exempt, PTRUnknown: s.nameFailed || s.nameUnknown,
	}
}
