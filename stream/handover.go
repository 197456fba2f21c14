package stream

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"sluice/mail/wire"
	"sluice/policy"
)

// A handOver is the upstream.Leg for outgoing mail to one of our own domains. It is a session with
// ourselves, in which the message is incoming mail like any other, so that the recipients' settings
// hold. That session has the client's address, not ours: no list and no server may take it for this host.
type handOver struct {
	server     *Server
	provenance policy.Provenance
	peer       netip.AddrPort
	local      netip.AddrPort
	helo       string
	mail       wire.Mail

	conn     *ownConn // nil: there is no session
	accepted int
}

func (tx *transaction) newHandOver() *handOver {
	s := tx.session
	p := s.info.Provenance
	if tx.awaitsField() {
		p = tx.setup.Policy.ProvenanceOf(tx.out.awaited[0])
		p.Unproven = true
	}
	p.Direction = policy.Incoming
	return &handOver{
		server: s.server, provenance: p, peer: s.info.Peer, local: s.local, helo: cmp.Or(s.helo, tx.setup.Hostname), mail: tx.mail,
	}
}

// Open implements upstream.Leg.
func (h *handOver) Open(ctx context.Context, to []wire.Rcpt) ([]wire.Reply, error) {
	h.Close()
	h.conn = h.server.connectOwn(&Listener{provenance: h.provenance}, h.peer, h.local)
	defer h.conn.closeWith(ctx)()
	if r := h.conn.begin(h.helo, h.mail); r.Class() >= 4 {
		return nil, &wire.ReplyError{Reply: r}
	}
	return h.Add(ctx, to)
}

// errHandOver means that there is no session with ourselves.
var errHandOver = &wire.ReplyError{Reply: wire.ReplyLocal, Err: errors.New("no session for our own domains")}

// Add implements upstream.Leg.
func (h *handOver) Add(ctx context.Context, to []wire.Rcpt) ([]wire.Reply, error) {
	if h.conn == nil {
		return nil, errHandOver
	}
	defer h.conn.closeWith(ctx)()
	var commands []byte
	for _, one := range to {
		commands = one.AppendTo(commands, ownExtensions)
	}
	replies := make([]wire.Reply, len(to))
	for i := range replies {
		replies[i], commands = h.conn.ask(commands), nil
		if replies[i].Class() == 2 {
			h.accepted++
		}
	}
	return replies, nil
}

// Chunks implements upstream.Leg. The message goes in one chunk.
func (h *handOver) Chunks() bool { return true }

// Begin implements upstream.Leg. Outgoing mail never has stuffed dots.
func (h *handOver) Begin(context.Context, bool) error { return nil }

// Write implements upstream.Leg. It fails, as outgoing mail is held whole.
func (h *handOver) Write(context.Context, net.Buffers) error { return errHandOver }

// Commit implements upstream.Leg. If the reply does not come in time, the other session remembers
// what has become of the message, as it does for any client that has gone.
func (h *handOver) Commit(ctx context.Context, octets net.Buffers, deadline time.Time) ([]wire.Reply, error) {
	if h.conn == nil {
		return nil, errHandOver
	}
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	defer h.conn.closeWith(ctx)()
	defer h.Close() // which waits until nothing reads octets any more
	size := 0
	for _, p := range octets {
		size += len(p)
	}
	c, all := h.conn, append(net.Buffers{[]byte("BDAT " + strconv.Itoa(size) + " LAST\r\n")}, octets...)
	c.writing.Go(func() { _, _ = all.WriteTo(c) }) // after an error no reply comes
	return slices.Repeat([]wire.Reply{c.ask(nil)}, h.accepted), nil
}

// Late implements upstream.Leg. Commit leaves no reply open.
func (h *handOver) Late(context.Context, int) ([]wire.Reply, error) { return nil, errHandOver }

// Close implements upstream.Leg.
func (h *handOver) Close() {
	if h.conn != nil {
		h.conn.end()
	}
	h.conn, h.accepted = nil, 0
}

// Address implements upstream.Leg. The other session's line in the log names the server.
func (h *handOver) Address() string { return "" }

// handedOver is the source of the session that a handOver opens. Its mail is judged like a stranger's.
type handedOver struct{ stranger }

// commandWait is long, as the other session may still be reading the message.
func (handedOver) commandWait(s *session) time.Duration { return s.setup.Timeouts.SenderMessage }

func (handedOver) describe(tx *transaction, r *Record) {
	tx.recordClient(r)
	tx.recordHold(r)
}
