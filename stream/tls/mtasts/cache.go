package mtasts

import (
	"context"
	"crypto/x509"
	"errors"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/VictoriaMetrics/metrics"
	"github.com/hashicorp/golang-lru/v2/simplelru"

	"sluice/cluster/numbering"
	"sluice/mail/dns"
)

const (
	// domainsKept bounds the policies that a pod keeps, and separately the failures: 8,192 each. A
	// policy takes 200 octets, and at most 4 KiB. One that is dropped is still in its register.
	domainsKept = 8192
	// maxFetches bounds the fetches under way, each with a socket: 256.
	maxFetches = 256
	// retryPause is the time between two fetches after a failure: five minutes (RFC 8461 section 3.3).
	// It is a fifth of that while mail is deferred for the policy.
	retryPause = 5 * time.Minute
	// doubtSpan is how long mail is deferred for a policy that cannot be had: 15 minutes. RFC 8461
	// would send at once, so that a short attack on the policy host switched TLS off. A longer time
	// would punish domains whose host has been dead for years.
	doubtSpan = 15 * time.Minute
	// troubleSpan is how long a failure is remembered: a day, longer than any client waits to try again.
	troubleSpan = 24 * time.Hour
	// refreshAge is the age at which a policy is fetched again: a day, or half its max_age.
	refreshAge = 24 * time.Hour
)

var (
	fetchedOK      = metrics.NewCounter(`sluice_relay_mta_sts_fetches_total{result="ok"}`)
	fetchedInvalid = metrics.NewCounter(`sluice_relay_mta_sts_fetches_total{result="invalid"}`)
	fetchedUnknown = metrics.NewCounter(`sluice_relay_mta_sts_fetches_total{result="unavailable"}`)
	panics         = metrics.GetOrCreateCounter("sluice_panics_total") // of the whole program
)

// A Resolver looks up records and policy hosts. *dns.Resolver is one, and documents the methods.
type Resolver interface {
	LookupTXT(ctx context.Context, name string) ([]string, error)
	LookupHost(ctx context.Context, host string) ([]netip.Addr, error)
}

// A Cache has the policies of domains. Many goroutines may use it at once.
type Cache struct {
	// Roots verify policy hosts. Nil: the system's. Set the fields before the first Lookup.
	Roots *x509.CertPool
	// Dial, if set, opens the connections to an IP address and port, in place of the system.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)

	resolver Resolver
	shared   Registers
	ctx      context.Context // ends with Close
	cancel   context.CancelFunc
	running  sync.WaitGroup

	mu       sync.Mutex // guards the rest
	policies *simplelru.LRU[string, *Policy]
	troubles *simplelru.LRU[string, trouble]
	fetches  map[string]chan struct{} // closed when the fetch has ended
}

// A trouble is a row of failures to get a domain's policy.
type trouble struct {
	id          string // that was fetched last; empty: the TXT record failed
	since, last time.Time
	passing     bool // see ErrUnknown
}

func (t trouble) defers() bool { return t.passing && time.Since(t.since) < doubtSpan }

// NewCache returns a Cache, which the caller must close. shared may be nil.
func NewCache(resolver Resolver, shared Registers) *Cache {
	c := &Cache{resolver: resolver, shared: shared, fetches: map[string]chan struct{}{}}
	c.policies, _ = simplelru.NewLRU[string, *Policy](domainsKept, nil)
	c.troubles, _ = simplelru.NewLRU[string, trouble](domainsKept, nil)
	c.ctx, c.cancel = context.WithCancel(context.Background())
	return c
}

// Close ends the fetches under way.
func (c *Cache) Close() {
	c.mu.Lock()
	c.cancel()
	c.mu.Unlock()
	c.running.Wait()
}

// Lookup returns the policy of a domain in lower-case A-labels, or nil if it has none. The only
// error is ErrUnknown. A policy holds until its max_age, whatever becomes of its record and host.
func (c *Cache) Lookup(ctx context.Context, domain string, reach Reach) (*Policy, error) {
	records, err := c.resolver.LookupTXT(ctx, "_mta-sts."+domain)
	id, known := announced(records), c.known(domain)
	switch {
	case known != nil && id == "":
		return known, nil
	case ctx.Err() != nil:
		return nil, ErrUnknown
	case err != nil && !dns.IsNotFound(err):
		if c.fail(domain, "", true).defers() {
			return nil, ErrUnknown
		}
		return nil, nil
	case id == "":
		c.mu.Lock()
		defer c.mu.Unlock()
		c.troubles.Remove(domain)
		return nil, nil
	case known != nil && known.id == id && !known.partial:
		if time.Since(known.fetched) >= min(refreshAge, known.maxAge/2) {
			c.start(domain, id, reach)
		}
		return known, nil
	}
	return c.await(ctx, domain, id, reach, known)
}

