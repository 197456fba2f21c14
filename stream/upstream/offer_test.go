package upstream

import (
	"context"
	"testing"
	"time"

	"sluice/mail/wire"
	"sluice/policy"
)

func TestOffer(t *testing.T) {
	now := time.Now()
	clock, pass := shareClock(&now)
	p := New(clock, nil, nil)
	defer p.Close()
	snapshot, err := policy.New(policy.Settings{Routes: []policy.Route{
		{Name: "a", Domains: []string{"a.test"}, TLS: policy.TLSVerify, Servers: []policy.Server{{Address: "a:1", Weight: 1}}},
		{Name: "b", Domains: []string{"b.test"}, TLS: policy.TLSVerify, MaxMessage: 5000000, Servers: []policy.Server{{Address: "b:1", Weight: 1}, {Address: "b:2", Weight: 1}}},
	}})
	if err != nil {
		t.Fatal(err)
	}
	settings := testSettings()
	settings.Routes = snapshot.Routes()
	always := wire.Pipelining | wire.EnhancedStatusCodes | wire.StartTLS | wire.Limits | wire.Size | wire.EightBitMIME
	all := wire.Chunking | wire.DSN | wire.RequireTLS | wire.SMTPUTF8
	learn := func(route, addr string, ext wire.Extensions, size int64) {
		pl := &pool{route: &policy.Route{Name: route}, host: &host{address: addr}}
		p.lessons.learn(pl, &session{ehlo: wire.EHLO{Ext: ext, Size: size}}, now)
	}
	check := func(step string, ext wire.Extensions, size int64) {
		t.Helper()
		if got := p.Offer(settings); got.Ext != always|ext || got.Size != size {
			t.Errorf("%s: %b, %d, want %b, %d", step, got.Ext, got.Size, always|ext, size)
		}
	}
	check("nothing known", wire.SMTPUTF8, 50<<20)
	learn("a", "a:1", all, 1000000)
	learn("b", "b:1", all, 0)
	check("one unknown", wire.SMTPUTF8, 5000000)
	learn("b", "b:2", all, 200<<20)
	check("all have all", all, 5000000)
	learn("b", "b:2", wire.DSN, 1000)
	check("shrinks at once", wire.SMTPUTF8|wire.DSN, 5000000)
	learn("a", "a:1", wire.DSN, 1000000)
	learn("b", "b:1", 0, 500000)
	check("known to lack", 0, 1000000-wire.MaxTrace)
	completing := *settings
	completing.AddFinalCRLF = true
	if got := p.Offer(&completing); got.Ext != always|wire.Chunking {
		t.Errorf("if a last line end may be added: %b, want CHUNKING whatever the servers have", got.Ext)
	}

	rt, err := p.targets(context.Background(), settings, snapshot.Routes()[1], "")
	if err != nil {
		t.Fatal(err)
	}
	if !p.lacks(rt, wire.SMTPUTF8) || p.lacks(rt, wire.DSN) {
		t.Error("lacks")
	}
	pass(lessonSure)
	if p.lacks(rt, wire.SMTPUTF8) {
		t.Error("an old lesson is sure")
	}
	pass(lessonKeep)
	p.lessons.expire(now)
	check("forgotten", wire.SMTPUTF8, 50<<20)
	if len(p.lessons.routes) != 0 {
		t.Error("still known")
	}
	if n := testing.AllocsPerRun(100, func() { p.Offer(settings) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestProbe(t *testing.T) {
	p := testServers(t)
	s := startScripted(t, script(hello, quits), script(hello, begin, quits))
	snapshot, err := policy.New(policy.Settings{Routes: []policy.Route{*testRoute(s.addr())}})
	if err != nil {
		t.Fatal(err)
	}
	settings := testSettings()
	settings.Routes = snapshot.Routes()
	p.probeEach(context.Background(), settings, new(namedServers).follow(snapshot.Routes(), &p.lessons))
	if o := p.Offer(settings); !o.Ext.Has(wire.DSN) || o.Ext.Has(wire.Chunking|wire.SMTPUTF8) || o.Size != 1000000-wire.MaxTrace {
		t.Errorf("%+v", o)
	}
	// A host to which a session is kept is not probed.
	p.release(openOne(t, p, settings, snapshot.Routes()[0]))
	p.probeEach(context.Background(), settings, new(namedServers).follow(snapshot.Routes(), &p.lessons))
	if h := p.hosts[s.addr()]; h.sessions.Total != 1 || len(h.sessions.Idle) != 1 {
		t.Errorf("%d connections, %d idle", h.sessions.Total, len(h.sessions.Idle))
	}
	p.Probe(context.Background(), settings, snapshot.Routes())
	p.Close()
}
