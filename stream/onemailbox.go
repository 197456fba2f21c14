package stream

import (
	"context"
	"net"
	"slices"
	"time"

	"sluice/mail/wire"
)

// oneMailbox is the Destination of a route with a Recipient: that mailbox gets one copy for all
// recipients of a group, and its server's reply counts for each of them. The original envelope is
// in header fields (trace.go).
type oneMailbox struct {
	Destination
	to        wire.Rcpt
	standsFor int // number of recipients who share the copy
}

// withoutSender returns m with the null reverse-path, for the mailbox of a quarantine. The
// reverse-path of spam is mostly forged, and its owner must get no bounce and no automatic reply.
// The sender's wish for notifications (RFC 3461) is removed, too, as it is about other recipients.
func withoutSender(m wire.Mail) wire.Mail {
	m.From, m.Ret, m.EnvID = wire.Path{}, "", ""
	return m
}

// Open implements Destination.
func (o *oneMailbox) Open(ctx context.Context, to []wire.Rcpt) ([]wire.Reply, error) {
	o.standsFor = len(to)
	replies, err := o.Destination.Open(ctx, []wire.Rcpt{o.to})
	return slices.Repeat(replies, len(to)), err
}

// Add implements Destination. The mailbox has been accepted already.
func (o *oneMailbox) Add(_ context.Context, to []wire.Rcpt) ([]wire.Reply, error) {
	o.standsFor += len(to)
	return slices.Repeat([]wire.Reply{wire.ReplyAccepted}, len(to)), nil
}

// Commit implements Destination.
func (o *oneMailbox) Commit(ctx context.Context, octets net.Buffers, deadline time.Time) ([]wire.Reply, error) {
	replies, err := o.Destination.Commit(ctx, octets, deadline)
	return slices.Repeat(replies, o.standsFor), err
}

// Late implements Destination.
func (o *oneMailbox) Late(ctx context.Context, missing int) ([]wire.Reply, error) {
	replies, err := o.Destination.Late(ctx, 1)
	return slices.Repeat(replies, missing), err
}
