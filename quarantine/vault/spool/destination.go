package spool

import (
	"cmp"
	"context"
	"net"
	"slices"
	"time"

	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/routing"
	"sluice/quarantine/vault"
	"sluice/quarantine/vault/vaultmail"
	"sluice/stream"
)

// Wrap returns the Destination for a route's own server: server itself if the route has no spool.
func (s *Spool) Wrap(p *stream.Parcel, server stream.Destination) stream.Destination {
	if p.Route.Spool == nil || p.Sending != nil && p.Sending.Route != "" { // the latter is for others than its recipients
		return server
	}
	return &destination{Destination: server, server: server, spool: s, parcel: p}
}

// A destination is the server, or the shelf from the moment at which the server cannot be reached and has no octet of
// the message. A server that answers is always obeyed.
type destination struct {
	stream.Destination // the server or the shelf
	server             stream.Destination
	spool              *Spool
	parcel             *stream.Parcel

	to      []wire.Rcpt // accepted
	counted bool
	written bool // the server may have octets
}

func (d *destination) isShelf() bool { return d.Destination != d.server }

func (d *destination) Open(ctx context.Context, to []wire.Rcpt) ([]wire.Reply, error) {
	if d.isShelf() {
		d.Destination.Close()
	}
	d.Destination, d.to = d.server, d.to[:0]
	replies, err := d.server.Open(ctx, to)
	if err == nil {
		d.spool.outages.noteUp(targetOf(d.parcel.Route, to[0].To))
	}
	return d.settle(ctx, to, replies, err)
}

func (d *destination) Add(ctx context.Context, to []wire.Rcpt) ([]wire.Reply, error) {
	if d.isShelf() {
		return d.addKnown(ctx, to, d.mayWait(to))
	}
	replies, err := d.server.Add(ctx, to)
	return d.settle(ctx, to, replies, err)
}

// settle returns the server's replies to recipients, or those of the shelf if it takes the server's place.
func (d *destination) settle(ctx context.Context, to []wire.Rcpt, replies []wire.Reply, err error) ([]wire.Reply, error) {
	if isUnreachable(err) {
		known := d.mayWait(to)
		some := len(d.to) > 0 || slices.Contains(known, true)
		// Strangers can invent any number of domains for a route by MX.
		if (some || !d.parcel.Route.MX) && d.isDownLongEnough(to[0].To) {
			if !some {
				unknown.Add(len(to))
			} else if d.turnToShelf(ctx) {
				return d.addKnown(ctx, to, known)
			}
		}
	}
	for i, r := range replies {
		if r.Class() == 2 {
			d.to = append(d.to, to[i])
		} else {
			d.spool.recipients.noteRcpt(d.parcel.Tenant, to[i].To, r)
		}
	}
	return replies, err
}

// isDownLongEnough records that the server was not reached, and reports whether mail may wait for it by now. Our own
// never does: whoever sends it tries again.
func (d *destination) isDownLongEnough(to wire.Path) bool {
	p := d.parcel
	span, watched := d.spool.outages.noteDown(targetOf(p.Route, to))
	return watched && span >= p.Route.Spool.After && p.Sending == nil
}

// mayWait reports for each recipient whether it is known, and would be found again when the server is back.
func (d *destination) mayWait(to []wire.Rcpt) []bool {
	p := d.parcel
	known := d.spool.recipients.areKnown(p.Tenant, to)
	for i := range to {
		// Only the server knows whether a removed mailbox has moved. If its user has left, the spool would bounce the mail.
		m := policy.Mailbox{Local: to[i].To.Local(), Domain: to[i].To.Domain()}
		isInDoubt := routing.MayHaveMoved(p.Policy, m) && p.Policy.LacksMailbox(m)
		known[i] = known[i] && !isInDoubt && routeOf(p.Policy, p.Tenant, to[i].To) == p.Route
	}
	return known
}

// routeOf returns a recipient's route, or nil if it has none or belongs to another tenant.
func routeOf(p *policy.Snapshot, tenant string, to wire.Path) *policy.Route {
	given := policy.Mailbox{Local: to.Local(), Domain: to.Domain()}
	m, _ := p.Alias(given)
	if rt := p.Route(m.Domain); rt != nil && cmp.Or(p.Scope(given).Tenant, rt.Tenant) == tenant {
		return rt
	}
	return nil
}

// turnToShelf puts the shelf in the server's place, if mail may wait for all recipients that the server has accepted.
func (d *destination) turnToShelf(ctx context.Context) bool {
	if slices.Contains(d.mayWait(d.to), false) {
		return false
	}
	shelf := vaultmail.Shelve(d.spool.Vault, vault.Waiting, d.parcel, wire.ReplySpooled)
	if _, err := shelf.Open(ctx, d.to); err != nil {
		return false
	}
	d.server.Close()
	d.Destination = shelf
	return true
}

// addKnown gives the shelf the recipients that are known. The others are told what they would be without a spool.
func (d *destination) addKnown(ctx context.Context, to []wire.Rcpt, known []bool) ([]wire.Reply, error) {
	replies, before := make([]wire.Reply, len(to)), len(d.to)
	for i := range to {
		replies[i] = wire.ReplyUnreachable
		if known[i] {
			replies[i], d.to = wire.ReplyMayWait, append(d.to, to[i])
		} else {
			unknown.Inc()
		}
	}
	if _, err := d.Destination.Add(ctx, d.to[before:]); err != nil {
		d.to = d.to[:before]
		return nil, err
	}
	return replies, nil
}

// takesOver reports whether the shelf has taken the place of a server that was lost after RCPT, and is ready for octets.
func (d *destination) takesOver(ctx context.Context, err error) bool {
	return err != nil && !d.written && isUnreachable(err) && len(d.to) > 0 && d.isDownLongEnough(d.to[0].To) &&
		d.turnToShelf(ctx) && d.Destination.Begin(ctx, d.counted) == nil
}

func (d *destination) Begin(ctx context.Context, counted bool) error {
	d.counted, d.written = counted, false
	if err := d.Destination.Begin(ctx, counted); !d.takesOver(ctx, err) {
		return err
	}
	return nil
}

func (d *destination) Write(ctx context.Context, octets net.Buffers) error {
	if d.written {
		return d.Destination.Write(ctx, octets)
	}
	err := d.Destination.Write(ctx, slices.Clone(octets)) // a write uses up the list
	if d.takesOver(ctx, err) {
		err = d.Destination.Write(ctx, octets)
	}
	d.written = true
	return err
}

func (d *destination) Commit(ctx context.Context, octets net.Buffers, deadline time.Time) ([]wire.Reply, error) {
	replies, err := d.Destination.Commit(ctx, slices.Clone(octets), deadline)
	if d.takesOver(ctx, err) {
		replies, err = d.Destination.Commit(ctx, octets, deadline)
	}
	if d.isShelf() {
		if err == nil {
			d.spool.announce()
		}
		return replies, err
	}
	for i, r := range replies {
		d.spool.recipients.noteEnd(d.parcel.Tenant, d.to[i].To, r)
		if r.Class() == 2 {
			d.spool.refusals.end(targetOf(d.parcel.Route, d.to[i].To))
		}
	}
	return replies, err
}
