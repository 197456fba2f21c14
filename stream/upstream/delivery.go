package upstream

import (
	"context"
	"errors"
	"slices"
	"time"

	"sluice/mail/wire"
	"sluice/policy"
)

// A Delivery sends messages to a server of a route, one after the other. If the session
// ends before any octet of a message has left, it is replaced once: MAIL and the accepted
// recipients are sent again. So they are after it has yielded its session (pause.go). A Delivery belongs to one goroutine.
type Delivery struct {
	servers  *Servers
	settings *Settings
	route    *policy.Route
	mail     wire.Mail
	client   *Client
	far      *farRequest // nil: incoming mail

	session  *session    // nil: none at the moment
	targets  *targetSet  // from which it was chosen
	domain   string      // for which targets were found
	address  string      // of the last session's server
	to       []wire.Rcpt // accepted, in order
	replayed bool        // no further replay: one was made, or no server could be reached
	renewal  renewal

	host    *host // of the last session
	chunks  bool  // its server offers CHUNKING
	paused  bool  // the session may belong to somebody else by now
	yielded bool  // the session was taken, and no server has the recipients in to

	framing framing
	counted bool    // the content came by BDAT
	awaited bool    // the server has answered DATA with 354
	begun   bool    // octets of the message were given to Write
	dots    *dotter // nil unless the framing is converted
}

// Deliver prepares the delivery of a message to a server of rt. No server is contacted
// before Open. client is who sent us the message, and must not change any more; nil: the
// message is our own. If the client already holds a connection for another delivery, Open
// does not wait until one becomes free, but fails with 451 4.4.5.
func (p *Servers) Deliver(settings *Settings, rt *policy.Route, m wire.Mail, client *Client) *Delivery {
	if m.Size >= 0 {
		m.Size += wire.MaxTrace / 8 // what our fields take in practice, rounded up (RFC 1870)
	}
	return &Delivery{servers: p, settings: settings, route: rt, mail: m, client: client}
}

// Address returns the IP address and port of the server whose reply the client got last, or "".
func (d *Delivery) Address() string { return d.address }

// Host returns the server of the last session as the route names it, or "".
func (d *Delivery) Host() string {
	if d.host == nil {
		return ""
	}
	return d.host.address
}

// Open offers the message for the recipients in to, at least one, and returns the server's reply to
// each. The Delivery may have sent another message before, or the same message to other recipients.
// An error means that there is no reply to any recipient.
func (d *Delivery) Open(ctx context.Context, to []wire.Rcpt) ([]wire.Reply, error) {
	d.resume()
	d.to, d.yielded, d.renewal = d.to[:0], false, renewal{}
	if d.session != nil {
		d.session.on(released)
		if domain := to[0].To.Domain(); d.session.state == broken || d.route.MX && domain != d.domain {
			d.Close()
		}
	}
	return d.Add(ctx, to)
}

// Add offers the message for further recipients and returns the server's reply to each.
// After an error the recipients accepted before still count as accepted.
func (d *Delivery) Add(ctx context.Context, to []wire.Rcpt) ([]wire.Reply, error) {
	d.resume()
	replies, err := d.offer(ctx, to)
	if len(d.to) == 0 { // the next offer begins with MAIL, which an open transaction would refuse
		d.Close()
	}
	d.pause()
	return replies, err
}

// offer sends the recipients to the server, in a new transaction if none was accepted yet. Each reply
// stays valid even if the server then closes the connection. Some servers refuse one recipient and
// hang up: Exim with "drop", Postfix after 20 errors, postscreen. Only recipients without a reply
// are sent again.
func (d *Delivery) offer(ctx context.Context, to []wire.Rcpt) ([]wire.Reply, error) {
	deadline := time.Now().Add(d.settings.Timeouts.Recipient)
	replies := make([]wire.Reply, len(to))
	var err error
	switch {
	case len(d.to) == 0:
		d.replayed = false
		err = d.transact(ctx, to, replies, deadline)
	case d.yielded && !d.host.learned.countsRecipients.Load():
		err = d.offerApart(ctx, to, replies, deadline)
	case d.session == nil:
		err = errGoneBefore
	default:
		d.checkRecipients(to, replies)
		began := d.servers.now()
		err = d.session.recipients(ctx, to, replies, deadline)
		d.servers.answered(d.session, began, err)
		if err != nil {
			d.failed(err, replies)
		}
	}
	if errors.Is(err, errGone) {
		err = d.replay(ctx, err, to, replies, deadline)
	}
	answered := false
	for i, r := range replies {
		switch {
		case r.Code == 0:
			replies[i] = wire.ReplyFor(err)
			continue
		case r.Class() == 2:
			d.to = append(d.to, to[i])
		}
		answered = true
	}
	if !answered {
		return nil, err
	}
	return replies, nil
}

