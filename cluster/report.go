package cluster

import (
	"hash/maphash"
	"math"
	"sync"
	"time"

	"sluice/cluster/journal"
	"sluice/cluster/numbering"
)

// The registers of reports have a table of their own. People are told that a report counts, so all pods must have room
// for the same number, whatever their keys are and however many other registers there are. Buckets cannot promise that.
//
// The table removes nothing by itself: package reports keeps within the room, as only it knows what belongs together.
// A removed register frees its room, and goes to a table with slots of 24 bytes. When that is full, the oldest
// removal is forgotten. The register can then come back from a pod that has been cut off ever since.

const (
	// reportShare is the number of bytes of Config.Memory for which there is room for one register of reports: 4 KiB.
	// It takes a tenth of that.
	reportShare = 4 << 10
	// reportExcess is how many times its room the table takes for a while: 16. Pods write at once, and others or the stores
	// may have had more memory. Which reports give way can only be chosen among all of them.
	reportExcess = 16
	// reportShard is the mean number of registers in a shard of a full table: 64. With the excess, it fits into a frame.
	reportShard = 64
)

// ReportRoom returns how many registers of reports the pods should keep. More fit for a while.
// With Redis there is no limit until that is full. It takes these registers even then, and they may stay as many as they are.
func (p *Peer) ReportRoom() (room int, isRedisFull bool) {
	if p.engine != nil && !engineOf(p).isFull() {
		return math.MaxInt / 2, false
	}
	return p.tables.registers.reports.room, p.engine != nil
}

// A reportTable has the registers of the kind numbering.VoteRegister.
type reportTable struct {
	room int
	seed maphash.Seed

	mu       sync.Mutex // guards the rest
	shards   []reportValues
	used     int
	removals *table[[16]byte, removal]
	changes  journal.Keys[[16]byte]
}

type reportValues struct {
	byKey   map[[16]byte]reportValue
	soonest moment // none expires before
}

type reportValue struct {
	until   moment
	version uint32
	value   string
}

func (v reportValue) register() register { return newRegister(v.until, v.version, []byte(v.value)) }

// A removal is a register of reports that was deleted.
type removal deletion

// priority implements entry. Versions follow the clock, so the undo of an old report is kept as long as any other.
func (r removal) priority(now moment) uint32 {
	if r.until <= now {
		return 0
	}
	return min(max(r.version, 1), neverEvicted-1)
}

func newReportTable(memory int) *reportTable {
	room := max(memory/reportShare, 1)
	return &reportTable{
		room: room, seed: maphash.MakeSeed(), shards: make([]reportValues, 1+room/reportShard),
		removals: newTable[[16]byte, removal](memory / 64),
	}
}

func (t *reportTable) shardOf(key [16]byte) *reportValues {
	return &t.shards[maphash.Comparable(t.seed, key)%uint64(len(t.shards))]
}

func (t *reportTable) get(now moment, key [16]byte) (r register, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if v := t.shardOf(key).byKey[key]; v.until > now {
		return v.register(), true
	}
	return r, false
}

// update is table.update. A removal needs no room.
func (t *reportTable) update(now moment, key [16]byte, change func(r *register)) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.shardOf(key)
	t.expire(s, now)
	old, had := s.byKey[key]
	removed, wasRemoved := t.removals.get(now, key)
	r := old.register()
	if wasRemoved {
		r = deletion(removed).register()
	}
	change(&r)
	if r.length == 0 {
		t.removals.update(now, key, func(v *removal) { *v = removal{r.until, r.version} })
		if had {
			t.drop(s, key)
		}
		return true
	}
	if !had {
		if most := reportExcess * t.room; t.used >= most && t.countLocked(now) >= most {
			return false
		}
		t.used++
	}
	if wasRemoved {
		t.removals.update(now, key, func(v *removal) { *v = removal{} })
	}
	if s.byKey == nil {
		s.byKey = map[[16]byte]reportValue{}
	}
	if old.value != string(r.value()) {
		old.value = string(r.value())
		t.changes.Note(key)
	}
	s.byKey[key], s.soonest = reportValue{r.until, r.version, old.value}, min(s.soonest, r.until)
	return true
}

func (t *reportTable) drop(s *reportValues, key [16]byte) {
	delete(s.byKey, key)
	t.used--
	t.changes.Note(key)
}

// expire drops what has expired in a shard.
func (t *reportTable) expire(s *reportValues, now moment) {
	if now < s.soonest {
		return
	}
	s.soonest = ^moment(0)
	for key, v := range s.byKey {
		if v.until <= now {
			t.drop(s, key)
		} else {
			s.soonest = min(s.soonest, v.until)
		}
	}
}

func (t *reportTable) count(now moment) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.countLocked(now)
}

func (t *reportTable) countLocked(now moment) int {
	for i := range t.shards {
		t.expire(&t.shards[i], now)
	}
	return t.used
}

// readSince implements Peer.ReadSince.
func (t *reportTable) readSince(now moment, since journal.Position) (found []storedRegister, r journal.Reading) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.countLocked(now) // so that the journal has what has expired
	add := func(key [16]byte, v reportValue) {
		found = append(found, storedRegister{key, []byte(v.value), time.Duration(max(v.until, now)-now) * tick})
	}
	changed, next := t.changes.Since(since)
	for key := range changed {
		add(key, t.shardOf(key).byKey[key])
	}
	for i := 0; changed == nil && i < len(t.shards); i++ {
		for key, v := range t.shards[i].byKey {
			add(key, v)
		}
	}
	return found, journal.Reading{IsWhole: changed == nil, Next: next}
}

// dump appends the records of a shard, and of its part of the removals.
func (t *reportTable) dump(b []byte, shard int, now moment) []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	add := func(key [16]byte, r register) {
		b = encodeRegister(b, registerKey{numbering.VoteRegister, key}, &r, now)
	}
	for i := shard; i < t.removals.len(); i += len(t.shards) {
		t.removals.each(i, now, func(key [16]byte, r *removal) { add(key, deletion(*r).register()) })
	}
	t.expire(&t.shards[shard], now)
	for key, v := range t.shards[shard].byKey {
		add(key, v.register())
	}
	return b
}
