package cluster

import (
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"sluice/test/smtptest"
)

// TestEngines checks that each pod sees what the other has stored in its own memory.
func TestEngines(t *testing.T) {
	smtptest.Long(t)
	smtptest.CheckLeaks(t)
	a := New(Config{Log: slog.New(slog.DiscardHandler)})
	b := New(Config{Secrets: a.Secrets(), Log: slog.New(slog.DiscardHandler)})
	x, y := socketPair(t)
	attached := make(chan error, 1)
	go func() { attached <- a.Attach(x) }()
	if err := errors.Join(b.Attach(y), <-attached); err != nil {
		t.Fatal(err)
	}
	suite(t, a, b)
}

// suite needs a long Config.RedisWait: once that has passed, every triplet counts as known.
func suite(t *testing.T, a, b *Peer) {
	ctx := t.Context()
	await := func(what string, done func() bool) {
		t.Helper()
		smtptest.Await(t, loopTime, what, done)
	}

	const n = 1
	if _, known := a.FirstSeen(ctx, triplet(n)); known {
		t.Fatal("a new triplet is known")
	}
	await("the same at the other pod", func() bool {
		age, known := b.FirstSeen(ctx, triplet(n))
		return known && age < loopTime
	})

	if a.Known(triplet(1)) || a.Known([]byte("a.test")) {
		t.Error("a stranger is known")
	}
	for n := range 12 {
		a.Passed(triplet(n), netOf(1), domainOf(n))
		a.Passed(triplet(n), netOf(n), "a.test")
	}
	await("triplet, net and domain that are known", func() bool {
		return b.Known(triplet(11)) && b.Known([]byte(netOf(1).String())) && b.Known([]byte("a.test"))
	})
	if b.Known([]byte(netOf(3).String())) || b.Known([]byte(domainOf(3))) {
		t.Error("a net or a domain is known by one triplet")
	}

	labelled := func(p *Peer, want ...byte) func() bool {
		return func() bool {
			values, ages := p.Labels([]byte("kept"), []byte("set"))
			return string(values) == string(want) && ages[0] < time.Hour
		}
	}
	a.KeepLabel([]byte("kept"), 1)
	a.SetLabel([]byte("set"), 4)
	await("labels", labelled(b, 1, 4))
	b.KeepLabel([]byte("kept"), 2)
	b.SetLabel([]byte("set"), 3)
	await("label that is kept, and one that is replaced", labelled(a, 1, 3))
	a.SetLabel([]byte("set"), 0)
	await("label that is removed", labelled(b, 1, 0))
	a.RenewLabel([]byte("set"), 2)
	a.RemoveLabel([]byte("kept"))
	await("label that is back, and another that is removed", labelled(b, 0, 2))
	b.RenewLabel([]byte("set"), 3)
	b.RenewLabel([]byte("kept"), 1)
	await("labels that are renewed", labelled(a, 1, 3))

	a.Count([]byte("x"), 3, 0, 0)
	b.Count([]byte("x"), 1, 2, 0.5)
	near := func(x, y float32) bool { return x > y-0.01 && x < y+0.01 }
	for _, p := range []*Peer{a, b} {
		await("sum of counts", func() bool {
			good, bad, unknown := p.Reputation([]byte("x"))
			return near(good, 4) && near(bad, 2) && near(unknown, 0.5)
		})
	}
	a.Forget([]byte("x"))
	await("reputation that is forgotten", func() bool {
		good, bad, unknown := b.Reputation([]byte("x"))
		return good+bad+unknown == 0
	})

	changed := b.Changed(7)
	a.Put(7, key(1), []byte("one"), time.Hour)
	a.Put(7, key(2), []byte("two"), time.Hour)
	a.Put(8, key(1), []byte("another kind"), time.Hour)
	await("own value", func() bool { v, _ := a.Get(7, key(1)); return string(v) == "one" })
	<-changed
	list := func(p *Peer) (text string) {
		found := map[[16]byte]string{}
		for k, v := range p.All(7) {
			found[k] = string(v)
		}
		return found[key(1)] + " " + found[key(2)]
	}
	await("both values", func() bool { return list(b) == "one two" })
	b.Put(7, key(1), []byte("three"), time.Hour)
	b.Put(7, key(2), nil, 0)
	await("new values", func() bool { return list(a) == "three " })
	if _, ok := b.Get(7, key(2)); ok {
		t.Error("a value that was deleted is there")
	}
	await("what is left of lives", func() bool {
		left := a.Left(7, key(1))
		return left > 50*time.Minute && left <= time.Hour+2*time.Second && a.Left(7, key(2)) == 0
	})
	await("numbers of entries", func() bool {
		n := a.Entries()
		return n["greylist"] > 0 && n["known"] > 12 && n["register"] >= 2
	})
	await("many look-ups at once", func() bool {
		values := b.GetEach([]byte{7, 7, 8}, [][16]byte{key(1), key(2), key(1)})
		known := b.KnownEach([][]byte{[]byte("stranger"), triplet(11)})
		ages := b.FirstSeenEach(ctx, [][]byte{triplet(n), triplet(n + 1000)})
		return string(values[0]) == "three" && values[1] == nil && string(values[2]) == "another kind" &&
			!known[0] && known[1] && ages[0] >= ages[1] && ages[0] < loopTime
	})
	a.Count([]byte("y"), 0, 2, 0)
	await("many reputations at once", func() bool {
		all := b.ReputationEach([][]byte{[]byte("x"), []byte("y")})
		return all[0] == [3]float32{} && near(all[1][1], 2)
	})
	a.Put(7, key(3), []byte("short"), time.Millisecond)
	await("end of a life", func() bool { _, ok := a.Get(7, key(3)); return !ok })
	await("value of another kind", func() bool { v, _ := a.Get(8, key(1)); return string(v) == "another kind" })
	if a.Remembers() > loopTime || a.Ready() != nil {
		t.Errorf("it remembers %v, ready: %v", a.Remembers(), a.Ready())
	}
}

func domainOf(n int) string { return string(rune('b'+n)) + ".test" }

// TestEngineTime checks that a server which does not answer delays a session by 20 ms at most.
func TestEngineTime(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		e := newEngine(nil, nil)
		ask := func() { e.query(t.Context(), registerKind, func(redis.Pipeliner) {}) }
		within(t, "one that is known to be gone", took(ask), 0, 0)
		e.client.Store(new(redis.UniversalClient))
		within(t, "one that hangs", took(ask), engineTime, engineTime)
		e.sent.Store(new(time.Now().Add(-2 * engineTime)))
		within(t, "one whose answer is overdue", took(ask), 0, 0)
		e.sent.Store(nil)
		for range maxRequests {
			e.write(func(redis.Pipeliner) {})
		}
		within(t, "one with too much in line", took(ask), 0, 0)
	})
}
