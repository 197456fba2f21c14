package cluster

import (
	"bytes"
	"encoding/binary"
	"iter"
	"slices"
	"time"

	"sluice/cluster/numbering"
)

const (
	// maxValue is the longest value of a register: 512 bytes. Use Call for longer ones.
	maxValue = 512
	// registerLife is the longest life of a register: 36 days.
	registerLife = 36 * 24 * time.Hour
	// kindShare is the largest number of slots of a bucket for one kind of registers: half, so that no
	// kind can crowd out the others.
	kindShare = len(bucket[registerKey, register]{}) / 2
)

// Put stores a value of at most 512 bytes under a kind and a key, on all pods, for life, but not
// longer than 36 days. It does not wait for the other pods. If two pods write at once, all end up
// with the same one of the two values. An empty value deletes the old one.
//
// Keys should be hashes: values and keys can be read by anyone with access to the memory. If the
// value is too long or there is no room, it is dropped and counted.
func (p *Peer) Put(kind byte, key [16]byte, value []byte, life time.Duration) {
	now, k := p.clock.moment(), registerKey{kind, key}
	until := now + ticks(min(life, registerLife)+tick-1)
	if len(value) > maxValue {
		refused[registerKind].Inc()
		return
	}
	if p.engine != nil {
		engineOf(p).put(k, value, life)
		return
	}
	var record []byte
	room := p.tables.registers.update(now, k, func(r *register) {
		if len(value) == 0 {
			until = max(until, r.until, now+ringLife)
		}
		*r = newRegister(until, max(r.version+1, p.findFirstVersion(kind)), value)
		record = encodeRegister(nil, k, r, now)
	})
	if !room {
		refused[registerKind].Inc()
		return
	}
	p.tables.registers.watch.notify(kind)
	p.publish(record)
}

// Get returns the value under a kind and a key, and whether there is one. It finds none if Redis
// fails or is slow: see Lookup.
func (p *Peer) Get(kind byte, key [16]byte) (value []byte, ok bool) {
	if p.engine != nil {
		return engineOf(p).get(registerKey{kind, key})
	}
	r, _ := p.tables.registers.get(p.clock.moment(), registerKey{kind, key})
	return append([]byte{}, r.value()...), r.length > 0 // a copy, so that a miss allocates nothing
}

// Any reports whether there may be values of a kind. It is faster than a look-up.
func (p *Peer) Any(kind byte) bool {
	return p.engine != nil || p.tables.registers.watch.seen[kind].Load()
}

// Left returns the remaining life of a value, or 0 if there is none.
func (p *Peer) Left(kind byte, key [16]byte) time.Duration {
	if p.engine != nil {
		return engineOf(p).left(registerKey{kind, key})
	}
	now := p.clock.moment()
	if r, _ := p.tables.registers.get(now, registerKey{kind, key}); r.length > 0 {
		return r.until.since(now)
	}
	return 0
}

// All returns the keys and values of a kind, in any order. It is empty if Redis fails: see ReadAll.
func (p *Peer) All(kind byte) iter.Seq2[[16]byte, []byte] {
	if p.engine != nil {
		return engineOf(p).all(kind)
	}
	type pair struct {
		key   [16]byte
		value []byte
	}
	return func(yield func([16]byte, []byte) bool) {
		if kind == numbering.VoteRegister {
			found, _ := p.tables.registers.reports.readSince(p.clock.moment(), nil)
			for _, f := range found {
				if !yield(f.key, f.value) {
					return
				}
			}
			return
		}
		for shard := range p.tables.registers.table.len() {
			var found []pair // a copy, as yield may be slow and the shard is locked
			p.tables.registers.each(shard, p.clock.moment(), func(k registerKey, r *register) {
				if k.kind == kind && r.length > 0 {
					found = append(found, pair{k.key, slices.Clone(r.value())})
				}
			})
			for _, f := range found {
				if !yield(f.key, f.value) {
					return
				}
			}
		}
	}
}

// Changed returns a channel that is closed at the next write or deletion of a value of the kind,
// on any pod. Call it before All, so that no change is missed. Expiry does not close it.
func (p *Peer) Changed(kind byte) <-chan struct{} {
	if p.engine != nil {
		return engineOf(p).watch.next(kind)
	}
	return p.tables.registers.watch.next(kind)
}

