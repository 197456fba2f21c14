package upstream

import (
	"context"
	"errors"
	"time"

	"sluice/internal/conn"
	"sluice/internal/pace"
	"sluice/mail/wire"
	"sluice/policy"
)

// A request says for whom a session is needed, and how long to wait for it.
type request struct {
	settings *Settings
	client   *Client     // nil: ourselves
	far      *farRequest // nil: incoming mail
	probe    bool        // there is no mail; it does not wait for a slot
	renew    bool        // no kept session will do
	resumed  bool        // the client was told that recipients are accepted, so it waits for a slot until the deadline
	refused  int         // connections that were turned away
	deadline time.Time   // for all of it
	dialling time.Time   // when the connection attempts must be over; zero: there was none yet
}

// Reasons why a host gave no connection.
var (
	errDown     = errors.New("host known to be down")
	errNetShare = &wire.ReplyError{Reply: wire.ReplyBusy, Err: errors.New("sender's network has its share of the host")}
	errNoSlot   = &wire.ReplyError{Reply: wire.ReplyBusy, Err: errors.New("no connection became free")}

	errAllBusy = errors.New("all connections in use") // wait, or try another host
	errRetired = errors.New("host forgotten")         // look it up again
)

// acquire returns a session to one of the route's servers, ready for MAIL, and the servers it was
// chosen from. domain is the recipient's, for routes by MX. Any error is a *wire.ReplyError. The
// end of ctx ends the session. The caller must call release or abort after use.
func (p *Servers) acquire(ctx context.Context, rt *policy.Route, domain string, r request) (*session, *targetSet, error) {
	if r.far != nil {
		return p.relay.acquire(ctx, rt, r)
	}
	for {
		set, err := p.targets(ctx, r.settings, rt, domain)
		if err != nil {
			return nil, nil, err
		}
		u, err := p.acquireFrom(ctx, set, &r)
		switch {
		case err == errRetired:
			p.sets.Delete(rt)
		case err == errNetShare && r.resumed && time.Until(r.deadline) > pauseGrace && pace.Sleep(ctx, pauseGrace/2):
			// The message is here already, so it waits until its network has room.
		default:
			return u, set, err
		}
	}
}

// acquireFrom returns a session to one of the servers. It tries them in order, silent ones last.
func (p *Servers) acquireFrom(ctx context.Context, set *targetSet, r *request) (*session, error) {
	var why *wire.ReplyError
	var silent []*pool
	for i := range len(set.groups) + 1 {
		pools := silent
		if i < len(set.groups) {
			pools, silent = splitSilent(set.groups[i].order(), silent, p.now())
		}
		u, final, err := p.tryGroup(ctx, pools, r)
		if final {
			return u, err
		}
		if err != nil {
			why = worse(why, err)
		}
	}
	return nil, why
}

// tryGroup returns a session to one of pools. It waits for a busy server only if none gives a
// session at once. If final is false, the caller may try other servers.
func (p *Servers) tryGroup(ctx context.Context, pools []*pool, r *request) (u *session, final bool, err error) {
	var why *wire.ReplyError
	var busy *pool
	for _, pl := range pools {
		if r.far != nil {
			if pl, err = p.relay.demanded(ctx, pl, r); err != nil {
				why = worse(why, err)
				continue
			}
		}
		switch u, err = p.try(ctx, pl, r); {
		case err == nil, err == errRetired:
			return u, true, err
		case err != errAllBusy:
			why = worse(why, err)
		case busy == nil:
			busy = pl
		}
		if ctx.Err() != nil {
			return nil, true, worse(why, errNoSlot)
		}
	}
	switch {
	case busy != nil && (r.resumed || !r.probe && !r.client.mustNotWait(0) && !r.far.mustNotWait()):
		// A closed host can seem full each time, while other clients hold slots in which they have not dialled yet.
		if u, err = p.await(ctx, busy, r); err == nil || err == errNoSlot && r.refused < turnedAwayMost || ctx.Err() != nil {
			return u, true, err
		}
		why = worse(why, err) // it was not full, but down
	case busy != nil:
		why = worse(why, errNoSlot)
	case why == nil: // no servers
		return nil, false, nil
	}
	return nil, false, why
}

// try returns a session of pl. If there is no free slot, it does not wait, but returns errAllBusy.
func (p *Servers) try(ctx context.Context, pl *pool, r *request) (*session, error) {
	if !r.probe {
		p.reclaim(pl.host)
	}
	for {
		kept, evicted, err := pl.host.acquire(pl, r.client, p.now())
		switch {
		case err != nil:
			return nil, err
		case evicted != nil:
			evicted.close()
		case kept != nil && p.revive(ctx, kept, r):
			return kept, nil
		}
		if kept == nil || r.renew {
			return p.connect(ctx, pl, r)
		}
		pl.host.releaseSlot(r.client)
	}
}

