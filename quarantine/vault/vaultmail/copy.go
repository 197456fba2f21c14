package vaultmail

import (
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"sluice/mail/wire"
	"sluice/policy"
	"sluice/quarantine/vault"
	"sluice/stream"
)

// Copy returns a Destination that delivers to the recipients' server, and then keeps a copy for those whom the server
// has confirmed and whose settings want one. Its replies are the server's, whatever the stores do. Of our own mail,
// only what a Courier releases or drains gets a copy.
func Copy(v *vault.Vault, p *stream.Parcel, server stream.Destination) stream.Destination {
	if p.Session.Provenance.Direction != policy.Incoming && firstCard(p) == nil {
		return server
	}
	return &copier{Destination: server, vault: v, parcel: p}
}

type copier struct {
	stream.Destination
	vault  *vault.Vault
	parcel *stream.Parcel

	to      []wire.Rcpt // whom the server has accepted
	wanted  bool        // by one of them at least
	content content
	// From Commit on: a card for each recipient, without a Mailbox if it gets no copy, and the replies so far.
	cards   []vault.Card
	replies []wire.Reply
}

func (c *copier) Open(ctx context.Context, to []wire.Rcpt) ([]wire.Reply, error) {
	c.to = c.to[:0]
	replies, err := c.Destination.Open(ctx, to)
	c.noteAccepted(to, replies)
	return replies, err
}

func (c *copier) Add(ctx context.Context, to []wire.Rcpt) ([]wire.Reply, error) {
	replies, err := c.Destination.Add(ctx, to)
	c.noteAccepted(to, replies)
	return replies, err
}

func (c *copier) noteAccepted(to []wire.Rcpt, replies []wire.Reply) {
	for i, r := range replies {
		if r.Class() == 2 {
			c.to = append(c.to, to[i])
		}
	}
}

func (c *copier) Begin(ctx context.Context, counted bool) error {
	c.content.begin(counted)
	c.wanted = slices.ContainsFunc(c.to, func(to wire.Rcpt) bool { return c.parcel.Addressee(to.To).Scope.Copies() })
	return c.Destination.Begin(ctx, counted)
}

func (c *copier) Write(ctx context.Context, octets net.Buffers) error {
	if !c.wanted {
		return c.Destination.Write(ctx, octets)
	}
	if err := c.Destination.Write(ctx, slices.Clone(octets)); err != nil { // a write uses up the list
		return err
	}
	_ = c.content.write(c.vault, vault.Copy, octets) // never fails on this shelf
	return nil
}

func (c *copier) Commit(ctx context.Context, octets net.Buffers, deadline time.Time) ([]wire.Reply, error) {
	c.cards = nil
	if !c.wanted {
		return c.Destination.Commit(ctx, octets, deadline)
	}
	replies, err := c.Destination.Commit(ctx, slices.Clone(octets), deadline)
	e, _ := errors.AsType[*wire.ReplyError](err)
	uncertain := e != nil && e.Uncertain
	if !uncertain && !slices.ContainsFunc(replies, func(r wire.Reply) bool { return r.Class() == 2 }) {
		c.content.drop()
		return replies, err
	}
	_ = c.content.write(c.vault, vault.Copy, octets)
	c.cards, c.replies = cardsOf(c.parcel, c.to, c.content.counted), slices.Clone(replies)
	for i, to := range c.to {
		// A quarantine on the recipients' own route gets fields that name all of them.
		if a := c.parcel.Addressee(to.To); !a.Scope.Copies() || a.Disposition.Action == policy.Quarantine {
			c.cards[i].Mailbox = ""
		}
	}
	if !uncertain { // else Late or Close follows
		c.keep(ctx)
	}
	return replies, err
}

func (c *copier) Late(ctx context.Context, missing int) ([]wire.Reply, error) {
	replies, err := c.Destination.Late(ctx, missing)
	c.replies = append(c.replies, replies...)
	c.keep(context.WithoutCancel(ctx))
	return replies, err
}

func (c *copier) Close() {
	c.Destination.Close()
	c.keep(context.Background()) // an LMTP server may have confirmed some before its connection broke
	c.content.drop()
}

// keep writes the entries of a committed message for those whom the server has confirmed. It waits for 1 s at most.
func (c *copier) keep(ctx context.Context) {
	if c.cards == nil {
		return
	}
	confirmed := c.cards[:0]
	for i, r := range c.replies {
		if r.Class() == 2 && c.cards[i].Mailbox != "" {
			confirmed = append(confirmed, c.cards[i])
		}
	}
	c.cards = nil
	if len(confirmed) > 0 {
		_, _ = c.content.writer.Commit(ctx, confirmed...) // the vault counts and shows a failure
	}
	c.content.drop()
}
