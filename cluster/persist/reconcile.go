package persist

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
)

// Stores and registers can differ in two ways.
//
// The register is behind: all pods or Redis have started anew, or a pod was killed between Save and
// its write. Then the register gets the record's value, or is emptied if that is a removal.
//
// The stores are behind: a pod of an older version, or one without stores, has written the register.
// That is so if there is no record, if the register has agreed with the record before, or if its value
// lasts beyond the record's horizon. Then the register's value becomes a new record.

const (
	// strayTime is how long a register must differ before the stores get its value: 2 minutes. By
	// then a pod that has saved it, or has restored an old value by mistake, has put that right.
	strayTime = 2 * time.Minute
	// lifeSlack is how far two computations of one expiry may differ: 5 s.
	lifeSlack = 5 * time.Second
	// clockSlack is how far the clocks of two pods may differ: 15 minutes, as for S3.
	clockSlack = 15 * time.Minute
	// noRoomEvery is how often a value is tried again for which there was no room: once an hour.
	noRoomEvery = time.Hour
)

// A held is the content of a register. The zero value is an empty one.
type held struct {
	value []byte
	until time.Time
}

// valueAt returns the value, or nil if it has expired.
func (h held) valueAt(now time.Time) []byte {
	if h.until.Before(now) {
		return nil
	}
	return h.value
}

// A stray is a register's value that the stores lack, and since when that is so.
type stray struct {
	value []byte
	since time.Time
}

// round reads registers and stores, and makes them alike. It reports whether Redis and a store have
// answered. If hurry is set, values without any record are saved without waiting for strayTime.
//
// Registers are read first. So whatever was saved before it got into a register is found in a store.
func (r *Registers) round(ctx context.Context, hurry bool) bool {
	r.rounding.Lock()
	defer r.rounding.Unlock()
	began := time.Now()
	registers, inForce, intact, err := r.readRegisters(ctx)
	answered := r.readStores(ctx, began)
	entries := r.current(r.config.Now())
	r.tellSeeds(entries, time.Now())
	for id, e := range entries {
		if !intact || !bytes.Equal(registers[id].value, inForce[id].value) { // lost, and not removed
			e.agreed, e.applied = false, false
		}
	}
	done := false
	if err == nil {
		r.adoptStamped(entries, registers)
		behind, ahead := compare(entries, registers, began)
		r.adopt(ahead, entries, began, hurry)
		// Pods with a View can wait for a store, which may have newer records.
		done = (answered || r.config.View == nil || len(behind) == 0) && r.restore(ctx, behind, registers) == nil && !r.Unread()
	}
	if !done || !r.restored.Swap(true) || !maps.EqualFunc(registers, inForce, func(a, b held) bool { return bytes.Equal(a.value, b.value) }) {
		for _, kind := range r.config.Kinds {
			r.config.Memory.Notify(kind) // readers depend on the stores, whose changes nothing else announces
		}
	}
	return done
}

