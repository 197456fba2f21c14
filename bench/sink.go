package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"sync/atomic"
)

// A sink is a mail server that discards mail, records in a book what it accepted, and fails as
// planned. Set the fields before the first call of serve.
type sink struct {
	name     string
	tls      *tls.Config // nil: STARTTLS is not offered
	implicit bool        // TLS before the greeting
	plan     plan
	only     string      // the one recipient that exists; empty: all do
	book     *ledgerBook // nil: nothing is recorded or hashed

	messages, envelopes, resumed, handshakes atomic.Int64
	// tap gets the content of messages while it is set. Only one may be under way then.
	tap atomic.Pointer[bytes.Buffer]

	mu      sync.Mutex     // guards the rest
	tries   map[string]int // transactions by message
	greeted int            // connections so far
	conns   map[net.Conn]struct{}
	most    int // of conns at one time
	closed  bool
	running sync.WaitGroup
}

// serve accepts connections until l is closed.
func (s *sink) serve(l net.Listener) error {
	for {
		conn, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return nil
		}
		if err != nil {
			return err
		}
		if s.add(conn) {
			s.running.Go(func() { s.session(conn) })
		}
	}
}

// serveSink runs s at an address until stop is called or ctx ends.
func serveSink(ctx context.Context, s *sink, address string) (stop func(), err error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	go s.serve(listener) //nolint:errcheck // ends with stop
	stop = func() {
		listener.Close()
		s.close()
	}
	context.AfterFunc(ctx, stop)
	return stop, nil
}

// startOwnSink starts our sink in a separate process and returns its address.
func (e *env) startOwnSink(ctx context.Context, name string, flags ...string) (string, *process, error) {
	address, err := freeAddress()
	if err != nil {
		return "", nil, err
	}
	p, err := e.self(name, append([]string{"sink", "--listen", address, "--quiet"}, flags...)...)
	if err != nil {
		return "", nil, err
	}
	return address, p, p.waitAccepting(ctx, address)
}

// close closes all sessions and waits for them. It does not close the listener.
func (s *sink) close() {
	s.mu.Lock()
	s.closed = true
	for c := range s.conns {
		c.Close()
	}
	s.mu.Unlock()
	s.running.Wait()
}

func (s *sink) add(c net.Conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		c.Close()
		return false
	}
	if s.conns == nil {
		s.conns, s.tries = map[net.Conn]struct{}{}, map[string]int{}
	}
	s.conns[c] = struct{}{}
	s.most = max(s.most, len(s.conns))
	return true
}

func (s *sink) drop(c net.Conn) {
	c.Close()
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.conns, c)
}

// nth returns the number of transactions of a message so far, this one included.
func (s *sink) nth(id string) int {
	if len(s.plan.rates) == 0 {
		return 0
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tries[id]++
	return s.tries[id]
}

// greetBadly reports whether to refuse the next connection, by the share of failGreeting.
func (s *sink) greetBadly() bool {
	for _, r := range s.plan.rates {
		if r.failure == failGreeting {
			s.mu.Lock()
			s.greeted++
			n := s.greeted
			s.mu.Unlock()
			only := plan{seed: s.plan.seed, rates: []rate{r}}
			f, _ := only.choose("greeting", n)
			return f == failGreeting
		}
	}
	return false
}
