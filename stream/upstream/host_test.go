package upstream

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sluice/mail/wire"
	"sluice/policy"
)

// idleSession returns a session without a socket, for code that does not use it.
func idleSession(pl *pool, client *Client, now time.Time) *session {
	return &session{pool: pl, state: open, holder: client, times: &testSettings().Timeouts, born: now}
}

func testPool(h *host) *pool { return &pool{host: h, route: &policy.Route{}, health: new(health)} }

func netOf(i int) *Client { return &Client{Net: fmt.Sprint(i)} }

// One network gets at most a fifth of the connections, once more than half are in use.
func TestSlotsCapAndShare(t *testing.T) {
	now := time.Now()
	h := newHost("h", now)
	h.limitTo(10)
	pl := testPool(h)
	exempt := &Client{Net: "1", Exempt: true}
	for i, want := range []struct {
		client *Client
		want   error // nil: a connection may be opened
	}{
		{netOf(1), nil}, {netOf(1), nil}, {netOf(1), nil}, {netOf(1), nil}, {netOf(1), nil}, {netOf(1), nil},
		{netOf(1), errNetShare}, // six of ten are in use
		{exempt, nil},
		{netOf(2), nil}, {netOf(2), nil}, {netOf(2), errNetShare},
		{netOf(3), nil},
		{netOf(3), errAllBusy}, {nil, errAllBusy},
	} {
		if _, _, err := h.acquire(pl, want.client, now); err != want.want {
			t.Errorf("step %d: %v, want %v", i, err, want.want)
		}
	}
	for _, c := range []*Client{exempt, netOf(1), netOf(1), netOf(1), netOf(1), netOf(2)} {
		h.releaseSlot(c)
	}
	if _, _, err := h.acquire(pl, netOf(1), now); err != nil {
		t.Errorf("with few in use: %v", err)
	}
	for _, c := range []*Client{netOf(1), netOf(1), netOf(1), netOf(2), netOf(3)} {
		h.releaseSlot(c)
	}
	if h.sessions.Total != 0 || len(h.nets) != 0 {
		t.Errorf("total %d, nets %v", h.sessions.Total, h.nets)
	}
}

func TestSlotsEvictAndKeep(t *testing.T) {
	now := time.Now()
	h := newHost("h", now)
	h.limitTo(2)
	a, b := testPool(h), testPool(h)
	h.acquire(a, netOf(1), now)
	h.acquire(a, netOf(2), now)
	old, young := idleSession(a, netOf(1), now), idleSession(a, netOf(2), now)
	if !h.release(old, true, now) || !h.release(young, true, now) {
		t.Fatal("not kept")
	}
	if kept, evicted, err := h.acquire(b, netOf(3), now); err != nil || kept != nil || evicted != old {
		t.Errorf("another pool: %v, evicted the old one: %v", err, evicted == old)
	}
	if kept, _, err := h.acquire(a, netOf(1), now); kept != young {
		t.Errorf("same pool: %v", err)
	}
	if _, _, err := h.acquire(a, netOf(4), now); err != errAllBusy {
		t.Errorf("full: %v", err)
	}
}

// While a host accepts no new connections, kept sessions to it are still used.
func TestKeptSessionsOutliveTheBreaker(t *testing.T) {
	now := time.Now()
	h := newHost("h", now)
	pl := testPool(h)
	h.acquire(pl, nil, now)
	u := idleSession(pl, nil, now)
	h.release(u, true, now)
	pl.health.breaker.OpenUntil(now.Add(time.Minute))
	pl.health.reply = wire.ReplyInsecure
	if kept, _, err := h.acquire(pl, nil, now); kept != u {
		t.Errorf("kept session: %v", err)
	}
	if _, _, err := h.acquire(pl, nil, now); !errors.Is(err, errDown) || wire.ReplyFor(err) != wire.ReplyInsecure {
		t.Errorf("new one: %v", err)
	}
}

// No more sessions are kept idle than were busy at once lately, and never more than 20.
func TestSlotsIdleBound(t *testing.T) {
	now := time.Now()
	h := newHost("h", now)
	h.limitTo(100)
	pl := testPool(h)
	busy := func(n int) (kept int) {
		for range n {
			h.acquire(pl, nil, now)
		}
		for range n {
			if h.release(idleSession(pl, nil, now), true, now) {
				kept++
			}
		}
		return kept
	}
	if n := busy(30); n != maxIdle {
		t.Errorf("kept %d of 30", n)
	}
	now = now.Add(29 * time.Second)
	if dead := h.expire(now, false); len(dead) != 0 {
		t.Errorf("%d died early", len(dead))
	}
	now = now.Add(time.Second)
	if dead := h.expire(now, false); len(dead) != maxIdle || h.sessions.Total != 0 {
		t.Errorf("%d died, %d counted", len(dead), h.sessions.Total)
	}
	now = now.Add(2 * peakSpan)
	busy(1)
	now = now.Add(peakSpan)
	if busy(1); len(h.sessions.Idle) != 1 {
		t.Errorf("%d idle after quiet", len(h.sessions.Idle))
	}
}

// If a reload lowers the limit, sessions are closed as they are released.
func TestSlotsLimitLowered(t *testing.T) {
	now := time.Now()
	h := newHost("h", now)
	pl := testPool(h)
	for range 3 {
		h.acquire(pl, nil, now)
	}
	h.limitTo(1)
	w := h.wait(pl, nil, now)
	for i, keep := range []bool{false, false, true} {
		if got := h.release(idleSession(pl, nil, now), true, now); got != keep || h.sessions.Total != max(1, 2-i) {
			t.Errorf("session %d: kept %v, %d left", i, got, h.sessions.Total)
		}
	}
	if u := <-w.Ready; u == nil {
		t.Error("waiter got no session")
	}
}