var (
	errGoneBefore   = &wire.ReplyError{Reply: wire.ReplyUnconfirmed, Err: errGone}
	errNotConfirmed = &wire.ReplyError{Reply: wire.ReplyUnconfirmed, Err: errors.New("server did not accept the recipients again")}
)

// transact opens a transaction for these recipients, on the current session or a new
// one. Kept sessions that turn out to have ended are replaced.
func (d *Delivery) transact(ctx context.Context, to []wire.Rcpt, replies []wire.Reply, deadline time.Time) error {
	for {
		if err := d.connect(ctx, to[0].To.Domain(), deadline); err != nil {
			return err
		}
		if lack := d.mismatch(); lack.Code != 0 {
			d.Close()
			return &wire.ReplyError{Reply: lack}
		}
		d.checkRecipients(to, replies)
		began, host := d.servers.now(), d.session.pool.host
		err := d.session.envelope(ctx, d.mail, to, replies, deadline)
		if !errors.Is(err, errStale) {
			d.servers.answered(d.session, began, err)
		}
		if err == nil {
			d.askAnew(func() error { return d.transact(ctx, to, replies, deadline) }, replies)
			return nil
		}
		d.failed(err, replies)
		if !errors.Is(err, errStale) || ctx.Err() != nil {
			return err
		}
		staleSessions.Inc()
		d.renewal = renewal{}
		if errors.Is(err, errLate) {
			d.servers.expire(host, true) // a firewall that forgot one has forgotten all
		}
	}
}

// failed ends a session that broke off between commands. After a garbled reply it is not
// certain which reply was to which recipient, so none counts.
func (d *Delivery) failed(err error, replies []wire.Reply) {
	if errors.Is(err, errReplyGarbled) {
		clear(replies)
	}
	d.abort()
}

// connect acquires a session if there is none.
func (d *Delivery) connect(ctx context.Context, domain string, deadline time.Time) error {
	if d.session != nil {
		return nil
	}
	u, set, err := d.servers.acquire(ctx, d.route, domain, request{
		settings: d.settings, client: d.client, far: d.far, deadline: deadline, renew: d.renewal.due, resumed: len(d.to) > 0,
	})
	d.renewal.due = false
	if err != nil {
		d.replayed = true
		if r, ok := errors.AsType[*refusal](err); ok {
			d.address = r.server
		}
		return err
	}
	d.session, d.targets, d.domain, d.address = u, set, domain, u.addr
	d.host, d.chunks = u.pool.host, u.ehlo.Ext.Has(wire.Chunking)
	return nil
}

// checkRecipients sets our own reply to each recipient that the server cannot take.
func (d *Delivery) checkRecipients(to []wire.Rcpt, replies []wire.Reply) {
	for i := range to {
		replies[i] = d.mismatchFor(&to[i])
	}
}

// replay sends the transaction again on another session, but only once. If it may not, it returns
// cause. All recipients accepted before must be accepted again, as the client has got their
// replies. The recipients in to are offered as well, except those refused according to replies.
func (d *Delivery) replay(ctx context.Context, cause error, to []wire.Rcpt, replies []wire.Reply, deadline time.Time) error {
	if d.replayed && !d.yielded || ctx.Err() != nil {
		return cause
	}
	yielded := d.yielded // that was no failure, so it does not count
	d.replayed, d.yielded = !yielded, false
	all, places := slices.Clone(d.to), make([]int, 0, len(to))
	for i := range to {
		if replies[i].Code == 0 || replies[i].Class() == 2 {
			all, places = append(all, to[i]), append(places, i)
		}
	}
	if len(all) == 0 {
		return cause
	}
	got := make([]wire.Reply, len(all))
	err := d.transact(ctx, all, got, deadline)
	before, now := got[:len(d.to)], got[len(d.to):]
	if slices.ContainsFunc(before, func(r wire.Reply) bool { return r.Class() != 2 }) {
		d.Close()
		if yielded && err == nil && isAccepted(before[0]) {
			d.host.noteRecipientLimit(d.servers.now())
		}
		if err == nil || wire.ReplyFor(err).Class() == 5 {
			err = errNotConfirmed
		}
		return err
	}
	for j, i := range places {
		if now[j].Code != 0 {
			replies[i] = now[j]
		}
	}
	return err
}

// Close ends the delivery. A message that was not committed is not delivered: if the server has a
// part of it, Close closes the connection without sending the end of data.
func (d *Delivery) Close() {
	d.resume()
	if d.session != nil {
		d.servers.release(d.session)
		d.session = nil
	}
}

// abort closes the session's connection at once.
func (d *Delivery) abort() {
	d.resume()
	if d.session != nil {
		d.noteRenewal()
		d.servers.abort(d.session)
		d.session = nil
	}
}
