// Package dns is the program's only resolver, with its only cache: for the servers of routes,
// the host names of clients, and all modules.
//
// lookup.go has the look-ups, and delivery.go those for outgoing mail.
// All go through Resolver.begin (resolver.go), which answers from
// the cache (cache.go) if it can. Otherwise it asks one server, and after a pause the next one
// as well (exchange.go, socket.go). Look-ups of the same name share one question (flight.go). answer.go
// reads the answers. system.go reads /etc/resolv.conf and /etc/hosts. health.go knows which
// servers fail.
//
// The package does not validate DNSSEC. An answer is authentic if a validating server says so,
// and the network to that server has to be trusted (RFC 6840 section 5.7): use one on the same
// host.
package dns

import (
	"context"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/miekg/dns"

	"sluice/internal/deadline"
)

// Settings are those of a Resolver. Set replaces them. Each comment ends with the default.
type Settings struct {
	Servers []string      // IP:port of recursive servers, asked in this order; those of /etc/resolv.conf
	Timeout time.Duration // of one look-up in all; 5 s
}

const (
	defaultTimeout = 5 * time.Second
	// ModuleQuestions is the largest number of questions that modules have under way, each with a
	// socket: 1,024. Look-ups for routes have no limit, so that senders cannot make them wait.
	ModuleQuestions = 1024
	// stalePatience is how long to wait for an answer if an expired one is known (RFC 8767
	// section 5): half a second, as the sender waits meanwhile.
	stalePatience = 500 * time.Millisecond
)

// A Resolver looks names up. Many goroutines may use it at once.
//
// Every error is a *net.DNSError. IsNotFound is set if there is no such name or no such record.
// Other errors are temporary; IsTimeout is set if no server answered in time. Errors do not
// contain the name: they are logged, and it may be a recipient's domain.
//
// A look-up ends with its context. The question stays under way, and its answer is cached for
// later look-ups. With a context that has ended already, a look-up only reads the cache.
type Resolver struct {
	settings atomic.Pointer[Settings]
	system   system
	cache    cache
	health   health
	sockets  sockets
	now      func() time.Time
	attempt  func(ctx context.Context, server string, q question) (*dns.Msg, *net.DNSError)
	room     chan struct{} // has an element for each question of a module

	ctx     context.Context // ends with Close
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu     sync.Mutex // guards the rest
	asked  map[question]*flight
	closed bool
	leader leader
}

// New returns a Resolver.
func New(s Settings) *Resolver {
	r := &Resolver{
		system: system{resolvConf: "/etc/resolv.conf", hosts: "/etc/hosts", behindStub: "/run/systemd/resolve/resolv.conf"},
		now:    time.Now, room: make(chan struct{}, ModuleQuestions), asked: map[question]*flight{},
	}
	r.attempt = r.sockets.attempt
	r.cache.init()
	r.health.news, r.health.servers = make(chan struct{}, 1), map[string]*serverHealth{}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	r.Set(s)
	return r
}

// Set replaces the settings. If the servers change, the cache is cleared, as the new ones
// may have other answers.
func (r *Resolver) Set(s Settings) {
	if s.Timeout == 0 {
		s.Timeout = defaultTimeout
	}
	before := r.settings.Swap(&s)
	if before != nil && !slices.Equal(before.Servers, s.Servers) {
		r.cache.clear()
		r.sockets.closeKept()
	}
}

// Close ends all questions under way. Later look-ups only read the cache.
func (r *Resolver) Close() {
	r.mu.Lock()
	r.closed = true
	r.mu.Unlock()
	r.cancel()
	r.running.Wait()
	r.sockets.closeKept()
}

// A purpose is the reason for a look-up. Limits and the use of expired answers depend on it.
type purpose uint8

const (
	forModule purpose = iota
	// forList never uses expired answers. With them, a sender who was removed from a list
	// would still be refused.
	forList
	// forRoute and those below are for the delivery of mail. ModuleQuestions does not limit them.
	forRoute
	// forServer also uses expired answers without records: a host may have no IPv6 address, and
	// most names of a search list do not exist.
	forServer
	// forSecureRoute uses no expired answer that was authentic. It could not be returned as
	// authentic any more, and so would switch DANE off.
	forSecureRoute
	// forTLSA never uses expired answers, as the lack of authentic records has a meaning.
	forTLSA
)

// mayUse reports whether an expired answer, which may be nil, can replace a missing one. Only
// forServer may take a failure for "no records", and LookupServer does not pass that on.
func (p purpose) mayUse(old *answer) bool {
	if old == nil || p == forList || p == forTLSA || p == forSecureRoute && old.authentic {
		return false
	}
	return old.err == nil || p == forServer
}

// lookup returns the answer to a question from the cache, or asks the servers.
func (r *Resolver) lookup(ctx context.Context, name string, kind uint16, p purpose) *answer {
	return r.begin(ctx, name, kind, p).await(ctx)
}

// A pending is a look-up that has begun.
type pending struct {
	flight  *flight // nil: there is nothing to wait for
	known   *answer // the result unless the flight has one in time
	purpose purpose
	until   time.Time // zero: until the flight ends, which has a time limit of its own
}

// begin begins a look-up. It waits only if there is no room for another question.
func (r *Resolver) begin(ctx context.Context, name string, kind uint16, p purpose) pending {
	q, ok := newQuestion(name, kind)
	if !ok {
		return pending{known: notFound}
	}
	q.isForStub = (p == forServer || p == forTLSA) && r.hasOnlyStub()
	now := r.now()
	known := r.cache.get(q)
	if known.current(now) {
		return pending{known: known, purpose: p}
	}
	l := pending{known: unanswered, purpose: p}
	if old := known.old(now); old != nil {
		l.known = failed(timedOut, old)
	}
	if ctx.Err() != nil {
		return l
	}
	l.flight = r.ask(deadline.Ended, q, p)
	if l.flight == nil { // there is no room yet
		l.until = time.Now().Add(r.settings.Load().Timeout)
		ctx, cancel := context.WithDeadline(ctx, l.until)
		defer cancel()
		l.flight = r.ask(ctx, q, p)
	}
	if p.mayUse(l.known.before) {
		if patience := time.Now().Add(stalePatience); l.until.IsZero() || patience.Before(l.until) {
			l.until = patience
		}
	}
	return l
}

// await returns the result of a look-up. An answer that has come counts even if the time is over.
func (l pending) await(ctx context.Context) *answer {
	if l.flight == nil {
		return l.known.serve(l.purpose)
	}
	var patience <-chan time.Time
	if !l.until.IsZero() {
		timer := time.NewTimer(time.Until(l.until))
		defer timer.Stop()
		patience = timer.C
	}
	select {
	case <-l.flight.done:
	case <-patience:
	case <-ctx.Done():
	}
	select {
	case <-l.flight.done:
		return l.flight.answer.serve(l.purpose)
	default:
		return l.known.serve(l.purpose)
	}
}

// unanswered is the result of a look-up that ends early, if no earlier answer is known.
var unanswered = failed(timedOut, nil)

// timedOut is the error for a question that no server answered in time.
var timedOut = &net.DNSError{Err: "no answer in time", IsTimeout: true, IsTemporary: true}
