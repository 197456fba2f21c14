package cluster

import (
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"sync"
	"time"
)

// A link is one direction of a connection in memory. It delays what is written, and can be cut or
// stalled. In virtual time the delays cost nothing.
type link struct {
	delay func() time.Duration

	mu       sync.Mutex // guards the rest
	moved    *sync.Cond // something below has changed, or a deadline has passed
	parcels  []parcel
	size     int
	readBy   time.Time
	writeBy  time.Time
	closed   error // the error of reads after the end
	stalled  bool
	finished bool // the reader has closed its end
}

type parcel struct {
	due time.Time
	b   []byte
}

// linkBuffer is how much can be on its way before a write blocks, as in TCP: 64 KiB.
const linkBuffer = 64 << 10

func newLink(delay func() time.Duration) *link {
	l := &link{delay: delay}
	l.moved = sync.NewCond(&l.mu)
	return l
}

func (l *link) write(b []byte) (n int, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(b) > 0 {
		switch {
		case l.closed != nil || l.finished:
			return n, errors.New("link: broken pipe")
		case !l.writeBy.IsZero() && !time.Now().Before(l.writeBy):
			return n, os.ErrDeadlineExceeded
		case l.size >= linkBuffer:
			l.wait(l.writeBy)
			continue
		}
		part := b[:min(len(b), linkBuffer-l.size)]
		due := time.Now().Add(l.delay())
		if len(l.parcels) > 0 && due.Before(l.parcels[len(l.parcels)-1].due) {
			due = l.parcels[len(l.parcels)-1].due // octets stay in order
		}
		l.parcels = append(l.parcels, parcel{due, append([]byte(nil), part...)})
		l.size += len(part)
		n += len(part)
		b = b[len(part):]
		l.moved.Broadcast()
	}
	return n, nil
}

func (l *link) read(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for {
		now, until := time.Now(), l.readBy
		switch {
		case l.finished:
			return 0, net.ErrClosed
		case !until.IsZero() && !now.Before(until):
			return 0, os.ErrDeadlineExceeded
		case l.stalled:
		case len(l.parcels) > 0 && !now.Before(l.parcels[0].due):
			n := copy(b, l.parcels[0].b)
			if l.parcels[0].b = l.parcels[0].b[n:]; len(l.parcels[0].b) == 0 {
				l.parcels = l.parcels[1:]
			}
			l.size -= n
			l.moved.Broadcast()
			return n, nil
		case len(l.parcels) > 0:
			if due := l.parcels[0].due; until.IsZero() || due.Before(until) {
				until = due
			}
		case l.closed != nil:
			return 0, l.closed
		}
		l.wait(until)
	}
}

// wait returns after the next change, or at a time unless that is zero.
func (l *link) wait(until time.Time) {
	if !until.IsZero() {
		timer := time.AfterFunc(time.Until(until), func() {
			l.mu.Lock()
			defer l.mu.Unlock()
			l.moved.Broadcast()
		})
		defer timer.Stop()
	}
	l.moved.Wait()
}

func (l *link) set(change func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change()
	l.moved.Broadcast()
}

// A linkEnd is one side of a connection of two links.
type linkEnd struct {
	in, out *link
	remote  string
}

// connect returns both sides of a new connection.
func connect(delay func() time.Duration, dialer, listener string) (a, b *linkEnd) {
	there, back := newLink(delay), newLink(delay)
	return &linkEnd{back, there, listener}, &linkEnd{there, back, dialer}
}

func (e *linkEnd) Read(b []byte) (int, error)  { return e.in.read(b) }
func (e *linkEnd) Write(b []byte) (int, error) { return e.out.write(b) }
func (e *linkEnd) Close() error {
	e.in.set(func() { e.in.finished = true })
	e.out.set(func() {
		if e.out.closed == nil {
			e.out.closed = io.EOF
		}
	})
	return nil
}

// cut ends the connection like a killed process: octets on their way are lost.
func (e *linkEnd) cut() {
	for _, l := range []*link{e.in, e.out} {
		l.set(func() { l.parcels, l.size, l.closed = nil, 0, errors.New("link: reset by peer") })
	}
}

// stall holds back everything that this side sends, until it is called with false.
func (e *linkEnd) stall(on bool) { e.out.set(func() { e.out.stalled = on }) }

func (e *linkEnd) SetDeadline(t time.Time) error {
	e.SetReadDeadline(t)
	return e.SetWriteDeadline(t)
}

func (e *linkEnd) SetReadDeadline(t time.Time) error {
	e.in.set(func() { e.in.readBy = t })
	return nil
}

func (e *linkEnd) SetWriteDeadline(t time.Time) error {
	e.out.set(func() { e.out.writeBy = t })
	return nil
}

func (e *linkEnd) LocalAddr() net.Addr  { return linkAddr("") }
func (e *linkEnd) RemoteAddr() net.Addr { return linkAddr(e.remote) }

type linkAddr string

func (linkAddr) Network() string  { return "link" }
func (a linkAddr) String() string { return string(a) }

// drawDelay returns a random delay below a limit.
func drawDelay(chance *rand.Rand, limit time.Duration) time.Duration {
	return time.Duration(chance.Int64N(int64(limit)))
}