// Clients get connections in the order in which they began to wait, whether new ones or released
// sessions. A client that has waited for PoolSlot gets 451 4.4.5.
func TestSlotsWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &Servers{now: time.Now}
		settings := testSettings()
		settings.Timeouts.PoolSlot = 10 * time.Second
		h := newHost("h", time.Now())
		h.limitTo(1)
		pl := testPool(h)
		h.acquire(pl, nil, time.Now())
		h.acquire(pl, nil, time.Now()) // no effect: busy
		await := func(ctx context.Context, client *Client) error {
			_, err := p.await(ctx, pl, &request{settings: settings, client: client, deadline: in(time.Minute)})
			return err
		}

		var order []int
		var mu sync.Mutex
		var running sync.WaitGroup
		for i := range 3 {
			time.Sleep(time.Second)
			running.Go(func() {
				w := h.wait(pl, netOf(i), time.Now())
				_, ok := <-w.Ready
				mu.Lock()
				order = append(order, i)
				mu.Unlock()
				if !ok {
					t.Error("not granted")
				}
				time.Sleep(time.Second)
				h.releaseSlot(netOf(i))
			})
		}
		synctest.Wait()
		began := time.Now()
		err := await(context.Background(), netOf(9))
		if wire.ReplyFor(err) != wire.ReplyBusy || time.Since(began) != settings.Timeouts.PoolSlot {
			t.Errorf("%v after %v", err, time.Since(began))
		}
		h.releaseSlot(nil)
		running.Wait()
		if fmt.Sprint(order) != "[0 1 2]" || h.sessions.Total != 0 || len(h.nets) != 0 {
			t.Errorf("order %v, total %d, nets %v", order, h.sessions.Total, h.nets)
		}

		// The wait ends with the context.
		h.acquire(pl, nil, time.Now())
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		if err := await(ctx, netOf(9)); !errors.Is(err, context.DeadlineExceeded) || len(h.sessions.Waiting) != 0 {
			t.Errorf("%v, %d waiting", err, len(h.sessions.Waiting))
		}
		// A waiting client counts towards its network's share.
		w := h.wait(pl, netOf(5), time.Now())
		if _, _, err := h.acquire(pl, netOf(5), time.Now()); err != errNetShare {
			t.Errorf("waiting does not count: %v", err)
		}
		// A released session goes to the client that waits.
		u := idleSession(pl, nil, time.Now())
		if !h.release(u, true, time.Now()) {
			t.Error("not handed on")
		}
		if got := <-w.Ready; got != u {
			t.Error("another session")
		}
		h.releaseSlot(netOf(5))
		// The wait ends when the host is closed.
		h.acquire(pl, nil, time.Now())
		w = h.wait(pl, nil, time.Now())
		h.close()
		if _, ok := <-w.Ready; ok {
			t.Error("granted after close")
		}
	})
}

// If the breakers of all hosts are open, the reply is 451 at once, without a connection.
func TestBreakerKeepsAway(t *testing.T) {
	now := time.Now()
	clock, pass := shareClock(&now)
	p := New(clock, nil, nil)
	defer p.Close()
	dead := []string{"close"}
	s := startScripted(t, dead, dead, dead, dead, dead, script(hello, begin, takesData), script(hello, begin))
	rt := testRoute(s.addr())
	settings := testSettings()
	for range breakerRow {
		if _, err := acquireOne(p, settings, rt); wire.ReplyFor(err) != wire.ReplyUnreachable {
			t.Fatal(err)
		}
	}
	if _, err := acquireOne(p, settings, rt); !errors.Is(err, errDown) {
		t.Errorf("breaker closed: %v", err)
	}
	pass(7 * time.Second)
	u := openOne(t, p, settings, rt) // the trial of the open breaker
	if u.pool.health.breaker.IsOpen() {
		t.Error("open after a good trial")
	}
	v := openOne(t, p, settings, rt)
	p.abort(v)
	deliver(t, u)
	p.abort(u)
	if h := p.hosts[s.addr()]; h.sessions.Total != 0 {
		t.Errorf("%d connections counted", h.sessions.Total)
	}
}

// A host that greets with 421 while it serves other sessions is only full. Senders who use many
// connections must not open its breaker.
func TestNoRoomIsNoFault(t *testing.T) {
	p := testServers(t)
	full := []string{"421 too many connections", "eof"}
	s := startScripted(t, script(hello, begin, takesData), full, full, full, full, full, full)
	rt := testRoute(s.addr())
	u := openOne(t, p, testSettings(), rt)
	settings := testSettings()
	settings.Timeouts.PoolSlot = time.Millisecond
	for range breakerRow + 1 {
		if _, err := acquireOne(p, settings, rt); wire.ReplyFor(err) != wire.ReplyBusy || errors.Is(err, errDown) {
			t.Fatal(err)
		}
	}
	deliver(t, u)
	p.abort(u)
}

// A brokenResolver panics.
type brokenResolver struct{ *zone }

func (brokenResolver) LookupServer(context.Context, string) ([]netip.Addr, error) { panic("bug") }

// A panic while a connection is being opened releases its slot.
func TestPanicFreesTheSlot(t *testing.T) {
	p := New(nil, brokenResolver{new(zone)}, nil)
	defer p.Close()
	rt := testRoute("u.test:25")
	func() {
		defer func() { _ = recover() }()
		_, _ = acquireOne(p, testSettings(), rt)
		t.Error("no panic")
	}()
	if n := p.hosts["u.test:25"].sessions.Total; n != 0 {
		t.Errorf("%d connections", n)
	}
}
