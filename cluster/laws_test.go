package cluster

import (
	"bytes"
	"math"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sluice/cluster/decay"
)

// now is the time of all merges below. Entries are up to 50 days old.
const now = moment(beginning)

var moments = rapid.Custom(func(t *rapid.T) moment {
	return now - moment(rapid.IntRange(0, int(ticks(50*24*time.Hour))).Draw(t, "age"))
})

// laws checks that a merge is commutative, associative and idempotent. So it does not matter in
// which order pods get entries, or how often.
func laws[V comparable](t *testing.T, entries *rapid.Generator[V], merge func(a, b V) V) {
	t.Helper()
	rapid.Check(t, func(t *rapid.T) {
		a, b, c := entries.Draw(t, "a"), entries.Draw(t, "b"), entries.Draw(t, "c")
		if x, y := merge(a, b), merge(b, a); x != y {
			t.Errorf("order counts: %v and %v", x, y)
		}
		if x, y := merge(merge(a, b), c), merge(a, merge(b, c)); x != y {
			t.Errorf("grouping counts: %v and %v", x, y)
		}
		if x, y := merge(merge(a, b), b), merge(a, b); x != y {
			t.Errorf("repetition counts: %v and %v", x, y)
		}
		var none V
		if x, y := merge(a, none), merge(a, a); x != y {
			t.Errorf("with nothing it is %v, with itself %v", x, y)
		}
	})
}

func TestMergeLaws(t *testing.T) {
	laws(t, rapid.Custom(func(t *rapid.T) firstSeen { return firstSeen{moments.Draw(t, "at")} }), firstSeen.merge)
	laws(t, rapid.Custom(func(t *rapid.T) known {
		return known{moments.Draw(t, "last"), seen(rapid.Uint32().Draw(t, "seen"))}
	}), known.merge)
	laws(t, rapid.Custom(func(t *rapid.T) label {
		return label{moments.Draw(t, "since"), moments.Draw(t, "last"), rapid.Uint32Range(0, 2).Draw(t, "version"), rapid.ByteRange(0, 2).Draw(t, "value")}
	}), label.merge)
	laws(t, someCounts, func(a, b counts) counts { return a.merge(b, now) })
	laws(t, rapid.Custom(func(t *rapid.T) register {
		value := rapid.SliceOfN(rapid.ByteRange(0, 2), 0, 3).Draw(t, "value")
		return newRegister(now+moment(rapid.IntRange(1, 5).Draw(t, "life")), uint32(rapid.IntRange(1, 3).Draw(t, "version")), value)
	}), register.merge)
}

var someCounts = rapid.Custom(func(t *rapid.T) counts {
	n := rapid.Float32Range(0, 1000)
	return counts{moments.Draw(t, "at"), n.Draw(t, "good"), n.Draw(t, "bad"), n.Draw(t, "unknown"), uint32(rapid.IntRange(0, 2).Draw(t, "forgotten"))}
})

// TestCountsAdd checks that changes can be added in any order, and that a Forget is not undone.
func TestCountsAdd(t *testing.T) {
	near := func(a, b float32) bool { return math.Abs(float64(a-b)) <= 1e-3*float64(1+a) }
	rapid.Check(t, func(t *rapid.T) {
		c := someCounts.Draw(t, "c")
		x, y := counts{good: 1, bad: 20}, counts{bad: 3, unknown: 4}
		a, b := c.add(x, now).add(y, now), c.add(y, now).add(x, now)
		if !near(a.good, b.good) || !near(a.bad, b.bad) || !near(a.unknown, b.unknown) {
			t.Errorf("order counts: %v and %v", a, b)
		}
		half := a.decayed(now + ticks(decay.HalfLife))
		if !near(half.bad, a.bad/2) {
			t.Errorf("after a half-life %v are %v", a.bad, half.bad)
		}
		gone := a.add(counts{forgotten: 1}, now)
		if back := gone.merge(a, now); back.good+back.bad+back.unknown != 0 {
			t.Errorf("%v was forgotten and came back as %v", a, back)
		}
	})
}

// TestPassedOn sends entries back and forth between two pods whose clocks tick at different
// moments. This must never extend the life of an entry, however often it happens.
func TestPassedOn(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var ms int // the real time for both pods
		clockOf := func(offset int) clock {
			return clock{func() time.Time { return time.UnixMilli(int64(ms + offset)) }, time.UnixMilli(0)}
		}
		shift := rapid.IntRange(0, 5000).Draw(t, "offset")
		clocks := []clock{clockOf(0), clockOf(shift)}
		pods := []*tables{newTables(1 << 20), newTables(1 << 20)}
		key, reg := subjectOf(1), registerKey{kind: 1}
		start := clocks[0].moment()
		pods[0].greylist.update(start, key, func(v *firstSeen) { v.at = start })
		pods[0].known.update(start, key, func(v *known) { *v = known{start, 5} })
		pods[0].labels.update(start, key, func(v *label) { *v = label{start, start, 2, 1} })
		pods[0].registers.update(start, reg, func(v *register) { *v = newRegister(start+3600, 1, []byte("x")) })

		way := rapid.SliceOfN(rapid.IntRange(0, 20_000), 1, 50).Draw(t, "milliseconds")
		for i, latency := range way {
			from, to := i%2, (i+1)%2
			written := clocks[to].moment()
			var b []byte
			for _, table := range pods[from].byKind {
				for shard := range table.len() {
					b = table.dump(b, shard, clocks[from].moment())
				}
			}
			ms += latency
			a := arrival{now: clocks[to].moment(), written: written, snapshot: true}
			if latency%2 == 0 {
				a.written = a.now // the receiver does not know how long it took
			}
			for len(b) > 0 {
				var err error
				if b, err = pods[to].merge(b, a); err != nil {
					t.Fatal(err)
				}
			}
		}
		end := clocks[0].moment()
		if f, ok := pods[0].greylist.get(end, key); !ok || f.at != start {
			t.Errorf("first seen %d, then %d, %v", start, f.at, ok)
		}
		if k, ok := pods[0].known.get(end, key); !ok || k != (known{start, 5}) {
			t.Errorf("last seen %d, then %v, %v", start, k, ok)
		}
		if r, ok := pods[0].registers.get(end, reg); !ok || r.until != start+3600 || !bytes.Equal(r.value(), []byte("x")) {
			t.Errorf("lives until %d, then %d, %v", start+3600, r.until, ok)
		}
		if l, _ := pods[0].labels.get(end, key); l != (label{start, start, 2, 1}) {
			t.Errorf("labelled at %d, then %v", start, l)
		}
		there := clocks[1].moment()
		if _, ok := pods[1].known.get(there, key); !ok {
			t.Error("the other pod does not know the sender")
		}
	})
}

