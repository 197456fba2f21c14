package conn

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"strings"
	"sync"
	"time"

	"sluice/internal/stack"
)

// ErrPeerSpoke ends a watched write: the peer sent something, or closed,
// although it was our turn.
var ErrPeerSpoke = errors.New("peer spoke out of turn")

// ErrInputFull means that an Input is full of unused octets.
var ErrInputFull = errors.New("input full")

// A Conn is one connection, in clear or under TLS. Besides reading and writing it
// can wait for octets without holding a buffer, report without waiting whether the
// peer is still there, and write with a deadline that progress renews. One
// goroutine uses a Conn at a time.
type Conn struct {
	*socket
	tls *tls.Conn // the record layer on the socket; nil in clear
}

// New returns a Conn on c.
func New(c net.Conn) *Conn { return &Conn{socket: newSocket(c)} }

// TLS returns the TLS connection on the socket, or nil if c is in clear.
func (c *Conn) TLS() *tls.Conn { return c.tls }

// TLSText returns version and cipher, as in "TLS1.3 TLS_AES_128_GCM_SHA256".
func TLSText(st tls.ConnectionState) string {
	key := [2]uint16{st.Version, st.CipherSuite}
	text, ok := tlsTexts.Load(key)
	if !ok {
		text = strings.ReplaceAll(tls.VersionName(st.Version), " ", "") + " " + tls.CipherSuiteName(st.CipherSuite)
		tlsTexts.Store(key, text)
	}
	return text.(string)
}

// tlsTexts has the few results of TLSText, as tls.CipherSuiteName builds the list of all ciphers at each call.
var tlsTexts sync.Map

// Unread puts back octets that were read and not used: the next reads begin with them.
func (c *Conn) Unread(p []byte) { c.ahead.Put(p) }

// Read waits for octets as a net.Conn does.
func (c *Conn) Read(p []byte) (int, error) {
	if c.tls == nil {
		return c.socket.Read(p)
	}
	for {
		n, err := c.readRecord(p, fromAhead)
		if n > 0 || !errors.Is(err, ErrWouldBlock) {
			return n, err
		}
		if err := c.fill(&c.ahead); err != nil {
			return 0, err
		}
	}
}

// readRecord reads from the record layer. how says where the record layer gets its octets (see
// socket.reading).
func (c *Conn) readRecord(p []byte, how uint8) (int, error) {
	c.reading = how
	n, err := c.tls.Read(p)
	c.reading = fromPeer
	return n, err
}

// Write writes all of p under the deadline set before.
func (c *Conn) Write(p []byte) (int, error) {
	if c.tls != nil {
		return c.tls.Write(p)
	}
	return c.socket.Write(p)
}

// ShutdownWrite sends a FIN, and under TLS close_notify before it. Reads are still possible.
func (c *Conn) ShutdownWrite() {
	if c.tls != nil {
		_ = c.tls.CloseWrite()
	}
	if c.tcp != nil {
		_ = c.tcp.CloseWrite()
	}
}

// acknowledgementPoll is how often AwaitAcknowledgement asks TCP, which wakes nobody for that: every 10 ms.
const acknowledgementPoll = 10 * time.Millisecond

// AwaitAcknowledgement waits until the peer's TCP has acknowledged all that was written, or has reset
// the connection. Nothing may be written afterwards.
func (c *Conn) AwaitAcknowledgement(deadline time.Time) {
	if c.tls == nil {
		c.ShutdownWrite() // a FIN hastens it, whereas close_notify can draw a reset from a peer that has read the rest
	}
	for time.Now().Before(deadline) && c.isConnected() {
		if yes, known := c.Acknowledged(c.written); yes || !known {
			return
		}
		time.Sleep(acknowledgementPoll)
	}
}

// CloseNotify closes the connection properly: under TLS it sends close_notify if the socket has
// room for it. Close sends none, so that no peer takes an aborted message for a complete one.
func (c *Conn) CloseNotify() error {
	if c.tls != nil {
		_ = c.SetWriteDeadline(time.Now().Add(closeNotifyWait))
		_ = c.tls.CloseWrite()
	}
	return c.Close()
}

// closeNotifyWait bounds the writing of close_notify: 1 s, as it needs no answer,
// only room in the socket's buffer.
const closeNotifyWait = time.Second

// StartTLSServer makes the handshake as a server. The caller must have used all clear text.
func (c *Conn) StartTLSServer(ctx context.Context, cfg *tls.Config) (err error) {
	Aside(func() {
		stack.Grow[stack.KiB32]()
		err = c.startTLS(ctx, tls.Server(c.socket, cfg))
	}).Wait()
	return err
}

// StartTLSClient makes the handshake as a client. Call it through Aside, as it needs much stack.
func (c *Conn) StartTLSClient(ctx context.Context, cfg *tls.Config) error {
	return c.startTLS(ctx, tls.Client(c.socket, cfg))
}

func (c *Conn) startTLS(ctx context.Context, t *tls.Conn) error {
	c.records = recordCursor{on: true}
	if err := t.HandshakeContext(ctx); err != nil {
		return err
	}
	c.tls = t
	return nil
}

// Fill reads at least one octet into in, under the read deadline set before.
// While it waits, in holds no chunk unless it has unused octets.
func (c *Conn) Fill(in *Input) error {
	if c.tls == nil {
		return c.fill(in)
	}
	for {
		n, err := c.fillFrom(in, fromAhead)
		if n > 0 || !errors.Is(err, ErrWouldBlock) {
			return err
		}
		in.Release()
		if err := c.fill(&c.ahead); err != nil {
			return err
		}
	}
}

