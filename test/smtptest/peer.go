package smtptest

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"regexp"
	"strings"
	"sync"
	"syscall"
)

// maxLine is the longest line that a scripted end reads: 4 MiB.
const maxLine = 4 << 20

// A peer is one scripted end of one connection.
type peer struct {
	raw      net.Conn // the socket
	conn     net.Conn // the socket, or TLS on it
	bytewise bool

	in      []byte // read and not yet matched
	seen    []byte // all bytes read since the start, or since the last 354
	rest    []byte // what in held before the content of chunks replaced it
	chunked bool   // whether in holds the content of chunks
	last    reply
	trace   string // the last {trace}
}

// A reply is one complete SMTP reply.
type reply struct {
	code  string
	lines []string // without the code, its separator and CRLF
}

// String returns the code, a space, and the lines, joined by LF.
func (r reply) String() string { return r.code + " " + strings.Join(r.lines, "\n") }

func newPeer(c net.Conn, bytewise bool) *peer { return &peer{raw: c, conn: c, bytewise: bytewise} }

// readBuffers are shared, so that an idle peer holds none in tests that measure the heap.
var readBuffers = sync.Pool{New: func() any { return new([64 << 10]byte) }}

// fill reads more bytes into in.
func (p *peer) fill() error {
	if p.chunked {
		return io.EOF
	}
	if len(p.in) > maxLine {
		return fmt.Errorf("no end within %d octets", maxLine)
	}
	buf := readBuffers.Get().(*[64 << 10]byte)
	defer readBuffers.Put(buf)
	n, err := p.conn.Read(buf[:])
	p.in = append(p.in, buf[:n]...)
	p.seen = append(p.seen, buf[:n]...)
	if n > 0 {
		return nil
	}
	return err
}

// peek returns the next line with its CRLF, without consuming it.
func (p *peer) peek() ([]byte, error) { return p.peekFrom(0) }

func (p *peer) peekFrom(at int) ([]byte, error) {
	for {
		if i := bytes.Index(p.in[at:], []byte("\r\n")); i >= 0 {
			return p.in[at : at+i+2], nil
		}
		if err := p.fill(); err != nil {
			return p.in[at:], err
		}
	}
}

// line returns the next line without CRLF.
func (p *peer) line() ([]byte, error) {
	b, err := p.peek()
	if err != nil {
		return nil, fmt.Errorf("%w after %q", ended(err), brief(b))
	}
	p.in = p.in[len(b):]
	return b[:len(b)-2], nil
}

// exact reads the bytes of want, or returns an error with the first difference.
func (p *peer) exact(want []byte) error {
	for len(p.in) < len(want) && bytes.HasPrefix(want, p.in) {
		if err := p.fill(); err != nil {
			return fmt.Errorf("%w after %q, want %q", ended(err), tail(p.in), brief(want[len(p.in):]))
		}
	}
	if !bytes.HasPrefix(p.in, want) {
		i := 0
		for p.in[i] == want[i] {
			i++
		}
		return fmt.Errorf("octet %d differs: got %q, want %q", i, brief(p.in[i:]), brief(want[i:]))
	}
	p.in = p.in[len(want):]
	return nil
}

// reply reads one reply and stores it in last.
func (p *peer) reply() (reply, error) {
	var r reply
	for {
		b, err := p.line()
		if err != nil {
			return r, err
		}
		if len(b) < 3 || len(b) > 3 && b[3] != ' ' && b[3] != '-' {
			return r, fmt.Errorf("%q is no reply", brief(b))
		}
		if code := string(b[:3]); r.code != "" && code != r.code {
			return r, fmt.Errorf("codes %s and %s in one reply", r.code, code)
		}
		r.code = string(b[:3])
		r.lines = append(r.lines, string(b[min(4, len(b)):]))
		if len(b) == 3 || b[3] == ' ' {
			p.last = r
			return r, nil
		}
	}
}

