package acme

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"sluice/cluster/numbering"
	"sluice/cluster/seal"
	"sluice/cluster/shard"
	"sluice/cluster/store"
	"sluice/mail/wire"
)

const (
	// A pod looks at the stores each minute while a certificate is missing or due, and otherwise hourly.
	lookSoon, lookLater = time.Minute, time.Hour
	// The pause after a failed order is 5 minutes, and doubles to 12 hours. So the first hour has four attempts, and
	// Let's Encrypt allows five.
	firstPause, longestPause = 5 * time.Minute, 12 * time.Hour
	// longestWait bounds a Retry-After: a week, which is the period of Let's Encrypt's longest limit.
	longestWait = 7 * 24 * time.Hour
	// The authority is asked when to renew every 6 hours, or as it says, but at least daily (RFC 9773 section 4.3).
	askUsually, askLatest = 6 * time.Hour, 24 * time.Hour
	// wordOctets bounds the text of a failure: 500. It may be a whole web page.
	wordOctets = 500
)

// A State is a certificate, and what stands in the way of a better one.
type State struct {
	Certificate tls.Certificate
	Issued      bool // by an authority; else it is self-signed
	Due         bool // a new one is needed

	Failure   error     // of this pod's last order
	Retry     time.Time // when that is tried again
	Unread    error     // why the stores may have a chain that is not known
	Unwritten error     // why the stores lack this one
}

// A Manager keeps one pod's certificate valid. Set the fields, then call Configure and Run.
type Manager struct {
	Stores store.Set
	Keys   seal.Keys
	Pods   Pods
	Log    *slog.Logger
	Now    func() time.Time
	// Changed is called by Run when State has another certificate.
	Changed func()

	authority authority // nil: remote
	wake      chan struct{}

	// These belong to Run.
	archive *archive
	renewal renewal

	mu        sync.Mutex // guards the rest
	settings  *Settings
	state     State
	used      *chain // that of state; nil: none
	ordering  bool
	failures  int       // in a row
	forbidden time.Time // until when not even a reload brings an order for these settings
}

// A renewal says when a chain is due.
type renewal struct {
	of        string // its name
	at, askAt time.Time
}

// Configure puts settings in force. The old certificate serves until there is a new one. It ends the pause after a failed
// order, as the cause may have been mended, unless the authority has asked for that pause.
func (m *Manager) Configure(s *Settings) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.settings == nil {
		m.wake, m.archive = make(chan struct{}, 1), newArchive(m.Stores, m.Keys)
		m.authority = cmp.Or[authority](m.authority, remote{})
		m.Pods.Handle(numbering.CertificateCall, m.answer)
	}
	if m.settings == nil || m.settings.id() != s.id() {
		m.failures, m.state.Failure, m.forbidden = 0, nil, time.Time{}
		if !m.state.Issued {
			m.state.Certificate = s.SelfSigned(m.Now())
		}
	}
	m.settings, m.state.Retry = s, m.forbidden
	select {
	case m.wake <- struct{}{}:
	default:
	}
}

// State returns the present state.
func (m *Manager) State() State {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state
}

// Run closes looked when it has asked the stores once. It orders only after serving is closed, when the other pods are
// known. It returns when ctx ends.
func (m *Manager) Run(ctx context.Context, looked chan<- struct{}, serving <-chan struct{}) {
	m.follow(ctx, m.wanted())
	close(looked)
	select {
	case <-serving:
	case <-ctx.Done():
	}
	for ctx.Err() == nil {
		select {
		case <-m.wake: // this step sees it
		default:
		}
		select {
		case <-time.After(m.step(ctx)):
		case <-m.wake:
		case <-ctx.Done():
		}
	}
}

func (m *Manager) wanted() *Settings {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.settings
}