// revive makes a kept session ready for another client. If it returns false, the session
// was stale or not wanted and is closed, but its slot is still taken.
func (p *Servers) revive(ctx context.Context, u *session, r *request) bool {
	if r.renew {
		u.closeAndWait()
		return false
	}
	u.times, u.holder = &r.settings.Timeouts, r.client
	if u.c.Quiet() && u.reintroduce(ctx, r) == nil {
		reusedSessions.Inc()
		return true
	}
	staleSessions.Inc()
	u.abort()
	return false
}

// connect opens a session in a slot that was acquired, and frees the slot if that fails.
// It returns errAllBusy if the server accepts no more connections than we already have.
func (p *Servers) connect(ctx context.Context, pl *pool, r *request) (*session, error) {
	if r.dialling.IsZero() {
		r.dialling = earlier(r.deadline, time.Now().Add(r.settings.Timeouts.ConnectAll))
	}
	limited, giveUp := context.WithDeadline(ctx, r.dialling)
	defer giveUp()
	pl.host.begin()
	fault := &dialError{ReplyError: wire.ReplyError{Err: errPanicked}, blame: blameNobody}
	defer func() {
		p.opened(pl, r, fault)
		if fault != nil {
			pl.host.releaseSlot(r.client)
		}
	}()
	var u *session
	began := p.now()
	dial := conn.Aside(func() { u, fault = p.dial(ctx, limited, pl, r) })
	kept := p.meanwhile(ctx, dial, pl, r)
	if kept != nil {
		giveUp()
	}
	switch dial.Wait(); {
	case fault == nil && kept != nil:
		p.release(u)
	case fault == nil:
		return u, nil
	case kept != nil, ctx.Err() != nil:
		fault.blame = blameNobody
	case fault.result == dialTimeout && pl.voice().heard.Load() > began.UnixNano():
		fault.blame = blameBusy // it served others meanwhile
	}
	switch {
	case kept != nil:
		return kept, nil
	case fault.blame == blameBusy && pl.host.noteFull(r.refused == 0 && !r.probe, p.now()):
		r.refused++
		fault.blame = blameOther
		if r.far != nil && isQuote(fault.Reply) {
			r.far.refusal = pl.nameInError(fault.ip, fault.ReplyError)
		}
		return nil, errAllBusy
	}
	return nil, pl.nameInError(fault.ip, fault.ReplyError)
}

// errPanicked is the error of an attempt to connect that panicked.
var errPanicked = errors.New("panic")

// await returns a session of pl when a connection is free, or errNoSlot if none is free in time.
func (p *Servers) await(ctx context.Context, pl *pool, r *request) (*session, error) {
	until := r.deadline
	if !r.resumed {
		until = earlier(until, time.Now().Add(r.settings.Timeouts.PoolSlot))
	}
	for r.refused < turnedAwayMost {
		u, err := p.awaitSlot(ctx, pl, r.client, until)
		if err != nil {
			return nil, err
		}
		if u != nil && p.revive(ctx, u, r) {
			return u, nil
		}
		if r.far == nil {
			r.dialling = time.Time{} // the wait does not count
		}
		if u, err = p.connect(ctx, pl, r); err != errAllBusy { // a stale session leaves its slot
			return u, err
		}
	}
	return nil, errNoSlot
}

// awaitSlot queues for a connection. It returns a kept session, or nil if the client may open one.
func (p *Servers) awaitSlot(ctx context.Context, pl *pool, client *Client, until time.Time) (*session, error) {
	w := pl.host.wait(pl, client, p.now())
	timer := time.NewTimer(time.Until(until))
	defer timer.Stop()
	for {
		var late error
		select {
		case u, ok := <-w.Ready:
			if !ok { // or the host is closed
				return nil, errNetShare
			}
			if u != nil && !w.Fits(u) {
				u.closeAndWait()
				return nil, nil
			}
			return u, nil
		case <-pl.host.reclaims:
			p.reclaim(pl.host)
		case <-timer.C:
			late = errNoSlot
		case <-ctx.Done():
			late = &wire.ReplyError{Reply: wire.ReplyBusy, Err: ctx.Err()}
		}
		if late != nil && pl.host.cancelWait(w) {
			return nil, late
		}
	}
}

// release takes a session back after a transaction, and keeps it if another transaction
// may follow, else closes it.
func (p *Servers) release(u *session) {
	now := p.now()
	reusable := u.unbind() && u.reusable(now) && !u.isSpent() && (u.open == nil || u.open.Load() <= relayKept)
	u.on(released)
	switch {
	case !reusable && u.state == used && u.pool.host.isCrowded():
		u.closeAndWait()
		u.pool.host.releaseSlot(u.holder)
	case u.pool.host.release(u, reusable, now):
	case u.state == used:
		u.close()
	default:
		u.abort()
	}
}

// abort closes a session's connection at once: no QUIT, and no end of data.
func (p *Servers) abort(u *session) {
	u.abort()
	u.pool.host.releaseSlot(u.holder)
}
