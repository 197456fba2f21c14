package stream

import (
	"bytes"
	"context"
	"errors"
	"net"
	"sync"
	"unicode/utf8"

	"sluice/policy"
	"sluice/stream/wire"
)

// Ask asks a server of a route whether it accepts mail for a mailbox, and returns its
// reply to RCPT. If there is none, the Reply is ours and says why. No message follows.
func (s *Server) Ask(ctx context.Context, rt *policy.Route, to policy.Mailbox) wire.Reply {
	s.init()
	server := s.servers.Deliver(&s.Setup().Servers, rt, wire.Mail{Size: -1}, nil)
	defer server.Close()
	replies, err := server.Open(ctx, []wire.Rcpt{{To: wire.PathOf(to.Local, to.Domain)}})
	if err != nil {
		return wire.ReplyFor(err)
	}
	return replies[0]
}

// Deliver delivers a message that this installation has written. Like other mail, it goes
// by the recipient's route, or else by a relay route, and has a line in the log. But no module or
// list judges it, and only Relay.Prepare adds fields. The message must have a header and CRLF line ends.
//
// from may be the null sender. The reply is that of the recipient's server, or says why there is
// none. Nothing is queued: after a 4xx the caller has to try again. If ctx ends first, the
// message may be delivered all the same. If the caller then gives exactly the same message again,
// it gets the server's reply, and the recipient gets no second copy.
func (s *Server) Deliver(ctx context.Context, from, to policy.Mailbox, message []byte) wire.Reply {
	mail, err := ownPath(from)
	rcpt, rcptErr := ownPath(to)
	if err != nil || rcptErr != nil || to.IsNull() {
		return wire.ReplyArgument
	}
	m := Sending{
		Mail: wire.Mail{From: mail, Size: -1, SMTPUTF8: mail.NeedsUTF8() || rcpt.NeedsUTF8()},
		To:   []wire.Rcpt{{To: rcpt}}, Content: bytes.NewReader(message), Anywhere: true,
	}
	if bytes.ContainsFunc(message, func(r rune) bool { return r >= utf8.RuneSelf }) {
		m.Mail.Body = wire.Body8BitMIME
	}
	replies, _ := s.Send(ctx, m) // a bytes.Reader does not fail
	return replies[0]
}

// connectOwn begins a session with ourselves for m. It returns nil if the server has stopped.
func (s *Server) connectOwn(m *Sending) *ownConn {
	if !s.mayServe(nil) {
		return nil
	}
	defer s.serving.Done()
	near, far := net.Pipe()
	s.start(&Listener{provenance: policy.Provenance{Direction: policy.OwnMail}, sending: m}, ownSide{far})
	return &ownConn{Conn: near}
}

// ownPath converts a mailbox to a path. It returns an error if the path would not be valid.
func ownPath(m policy.Mailbox) (wire.Path, error) {
	if m.IsNull() {
		return wire.Path{}, nil
	}
	return wire.ParsePath(string(wire.PathOf(m.Local, m.Domain).Bytes()))
}

// An ownConn is the client's side of a session with ourselves.
type ownConn struct {
	net.Conn
	writing sync.WaitGroup
	in      []byte
}

// ask sends a command, if it is not nil, and returns the reply, or ReplyLocal if none comes. It
// reads while it writes, as a session that fails may reply before it has read everything.
func (c *ownConn) ask(command []byte) wire.Reply {
	if command != nil {
		c.writing.Go(func() { _, _ = c.Write(command) }) // after an error no reply comes
	}
	for {
		r, n, err := wire.ParseReply(c.in)
		if err == nil {
			c.in = c.in[n:]
			return r
		}
		var more [1 << 10]byte
		if errors.Is(err, wire.ErrShort) {
			n, _ = c.Read(more[:])
		}
		if n == 0 {
			return wire.ReplyLocal
		}
		c.in = append(c.in, more[:n]...)
	}
}

// ownSide is the server's side of a session with ourselves. Its addresses are this host's.
type ownSide struct{ net.Conn }

func (ownSide) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)} }
func (ownSide) LocalAddr() net.Addr  { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)} }
