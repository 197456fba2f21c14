package cluster

import (
	"bytes"
	"math"
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"
	"time"

	"sluice/cluster/decay"
)

func dumpOf(p *Peer, except ...byte) (all []byte) {
	for part := range p.Dump(except...) {
		all = append(all, part...)
	}
	return all
}

// stoppedPeer returns a pod with a secret made of one letter, whose clock only the test advances.
func stoppedPeer(letter byte) (p *Peer, now *time.Time) {
	now = new(time.Now())
	return New(Config{Secrets: [][]byte{bytes.Repeat([]byte{letter}, minSecret)}, Memory: 4 << 20, Now: func() time.Time { return *now }}), now
}

// filledPeer returns a pod with entries of each kind, two hours old.
func filledPeer(t testing.TB) *Peer {
	p, now := stoppedPeer('a')
	p.FirstSeen(t.Context(), []byte("waits"))
	p.Passed([]byte("retried"), netip.Prefix{}, "")
	p.Count([]byte("x.test"), 8, 0, 0)
	p.Put(1, [16]byte{1}, []byte("ten days"), 10*24*time.Hour)
	p.Put(2, [16]byte{1}, []byte("left out"), 10*24*time.Hour)
	*now = now.Add(2 * time.Hour)
	return p
}

func TestRestoreAgesEntries(t *testing.T) {
	dump := dumpOf(filledPeer(t), 2)
	const day = 24 * time.Hour
	for _, c := range []struct {
		age               time.Duration
		secret            byte
		greylisted, known bool
		left, remembers   time.Duration
	}{
		{0, 'a', true, true, 10*day - 2*time.Hour, 2 * time.Hour},
		{-day, 'a', true, true, 10*day - 2*time.Hour, 2 * time.Hour}, // the clock was set back
		{time.Hour, 'b', true, true, 10*day - 3*time.Hour, 3 * time.Hour},
		{7 * day, 'a', false, true, 3*day - 2*time.Hour, 7*day + 2*time.Hour},
		{37 * day, 'a', false, false, 0, 0},
		{50 * 365 * day, 'a', false, false, 0, 0},
	} {
		p, _ := stoppedPeer(c.secret)
		if err := p.Restore(dump, c.age); err != nil {
			t.Fatal(err)
		}
		if p.Changes() != 0 {
			t.Errorf("after %v: restored entries count as changes", c.age)
		}
		passed := max(c.age, 0) + 2*time.Hour
		if age, ok := p.FirstSeen(t.Context(), []byte("waits")); ok != c.greylisted || ok && (age-passed).Abs() > time.Second {
			t.Errorf("after %v: first seen %v ago, %v", c.age, age, ok)
		}
		good, _, _ := p.Reputation([]byte("x.test"))
		if want := 8 * math.Exp2(-float64(passed)/float64(decay.HalfLife)); math.Abs(float64(good)-want) > 0.01 {
			t.Errorf("after %v: %v good messages, want %v", c.age, good, want)
		}
		if known, left := p.Known([]byte("retried")), p.Left(1, [16]byte{1}); known != c.known || left != c.left || p.Remembers() != c.remembers {
			t.Errorf("after %v: known %v, register for %v, remembers %v", c.age, known, left, p.Remembers())
		}
		if _, ok := p.Get(2, [16]byte{1}); ok || p.Any(1) != (c.left > 0) {
			t.Errorf("after %v: the kind that was left out: %v, the other: %v", c.age, ok, p.Any(1))
		}
	}
}

// TestRestoreWhileServing has a dump arrive late: all that happened since the start stays.
func TestRestoreWhileServing(t *testing.T) {
	before := filledPeer(t)
	for range 5 {
		before.Put(1, [16]byte{2}, []byte("old"), time.Hour)
	}
	p, _ := stoppedPeer('a')
	p.Put(1, [16]byte{1}, nil, 0)
	p.Put(1, [16]byte{2}, []byte("new"), time.Hour)
	p.Forget([]byte("x.test"))
	if err := p.Restore(dumpOf(before), time.Minute); err != nil {
		t.Fatal(err)
	}
	removed, _ := p.Get(1, [16]byte{1})
	replaced, _ := p.Get(1, [16]byte{2})
	if good, _, _ := p.Reputation([]byte("x.test")); len(removed) > 0 || string(replaced) != "new" || good != 0 {
		t.Errorf("removed: %q, replaced: %q, forgotten: %v", removed, replaced, good)
	}
}

// TestEarlierKeysArePassedOn restarts twice with a new secret, and then after the old one's time.
func TestEarlierKeysArePassedOn(t *testing.T) {
	p := filledPeer(t)
	for i, age := range []time.Duration{time.Hour, time.Hour, tableKeyLife} {
		dump := dumpOf(p)
		p, _ = stoppedPeer('b')
		if err := p.Restore(dump, age); err != nil {
			t.Fatal(err)
		}
		if good, _, _ := p.Reputation([]byte("x.test")); good > 0 != (i < 2) || len(p.Secrets()) != 1 {
			t.Errorf("restart %d: %v good messages, %d secrets", i, good, len(p.Secrets()))
		}
	}
}

func TestChanges(t *testing.T) {
	p, _ := stoppedPeer('a')
	other, _ := stoppedPeer('a')
	other.Count([]byte("y.test"), 1, 0, 0)
	record := other.tables.reputation.encode(nil, subject{1}, counts{good: 1})
	for _, c := range []struct {
		name    string
		do      func()
		changes bool
	}{
		{"greylist", func() { p.FirstSeen(t.Context(), []byte("a")) }, true},
		{"the same triplet", func() { p.FirstSeen(t.Context(), []byte("a")) }, false},
		{"known", func() { p.Passed([]byte("a"), netip.Prefix{}, "") }, true},
		{"reputation", func() { p.Count([]byte("a"), 1, 0, 0) }, true},
		{"register", func() { p.Put(1, [16]byte{}, []byte("a"), time.Hour) }, true},
		{"register that is left out", func() { p.Put(2, [16]byte{}, []byte("a"), time.Hour) }, false},
		{"another pod's change", func() { p.tables.merge(record, arrival{now: beginning}) }, true},
		{"another pod's snapshot", func() { p.tables.merge(record, arrival{now: beginning, snapshot: true}) }, false},
	} {
		before := p.Changes(2)
		if c.do(); p.Changes(2) != before != c.changes {
			t.Errorf("%s: counted: %v", c.name, !c.changes)
		}
	}
}

// restoreAndDump checks that whatever Restore accepts gives a dump that it accepts again.
func restoreAndDump(t *testing.T, records []byte) {
	p, _ := stoppedPeer('a')
	_ = p.Restore(records, time.Minute)
	if err := p.Restore(dumpOf(p), 0); err != nil {
		t.Errorf("after %x: %v", records, err)
	}
}

func TestRestoreDamaged(t *testing.T) {
	dump, random := dumpOf(filledPeer(t)), rand.New(rand.NewPCG(1, 2))
	if p, _ := stoppedPeer('a'); p.Restore(dump[:len(dump)-1], 0) == nil {
		t.Error("a record that is cut off is no error")
	}
	for range 300 {
		damaged := slices.Clone(dump)
		damaged[random.IntN(len(damaged))] = byte(random.Uint32())
		restoreAndDump(t, damaged)
	}
}

func FuzzRestore(f *testing.F) {
	f.Add(dumpOf(filledPeer(f)))
	f.Fuzz(restoreAndDump)
}
