package antivirus

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"sluice/internal/conn"
)

const (
	// breakAfter is the number of failures in a row after which an engine is not used for a while:
	// 3. One failure can be an accident, and two can have the same cause.
	breakAfter = 3
	// checkEvery is how often an engine that is not used is asked whether it works again: 5 s.
	checkEvery = 5 * time.Second
	// idleLife is how long an unused connection is kept: 20 s, under the 30 s
	// after which clamd closes a session without a command (CommandReadTimeout).
	idleLife = 20 * time.Second
	// maxIdle is the largest number of idle connections that are kept to one address: 16.
	maxIdle = 16
	// maxConnections is the largest number of scans at one address at once: 100, as many as clamd
	// queues (MaxQueue). Further scans wait, until their deadline at most.
	maxConnections = 100
	// connectTimeout bounds the opening of a connection: 5 s, as engines are near.
	connectTimeout = 5 * time.Second
)

// An endpoint is one address of an engine, with the connections to it.
type endpoint struct {
	address string // as Settings have it
	dial    func(context.Context) (net.Conn, error)
	// probe asks whether the engine works, without content, and returns what it says
	// about itself.
	probe func(*connection) (string, error)
	// talk is the dialogue of a virus scanner, which needs no envelope; nil for other engines.
	talk dialogue
	// due reports whether to probe an engine that works; nil: never.
	due     func() bool
	breaker conn.Breaker

	mu     sync.Mutex // guards the rest
	conns  conn.Pool[*connection]
	closed bool // no connection is kept any more
}

func newEndpoint(address string) *endpoint {
	family, where, _ := network(address) // Validate has found it good
	dialer := net.Dialer{Timeout: connectTimeout}
	return &endpoint{
		address: address,
		dial:    func(ctx context.Context) (net.Conn, error) { return dialer.DialContext(ctx, family, where) },
		breaker: conn.Breaker{Row: breakAfter},
		conns:   conn.Pool[*connection]{Limit: maxConnections},
	}
}

// Errors of an engine. They do not quote its answer.
var (
	errGarbled = errors.New("answer not understood")
	errRefused = errors.New("engine reported an error")
)

// A dialogue scans content over c. reuse reports whether c can be used again. fault is an error of
// the engine; errors in the content, or of our own, are no fault.
type dialogue func(ctx context.Context, c *connection, content *Content) (vote Vote, reuse bool, fault error)

// failed returns the results of a dialogue that err interrupted.
func failed(err error) (Vote, bool, error) {
	switch err {
	case errGarbled:
		return fail(Garbled), false, err
	case errRefused:
		return fail(Refused), false, err
	}
	return fail(Cut), false, err
}

// scan runs a dialogue over one of the endpoint's connections. It waits while all are in use. If
// fault is not nil, the engine failed, and the caller may try another endpoint.
func (e *endpoint) scan(ctx context.Context, content *Content, talk dialogue) (vote Vote, fault error) {
	// Content that is still arriving cannot be sent twice. So it must not go over an idle
	// connection, which may be dead.
	c, err := e.acquire(ctx, content.Whole())
	if err != nil {
		e.breaker.Abandon()
		return Vote{}, nil
	}
	reuse := false
	defer func() { e.release(c, reuse) }() // also after a panic
	for {
		if c == nil {
			if c, err = e.open(ctx); err != nil {
				e.report(ctx, err)
				return fail(Connect), err
			}
		}
		stop := c.guard(ctx)
		vote, reuse, fault = talk(ctx, c, content)
		reuse = stop() && reuse && fault == nil
		if fault != nil && fault != errRefused && c.used > 0 && ctx.Err() == nil && content.Rewind() {
			c.Close()
			c = nil // the engine had closed the idle connection, which is not a fault
			continue
		}
		c.used++
		e.report(ctx, fault)
		return vote, fault
	}
}

// report tells the breaker how an attempt went. An engine that reports an error is alive, and
// content can be made to cause errors. An attempt that we cancelled proves nothing.
func (e *endpoint) report(ctx context.Context, err error) {
	switch {
	case err == nil:
		e.breaker.Success(time.Now())
	case err != errRefused && ctx.Err() == nil:
		e.breaker.Failure(time.Now())
	default:
		e.breaker.Abandon()
	}
}

