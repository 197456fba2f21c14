package stream

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"

	"sluice/mail/wire"
)

// An ownConn is the client's side of a session with ourselves, for our own mail (sending.go) and
// for outgoing mail to our own domains (handover.go).
type ownConn struct {
	net.Conn
	writing sync.WaitGroup
	in      []byte
}

// ownSide is the server's side of a session with ourselves, with the addresses that it is given.
type ownSide struct {
	net.Conn
	peer, local netip.AddrPort
}

func (c ownSide) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.peer) }
func (c ownSide) LocalAddr() net.Addr  { return net.TCPAddrFromAddrPort(c.local) }

// ownExtensions are offered to our own sessions, whatever all servers together support: what the
// recipient's server lacks shows when it is asked.
const ownExtensions = wire.Size | wire.EightBitMIME | wire.SMTPUTF8 | wire.DSN | wire.RequireTLS | wire.Chunking

// connectOwn begins a session with ourselves, as if peer had connected to l at the address local.
// The caller must be one that Shutdown waits for: a session, or one that mayServe has admitted. It must call end.
func (s *Server) connectOwn(l *Listener, peer, local netip.AddrPort) *ownConn {
	near, far := net.Pipe()
	s.start(l, ownSide{far, peer, local})
	return &ownConn{Conn: near}
}

// end closes the session, and waits until nothing is written any more.
func (c *ownConn) end() {
	c.Close()
	c.writing.Wait()
}

// closeWith closes the session when ctx ends, until stop is called.
func (c *ownConn) closeWith(ctx context.Context) (stop func() bool) {
	if ctx.Err() != nil {
		c.Close() // AfterFunc would leave it to a goroutine, which a whole transaction can overtake
	}
	return context.AfterFunc(ctx, func() { c.Close() })
}

// begin reads the greeting, and sends EHLO and MAIL. It returns the first refusal, or else the reply to MAIL.
func (c *ownConn) begin(helo string, mail wire.Mail) (r wire.Reply) {
	for _, line := range [][]byte{nil /* the greeting comes first */, []byte("EHLO " + helo + "\r\n"), mail.AppendTo(nil, ownExtensions)} {
		r = c.ask(line)
		if r.Class() >= 4 {
			break
		}
	}
	return r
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

// sendSize is how much content is read and sent at a time: 64 KiB. With maxChunks that is enough
// for more than 1 GiB.
const sendSize = 64 << 10

// sendContent sends a message, and returns the reply to its end. After an error of content it sends
// no end of data.
func (c *ownConn) sendContent(content io.Reader, counted bool) (wire.Reply, error) {
	if !counted {
		if r := c.ask([]byte("DATA\r\n")); r.Class() != 3 {
			return r, nil
		}
	}
	var piece bytes.Buffer
	if counted {
		for {
			piece.Reset()
			n, err := piece.ReadFrom(io.LimitReader(content, sendSize))
			if err != nil {
				return wire.ReplyLocal, err
			}
			command := strconv.AppendInt([]byte("BDAT "), n, 10)
			if n < sendSize {
				command = append(command, " LAST"...)
			}
			if r := c.ask(slices.Concat(command, []byte("\r\n"), piece.Bytes())); n < sendSize || r.Class() != 2 {
				return r, nil
			}
		}
	}
	var failed error
	c.writing.Go(func() {
		failed = c.writeData(content)
		if failed != nil {
			c.Close()
		}
	})
	r := c.ask(nil)
	if r.Class() != 2 {
		c.Close() // the session may have stopped reading
	}
	c.writing.Wait()
	return r, failed
}

// writeData writes content with stuffed dots, and the end of data. It returns only errors of
// content: after one of the connection, no reply comes.
func (c *ownConn) writeData(content io.Reader) error {
	var stuffer wire.Stuffer
	var stuffed []byte
	piece := make([]byte, sendSize)
	for {
		n, err := content.Read(piece)
		stuffed = stuffer.Append(stuffed[:0], piece[:n])
		switch {
		case err == io.EOF:
			if !stuffer.AtLineStart() {
				stuffed = append(stuffed, "\r\n"...)
			}
			stuffed = append(stuffed, terminator...)
		case err != nil:
			return err
		}
		if _, broken := c.Write(stuffed); broken != nil || err != nil {
			return nil
		}
	}
}