// await fetches a policy that is new, and returns it, or known if that fails.
func (c *Cache) await(ctx context.Context, domain, id string, reach Reach, known *Policy) (*Policy, error) {
	began := time.Now().Truncate(time.Millisecond)
	done, before := c.start(domain, id, reach)
	// Nobody waits again for a host that stalls, unless the mail would be deferred otherwise.
	if done != nil && (!before.passing || before.id == "" || known == nil && before.defers()) {
		select {
		case <-done:
		case <-ctx.Done():
			return nil, ErrUnknown
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if p, _ := c.policies.Get(domain); p != nil && p.id == id && !p.expires().Before(began) { // max_age may be 0
		return p, nil
	}
	if t, failed := c.trouble(domain); known == nil && (!failed || t.defers()) {
		return nil, ErrUnknown
	}
	return known, nil
}

// known returns the newest policy of this pod and the others, or nil if that has expired.
func (c *Cache) known(domain string) *Policy {
	var theirs *Policy
	if c.shared != nil {
		value, _ := c.shared.Get(numbering.PolicyRegister, registerKey(domain))
		theirs = decode(value)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	p, _ := c.policies.Get(domain)
	// A newer part of the same policy does not replace the whole.
	if theirs != nil && (p == nil || theirs.fetched.After(p.fetched) && !(theirs.partial && theirs.id == p.id && time.Now().Before(p.expires()))) {
		p = theirs
		c.policies.Add(domain, p) // it outlasts a failure of Redis
	}
	if p == nil || !time.Now().Before(p.expires()) {
		return nil
	}
	return p
}

// start begins a fetch, unless one is under way. done is nil if the last one failed a short time
// ago, or there are too many. before is the trouble so far, or zero.
func (c *Cache) start(domain, id string, reach Reach) (done chan struct{}, before trouble) {
	c.mu.Lock()
	defer c.mu.Unlock()
	before, failed := c.trouble(domain)
	pause := retryPause
	if before.defers() {
		pause /= 5
	}
	done = c.fetches[domain]
	if done != nil || failed && before.id == id && time.Since(before.last) < pause || len(c.fetches) >= maxFetches || c.ctx.Err() != nil {
		return done, before
	}
	done = make(chan struct{})
	c.fetches[domain] = done
	c.running.Go(func() { c.refresh(domain, id, reach, done) })
	return done, before
}

// refresh fetches a policy and keeps the result. It goes on if the mail gives up, for the next attempt.
func (c *Cache) refresh(domain, id string, reach Reach, done chan struct{}) {
	defer func() {
		if recover() != nil {
			panics.Inc()
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.fetches, domain)
		close(done)
	}()
	p, err := c.fetch(c.ctx, domain, reach)
	switch {
	case errors.Is(err, ErrUnknown):
		fetchedUnknown.Inc()
		c.fail(domain, id, true)
		return
	case err != nil:
		fetchedInvalid.Inc()
		c.fail(domain, id, false)
		return
	}
	fetchedOK.Inc()
	p.id, p.fetched = id, time.Now().Truncate(time.Millisecond) // as in a register
	c.mu.Lock()
	c.policies.Add(domain, p)
	c.troubles.Remove(domain)
	c.mu.Unlock()
	if c.shared != nil {
		// A short policy has to replace a longer one that other pods remember.
		c.shared.Put(numbering.PolicyRegister, registerKey(domain), p.encode(), max(p.maxAge, refreshAge))
	}
}

// trouble returns a domain's row of failures, if it has one. c.mu is held.
func (c *Cache) trouble(domain string) (trouble, bool) {
	if t, failed := c.troubles.Get(domain); failed && time.Since(t.last) < troubleSpan {
		return t, true
	}
	return trouble{}, false
}

// fail notes a failure, and returns the row.
func (c *Cache) fail(domain, id string, passing bool) trouble {
	c.mu.Lock()
	defer c.mu.Unlock()
	t, failed := c.trouble(domain)
	t.last = time.Now()
	if !failed {
		t.since = t.last
	}
	t.id, t.passing = id, passing
	c.troubles.Add(domain, t)
	return t
}
