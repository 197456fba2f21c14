package cluster

import (
	"encoding/binary"
	"math/rand/v2"
	"runtime"
	"testing"

	"pgregory.net/rapid"

	"sluice/test/smtptest"
)

// subjectOf returns the n-th subject.
func subjectOf(n int) subject {
	var s subject
	binary.BigEndian.PutUint64(s[:], uint64(n))
	return s
}

func registerKeyOf(n int) registerKey {
	k := registerKey{kind: byte(n)}
	binary.BigEndian.PutUint64(k.key[:], uint64(n))
	return k
}

// A stamp is an entry whose priority the test chooses.
type stamp struct {
	n       int32
	expires moment
	value   uint32 // its priority until then
}

func (s stamp) priority(now moment) uint32 {
	if now >= s.expires {
		return 0
	}
	return s.value
}

// TestTableIsAMap compares a growing table that has room with a map.
func TestTableIsAMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		table, now := newTable[subject, stamp](1<<20), moment(beginning)
		want := map[subject]stamp{}
		random := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
		for i := range rapid.IntRange(0, 4000).Draw(t, "steps") {
			if i%100 == 0 {
				now++
			}
			n := random.IntN(3000)
			key, next := subjectOf(n), stamp{int32(i), now + moment(1+n%40), neverEvicted}
			ok := table.update(now, key, func(v *stamp) {
				if old := want[key]; *v != old && now < old.expires || *v != (stamp{}) && now >= old.expires {
					t.Fatalf("update found %v, want %v", *v, old)
				}
				*v = next
			})
			if !ok {
				t.Fatal("no room")
			}
			want[key] = next
		}
		found := 0
		for i := range table.len() {
			table.each(i, now, func(key subject, v *stamp) {
				if found++; *v != want[key] {
					t.Fatalf("each found %v for %v, want %v", *v, key, want[key])
				}
			})
		}
		for key, w := range want {
			got, ok := table.get(now, key)
			if live := now < w.expires; ok != live || live && got != w {
				t.Fatalf("got %v, %v, want %v at %d", got, ok, w, now)
			} else if live {
				found--
			}
		}
		if found != 0 {
			t.Fatalf("each found %d entries more than get", found)
		}
	})
}

// TestTableFull checks which entry is evicted from a full bucket: never one with the priority
// neverEvicted, otherwise the one with the lowest priority.
func TestTableFull(t *testing.T) {
	const now = moment(beginning)
	for _, c := range []struct {
		name  string
		worth func(n int) uint32
		room  bool
	}{
		{"kept", func(int) uint32 { return neverEvicted }, false},
		{"by worth", func(n int) uint32 { return uint32(1 + n) }, true},
	} {
		table := newTable[subject, stamp](1) // one bucket
		put := func(n int) bool {
			return table.update(now, subjectOf(n), func(v *stamp) { *v = stamp{int32(n), now + 1, c.worth(n)} })
		}
		size := len(bucket[subject, stamp]{})
		for n := range size {
			if !put(n) {
				t.Fatalf("%s: no room for entry %d", c.name, n)
			}
		}
		if got := put(size); got != c.room {
			t.Errorf("%s: room for one more: %v, want %v", c.name, got, c.room)
		}
		if _, first := table.get(now, subjectOf(0)); first == c.room {
			t.Errorf("%s: the entry worth least is there: %v", c.name, first)
		}
		for n := 1; n < size; n++ {
			if _, ok := table.get(now, subjectOf(n)); !ok {
				t.Errorf("%s: entry %d has gone", c.name, n)
			}
		}
		if !table.update(now+1, subjectOf(99), func(v *stamp) {}) {
			t.Errorf("%s: no room although all have expired", c.name)
		}
	}
}

// TestFlood sends many times more triplets than there is room for. One in a hundred belongs to a
// known sender; none of these may be forgotten, and memory stays within its limit.
func TestFlood(t *testing.T) {
	smtptest.Slow(t)
	flood(t, 16<<20, smtptest.Rounds(1_250_000))
}

// BenchmarkFlood is TestFlood with ten million triplets and the default memory.
func BenchmarkFlood(b *testing.B) {
	for b.Loop() {
		flood(b, 128<<20, 10_000_000)
	}
}

func flood(t testing.TB, memory, triplets int) {
	all := newTables(memory)
	now := moment(beginning)
	for n := range triplets {
		if n%100 == 0 {
			all.known.update(now, subjectOf(n), func(v *known) { *v = v.merge(known{last: now}) })
			now++
		}
		all.greylist.update(now, subjectOf(n), func(v *firstSeen) { *v = v.merge(firstSeen{now}) })
	}
	for n := 0; n < triplets; n += 100 {
		if _, ok := all.known.get(now, subjectOf(n)); !ok {
			t.Fatalf("sender %d is forgotten", n)
		}
	}
	for n := range triplets / 3 { // fills the other tables as well
		all.known.update(now, subjectOf(n), func(v *known) { v.last = now })
		all.reputation.update(now, subjectOf(n), func(v *counts) { *v = v.add(counts{bad: 1}, now) })
		all.labels.update(now, subjectOf(n), func(v *label) { *v = label{since: now, last: now, value: 1} })
		all.registers.deletions.update(now, registerKeyOf(n), func(v *deletion) { v.until = now + 1000 })
		if n%16 == 0 {
			all.registers.update(now, registerKeyOf(n/16), func(v *register) { *v = newRegister(now+1000, 1, []byte("x")) })
		}
	}
	for k, table := range all.byKind {
		if full := table.fill(now); full < 0.9 || full > 1 {
			t.Errorf("%s is full to %v", k, full)
		}
	}
	with := smtptest.Heap()
	runtime.KeepAlive(all)
	// Compared with the heap without them, not before them: what earlier tests left may go meanwhile.
	all = nil
	if got, want := int(with-smtptest.Heap()), memory/64*57; got < want*98/100 || got > want*102/100 {
		t.Errorf("full tables take %d octets, want %d within 2 %%", got, want)
	}
}