// step orders a certificate if that is due and this pod's turn. It returns the time until the next step.
func (m *Manager) step(ctx context.Context) time.Duration {
	s := m.wanted()
	used := m.follow(ctx, s)
	if m.checkDue(ctx, s, used) && !m.Now().Before(m.State().Retry) && m.State().Unread == nil && m.claimOrder(ctx, s.id()) {
		// Another pod may have finished since the look.
		used = m.follow(ctx, s)
		if m.checkDue(ctx, s, used) && m.State().Unread == nil {
			m.order(ctx, s, used)
			used = m.follow(ctx, s)
			m.checkDue(ctx, s, used)
		}
	}
	if used != nil {
		m.write(ctx, used)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.ordering = false
	if m.state.Due || m.state.Unwritten != nil {
		return lookSoon
	}
	return min(lookLater, m.renewal.at.Sub(m.Now()))
}

// follow puts the best chain of the stores in force, and returns it. While they fail, other pods may have one. If there
// is none, the certificate stays.
func (m *Manager) follow(ctx context.Context, s *Settings) *chain {
	err := m.archive.look(ctx, m.Now())
	best := m.archive.choose(s)
	if err != nil && (best == nil || best.For != s.id() || m.State().Due) {
		m.fetchChains(ctx)
		best = m.archive.choose(s)
	}
	m.mu.Lock()
	m.state.Unread = err
	isNew := best != nil && !best.leaf.Equal(m.state.Certificate.Leaf)
	if isNew {
		m.state.Certificate, m.state.Issued, m.used = best.certificate(s), true, best
	}
	m.mu.Unlock()
	if isNew {
		m.Log.Info("certificate from ACME in use", "names", best.leaf.DNSNames, "until", best.leaf.NotAfter)
		m.Changed()
	}
	return best
}

func (m *Manager) write(ctx context.Context, c *chain) {
	err := m.archive.keep(ctx, c)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.state.Unwritten = err
}

// checkDue reports whether a new certificate is needed, and notes that in the state.
func (m *Manager) checkDue(ctx context.Context, s *Settings, used *chain) bool {
	due := used == nil || used.For != s.id() || !m.Now().Before(m.findRenewal(ctx, s, used))
	m.mu.Lock()
	defer m.mu.Unlock()
	m.state.Due = due
	if !due {
		m.failures, m.state.Failure = 0, nil
	}
	return due
}

// findRenewal returns when the authority wants a chain renewed, or else the end of two thirds of its life.
func (m *Manager) findRenewal(ctx context.Context, s *Settings, c *chain) time.Time {
	r, now := &m.renewal, m.Now()
	if r.of != c.name {
		*r = renewal{of: c.name, at: c.leaf.NotAfter.Add(-c.leaf.NotAfter.Sub(c.leaf.NotBefore) / 3)}
	}
	if now.Before(r.askAt) {
		return r.at
	}
	start, end, again, err := m.authority.askRenewal(ctx, s, c.leaf)
	r.askAt = now.Add(min(max(cmp.Or(again, askUsually), lookLater), askLatest))
	if err == nil && start.Before(end) && end.Before(c.leaf.NotAfter) {
		r.at = start.Add(time.Duration(shard.SHA256(c.name) % uint64(end.Sub(start)))) // at random, but alike on all pods
	}
	return r.at
}

// order adds a new chain to the archive, or notes why there is none.
func (m *Manager) order(ctx context.Context, s *Settings, old *chain) {
	fresh, wait, err := m.obtain(ctx, s, old)
	if ctx.Err() != nil {
		return
	}
	if err == nil {
		m.archive.known[fresh.name] = fresh
		m.write(ctx, fresh)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	switch now := m.Now(); {
	case m.settings.id() != s.id():
	case err == nil: // it may be due at once, by a wrong clock or the authority's fault
		m.forbidden = now.Add(min(longestPause, fresh.leaf.NotAfter.Sub(fresh.leaf.NotBefore)/10))
		m.failures, m.state.Failure, m.state.Retry = 0, nil, m.forbidden
	default:
		words := strings.Join(strings.Fields(err.Error()), " ")
		m.state.Failure = errors.New(strings.ToValidUTF8(words[:min(len(words), wordOctets)], ""))
		wait = min(wait, longestWait)
		m.forbidden, m.state.Retry = now.Add(wait), now.Add(max(wait, min(firstPause<<min(m.failures, 8), longestPause)))
		m.failures++
		// The log has no addresses (I6), and the authority may quote the contact.
		m.Log.Warn("no certificate from ACME", "reason", wire.WithoutAddresses(m.state.Failure.Error()), "retry", m.state.Retry)
	}
}

// obtain returns a chain from the authority that is fit for use.
func (m *Manager) obtain(ctx context.Context, s *Settings, old *chain) (fresh *chain, wait time.Duration, err error) {
	fresh = &chain{For: s.id()}
	var replaces *x509.Certificate
	if old != nil && old.For == fresh.For {
		fresh.Replaces = old.name
		if m.State().Failure == nil { // naming it may be why the last order has failed
			replaces = old.leaf
		}
	}
	text, wait, err := m.authority.order(ctx, s, replaces)
	if err != nil {
		return nil, wait, err
	}
	fresh.PEM = string(text)
	switch err := fresh.parse(); {
	case err != nil:
		return nil, 0, err
	case fresh.findKey(s.Keys[:1]) == nil || slices.ContainsFunc(s.Names, func(name string) bool { return fresh.leaf.VerifyHostname(name) != nil }):
		return nil, 0, errors.New("the CA has sent a certificate for another key or other names")
	case fresh.leaf.NotAfter.Before(m.Now()):
		return nil, longestPause, errors.New("the new certificate has expired by the clock of this host")
	case fresh.name == fresh.Replaces:
		return nil, 0, errors.New("the CA has sent the old certificate again")
	}
	return fresh, 0, nil
}
