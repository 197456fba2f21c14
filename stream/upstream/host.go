package upstream

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"sluice/internal/conn"
	"sluice/mail/wire"
	"sluice/policy"
)

const (
	// netShare divides the connections of a host: while they are scarce, one client network
	// gets at most a fifth. Otherwise one slow address could block a customer's server.
	netShare = 5
	// maxIdle is the largest number of unused sessions that we keep to one host.
	maxIdle = 20
	// peakSpan is how long after a burst we may keep as many unused sessions as were busy in it.
	peakSpan = 30 * time.Second
)

// A host is one server address: how many connections it may have, who holds them, and which are
// idle. All pools for this address share one host, even pools of different tenants, because the
// server counts connections, not tenants.
type host struct {
	address string  // host:port
	voice   *health // see pool.voice
	remote  bool    // it gets outgoing mail

	// Each tick wakes one of the clients that wait, to reclaim paused sessions for all. It costs nothing while none waits.
	reclaims <-chan time.Time

	// Guarded by Servers.mu.
	configured bool // a route names it; else only an MX answer does
	pools      map[poolID]*pool
	health     map[termsID]*health

	mu       sync.Mutex // never held across I/O
	sessions conn.Pool[*session]
	opening  int            // sessions that have served nobody yet, probes included
	dialled  []*waiter      // these wait for a kept session while a new one is being opened
	nets     map[string]int // connections held or waited for, by client network
	closed   bool           // Servers is closed
	retired  bool           // forgotten: the address now has another host
	used     time.Time
	most     int // connections, by the configuration; sessions.Limit may be lower
	learned  learnedLimits
	paused   []pause // see pause.go; the oldest first

	// The most sessions that were busy at once, in this span and the one before.
	peak, peakBefore int
	peakSince        time.Time
}

func newHost(address string, now time.Time) *host {
	return &host{
		address: address, sessions: conn.Pool[*session]{Limit: policy.DefaultMaxConnections}, most: policy.DefaultMaxConnections, used: now,
		nets: make(map[string]int), pools: make(map[poolID]*pool), health: make(map[termsID]*health),
		reclaims: time.Tick(pauseGrace / 2),
	}
}

// A waiter is a client that waits for a session.
type waiter struct {
	*conn.Waiter[*session]
	client *Client
}

func newWaiter(pl *pool, client *Client) *waiter {
	return &waiter{conn.NewWaiter(func(u *session) bool { return u.pool == pl && u.mayServe(client) }), client}
}

// acquire returns a kept session of pl that may serve the client. If there is none, kept
// is nil and the caller may open a connection, after closing evicted, if that is not nil.
// If that is not possible either, the error says why. acquire never waits. Kept sessions
// are used even while no new one can be opened.
func (h *host) acquire(pl *pool, client *Client, now time.Time) (kept, evicted *session, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.used = now
	switch {
	case h.retired:
		return nil, nil, errRetired
	case h.closed:
		return nil, nil, &wire.ReplyError{Reply: wire.ReplyUnreachable, Err: errDown}
	case !h.mayHold(client):
		return nil, nil, errNetShare
	}
	if u, found := h.take(pl, client, now); found {
		return u, nil, nil
	}
	if h.sessions.Total >= h.sessions.Limit && len(h.sessions.Idle) == 0 {
		h.learned.wanted = true
		return nil, nil, errAllBusy
	}
	if !pl.health.breaker.Allow(now) {
		return nil, nil, pl.nameInError(pl.health.ip, wire.ReplyError{Reply: pl.health.reply, Err: errDown})
	}
	evicted, _ = h.sessions.Open()
	h.reserve(client, now)
	return nil, evicted, nil
}

// take returns a kept session of pl that may serve the client, if there is one.
func (h *host) take(pl *pool, client *Client, now time.Time) (u *session, found bool) {
	u, found = h.sessions.Take(func(u *session) bool { return u.pool == pl && u.mayServe(client) })
	if found {
		h.reserve(client, now)
	}
	return u, found
}

// mayHold reports whether the client's network may hold one connection more. It always
// may until more than half of the host's connections are in use.
func (h *host) mayHold(client *Client) bool {
	if client == nil || client.Exempt || client.Net == "" {
		return true
	}
	return 2*h.busy() <= h.most || h.nets[client.Net] < max(1, h.most/netShare)
}

func (h *host) busy() int { return h.sessions.Total - len(h.sessions.Idle) }

// reserve counts a connection for the client's network, and updates the peak of busy sessions.
func (h *host) reserve(client *Client, now time.Time) {
	if client != nil {
		client.holds.Add(1)
		h.nets[client.Net]++
	}
	if now.Sub(h.peakSince) >= peakSpan {
		h.peakBefore, h.peak, h.peakSince = h.peak, 0, now
	}
	h.peak = max(h.peak, h.busy())
}

func (h *host) unreserve(client *Client) {
	if client == nil {
		return
	}
	client.holds.Add(-1)
	h.nets[client.Net]--
	if h.nets[client.Net] <= 0 {
		delete(h.nets, client.Net)
	}
}