// ends expects the connection to end without further bytes.
func (p *peer) ends() error {
	if len(p.in) > 0 {
		return fmt.Errorf("unread: %q", brief(p.in))
	}
	for {
		if err := p.fill(); err != nil {
			if isClosed(err) {
				return nil
			}
			return err
		}
		if len(p.in) > 0 {
			return fmt.Errorf("want the end of the connection, got %q", brief(p.in))
		}
	}
}

var lastChunk = regexp.MustCompile(`(?i)^BDAT \d+ LAST\r\n$`)

// endsChunks reports whether one of the lines is the BDAT command of a last chunk.
// It compares the verb first, since the regular expression takes seconds for
// megabytes.
func endsChunks(seen []byte) bool {
	for line := range bytes.Lines(seen) {
		if len(line) > 4 && bytes.EqualFold(line[:4], []byte("BDAT")) && lastChunk.Match(line) {
			return true
		}
	}
	return false
}

// cutShort expects the connection to end before the end of data.
func (p *peer) cutShort() error {
	for {
		p.in = nil // seen keeps the bytes
		err := p.fill()
		if err == nil {
			continue
		}
		if !isClosed(err) {
			return err
		}
		if bytes.HasPrefix(p.seen, []byte(".\r\n")) || bytes.Contains(p.seen, []byte("\r\n.\r\n")) || endsChunks(p.seen) {
			return errors.New("the message was completed")
		}
		return nil
	}
}

// isClosed reports whether err means that the other end closed the connection.
func isClosed(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}

// ended replaces the errors of a closed connection by one readable text.
func ended(err error) error {
	if isClosed(err) {
		return errors.New("the connection ended")
	}
	return err
}

// write sends bytes. It returns no error if the other end has closed: the script's
// next line reads what that end sent before.
func (p *peer) write(b []byte) error {
	// Bytewise, write single bytes only at the start and the end of b, where a
	// state machine can go wrong: a long body would take too much time.
	const edge = 2048
	for len(b) > 0 {
		n := len(b)
		if p.bytewise {
			n = 1
			if len(b) > 2*edge {
				n = len(b) - edge
			}
		}
		if p.bytewise && n > 1 {
			if err := p.writeEdge(b[:edge]); err != nil {
				return ignoreClosed(err)
			}
			b, n = b[edge:], n-edge
		}
		if _, err := p.conn.Write(b[:n]); err != nil {
			return ignoreClosed(err)
		}
		b = b[n:]
	}
	return nil
}

// writeEdge sends each byte in its own write.
func (p *peer) writeEdge(b []byte) error {
	for i := range b {
		if _, err := p.conn.Write(b[i : i+1]); err != nil {
			return err
		}
	}
	return nil
}

func ignoreClosed(err error) error {
	if isClosed(err) {
		return nil
	}
	return err
}

// halfClose closes the sending direction, that of TLS first.
func (p *peer) halfClose() error {
	if t, ok := p.conn.(*tls.Conn); ok {
		if err := t.CloseWrite(); err != nil {
			return err
		}
	}
	return p.raw.(*net.TCPConn).CloseWrite()
}

// reset closes the socket so that the other end gets a RST.
func (p *peer) reset() error {
	if err := p.raw.(*net.TCPConn).SetLinger(0); err != nil {
		return err
	}
	return p.raw.Close()
}

// secure does the handshake of t, and uses it for the connection from then on.
func (p *peer) secure(t *tls.Conn) error {
	if len(p.in) > 0 {
		return fmt.Errorf("unread before TLS: %q", brief(p.in))
	}
	if err := t.Handshake(); err != nil {
		return fmt.Errorf("handshake: %w", err)
	}
	p.conn = t
	return nil
}

// brief and tail shorten bytes for an error text to the first or last 200.
func brief(b []byte) []byte { return b[:min(len(b), 200)] }
func tail(b []byte) []byte  { return b[max(0, len(b)-200):] }