// acquire returns an idle connection if kept is true and there is one, else nil and the right to
// open one. It waits while all are in use. After use the caller must call release.
func (e *endpoint) acquire(ctx context.Context, kept bool) (*connection, error) {
	e.expire(idleLife)
	w := conn.NewWaiter(func(*connection) bool { return kept })
	e.mu.Lock()
	c, found := e.conns.Take(w.Fits)
	if !found {
		evicted, ok := e.conns.Open()
		if evicted != nil {
			defer evicted.Close()
		}
		found = ok
		if !ok {
			e.conns.Wait(w)
		}
	}
	e.mu.Unlock()
	if found {
		return c, nil
	}
	select {
	case c = <-w.Ready:
		return c, nil
	case <-ctx.Done():
	}
	e.mu.Lock()
	cancelled := e.conns.Cancel(w)
	e.mu.Unlock()
	if !cancelled { // it came just before ctx ended
		c = <-w.Ready
		e.release(c, c != nil)
	}
	return nil, context.Cause(ctx)
}

// release returns a connection after use, or the right to open one if c is nil. It closes c if
// reuse is false or enough connections are idle.
func (e *endpoint) release(c *connection, reuse bool) {
	e.mu.Lock()
	if reuse {
		c.since = time.Now()
		reuse = !e.closed && e.conns.Put(c, maxIdle)
	}
	if !reuse {
		e.conns.Free()
	}
	e.mu.Unlock()
	if !reuse && c != nil {
		c.Close()
	}
}

// expire closes the connections that have been idle for the time unused or longer.
func (e *endpoint) expire(unused time.Duration) {
	e.mu.Lock()
	old := e.conns.Expire(func(c *connection) bool { return time.Since(c.since) >= unused })
	e.mu.Unlock()
	for _, c := range old {
		c.Close()
	}
}

// check tests the engine over a new connection, as an idle one would not prove that another can be
// opened. It returns what the engine says about itself.
func (e *endpoint) check(ctx context.Context) (found string, err error) {
	c, err := e.open(ctx)
	if err != nil {
		return "", err
	}
	defer c.Close()
	defer c.guard(ctx)()
	return e.probe(c)
}

// endpoints are the addresses of one engine. They are equivalent.
type endpoints []*endpoint

// scan uses the endpoint with the fewest scans under way. If that fails, it tries the others.
func (all endpoints) scan(ctx context.Context, content *Content, talk dialogue) Vote {
	vote := fail(Down)
	for _, e := range all.order() {
		if !e.breaker.Allow(time.Now()) {
			continue
		}
		var fault error
		vote, fault = e.scan(ctx, content, talk)
		if fault == nil || ctx.Err() != nil || !content.Rewind() {
			return vote
		}
	}
	return vote
}

// order returns the endpoints, those with the fewest scans under way first.
func (all endpoints) order() endpoints {
	if len(all) == 1 {
		return all
	}
	busy := make(map[*endpoint]int, len(all))
	for _, e := range all {
		e.mu.Lock()
		busy[e] = e.conns.Busy()
		e.mu.Unlock()
	}
	sorted := slices.Clone(all)
	slices.SortStableFunc(sorted, func(a, b *endpoint) int { return busy[a] - busy[b] })
	return sorted
}

// closeIdle closes all idle connections. From now on none is kept.
func (all endpoints) closeIdle() {
	for _, e := range all {
		e.mu.Lock()
		e.closed = true
		e.mu.Unlock()
		e.expire(0)
	}
}

// Run checks endpoints every checkEvery until ctx ends: those that do not work, and those for which
// due returns true.
func (all endpoints) Run(ctx context.Context) {
	defer all.closeIdle()
	tick := time.NewTicker(checkEvery)
	defer tick.Stop()
	for {
		all.check(ctx)
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

func (all endpoints) check(ctx context.Context) {
	var asking sync.WaitGroup
	for _, e := range all {
		e.expire(idleLife)
		if !e.breaker.IsOpen() && (e.due == nil || !e.due()) {
			continue
		}
		asking.Go(func() {
			limited, cancel := context.WithTimeout(ctx, checkEvery)
			defer cancel()
			_, err := e.check(limited)
			switch {
			case ctx.Err() != nil:
			case err != nil:
				e.breaker.Failure(time.Now())
			default:
				e.breaker.Success(time.Now())
			}
		})
	}
	asking.Wait()
}
