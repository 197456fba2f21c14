package cluster

import (
	"net/netip"
	"testing"
	"time"

	"sluice/internal/pace"
	"sluice/test/smtptest"
)

func TestOnlyARolloutExplainsAMissingPod(t *testing.T) {
	other := member{name: "other", address: "127.0.0.2:7946", card: card{state: Ready}}
	listed := map[string]bool{other.address: true}
	end := func(a *nodes, last State) {
		a.setMembers([]member{other})
		a.update(a.byName[other.name], card{state: last})
		a.setMembers([]member{other}) // memberlist has an older card
		a.setMembers(nil)
		a.expect(listed, time.Now())
	}
	for name, c := range map[string]struct {
		happen     func(*nodes)
		now, later int
	}{
		"absent from the start":  {func(a *nodes) { a.expect(listed, time.Time{}) }, 1, 1},
		"added":                  {func(a *nodes) { a.expect(listed, time.Now()) }, 0, 1},
		"frozen, still a member": {func(a *nodes) { a.join(new(stream), other.name, 0, other.card); end(a, Ready) }, 0, 0},
		"crashed":                {func(a *nodes) { end(a, Ready) }, 1, 1},
		"stopped":                {func(a *nodes) { end(a, Draining) }, 0, 1},
		"scaled down":            {func(a *nodes) { end(a, Draining); a.expect(nil, time.Now()) }, 0, 0},
		"replaced":               {func(a *nodes) { end(a, Ready); a.setMembers([]member{{name: "next", address: other.address}}) }, 0, 0},
	} {
		smtptest.Bubble(t, func(t *testing.T) {
			p := New(Config{})
			c.happen(p.nodes)
			time.Sleep(pace.Rollout - time.Second)
			now := p.Missing()
			time.Sleep(time.Second)
			if later := p.Missing(); now != c.now || later != c.later {
				t.Errorf("%s: %d pods are missing, and later %d; want %d and %d", name, now, later, c.now, c.later)
			}
		})
	}
}

func TestWhoNeedNotAnswer(t *testing.T) {
	p, s := New(Config{}), new(stream)
	want := func(when string, is bool) {
		if p.IsJoiningOrLeaving("other") != is {
			t.Errorf("%s: want %v", when, is)
		}
	}
	p.nodes.setMembers([]member{{name: "other", address: "127.0.0.2:7946"}})
	want("before it is dialed", true)
	p.nodes.dialFailed("other")
	want("behind a firewall", false)
	p.nodes.join(s, "other", 0, card{state: Ready})
	p.nodes.leave(s)
	want("after a crash", false)
	p.nodes.update(s.node, card{state: Draining})
	want("after a stop", true)
}

func TestAListedHostIsNeverNew(t *testing.T) {
	one, two := netip.MustParseAddrPort("127.0.0.2:7946"), netip.MustParseAddrPort("127.0.0.3:7946")
	for _, c := range []struct {
		peer    string
		found   []netip.AddrPort
		isStart bool
		missing int
	}{
		{"127.0.0.2", []netip.AddrPort{one}, true, 1},
		{"127.0.0.2:7946", []netip.AddrPort{one}, false, 1},
		{"host.test", []netip.AddrPort{one}, true, 1},
		{"moved.test", []netip.AddrPort{one}, false, 0},
		{"pods.test", []netip.AddrPort{one, two}, true, 0},
	} {
		p := New(Config{Peers: []string{c.peer}})
		p.nodes.expect(map[string]bool{one.String(): true}, time.Now(), p.listFixed([][]netip.AddrPort{c.found}, c.isStart)...)
		if got := p.Missing(); got != c.missing {
			t.Errorf("%s: %d pods are missing, want %d", c.peer, got, c.missing)
		}
	}
}

// The pod that is left alone looks for others at once, and the one that stops still answers for a moment.
func TestStoppedPodAtAListedAddressIsNotMissing(t *testing.T) {
	smtptest.Long(t)
	checkLeaks(t)
	first, stop := startLoop(t, Config{Name: "first"})
	second, _ := startLoop(t, Config{Name: "second"}, first)
	const absent = 1 // startLoop lists an address without a pod
	smtptest.Await(t, loopTime, "stream between both", func() bool {
		return len(first.Members()) == 2 && first.Members()[1].State == Ready && second.Missing() == absent
	})
	stop()
	smtptest.Await(t, loopTime, "pod that is still expected", func() bool {
		second.nodes.mu.Lock()
		defer second.nodes.mu.Unlock()
		return len(second.nodes.expected) == absent+1
	})
	if got := second.Missing(); got != absent {
		t.Errorf("%d pods are missing, want %d", got, absent)
	}
}
