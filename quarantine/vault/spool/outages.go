package spool

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"sluice/cluster/numbering"
	"sluice/mail/wire"
	"sluice/policy"
)

const (
	// tryEvery is how often servers that do not answer are tried: every 5 s.
	tryEvery = 5 * time.Second
	// outageLife is how long other pods believe an outage that nobody confirms any more: 2 minutes, more than a try takes.
	outageLife = 2 * time.Minute
	// watchSpan is how long servers are watched after mail last asked for them: a day. Senders come back sooner.
	watchSpan = 24 * time.Hour
	// maxWatched bounds the targets that are watched: 10,000. Mail for others stays with its senders, or in the stores.
	maxWatched = 10_000
)

// A target is the servers that take a recipient's mail.
type target struct {
	route  string
	domain string // only for a route by MX
}

func targetOf(rt *policy.Route, to wire.Path) target {
	if rt.MX {
		return target{rt.Name, to.Domain()}
	}
	return target{route: rt.Name}
}

// key returns the key of the register that says since when the target is down.
func (t target) key() [16]byte {
	sum := sha256.Sum256([]byte("down\x00" + t.route + "\x00" + t.domain))
	return [16]byte(sum[:])
}

// A condition is what this pod knows of a target. Both up and down are zero before the first try, and for servers
// that are reached but cannot be used, as for their TLS.
type condition struct {
	up, down         time.Time // since when it answers, or is unreachable
	began            time.Time // when the outage began for which mail waits; zero once the target has answered
	asked            time.Time // when mail last needed it
	tried            time.Time
	trying, wasTried bool
}

// outages knows which targets are down, and finds out when they are back. It has only those that have failed or for
// which mail waits.
type outages struct {
	pods  Pods
	reach func(ctx context.Context, rt *policy.Route, domain string) error

	silent  atomic.Int32  // targets that are not known to answer; mail takes no lock while there is none
	returns atomic.Uint64 // counts the times that one began to answer

	mu      sync.Mutex // guards targets
	targets map[target]*condition
}

// isUnreachable reports whether err says that no server of a route could be reached.
func isUnreachable(err error) bool {
	e, ok := errors.AsType[*wire.ReplyError](err)
	return ok && !e.Spoken && !e.Uncertain && e.Reply == wire.ReplyUnreachable
}

// watch returns a target's condition, or nil if there is no room. o.mu is held.
func (o *outages) watch(t target, now time.Time) *condition {
	c := o.targets[t]
	if c == nil {
		if len(o.targets) >= maxWatched {
			return nil
		}
		c = new(condition)
		o.targets[t] = c
		o.silent.Add(1)
	}
	c.asked = now
	return c
}

// setSilent records that a target does not answer. o.mu is held.
func (o *outages) setSilent(c *condition) {
	if !c.up.IsZero() {
		c.up = time.Time{}
		o.silent.Add(1)
	}
}

// noteDown records that mail has not reached a target, and returns for how long that has been so.
func (o *outages) noteDown(t target) (span time.Duration, watched bool) {
	now := time.Now()
	o.mu.Lock()
	c := o.watch(t, now)
	o.mu.Unlock()
	if c == nil {
		return 0, false
	}
	return now.Sub(o.setDown(t, c, now)), true
}

// setDown records that a target is unreachable, and returns since when. A pod that has just found that out takes the
// word of the others, and of mail that waits: else each new pod would defer mail for spool.after.
func (o *outages) setDown(t target, c *condition, now time.Time) time.Time {
	o.mu.Lock()
	known := !c.down.IsZero()
	o.mu.Unlock()
	var told time.Time
	if !known {
		value, _ := o.pods.Get(numbering.SpoolRegister, t.key()) // Redis may take a while
		told = parseOutage(value)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.targets[t] == c {
		o.setSilent(c)
	}
	c.down = earlier(earlier(c.down, now), earlier(told, c.began))
	return c.down
}

// noteUp records that a server of a target has answered.
func (o *outages) noteUp(t target) {
	if o.silent.Load() == 0 {
		return
	}
	o.mu.Lock()
	c := o.targets[t]
	news := c != nil && c.up.IsZero()
	if news {
		c.up, c.down, c.began = time.Now(), time.Time{}, time.Time{}
		o.silent.Add(-1)
		o.returns.Add(1)
	}
	o.mu.Unlock()
	if news {
		o.pods.Put(numbering.SpoolRegister, t.key(), nil, 0)
	}
}

// upSince returns since when a target answers, or zero; and whether that is only because it has not been tried. Mail
// waits for it, after an outage that began no later than began.
func (o *outages) upSince(t target, began time.Time) (up time.Time, untried bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	c := o.watch(t, time.Now())
	if c == nil {
		return time.Time{}, true
	}
	untried = !c.wasTried && c.up.IsZero()
	if untried {
		c.began = earlier(c.began, began)
	}
	return c.up, untried
}

// tryDue begins to try the targets that do not answer and whose time has come, and forgets those that nobody needs.
func (o *outages) tryDue(ctx context.Context, running *sync.WaitGroup, p *policy.Snapshot) {
	now := time.Now()
	o.mu.Lock()
	defer o.mu.Unlock()
	for t, c := range o.targets {
		switch rt := p.RouteNamed(t.route); {
		case c.trying:
		case rt == nil, rt.MX != (t.domain != ""), now.Sub(c.asked) > watchSpan:
			delete(o.targets, t)
			if c.up.IsZero() {
				o.silent.Add(-1)
			}
		case c.up.IsZero() && now.Sub(c.tried) >= tryEvery:
			c.trying, c.tried = true, now
			running.Go(func() { o.try(ctx, rt, t, c) })
		}
	}
}

// try asks the servers of a target, and records the result.
func (o *outages) try(ctx context.Context, rt *policy.Route, t target, c *condition) {
	began := time.Now()
	err := o.reach(ctx, rt, t.domain)
	if err == nil {
		o.noteUp(t)
	}
	o.mu.Lock()
	down := isUnreachable(err) && c.up.IsZero() && ctx.Err() == nil // mail may have got through meanwhile
	c.trying, c.wasTried = false, true
	if err != nil && !isUnreachable(err) {
		c.down, c.began = time.Time{}, time.Time{}
	}
	o.mu.Unlock()
	if down {
		o.pods.Put(numbering.SpoolRegister, t.key(), formatOutage(o.setDown(t, c, began)), outageLife)
	}
}

// downSince returns, by route, when its earliest present outage began.
func (o *outages) downSince() map[string]time.Time {
	o.mu.Lock()
	defer o.mu.Unlock()
	routes := map[string]time.Time{}
	for t, c := range o.targets {
		if !c.down.IsZero() {
			routes[t.route] = earlier(routes[t.route], c.down)
		}
	}
	return routes
}

// registerFormat begins each value of a register. Others count as no value.
const registerFormat = 1

// formatOutage returns the value of a target's register: the format, and the outage's beginning in Unix seconds as u64.
func formatOutage(since time.Time) []byte {
	return binary.BigEndian.AppendUint64([]byte{registerFormat}, uint64(since.Unix()))
}

func parseOutage(value []byte) time.Time {
	if len(value) < 9 || value[0] != registerFormat {
		return time.Time{}
	}
	return time.Unix(int64(binary.BigEndian.Uint64(value[1:])), 0)
}
