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
// by the recipient's route and has a line in the log. But no module or list judges it,
// and no field is added. The message must have a header and CRLF line ends.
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
	hostname := s.Setup().Hostname
	if !s.mayServe(nil) {
		return wire.ReplyShutdown.With(hostname)
	}
	near, far := net.Pipe()
	s.start(&Listener{provenance: policy.Provenance{Direction: policy.OwnMail}}, ownSide{far})
	s.serving.Done()
	c := &ownConn{Conn: near}
	defer c.writing.Wait()
	defer c.Close()
	defer context.AfterFunc(ctx, func() { c.Close() })()

	begin := append([]byte("MAIL FROM:"), mail.AppendTo(nil)...)
	if bytes.ContainsFunc(message, func(r rune) bool { return r >= utf8.RuneSelf }) {
		begin = append(begin, " BODY=8BITMIME"...)
	}
	if mail.NeedsUTF8() || rcpt.NeedsUTF8() {
		begin = append(begin, " SMTPUTF8"...)
	}
	var stuffer wire.Stuffer
	content := stuffer.Append(nil, message)
	if !bytes.HasSuffix(content, []byte("\r\n")) {
		content = append(content, "\r\n"...)
	}
	var r wire.Reply
	for _, line := range [][]byte{
		nil, // the greeting comes first
		[]byte("EHLO " + hostname),
		begin,
		append([]byte("RCPT TO:"), rcpt.AppendTo(nil)...),
		[]byte("DATA"),
		append(content, '.'),
	} {
		if r = c.ask(line); r.Class() >= 4 {
			break
		}
	}
	return r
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

// ask sends a line, if it is not nil, and returns the reply, or ReplyLocal if none comes. It
// reads while it writes, as a session that fails may reply before it has read everything.
func (c *ownConn) ask(line []byte) wire.Reply {
	if line != nil {
		c.writing.Go(func() { _, _ = c.Write(append(line, "\r\n"...)) }) // after an error no reply comes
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
