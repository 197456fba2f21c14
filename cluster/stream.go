package cluster

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"
)

const (
	// beatEvery is how often a pod shows that it is alive: 5 s.
	beatEvery = 5 * time.Second
	// streamTimeout is how long a stream may be silent, or a write may take: 15 s, three beats.
	// Then the other pod counts as dead.
	streamTimeout = 3 * beatEvery
	// handshakeTime bounds the exchange of proofs, and then the wait for the first HELLO: 5 s.
	handshakeTime = 5 * time.Second
	// keptBuffer is the largest buffer that a stream keeps for its next frame: 64 KiB. Only snapshots
	// need more.
	keptBuffer = 64 << 10
)

// A stream is a connection to another pod. One goroutine reads frames, a second one writes
// changes and answers (writer.go).
type stream struct {
	peer    *Peer
	conn    net.Conn
	dialed  string // name of the pod that we have dialed; empty if the other side has
	node    *node  // the other pod; nil before its HELLO
	outbox  *outbox
	calls   *calls
	fetched chan struct{} // receives when a snapshot is complete
	cards   uint32        // Peer.cards when it began
}

const (
	errStranger protocolError = "a stream does not begin with HELLO"
	errHole     protocolError = "changes are missing"
)

var (
	errMyself    = errors.New("it is this process")
	errSuccessor = errors.New("another pod has its address")
)

func (p *Peer) newStream(c net.Conn) *stream {
	p.ring.enable(p.clock.moment())
	return &stream{
		peer: p, conn: c, fetched: make(chan struct{}, 1), cards: p.cards.Load(),
		outbox: &outbox{wake: make(chan struct{}, 1), ended: make(chan struct{}), due: due{hello: true}},
		calls:  &calls{open: map[uint32]chan<- []byte{}},
	}
}

// serve reads and writes frames until the connection fails or ctx ends. It closes the connection
// and returns the reason.
func (s *stream) serve(ctx context.Context) error {
	defer engineOf(s.peer).acquire()() // after a hand-over Run has ended, but sessions go on
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(ctx, func() { s.conn.Close() })
	var writing sync.WaitGroup
	writing.Go(s.write)
	err := s.read(ctx)
	if s.node != nil {
		s.peer.podLeft(s)
	}
	cancel()
	stop()
	s.conn.Close()
	close(s.outbox.ended)
	s.calls.end()
	writing.Wait()
	return err
}

// read handles frames until the connection or a frame fails.
func (s *stream) read(ctx context.Context) error {
	r := bufio.NewReaderSize(s.conn, 16<<10)
	var body bytes.Buffer
	limit := handshakeTime
	for {
		if err := s.conn.SetReadDeadline(time.Now().Add(limit)); err != nil {
			return err
		}
		f, err := readFrame(r, &body)
		if err != nil {
			return err
		}
		if s.node == nil && f.kind != helloFrame {
			return errStranger
		}
		if err := s.handle(ctx, f); err != nil {
			return err
		}
		limit = streamTimeout
		if body.Cap() > keptBuffer {
			body = bytes.Buffer{}
		}
	}
}

// handle acts on a frame. An error ends the stream.
func (s *stream) handle(ctx context.Context, f frame) error {
	p := s.peer
	switch f.kind {
	case helloFrame:
		return s.hello(f.body)
	case ackFrame:
		n, _, err := number(f.body)
		if err != nil {
			return err
		}
		s.outbox.schedule(func(d *due) { d.begin, d.has = true, n }) // only the first ACK starts the flow
		p.nodes.confirm(s.node, n)
	case pushFrame:
		last, err := s.apply(f.body)
		s.confirm(last)
		return err
	case gapFrame:
		n, _, err := number(f.body)
		if err != nil {
			return err
		}
		s.confirm(s.node.advance(n))
		p.repairs.add(repair{cause: "gap", from: s.node})
	case askFrame:
		s.outbox.schedule(func(d *due) { d.snapshot = true })
	case snapFrame:
		return s.mergeSnapshot(f)
	case haveFrame:
		return p.compare(s.node, f.body)
	case callFrame, replyFrame:
		return s.receive(ctx, f)
	}
	return nil
}

// hello handles a HELLO. The first one is answered with an ACK, which starts the other pod's
// flow of changes.
//
// A pod that was killed stays a member for a while, and its successor may have its address. So the
// pod that has dialed sends its own HELLO only once it knows who has answered: the successor would
// close a good stream to it for the new one.
func (s *stream) hello(body []byte) error {
	name, last, c, ok := readHello(body)
	switch {
	case !ok:
		return errRefused
	case name == s.peer.name:
		return errMyself
	case s.node != nil:
		s.peer.nodes.update(s.node, c)
		return nil
	case s.dialed != "" && name != s.dialed:
		return errSuccessor
	}
	if s.peer.nodes.join(s, name, last, c) {
		s.peer.podCame(s.node, c)
	}
	missed := s.peer.cards.Load() != s.cards // until now sendHello did not know this stream
	s.outbox.schedule(func(d *due) {
		d.have = true // the other pod may lack changes of dead pods
		d.hello = d.hello || missed
	})
	s.confirm(s.node.applied.Load())
	return nil
}

// confirm sends an ACK for the changes up to last.
func (s *stream) confirm(last uint64) {
	s.peer.nodes.applied(s.node, last)
	s.outbox.schedule(func(d *due) { d.ack, d.applied = true, last })
}

// apply merges the changes of a PUSH into our tables, except those that we already have. It
// returns the number of the last change that we have.
func (s *stream) apply(body []byte) (last uint64, err error) {
	n, p := s.node, s.peer
	n.applying.Lock()
	defer n.applying.Unlock()
	last = n.applied.Load()
	defer func() { n.applied.Store(last) }()
	first, body, err := number(body)
	if err != nil || len(body) < 4 {
		return last, errCut
	}
	waited := binary.BigEndian.Uint32(body)
	if moment(waited) > 2*ringLife {
		return last, errRefused
	}
	if first > last+1 {
		return last, errHole
	}
	body = body[4:]
	a := arrival{now: p.clock.moment()}
	a.written = a.now - moment(waited)
	for change := first; len(body) > 0; change++ {
		_, _, rest, err := cutRecord(body)
		if err != nil {
			return last, err
		}
		if change > last {
			if _, err := p.tables.merge(body, a); err != nil {
				return last, fmt.Errorf("change of a %s: %w", kind(body[0]), err)
			}
			last = change
		}
		body = rest
	}
	return last, nil
}

// advance marks the changes of n up to number as applied, because they will not arrive, or were
// in a snapshot. It returns the number of the last one that counts as applied.
func (n *node) advance(number uint64) (last uint64) {
	n.applying.Lock()
	defer n.applying.Unlock()
	last = max(n.applied.Load(), number)
	n.applied.Store(last)
	return last
}
