package cluster

import (
	"encoding/binary"
	"iter"
	"slices"
	"sync/atomic"
	"time"
)

// A dump is a copy of all tables for a later process. It consists of the records that pods send in
// a snapshot, so every table in tables.byKind is part of it. Two more kinds occur only in dumps:
//
//	tableKeyKind  a key of subjects, 32 bytes; for how long entries may have it, u32 in ticks
//	reachKind     how far back the memory reaches, u32 in ticks
const (
	tableKeyKind kind = 254
	reachKind    kind = 255

	tableKeyRecord = 32 + 4
	reachRecord    = 4
)

// Dump yields all entries in parts of less than 1 MiB, but no registers of the kinds in except.
// Parts can be joined, and are valid until the next one is yielded. Seal them: they include the
// keys of the entries' hashes. Entries in Redis are not included.
func (p *Peer) Dump(except ...byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		b := p.appendTableKeys(nil)
		b = binary.BigEndian.AppendUint32(appendRecord(b, reachKind, reachRecord), uint32(ticks(min(p.Remembers(), knownLife))))
		if !yield(b) {
			return
		}
		for _, one := range p.tables.pieces() {
			b = dropRegisters(one.table.dump(b[:0], one.shard, p.clock.moment()), except)
			if len(b) > 0 && !yield(b) {
				return
			}
		}
	}
}

// dropRegisters removes the registers of some kinds from well-formed records, in place.
func dropRegisters(records []byte, kinds []byte) []byte {
	kept := records[:0]
	for len(records) > 0 {
		k, body, rest, _ := cutRecord(records)
		if k != registerKind || !slices.Contains(kinds, body[0]) {
			kept = append(kept, records[:len(records)-len(rest)]...)
		}
		records = rest
	}
	return kept
}

// Restore merges parts of a Dump that was made age ago, on this pod only. Entries are that much
// older, and those that have expired are left out. It may be called while the pod serves: what was
// written or removed in the meantime stays so. Records of unknown tables are skipped. After an
// error, the records before the malformed one are merged.
func (p *Peer) Restore(records []byte, age time.Duration) error {
	a := arrival{now: p.clock.moment(), snapshot: true}
	a.written = a.now - ticks(min(max(age, 0), mostAge))
	for len(records) > 0 {
		k, body, rest, err := cutRecord(records)
		if err == nil {
			err = p.restoreRecord(k, body, a)
		}
		if err != nil {
			return err
		}
		records = rest
	}
	return nil
}

// mostAge bounds the age of a dump, so that moments do not overflow: a year, after which every
// entry has expired.
const mostAge = 365 * 24 * time.Hour

// A restorer is a table for which an old record needs other treatment than that of another pod.
type restorer interface {
	// restore merges the body of a record from a dump. An error is a protocolError.
	restore(body []byte, a arrival) error
}

func (p *Peer) restoreRecord(k kind, body []byte, a arrival) error {
	switch table := p.tables.byKind[k].(type) {
	case restorer:
		return table.restore(body, a)
	case replicated:
		return table.merge(body, a)
	}
	switch {
	case k == tableKeyKind && len(body) == tableKeyRecord:
		left := min(moment(binary.BigEndian.Uint32(body[32:])), ticks(tableKeyLife))
		p.acceptTableKey([32]byte(body), a.written+left)
	case k == reachKind && len(body) == reachRecord:
		from := a.written - min(moment(binary.BigEndian.Uint32(body)), ticks(knownLife))
		if a.now.since(a.written) < knownLife && from < moment(p.reach.Load()) {
			p.reach.Store(uint32(from))
		}
	case k == tableKeyKind, k == reachKind:
		return errRefused
	}
	return nil
}

// restore implements restorer. Versions begin at 1 whenever all pods start, so those of a dump
// cannot be compared with today's. A restored register has version 0, and loses against any other.
func (t *registers) restore(body []byte, a arrival) error {
	if len(body) < registerRecord || len(body) > registerRecord+maxValue {
		return errRefused
	}
	key, life := registerKey{body[0], [16]byte(body[1:17])}, binary.BigEndian.Uint32(body[21:])
	if life > uint32(ticks(registerLife))+1 {
		return errRefused
	}
	r := newRegister(a.written+moment(min(life, uint32(ticks(registerLife)))), 0, body[registerRecord:])
	if r.until <= a.now {
		return nil
	}
	room := t.update(a.now, key, func(v *register) {
		if v.until == 0 {
			*v = r
		}
	})
	if !room {
		refused[registerKind].Inc()
		return nil
	}
	t.watch.notify(key.kind)
	return nil
}

// restore implements restorer. The counts have decayed since the dump, and do not undo a Forget.
func (r reputation) restore(body []byte, a arrival) error {
	key, c, err := readCounts(body, a.written)
	if err == nil && c.priority(a.now) > 0 {
		r.update(a.now, key, func(v *counts) {
			if v.forgotten == 0 {
				*v = v.merge(c, a.now)
			}
		})
	}
	return err
}

// changeCounts counts the changes that any pod has made, as far as this pod has heard of them.
type changeCounts struct {
	registers [256]atomic.Uint64 // by kind
	others    atomic.Uint64
}

// add counts the change in a record's body.
func (c *changeCounts) add(k kind, body []byte) {
	if k == registerKind && len(body) > 0 {
		c.registers[body[0]].Add(1)
		return
	}
	c.others.Add(1)
}

// Changes returns a number that grows whenever a pod changes an entry of Dump(except...). Expiry,
// Restore and snapshots of other pods do not count.
func (p *Peer) Changes(except ...byte) uint64 {
	c := &p.tables.changes
	n := c.others.Load()
	for kind := range c.registers {
		if !slices.Contains(except, byte(kind)) {
			n += c.registers[kind].Load()
		}
	}
	return n
}
