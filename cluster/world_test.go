package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// A world has some pods and the connections between them. It replaces memberlist; the streams are
// real.
type world struct {
	t    testing.TB
	late func() time.Duration // returns how long octets take

	mu    sync.Mutex // guards the rest
	pods  []*pod
	count int
	ends  []*worldLink
	apart func(a, b *pod) bool // separated: they cannot connect, and neither is a member for the other

	dead    []member                 // see listDead
	stalled func(from, to *pod) bool // see stall
	rogues  bool                     // some pods send garbage
	alarms  atomic.Int32             // errors in the log
}

// A worldLink is a connection between two pods.
type worldLink struct {
	from, to           *pod
	fromSide, theirEnd *linkEnd
}

// A pod is one process.
type pod struct {
	*Peer
	world  *world
	at     string
	accept chan net.Conn
	closed chan struct{}
	once   sync.Once
	notify chan struct{}
	stop   context.CancelFunc
	done   chan struct{}
	dead   bool
}

var testSecret = []byte("a secret that only these tests have")

func newWorld(t testing.TB) *world {
	chance := smtptest.Chance(t)
	w := &world{t: t, late: func() time.Duration { return drawDelay(chance, 5*time.Millisecond) }}
	t.Cleanup(func() {
		for _, p := range w.alive() {
			p.stop()
		}
	})
	return w
}

// A quiet is a log handler that counts errors, which only rogues may cause.
type quiet struct {
	slog.Handler
	w *world
}

func (q quiet) Enabled(_ context.Context, l slog.Level) bool { return l >= slog.LevelError }
func (q quiet) Handle(_ context.Context, r slog.Record) error {
	q.w.alarms.Add(1)
	if !q.w.rogues {
		text := r.Message
		r.Attrs(func(a slog.Attr) bool { text += " " + a.String(); return true })
		q.w.t.Errorf("logged: %s", text)
	}
	return nil
}

// add starts a pod. change modifies the common Config.
func (w *world) add(change ...func(c *Config)) *pod {
	w.mu.Lock()
	w.count++
	c := Config{
		Secrets: [][]byte{testSecret},
		Peers:   []string{"the others"},
		Name:    fmt.Sprintf("pod%03d", w.count),
		Memory:  32 << 20,
		Log:     slog.New(quiet{slog.DiscardHandler, w}),
	}
	for _, f := range change {
		f(&c)
	}
	p := &pod{
		Peer: New(c), world: w, at: fmt.Sprintf("10.0.0.%d", w.count), accept: make(chan net.Conn),
		closed: make(chan struct{}), notify: make(chan struct{}, 1), done: make(chan struct{}),
	}
	p.Peer.dial = p.dial
	w.pods = append(w.pods, p)
	w.mu.Unlock()
	w.tellAll()
	ctx, stop := context.WithCancel(context.Background())
	p.stop = stop
	go func() {
		defer close(p.done)
		p.share(ctx, p, p)
	}()
	return p
}

// grow starts n pods and waits until all are ready.
func (w *world) grow(n int) []*pod {
	for range n {
		w.add()
	}
	w.ready()
	return w.alive()
}

// ready waits until all pods are ready.
func (w *world) ready() {
	for _, p := range w.alive() {
		for p.Ready() != nil {
			time.Sleep(10 * time.Millisecond)
		}
	}
}

func (w *world) alive() []*pod {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.pods)
}

func (w *world) tellAll() {
	for _, p := range w.alive() {
		select {
		case p.notify <- struct{}{}:
		default:
		}
	}
}

// kill ends a pod like SIGKILL: the others only notice it by its connections.
func (w *world) kill(p *pod) {
	w.mu.Lock()
	w.pods = slices.DeleteFunc(w.pods, func(other *pod) bool { return other == p })
	p.dead = true
	ends := slices.Clone(w.ends)
	w.mu.Unlock()
	for _, e := range ends {
		if e.from == p || e.to == p {
			e.fromSide.cut()
		}
	}
	p.stop()
	<-p.done
	w.tellAll()
}

// listDead makes a pod that does not exist a member for all, as one that was killed is for a while.
func (w *world) listDead(m member) {
	w.mu.Lock()
	w.dead = append(w.dead, m)
	w.mu.Unlock()
	w.tellAll()
}

// part separates the pods for which apart returns true, or connects all again if it is nil.
func (w *world) part(apart func(a, b *pod) bool) {
	w.mu.Lock()
	w.apart = apart
	ends := slices.Clone(w.ends)
	w.mu.Unlock()
	for _, e := range ends {
		if apart != nil && apart(e.from, e.to) {
			e.fromSide.cut()
		}
	}
	w.tellAll()
}

var errNoRoute = errors.New("no route to host")

func (p *pod) dial(ctx context.Context, address string) (net.Conn, error) {
	w := p.world
	w.mu.Lock()
	var to *pod
	for _, other := range w.pods {
		if other.at == address && (w.apart == nil || !w.apart(p, other)) {
			to = other
		}
	}
	dead := p.dead
	w.mu.Unlock()
	if to == nil || dead {
		return nil, errNoRoute
	}
	a, b := connect(w.late, p.at, address)
	link := &worldLink{p, to, a, b}
	w.mu.Lock()
	w.ends = append(w.ends, link)
	w.apply(link)
	w.mu.Unlock()
	select {
	case to.accept <- b:
	case <-to.closed:
		return nil, errNoRoute
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	return a, nil
}

// The methods of net.Listener.

func (p *pod) Accept() (net.Conn, error) {
	select {
	case c := <-p.accept:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p *pod) Close() error {
	p.once.Do(func() { close(p.closed) })
	return nil
}

func (p *pod) Addr() net.Addr { return linkAddr(p.at) }

// The methods of membership.

func (p *pod) members() []member {
	w := p.world
	w.mu.Lock()
	defer w.mu.Unlock()
	others := slices.Clone(w.dead)
	for _, o := range w.pods {
		if o != p && (w.apart == nil || !w.apart(p, o)) {
			others = append(others, member{name: o.name, address: o.at, streams: o.at, card: o.card()})
		}
	}
	return others
}

func (p *pod) news() <-chan struct{} { return p.notify }
func (p *pod) announce(card)         {}
func (p *pod) leave() {
	w := p.world
	w.mu.Lock()
	w.pods = slices.DeleteFunc(w.pods, func(other *pod) bool { return other == p })
	w.mu.Unlock()
	w.tellAll()
}

// cut ends a random connection.
func (w *world) cut(chance *rand.Rand) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.ends) > 0 {
		i := chance.IntN(len(w.ends))
		w.ends[i].fromSide.cut()
		w.ends = slices.Delete(w.ends, i, i+1)
	}
}

// stall holds back all data between the pods for which match returns true, now and later. If match
// is nil, nothing is held back any more. Connections stay open.
func (w *world) stall(match func(from, to *pod) bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stalled = match
	for _, e := range w.ends {
		w.apply(e)
	}
}

// apply stalls a connection if the world's stall says so. Call it with mu held.
func (w *world) apply(e *worldLink) {
	e.fromSide.stall(w.stalled != nil && w.stalled(e.from, e.to))
	e.theirEnd.stall(w.stalled != nil && w.stalled(e.to, e.from))
}