// wait queues for a connection after errAllBusy. A waiting client counts for its
// network's share; if that is used up, the waiter's Ready is closed at once. If a session
// has become idle since, the waiter gets it even if it does not fit, for its slot.
func (h *host) wait(pl *pool, client *Client, now time.Time) *waiter {
	h.mu.Lock()
	defer h.mu.Unlock()
	w := newWaiter(pl, client)
	if h.closed || !h.mayHold(client) {
		close(w.Ready)
		return w
	}
	h.reserve(client, now)
	u, idle := h.sessions.Take(w.Fits)
	if !idle && h.sessions.Total >= h.sessions.Limit {
		u, idle = h.sessions.Open()
	}
	if idle {
		w.Ready <- u
		return w
	}
	h.sessions.Wait(w.Waiter)
	h.applyLimit() // a slot may have become free, too
	return w
}

// cancelWait removes w from the queue. It returns false if w was served before: then w.Ready has a
// session, or nil for a free slot, or is closed.
func (h *host) cancelWait(w *waiter) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	cancelled := h.sessions.Cancel(w.Waiter)
	if cancelled {
		h.unreserve(w.client)
	}
	return cancelled
}

// waitKept queues for a kept session, while the client may also open a new one.
func (h *host) waitKept(pl *pool, client *Client, now time.Time) *waiter {
	h.mu.Lock()
	defer h.mu.Unlock()
	w := newWaiter(pl, client)
	if u, kept := h.take(pl, client, now); kept {
		w.Ready <- u
	} else {
		h.dialled = append(h.dialled, w)
	}
	return w
}

// cancelKept ends waitKept. It reports false if w was served before; then w.Ready has the session.
func (h *host) cancelKept(w *waiter) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	i := slices.Index(h.dialled, w)
	if i >= 0 {
		h.dialled = slices.Delete(h.dialled, i, i+1)
	}
	return i >= 0
}

// begin notes that a connection is being opened in an acquired slot. It counts as opening until
// Servers.opened is called, or releaseProbe for a probe.
func (h *host) begin() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.opening++
}

// serves reports whether the host has open connections that can carry mail. h.mu is held.
func (h *host) serves() bool { return h.sessions.Total > h.opening }

// isCrowded is isScarce for a caller without the lock.
func (h *host) isCrowded() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.isScarce()
}

// release takes back a session after use. It reports whether the session was kept or
// handed on; if not, the caller must close it, and its slot is free already.
func (h *host) release(u *session, reusable bool, now time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.unreserve(u.holder)
	u.holder, u.idleSince, h.used = nil, now, now
	if !reusable || h.closed {
		h.sessions.Free()
		return false
	}
	if len(h.sessions.Waiting) == 0 && h.sessions.Total <= h.sessions.Limit {
		if i := slices.IndexFunc(h.dialled, func(w *waiter) bool { return w.Fits(u) }); i >= 0 {
			h.reserve(h.dialled[i].client, now)
			h.dialled[i].Ready <- u
			h.dialled = slices.Delete(h.dialled, i, i+1)
			return true
		}
	}
	return h.sessions.Put(u, h.mayIdle(now))
}

// mayIdle returns how many unused sessions may be kept: no more than were busy at once lately.
func (h *host) mayIdle(now time.Time) int {
	peak := h.peak
	if now.Sub(h.peakSince) < peakSpan {
		peak = max(peak, h.peakBefore)
	}
	return min(peak, maxIdle)
}

// releaseSlot gives back the slot of a connection that was not opened, or is
// closed.
func (h *host) releaseSlot(client *Client) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.unreserve(client)
	h.sessions.Free()
}

// releaseProbe gives back the slot of a probe whose connection was opened.
func (h *host) releaseProbe() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.opening--
	h.sessions.Free()
}

// expire removes the idle sessions that are too old or were idle for too long, or all
// idle ones, and returns them for the caller to close.
func (h *host) expire(now time.Time, all bool) (dead []*session) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.sessions.Expire(func(u *session) bool {
		return all || now.Sub(u.idleSince) >= u.times.PoolIdle || now.Sub(u.born) >= u.times.PoolAge
	})
}

// close ends all waiting, and keeps no session from now on.
func (h *host) close() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.closed = true
	for _, w := range h.sessions.Waiting {
		close(w.Ready)
	}
	h.sessions.Waiting = nil
}

// unusedSince returns when the host was last used. ok is false while it is still in use.
func (h *host) unusedSince() (last time.Time, ok bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.used, h.isUnused()
}

func (h *host) isUnused() bool { return h.sessions.Total == 0 && len(h.sessions.Waiting) == 0 }

// retire sets h.retired, unless the host is in use or was used after since, and returns h.retired.
func (h *host) retire(since time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.retired = h.retired || h.isUnused() && !h.used.After(since)
	return h.retired
}

// limitTo sets the largest number of connections to the host; 0 means the default.
func (h *host) limitTo(n int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.most = cmp.Or(n, policy.DefaultMaxConnections)
	h.applyLimit()
}
