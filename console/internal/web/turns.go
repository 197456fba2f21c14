package web

import (
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"sync"
	"time"
)

// Turns gives out the places for requests of which only a few may run at once.
type Turns struct {
	setup  *Setup
	shares *shares
}

// shares keep the people of one tenant from taking all places for a kind of request. The zero value is ready.
type shares struct {
	mu    sync.Mutex // guards inUse, and the users of all
	inUse map[shareKey]*placeShare
}

type shareKey struct {
	places chan struct{}
	tenant string
}

type placeShare struct {
	places chan struct{}
	users  int // requests that have a place, or wait for one
}

// TakePlace takes one of the places, of which a tenant can have half, but at least one. So a tenant's further requests
// wait behind its own, and not before those of others. If it reports true, the caller must call done.
func (c *Turns) TakePlace(q *Call, places chan struct{}, wait time.Duration) (done func(), ok bool) {
	ctx, cancel := context.WithTimeout(q.Context(), wait)
	defer cancel()
	leave := func() {}
	if tenant := c.chargedTenant(q.Who); tenant != "" {
		if leave, ok = c.shares.take(ctx, shareKey{places, tenant}); !ok {
			return nil, false
		}
	}
	if !occupy(ctx, places) {
		leave()
		return nil, false
	}
	return func() { <-places; leave() }, true
}

// chargedTenant returns the tenant on whose share a person's requests count. "": he has no share to keep to.
func (c *Turns) chargedTenant(p *Person) (first string) {
	if p == nil || p.SeesAll() {
		return ""
	}
	for tenant := range p.Tenants {
		if first == "" || tenant != "" && tenant < first {
			first = tenant
		}
	}
	if first == "" {
		first, _ = c.setup.TenantOf(p.Mailbox)
	}
	return first
}

func (s *shares) take(ctx context.Context, key shareKey) (leave func(), ok bool) {
	own := s.addUser(key, 1)
	if !occupy(ctx, own.places) {
		s.addUser(key, -1)
		return nil, false
	}
	return func() { <-own.places; s.addUser(key, -1) }, true
}

func (s *shares) addUser(key shareKey, n int) *placeShare {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.inUse == nil {
		s.inUse = map[shareKey]*placeShare{}
	}
	own := s.inUse[key]
	if own == nil {
		own = &placeShare{places: make(chan struct{}, max(1, cap(key.places)/2))}
		s.inUse[key] = own
	}
	own.users += n
	if own.users == 0 {
		delete(s.inUse, key)
	}
	return own
}

// occupy takes a place that is free, also if ctx has ended, or else waits for one.
func occupy(ctx context.Context, places chan struct{}) bool {
	select {
	case places <- struct{}{}:
		return true
	default:
	}
	select {
	case places <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// leastRate is the number of bytes a second with which a request must arrive while it keeps others waiting: 16 KiB.
const leastRate = 16 << 10

// A PatientBody lets a request take longer than others, while it arrives at leastRate. It keeps the first error, which
// readers of archives take for damage.
type PatientBody struct {
	io.ReadCloser
	Control  *http.ResponseController
	Patience time.Duration // by how much it may fall behind
	behind   time.Duration
	until    time.Time // zero: no end
	Err      error
}

func (b *PatientBody) Read(p []byte) (n int, _ error) {
	if b.Err == nil {
		began := time.Now()
		deadline := began.Add(b.Patience - b.behind)
		if !b.until.IsZero() && b.until.Before(deadline) {
			deadline = b.until
		}
		_ = b.Control.SetReadDeadline(deadline) // a test's recorder has none
		n, b.Err = b.ReadCloser.Read(p)
		b.behind = max(0, b.behind+time.Since(began)-time.Duration(n)*time.Second/leastRate)
		if b.Err == io.EOF {
			_ = b.Control.SetReadDeadline(time.Time{}) // its end would cancel the request
		}
	}
	return n, b.Err
}

func (b *PatientBody) IsTooSlow() bool { return errors.Is(b.Err, os.ErrDeadlineExceeded) }