// readStores merges what is new in the stores, and reports whether one has answered.
func (r *Registers) readStores(ctx context.Context, began time.Time) bool {
	r.eachStore(func(f *follower) { f.keepUp(ctx) })
	if !slices.ContainsFunc(r.follows, func(f *follower) bool { return f.current }) {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.listed = began
	return true
}

// readRegisters returns the registers of all kinds, and the values in force on this pod. intact reports whether they
// are the same registers as in the last round.
func (r *Registers) readRegisters(ctx context.Context) (all, inForce map[id]held, intact bool, err error) {
	before := r.marks
	r.mu.Lock()
	used := len(r.entries) > 0 || !isClosed(r.tried)
	r.mu.Unlock()
	r.marks.last = 0
	if used {
		r.marks.leave()
	}
	all, inForce = map[id]held{}, map[id]held{}
	for _, kind := range r.config.Kinds {
		found, viewed, failure := r.readKind(ctx, kind)
		for key, h := range found {
			all[id{kind, key}] = h
		}
		for key, h := range viewed {
			inForce[id{kind, key}] = h
		}
		err = cmp.Or(err, failure)
	}
	return all, inForce, before.intact(ctx), err
}

func (r *Registers) readKind(ctx context.Context, kind byte) (found, inForce map[[16]byte]held, err error) {
	if r.config.View != nil {
		return r.config.View.readAll(ctx, kind)
	}
	found, now := map[[16]byte]held{}, time.Now()
	err = r.config.Memory.ReadAll(ctx, kind, func(key [16]byte, value []byte, left time.Duration) { found[key] = held{value, now.Add(left)} })
	return found, found, err
}

// compare returns the entries that registers lack, and the registers that the stores lack.
func compare(entries map[id]*entry, registers map[id]held, now time.Time) (behind []*entry, ahead map[id]held) {
	ahead = map[id]held{}
	for id, h := range registers {
		if entries[id] == nil {
			ahead[id] = h
		}
	}
	for id, e := range entries {
		h, want := registers[id], e.valueAt(now)
		until, there := time.UnixMicro(e.until), len(h.value) > 0
		switch {
		case id.kind == seedKind:
		case there && want == nil && bytes.Equal(h.value, e.value) && h.until.Sub(until) < clockSlack: // it is about to expire
		case bytes.Equal(h.value, want) && (!there || e.applied || h.until.Sub(until).Abs() < lifeSlack):
			e.agreed = true
		case e.agreed, there && h.until.Sub(time.UnixMicro(e.horizon)) > lifeSlack:
			ahead[id] = h
		default:
			behind = append(behind, e)
		}
	}
	return behind, ahead
}

// adopt makes records of the registers that have been ahead for long enough. They have the time at
// which the registers were read, so that they replace no change that was saved since.
func (r *Registers) adopt(ahead map[id]held, entries map[id]*entry, read time.Time, hurry bool) {
	answered := 0
	for _, f := range r.follows {
		if f.current {
			answered++
		}
	}
	var records []record
	strays := map[id]stray{}
	for id, h := range ahead {
		s, ok := r.strays[id]
		if !ok || !bytes.Equal(s.value, h.value) {
			s = stray{h.value, read}
		}
		strays[id] = s
		one := record{id: id, stamp: read.UnixMicro(), until: h.until.UnixMicro(), horizon: h.until.UnixMicro(), value: h.value}
		switch old, waited := entries[id], read.Sub(s.since) >= strayTime; {
		case old == nil && answered > 0 && (waited || hurry):
			records = append(records, one)
		case old != nil && answered == len(r.follows) && waited: // a silent store may have a later record
			one.stamp, one.horizon = max(one.stamp, old.stamp+1), max(one.horizon, old.horizon)
			records = append(records, one)
		}
	}
	r.strays = strays
	r.queue(records)
}

// restore writes entries to their registers. Those that were made to last longest come first, as
// there may not be room for all: they are people's.
func (r *Registers) restore(ctx context.Context, behind []*entry, registers map[id]held) error {
	slices.SortFunc(behind, func(a, b *entry) int { return cmp.Compare(b.until-b.stamp, a.until-a.stamp) })
	for _, e := range behind {
		if !slices.Contains(r.config.Kinds, e.kind) || time.Since(e.noRoom) < noRoomEvery {
			continue // a newer version keeps further kinds
		}
		switch err := r.restoreOne(ctx, e, registers[e.id]); {
		case errors.Is(err, cluster.ErrNoRoom):
			e.noRoom = time.Now()
		case err != nil:
			return err
		}
	}
	return nil
}

// restoreOne writes an entry to its register, unless either has changed since it was read.
func (r *Registers) restoreOne(ctx context.Context, e *entry, read held) error {
	r.applying.Lock()
	defer r.applying.Unlock()
	value, _, err := r.config.Memory.Lookup(ctx, e.kind, e.key)
	r.mu.Lock()
	replaced := r.entries[e.id] != e
	r.mu.Unlock()
	if err != nil || replaced || !bytes.Equal(value, read.value) {
		return err
	}
	now := time.Now()
	err = r.config.Memory.Save(ctx, e.kind, e.key, e.valueAt(now), max(time.UnixMicro(e.until).Sub(now), 0))
	e.applied = err == nil
	return err
}

// markLife is how long a mark lasts: 3 minutes, some rounds.
const markLife = 3 * time.Minute

// marks show whether registers have lost values. Each round leaves a register of its own before it
// reads the others. If that is still there, Redis was not emptied or set back since.
type marks struct {
	memory Memory
	origin [8]byte // of this process
	count  uint64
	last   uint64 // number of the last round's mark; 0: it left none
}

func newMarks(m Memory) marks {
	all := marks{memory: m}
	rand.Read(all.origin[:]) // never fails (crypto/rand)
	return all
}

// keys returns the keys of the last mark: one for each part of the registers that can get lost by itself.
func (m *marks) keys() [][16]byte {
	key := [16]byte(binary.BigEndian.AppendUint64(m.origin[:], m.last))
	if sharded, is := m.memory.(interface{ Spread([16]byte) [][16]byte }); is {
		return sharded.Spread(key)
	}
	return [][16]byte{key}
}

func (m *marks) leave() {
	m.count++
	m.last = m.count
	for _, key := range m.keys() {
		m.memory.Put(numbering.KeptRegister, key, []byte{1}, markLife)
	}
}

// intact reports whether the last mark is known to be there.
func (m *marks) intact(ctx context.Context) bool {
	if m.last == 0 {
		return false
	}
	return !slices.ContainsFunc(m.keys(), func(key [16]byte) bool {
		_, ok, _ := m.memory.Lookup(ctx, numbering.KeptRegister, key)
		return !ok
	})
}
