package upstream

import (
	"context"
	"slices"
	"time"

	"sluice/mail/wire"
)

// Between RCPT and the message a Delivery is paused: it waits for its client, who may take minutes. If the
// host's connections are scarce meanwhile, another client that needs one takes its session. The Delivery has
// then yielded, and replays its envelope when the message is there. Nothing is sent twice while there is room.

const (
	// pauseGrace is how long a paused Delivery keeps its session in any case: 100 ms, so that quick clients
	// cost no second envelope even under full load.
	pauseGrace = 100 * time.Millisecond
	// remoteGrace is the same for outgoing mail: a second, as other people's servers count our commands.
	remoteGrace = time.Second
)

// A pause is a session that its Delivery does not use at present. Whoever removes it from the host's list owns
// the session.
type pause struct {
	owner   *Delivery
	session *session
	since   time.Time
}

// pause lets others take the session, if there is one. Call resume before it is used again.
func (d *Delivery) pause() {
	if d.session == nil {
		return
	}
	h, now := d.host, d.servers.now()
	d.paused = true
	h.mu.Lock()
	defer h.mu.Unlock()
	h.paused = append(h.paused, pause{d, d.session, now})
}

// resume ends a pause, if there is one, and notes if the session was taken.
func (d *Delivery) resume() {
	if !d.paused {
		return
	}
	h := d.host
	d.paused = false
	h.mu.Lock()
	defer h.mu.Unlock()
	if i := slices.IndexFunc(h.paused, func(p pause) bool { return p.owner == d }); i >= 0 {
		h.paused = slices.Delete(h.paused, i, i+1)
	} else {
		d.session, d.yielded = nil, true
	}
}

// offerApart asks about further recipients of a Delivery that has yielded, in a transaction that it drops at
// once. To repeat all earlier ones each time would cost 5,000 commands for 100 that come one by one.
func (d *Delivery) offerApart(ctx context.Context, to []wire.Rcpt, replies []wire.Reply, deadline time.Time) error {
	defer d.Close()
	return d.transact(ctx, to, replies, deadline)
}

// reclaim releases paused sessions, the oldest first, until the host's connections are no longer scarce.
func (p *Servers) reclaim(h *host) {
	for u := h.takePaused(p.now); u != nil; u = h.takePaused(p.now) {
		yieldedSessions.Inc()
		p.release(u)
	}
}

// takePaused returns a session for reclaim, or nil.
func (h *host) takePaused(now func() time.Time) *session {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.paused) == 0 || !h.isScarce() || now().Sub(h.paused[0].since) < h.grace() {
		return nil
	}
	u := h.paused[0].session
	h.paused = slices.Delete(h.paused, 0, 1)
	h.unreserve(u.holder)
	u.holder = nil
	return u
}

// isScarce reports whether more than half of the host's connections are in use. h.mu is held.
func (h *host) isScarce() bool { return 2*h.busy() > h.sessions.Limit }

func (h *host) grace() time.Duration {
	if h.remote {
		return remoteGrace
	}
	return pauseGrace
}