// TestKnownTrust checks when a client becomes known: after five triplets of three domains.
func TestKnownTrust(t *testing.T) {
	var client known
	for i, c := range []struct {
		triplet, domain uint64
		trusted         bool
	}{
		{1, 1, false},
		{2, 1, false},
		{3, 1, false},
		{4, 1, false},
		{5, 1, false},
		{5, 2, false},
		{5, 3, true},
	} {
		client = client.merge(known{now, seenFrom(c.triplet, c.domain)})
		if got := client.seen.trusted(); got != c.trusted {
			t.Errorf("after %d steps trusted is %v", i+1, got)
		}
	}
	if !seen(0).trusted() || !usedAgain.trusted() {
		t.Error("a triplet that passed is not known")
	}
}

// TestRegisterShare checks that one kind of registers cannot take all the room.
func TestRegisterShare(t *testing.T) {
	r := newRegisters(1) // one bucket
	put := func(kind byte, n int) bool {
		return r.update(now, registerKey{kind, [16]byte{byte(n)}}, func(v *register) { *v = newRegister(now+1, 1, []byte("x")) })
	}
	count := map[byte]int{}
	for n := range 20 {
		for _, kind := range []byte{1, 1, 2} {
			if put(kind, n) {
				count[kind]++
			}
		}
	}
	if count[1] != 2*kindShare || count[2] != kindShare { // of kind 1 each was written twice
		t.Errorf("a bucket took %v", count)
	}
}

// TestTakeRefuses checks that tables refuse records that no pod sends.
func TestTakeRefuses(t *testing.T) {
	nan, inf := float32(math.NaN()), float32(math.Inf(1))
	all, s := newTables(1<<20), subjectOf(1)
	old := func(d time.Duration) moment { return now - ticks(d) }
	for name, record := range map[string][]byte{
		"age of a triplet":  all.greylist.encode(nil, s, firstSeen{old(greylistLife)}, now),
		"age of a sender":   all.known.encode(nil, s, known{old(knownLife), 1}, now),
		"age of a label":    all.labels.encode(nil, s, label{since: now, last: old(labelLife)}, now),
		"NaN":               all.reputation.encode(nil, s, counts{good: nan}),
		"infinity":          all.reputation.encode(nil, s, counts{bad: inf}),
		"negative":          all.reputation.encode(nil, s, counts{unknown: -1}),
		"life":              encodeRegister(nil, registerKey{}, &register{until: now + ticks(registerLife) + 1}, now),
		"length of value":   appendRecord(nil, registerKind, registerRecord+maxValue+1),
		"length of triplet": appendRecord(nil, greylistKind, 3),
	} {
		record = append(record, make([]byte, 3*maxValue)...)
		if _, err := all.merge(record, arrival{now: now, written: now}); err != errRefused {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// FuzzTake merges arbitrary octets into tables. A table must never hold an entry that it would
// refuse from another pod.
func FuzzTake(f *testing.F) {
	all, s := newTables(1<<20), subjectOf(1)
	f.Add(all.greylist.encode(nil, s, firstSeen{now - 5}, now), true)
	f.Add(all.known.encode(nil, s, known{now - 5, 77}, now), true)
	f.Add(all.reputation.encode(nil, s, counts{good: 1, forgotten: 1}), false)
	f.Add(encodeRegister(nil, registerKey{}, &register{until: now + 9, version: 1, length: 3}, now), false)
	f.Add(all.labels.encode(nil, s, label{now - 9, now - 5, 2, 3}, now), true)
	f.Fuzz(func(t *testing.T, b []byte, snapshot bool) {
		one, two := newTables(1<<20), newTables(1<<20)
		a := arrival{now: now, written: now, snapshot: snapshot}
		for len(b) > 0 {
			rest, err := one.merge(b, a)
			if err != nil && err != errCut && err != errRefused {
				t.Fatal(err)
			}
			if err != nil {
				break
			}
			b = rest
		}
		var dump []byte
		for _, table := range one.byKind {
			for shard := range table.len() {
				dump = table.dump(dump, shard, now)
			}
		}
		for len(dump) > 0 {
			var err error
			if dump, err = two.merge(dump, arrival{now: now, written: now, snapshot: true}); err != nil {
				t.Fatalf("what was taken is refused when passed on: %v", err)
			}
		}
	})
}