// fillNow reads what has arrived into in, without waiting. n is above 0 if it has read something,
// but is not always the number of octets. If there was nothing, err is ErrWouldBlock.
func (c *Conn) fillNow(in *Input) (n int, err error) {
	if c.tls == nil && c.ahead.Len() > 0 {
		return 1, c.fill(in)
	}
	return c.fillFrom(in, fromSocket)
}

func (c *Conn) fillFrom(in *Input, how uint8) (n int, err error) {
	p := in.Space()
	if len(p) == 0 {
		return 0, ErrInputFull
	}
	if c.tls == nil {
		n, err = c.readNow(p)
	} else {
		n, err = c.readRecord(p, how)
	}
	in.w += n
	if n > 0 {
		err = nil
	}
	return n, err
}

// Gone checks, without waiting, whether the peer is still connected. It returns nil if so,
// io.EOF if the peer has closed its side of the connection (it may still read then), and
// another error if the connection is lost. Octets that have arrived are appended to in. If
// in is full, Gone cannot check and returns nil.
//
// A Read under a past deadline is not enough: it makes no system call, and so proves nothing.
func (c *Conn) Gone(in *Input) error {
	if c.raw == nil {
		return nil
	}
	for {
		_, err := c.fillNow(in)
		switch {
		case err == nil:
		case errors.Is(err, ErrWouldBlock), errors.Is(err, ErrInputFull):
			return nil
		default:
			return err
		}
	}
}

// Quiet reports, without waiting, whether the peer is there and has sent nothing that is
// unread, so that a kept session may be used again. TLS session tickets do not count.
func (c *Conn) Quiet() bool {
	if c.raw == nil || c.tls == nil {
		return c.silent()
	}
	var b [1]byte // the record layer may hold a record that was read before
	n, err := c.readRecord(b[:], fromSocket)
	return n == 0 && errors.Is(err, ErrWouldBlock)
}

// Heard reports, without waiting, whether the peer has already sent something or closed. Octets
// that it reads are appended to in.
func (c *Conn) Heard(in *Input) bool {
	if c.raw == nil || c.tls == nil && c.silent() {
		return in.Len() > 0
	}
	n, err := c.fillNow(in)
	in.Release()
	return n > 0 || !errors.Is(err, ErrWouldBlock)
}

// Spoke reports, without waiting, whether the peer has sent something. Call it before
// each watched write. WriteBuffers itself checks this only in clear text: under TLS it
// would lose the octet that it finds, which Spoke puts into in.
func (c *Conn) Spoke(in *Input) bool {
	return in.Len() > 0 || c.tls != nil && c.Heard(in)
}

// Written returns the number of octets written to the socket, including what TLS adds.
func (c *Conn) Written() int64 { return c.written }

// Send writes all of p. It fails with os.ErrDeadlineExceeded if there is no progress for
// the time stall.
func (c *Conn) Send(p []byte, stall time.Duration) error {
	c.stall = stall
	_, err := c.Write(p)
	c.stall = 0
	return err
}

// WriteBuffers writes all of bufs, in one system call where it can. It fails with
// os.ErrDeadlineExceeded if there is no progress for the time stall and, if watch is set, with
// ErrPeerSpoke if the peer sends or closes first. The caller must not use bufs afterwards.
func (c *Conn) WriteBuffers(bufs net.Buffers, stall time.Duration, watch bool) error {
	if watch && c.tls == nil && !c.silent() {
		return ErrPeerSpoke // under TLS the caller has called Spoke
	}
	c.stall, c.watch = stall, watch
	defer func() { c.stall, c.watch = 0, false }()
	if c.tls == nil {
		return c.writev(bufs)
	}
	return c.writeRecords(bufs)
}

// batchSize is the size of a buffer for the TLS records of one chunk: 64 KiB in records of 16 KiB,
// each with a header, a type and a tag (RFC 8446 section 5.2).
const batchSize = ChunkSize + 1<<10

var batches = sync.Pool{New: func() any { return new([batchSize]byte) }}

// writeRecords writes bufs under TLS. They are copied into chunks first, so that a message and
// its terminator do not become a record each, and the records of a chunk leave in one system
// call.
func (c *Conn) writeRecords(bufs net.Buffers) error {
	out, batch := GetChunk(), batches.Get().(*[batchSize]byte)
	defer PutChunk(out)
	defer batches.Put(batch)
	c.cork = batch[:0]
	defer func() { c.cork = nil }()
	n := 0
	flush := func() error {
		_, err := c.tls.Write(out[:n])
		n = 0
		if err != nil && c.cause != nil {
			return c.cause // the error as it was before TLS wrapped it
		}
		return err
	}
	for _, b := range bufs {
		for len(b) > 0 {
			m := copy(out[n:], b)
			b, n = b[m:], n+m
			if n == ChunkSize {
				if err := flush(); err != nil {
					return err
				}
			}
		}
	}
	if n > 0 {
		if err := flush(); err != nil {
			return err
		}
	}
	return c.uncork()
}

// IsTimeout reports whether err means that a deadline has passed.
func IsTimeout(err error) bool {
	e, ok := errors.AsType[net.Error](err)
	return ok && e.Timeout()
}
