package retry

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/filter"
	"sluice/mail/dedup"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/test/smtptest"
)

// A watchedStore lists what is put into it, and counts the round trips that Redis would take for look-ups.
type watchedStore struct {
	smtptest.Notes
	puts    []string
	lookUps int

	queued, mostQueued int // puts since the last look-up
}

func (s *watchedStore) Put(kind byte, key [16]byte, value []byte, life time.Duration) {
	s.puts = append(s.puts, fmt.Sprintf("%d %x %s %s", kind, key, life, strings.ReplaceAll(string(value), separator, "|")))
	s.queued++
	s.mostQueued = max(s.mostQueued, s.queued)
	s.Notes.Put(kind, key, value, life)
}

func (s *watchedStore) GetEach(kinds []byte, keys [][16]byte) [][]byte {
	s.lookUps++
	s.queued = 0
	return s.Notes.GetEach(kinds, keys)
}

func newWatchedCache() (*Cache, *watchedStore) {
	s := &watchedStore{}
	return New(s, s.Key("")), s
}

var (
	ann, bob = wire.PathOf("ann", "y.test"), wire.PathOf("bob", "y.test")
	envelope = Envelope{Tenant: "school", Net: "192.0.2.0/24", From: wire.PathOf("prvs=0123456789=jo", "x.test"), Size: 1000}
	bySPF    = []filter.Identity{{Method: "spf", Domain: "mail.x.test", Authenticates: true}}
)

// Pods of all versions share notes, so these are the keys, lives and texts that 0.13.0 writes.
func TestNotesAreThoseOfOtherVersions(t *testing.T) {
	relayed := envelope
	relayed.Relayed, relayed.Net = true, "client office"
	sent, got := []Copy{{To: ann, Action: policy.Tag}}, []Copy{{ann, policy.Tag, storedReply}}
	giveTurn := func(c *Cache, e Envelope) {
		update := c.UpdateTurns(e)
		update.Give(ann, Wait{}, IsRefused, 1, "abc")
		update.Save()
	}
	for name, c := range map[string]struct {
		write func(*Cache, Attempt)
		want  []string
	}{
		"lost 250": {func(_ *Cache, a Attempt) { a.RememberUnacknowledged(got) }, []string{
			"5 7d5fcc168082e2b4abc142b11c6c66ce 1h0m0s 1|68c313f8e98ebad6|2|f8d9e1c9ebeb4be2|tag|false||250|2.0.0|stored",
			"6 57a0e041d693f7167d3dd4e02c02d777 1h0m0s 1",
		}},
		"451 after a delivery": {func(_ *Cache, a Attempt) { a.RememberDeferred(got) }, []string{
			"5 7d5fcc168082e2b4abc142b11c6c66ce 24h0m0s 1|68c313f8e98ebad6|2|f8d9e1c9ebeb4be2|tag|true||250|2.0.0|stored",
			"6 57a0e041d693f7167d3dd4e02c02d777 24h0m0s 1",
		}},
		"451 after an outward delivery": {func(c *Cache, _ Attempt) { new(c.NewAttempt(relayed, dedup.Sum{1}, nil, true)).RememberDeferred(got) }, []string{
			"5 d425957d8c3449480142be163554b303 24h0m0s 1|fb4ba5bee8c68600|0|923fdf55dfdac063|tag|true||250|2.0.0|stored",
			"6 c0942f496488978eafbdb7c295a5eea2 24h0m0s 1",
		}},
		"late reply": {func(_ *Cache, a Attempt) { a.RememberLate(sent); a.SettleLate(sent, []wire.Reply{storedReply}) }, []string{
			"6 57a0e041d693f7167d3dd4e02c02d777 24h0m0s 1",
			"5 7d5fcc168082e2b4abc142b11c6c66ce 30m0s 1||0|||false||0||",
			"5 7d5fcc168082e2b4abc142b11c6c66ce 24h0m0s 1|68c313f8e98ebad6|2|f8d9e1c9ebeb4be2|tag|true||250|2.0.0|stored",
		}},
		"no late reply": {func(_ *Cache, a Attempt) { a.RememberLate(sent); a.SettleLate(sent, nil) }, []string{
			"6 57a0e041d693f7167d3dd4e02c02d777 24h0m0s 1",
			"5 7d5fcc168082e2b4abc142b11c6c66ce 30m0s 1||0|||false||0||",
			"5 7d5fcc168082e2b4abc142b11c6c66ce 0s ",
		}},
		"turn": {func(c *Cache, _ Attempt) { giveTurn(c, envelope) }, []string{
			"3 e5f7dcb9d85ecf43ba7d8974998e62b2 24h0m0s 1048577 1 1 abc",
			"3 57a0e041d693f7167d3dd4e02c02d777 24h0m0s 1048577 1 1 abc",
		}},
		"turn of outgoing mail": {func(c *Cache, _ Attempt) { giveTurn(c, relayed) }, []string{
			"3 1e887d777d330ca3ea326ee8d2e3411e 24h0m0s 1048577 1 1 abc",
			"3 c0942f496488978eafbdb7c295a5eea2 24h0m0s 1048577 1 1 abc",
		}},
		"detour": {func(c *Cache, _ Attempt) {
			c.RememberDetour(c.DetourKey(envelope, dedup.Sum{2}, []wire.Path{bob, ann}), envelope.Net, Detour{policy.Divert, "junk", "user.x"})
		}, []string{
			"2 dbe0efdb1cd016bfd9fb733ec398dc78 24h0m0s divert|junk|user.x",
		}},
	} {
		cache, store := newWatchedCache()
		c.write(cache, cache.NewAttempt(envelope, dedup.Sum{1}, bySPF, false))
		if !slices.Equal(store.puts, c.want) {
			t.Errorf("%s: got\n%s\nwant\n%s", name, strings.Join(store.puts, "\n"), strings.Join(c.want, "\n"))
		}
	}
}

