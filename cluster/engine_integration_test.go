//go:build integration

package cluster

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"syscall"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// TestEnginesWithRedis runs the test of TestEngines with the other kind of storage.
func TestEnginesWithRedis(t *testing.T) {
	smtptest.CheckLeaks(t)
	r := smtptest.StartRedis(t)
	c := Config{RedisWait: time.Minute}
	suite(t, startRedisPod(t, r, c), startRedisPod(t, r, c))
}

// TestSentinel finds Redis through one of its Sentinels.
func TestSentinel(t *testing.T) {
	smtptest.CheckLeaks(t)
	r := smtptest.StartRedis(t)
	p := startRedisPod(t, r, Config{Redis: "redis://" + r.StartSentinel() + "?master_name=sluice"})
	smtptest.Await(t, loopTime, "new triplet", func() bool {
		_, known := p.FirstSeen(t.Context(), []byte(time.Now().String()))
		return !known
	})
}

// startRedisPod runs a pod with r until the test ends.
func startRedisPod(t *testing.T, r *smtptest.Redis, c Config) *Peer {
	p, _ := startStoppablePod(t, r, c)
	return p
}

// startStoppablePod is startRedisPod with a function that stops the pod earlier.
func startStoppablePod(t *testing.T, r *smtptest.Redis, c Config) (p *Peer, stop func()) {
	c.Redis = cmp.Or(c.Redis, "redis://"+r.Addr)
	c.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	if c.Secrets == nil {
		c.Secrets = [][]byte{testSecret}
	}
	p = New(c)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		if err := p.Run(ctx); err != nil {
			t.Errorf("Run: %v", err)
		}
	})
	stop = func() { cancel(); running.Wait() }
	t.Cleanup(stop)
	smtptest.Await(t, loopTime, "pod that is ready", func() bool { return p.Ready() == nil })
	return p, stop
}

// TestRedisGone kills Redis, starts it again, and suspends it. While it does not answer, nobody is
// greylisted.
func TestRedisGone(t *testing.T) {
	smtptest.CheckLeaks(t)
	r := smtptest.StartRedis(t)
	p := startRedisPod(t, r, Config{})
	works := func() bool {
		_, known := p.FirstSeen(t.Context(), []byte(time.Now().String()))
		return !known
	}
	lost := func() bool { return !works() }
	for _, fault := range []struct{ begin, end func() }{
		{func() { r.Signal(syscall.SIGKILL) }, r.Start},
		{func() { r.Signal(syscall.SIGSTOP) }, func() { r.Signal(syscall.SIGCONT) }},
	} {
		smtptest.Await(t, loopTime, "triplet that is new", works)
		p.Passed(triplet(1), netOf(1), "a.test")
		fault.begin()
		smtptest.Await(t, loopTime, "fault that is noticed", lost)
		if p.Known(triplet(1)) {
			t.Error("something is known")
		}
		if _, ok := p.Get(1, key(1)); ok {
			t.Error("there is a value")
		}
		good, bad, unknown := p.Reputation(triplet(1))
		for range p.All(1) {
			t.Error("there are values")
		}
		if good+bad+unknown != 0 || p.Ready() != nil {
			t.Errorf("counts %v %v %v, ready: %v", good, bad, unknown, p.Ready())
		}
		changed := p.Changed(1)
		p.Put(1, key(1), []byte("written meanwhile"), time.Hour)
		fault.end()
		<-changed
		smtptest.Await(t, loopTime, "what was written meanwhile", func() bool {
			v, _ := p.Get(1, key(1))
			return string(v) == "written meanwhile"
		})
		p.Put(1, key(1), nil, 0)
	}
}

// TestRedisNewSecret checks that entries stored under the old secret are still found.
func TestRedisNewSecret(t *testing.T) {
	smtptest.CheckLeaks(t)
	r := smtptest.StartRedis(t)
	old, new := testSecret, []byte("another secret that only tests have")
	before := startRedisPod(t, r, Config{Secrets: [][]byte{old}})
	seen := func(p *Peer) bool {
		age, known := p.FirstSeen(t.Context(), triplet(1))
		return known && age < loopTime // the age is 36 h if Redis missed its deadline
	}
	smtptest.Await(t, loopTime, "triplet", func() bool { return seen(before) })
	before.Passed(triplet(2), netOf(1), "a.test")
	before.Count(triplet(3), 2, 0, 0)
	both := startRedisPod(t, r, Config{Secrets: [][]byte{new, old}})
	smtptest.Await(t, loopTime, "the same under both secrets", func() bool {
		good, _, _ := both.Reputation(triplet(3))
		return seen(both) && both.Known(triplet(2)) && good > 1.9
	})
	after := startRedisPod(t, r, Config{Secrets: [][]byte{new}})
	smtptest.Await(t, loopTime, "senders under the new secret alone", func() bool {
		return seen(after) && after.Known(triplet(2))
	})
}