// Notify closes the channel from Changed, on this pod only.
func (p *Peer) Notify(kind byte) {
	if p.engine != nil {
		engineOf(p).watch.notify(kind)
	} else {
		p.tables.registers.watch.notify(kind)
	}
}

// A registerKey identifies a register.
type registerKey struct {
	kind byte
	key  [16]byte
}

// A register is a value for which the last write wins. A deleted register stays as an empty value,
// for at least the rest of its life and as long as older changes may still arrive. Otherwise
// another pod could bring the value back. Deleted notes and reports stay in tables of their own (note.go, report.go).
type register struct {
	until   moment
	version uint32
	length  uint16
	data    [maxValue]byte
}

func newRegister(until moment, version uint32, value []byte) register {
	r := register{until: until, version: version}
	r.length = uint16(copy(r.data[:], value))
	return r
}

func (r *register) value() []byte { return r.data[:r.length] }

// priority implements entry. No register is evicted.
func (r register) priority(now moment) uint32 {
	if r.until <= now {
		return 0
	}
	return neverEvicted
}

// merge returns the register with the higher version. Two pods that write at once use the same
// version: then the greater value wins.
func (r register) merge(other register) register {
	switch order := bytes.Compare(r.value(), other.value()); {
	case r.version != other.version:
		if r.version > other.version {
			return r
		}
		return other
	case order != 0:
		if order > 0 {
			return r
		}
		return other
	}
	r.until = min(r.until, other.until) // sending rounds lifetimes up
	return r
}

// registers is the table of registers, with a watch for their changes.
//
//	record: kind u8, key 16 bytes, version u32, remaining life u32 in ticks, value
type registers struct {
	*table[registerKey, register]
	deletions *table[registerKey, deletion] // of notes; locked after the registers
	reports   *reportTable
	watch     watch
}

const registerRecord = 1 + 16 + 4 + 4

func newRegisters(size int) *registers {
	r := &registers{table: newTable[registerKey, register](size), deletions: newTable[registerKey, deletion](size / 16)}
	r.reports = newReportTable(4 * size) // size is a quarter of the memory
	r.refuse = func(key registerKey, b *bucket[registerKey, register], now moment) bool {
		n := 0
		for i := range b {
			if b[i].key.kind == key.kind && b[i].value.until > now {
				n++
			}
		}
		return n >= kindShare
	}
	return r
}

func (t *registers) get(now moment, key registerKey) (r register, ok bool) {
	if key.kind == numbering.VoteRegister {
		return t.reports.get(now, key.key)
	}
	return t.table.get(now, key)
}

func (t *registers) count(now moment) int { return t.table.count(now) + t.reports.count(now) }

// len counts the shards of reports too, which dump has after the others.
func (t *registers) len() int { return t.table.len() + len(t.reports.shards) }

func encodeRegister(b []byte, key registerKey, r *register, now moment) []byte {
	b = appendRecord(b, registerKind, registerRecord+int(r.length))
	b = append(append(b, key.kind), key.key[:]...)
	b = binary.BigEndian.AppendUint32(b, r.version)
	b = binary.BigEndian.AppendUint32(b, uint32(r.until-now))
	return append(b, r.value()...)
}

func (t *registers) merge(body []byte, a arrival) error {
	if len(body) < registerRecord || len(body) > registerRecord+maxValue {
		return errRefused
	}
	key := registerKey{body[0], [16]byte(body[1:17])}
	life := binary.BigEndian.Uint32(body[21:])
	if life > uint32(ticks(registerLife)) {
		return errRefused
	}
	r := newRegister(a.written+1+moment(life), binary.BigEndian.Uint32(body[17:]), body[registerRecord:])
	if r.until <= a.now {
		return nil
	}
	changed := false
	room := t.update(a.now, key, func(v *register) {
		merged := v.merge(r)
		changed = merged.version != v.version || !bytes.Equal(merged.value(), v.value())
		*v = merged
	})
	if !room {
		refused[registerKind].Inc()
	} else if changed {
		t.watch.notify(key.kind)
	}
	return nil
}

func (t *registers) dump(b []byte, shard int, now moment) []byte {
	if shard >= t.table.len() {
		return t.reports.dump(b, shard-t.table.len(), now)
	}
	t.each(shard, now, func(key registerKey, r *register) { b = encodeRegister(b, key, r, now) })
	return t.dumpDeletions(b, shard, now)
}