func TestAnotherPodFindsCopies(t *testing.T) {
	one, store := newWatchedCache()
	other := New(store, store.Key(""))
	first, retry := one.NewAttempt(envelope, dedup.Sum{1}, bySPF, false), other.NewAttempt(envelope, dedup.Sum{1}, bySPF, false)
	wanted, got := []Copy{{To: ann}, {To: bob}}, Copy{bob, policy.Deliver, storedReply}
	want := func(when string, a Attempt, copies map[int]Copy, certain bool) {
		t.Helper()
		if earlier, isCertain := a.FindCopies(wanted); !maps.Equal(earlier, copies) || isCertain != certain {
			t.Errorf("%s: got %v, %v", when, earlier, isCertain)
		}
	}
	want("at first", retry, nil, true)
	first.RememberLate(wanted)
	want("while the replies are late", retry, nil, false)
	first.SettleLate(wanted, []wire.Reply{{Code: 452}, storedReply})
	want("after the replies", retry, map[int]Copy{1: got}, true)
	want("another message", other.NewAttempt(envelope, dedup.Sum{2}, bySPF, false), nil, true)
	retry.Forget([]Copy{got})
	want("once the sender has its 250", first, nil, true)
	if served := one.WereServed(envelope, []wire.Path{bob, wire.PathOf("cy", "y.test")}); !slices.Equal(served, []bool{true, false}) {
		t.Errorf("served: %v", served)
	}
}

// count returns the waits of one transaction's recipients. The message with the key "free" is released.
func count(c *Cache, waits *Waits, to ...wire.Path) []Wait {
	var all []Recipient
	for _, one := range to {
		all = append(all, Recipient{envelope.Tenant, one})
	}
	return waits.Count(c, envelope, all, func(_ int, hold string) bool { return hold == "free" }, HasReleased)
}

func TestEachAttemptCountsOnceInAWait(t *testing.T) {
	c, _ := newWatchedCache()
	update := c.UpdateTurns(envelope)
	update.Give(ann, Wait{}, IsRefused, 2, "")
	update.Give(bob, Wait{}, IsDeferred, 2, "free")
	update.Save()
	var last Wait
	for attempt, isOver := range []bool{false, false, true} {
		var waits Waits
		all := count(c, &waits, ann, bob)
		last = count(c, &waits, ann)[0] // named again in a later group of commands
		if last != all[0] || last.IsOver() != isOver || last.Turn() != IsRefused || !all[1].IsOver() || all[1].Turn() != HasReleased {
			t.Errorf("attempt %d: %+v, and then %+v", attempt+1, all, last)
		}
	}
	update = c.UpdateTurns(envelope)
	update.End(ann, last)
	update.Save()
	if w := count(c, new(Waits), ann)[0]; w != (Wait{}) {
		t.Errorf("after the end: %+v", w)
	}
}

// A storeCall is one use of a Cache, with the round trips that it takes for a few recipients: one to read, and one to
// see whether what was written is there.
type storeCall struct {
	name       string
	do         func()
	roundTrips int
}

// listCalls returns the calls that take many recipients, here n, in an order in which each has work to do.
func listCalls(c *Cache, n int) []storeCall {
	var to []wire.Path
	var copies []Copy
	update := c.UpdateTurns(envelope)
	for i := range n {
		one := wire.PathOf(fmt.Sprint(i), "y.test")
		to, copies = append(to, one), append(copies, Copy{one, policy.Deliver, storedReply})
		update.Give(one, Wait{}, IsRefused, 1, "")
	}
	a := c.NewAttempt(envelope, dedup.Sum{1}, nil, false)
	return []storeCall{
		{"Save", update.Save, 1},
		{"Count", func() { count(c, new(Waits), to...) }, 2},
		{"RememberDeferred", func() { a.RememberDeferred(copies) }, 1},
		{"FindCopies", func() { a.FindCopies(copies) }, 2},
		{"WereServed", func() { c.WereServed(envelope, to) }, 1},
		{"Forget", func() { a.Forget(copies) }, 0},
	}
}

func TestRecipientsShareRoundTrips(t *testing.T) {
	c, store := newWatchedCache()
	for _, call := range listCalls(c, 10) {
		store.lookUps = 0
		call.do()
		if store.lookUps != call.roundTrips {
			t.Errorf("%s takes %d round trips, want %d", call.name, store.lookUps, call.roundTrips)
		}
	}
}

// What does not fit into the queue for Redis is dropped, and its recipient may get a second copy.
func TestACircularDoesNotOverrunTheQueue(t *testing.T) {
	c, store := newWatchedCache()
	for _, call := range listCalls(c, 1000) {
		store.queued, store.mostQueued = 0, 0
		call.do()
		if store.mostQueued > notesAtOnce {
			t.Errorf("%s queues %d notes at once", call.name, store.mostQueued)
		}
	}
}
