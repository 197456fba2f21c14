package persist

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"
)

// A Remote is a Memory that can fail, or lose values, while the pods run. A *cluster.Peer with Redis is one.
type Remote interface {
	Save(ctx context.Context, kind byte, key [16]byte, value []byte, life time.Duration) error
	ReadAvailable(ctx context.Context, kind byte, f func(key [16]byte, value []byte, left time.Duration)) (revisions, error)
}

// revisions returns the revision at which a reading has found a register.
type revisions = func(key [16]byte) (born, changes int64, isRead bool)

// A revision is the state of the part of Redis that has a register: when it got its first write, and how many since.
type revision struct {
	born, changes int64
	isRead        bool
}

func revisionOf(key [16]byte, in revisions) (r revision) {
	if in != nil {
		r.born, r.changes, r.isRead = in(key)
	}
	return r
}

// follows reports whether Redis was neither emptied nor set back between two revisions.
func (r revision) follows(old revision) bool {
	if old.changes == 0 { // a backup was born earlier; pods of 0.4.0 note no birth
		return old.isRead && (r.born >= old.born || r.born == 0)
	}
	return r.born == old.born && r.changes >= old.changes
}

// A View has the registers that are in force on this pod. These are the values in Redis. Where it does not
// answer, or has lost a value, they are those of the last reading or of the stores, whichever is newer.
type View struct {
	Remote Remote

	stored *Registers // nil: there are no stores
	kinds  [256]kindView
}

// A kindView is the part of a View for one kind of registers.
type kindView struct {
	wasWhole atomic.Bool // some reading has had all of Redis

	reading sync.Mutex // held during a reading

	mu     sync.Mutex         // guards the rest
	slots  map[[16]byte]*slot // nil: nobody reads this kind
	last   revisions
	lastAt time.Time
}

// A sighting is what one reading has found of a register.
type sighting struct {
	held
	revision
	at time.Time // when the reading began
}

// A slot is what a View knows of one register.
type slot struct {
	inForce held
	seen    sighting  // the last one with a revision
	stamp   int64     // records up to this one are not newer than inForce
	changed time.Time // when inForce last followed a write to Redis
}

// A staleError is a failure of Redis that a View has bridged.
type staleError struct{ error }

func (e staleError) Unwrap() error { return e.error }

// IsStale reports whether ReadAll has passed on all values in force in spite of err.
func IsStale(err error) bool {
	_, is := errors.AsType[staleError](err)
	return is
}

// ReadAll calls f with each value in force, which f must not change. It does so even if Redis fails: see IsStale.
func (v *View) ReadAll(ctx context.Context, kind byte, f func(key [16]byte, value []byte, left time.Duration)) error {
	_, inForce, err := v.read(ctx, kind)
	now := time.Now()
	for key, h := range inForce {
		f(key, h.value, max(h.until.Sub(now), 0))
	}
	if err != nil {
		return staleError{err}
	}
	return nil
}

// Save writes a register. Once Redis has it, it is in force here, even if no further reading works.
func (v *View) Save(ctx context.Context, kind byte, key [16]byte, value []byte, life time.Duration) error {
	if err := v.Remote.Save(ctx, kind, key, value, life); err != nil {
		return err
	}
	k, now := &v.kinds[kind], time.Now()
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.slots != nil {
		s := k.slotOf(key)
		s.inForce, s.stamp, s.changed = held{bytes.Clone(value), now.Add(life)}, max(s.stamp, now.UnixMicro()), now
		s.seen.held = s.inForce
	}
	return nil
}

// Incomplete reports whether there may be values of a kind that this pod has never read. Only a store can tell
// that Redis has lost none before the pod's start.
func (v *View) Incomplete(kind byte) bool {
	wasWhole := v.kinds[kind].wasWhole.Load()
	if v.stored == nil {
		return !wasWhole
	}
	return v.stored.Unread() || !wasWhole && !v.stored.Complete()
}

// slotOf returns the slot of a key, which it adds if the last reading has left none. The caller holds mu.
func (k *kindView) slotOf(key [16]byte) *slot {
	if k.slots[key] == nil {
		k.slots[key] = &slot{seen: sighting{revision: revisionOf(key, k.last), at: k.lastAt}}
	}
	return k.slots[key]
}

// read returns the values of a kind that Redis has answered with, and those in force.
func (v *View) read(ctx context.Context, kind byte) (found, inForce map[[16]byte]held, err error) {
	k := &v.kinds[kind]
	k.reading.Lock()
	defer k.reading.Unlock()
	began := time.Now()
	found, inForce = map[[16]byte]held{}, map[[16]byte]held{}
	read, err := v.Remote.ReadAvailable(ctx, kind, func(key [16]byte, value []byte, left time.Duration) {
		found[key] = held{value, time.Now().Add(left)}
	})
	records, listed := v.stored.recordsOf(kind)

	k.mu.Lock()
	defer k.mu.Unlock()
	if k.slots == nil {
		k.slots = map[[16]byte]*slot{}
	}
	for key := range found {
		k.slotOf(key)
	}
	for key, r := range records {
		if len(r.valueAt(began)) > 0 {
			k.slotOf(key)
		}
	}
	for key, s := range k.slots {
		switch now := (sighting{found[key], revisionOf(key, read), began}); {
		case s.changed.After(began): // Save has overtaken this reading
		case v.stored != nil:
			*s = s.next(now, records[key], listed)
		case now.isRead: // nothing would restore a lost value, or tell of its removal
			s.inForce = now.held
		}
		if len(s.inForce.valueAt(began)) > 0 {
			inForce[key] = s.inForce
		} else if len(s.seen.valueAt(began)) == 0 && len(records[key].valueAt(began)) == 0 && (v.stored == nil || s.changed.Before(listed)) {
			delete(k.slots, key)
		}
	}
	if k.last, k.lastAt = read, began; err == nil {
		k.wasWhole.Store(true)
	}
	return found, inForce, err
}

// next returns a slot after a reading. r is the stores' record, or nil; they have no later one from before listed.
func (s slot) next(now sighting, r *record, listed time.Time) slot {
	isAhead := len(now.value) > 0 && (r == nil || now.until.Sub(time.UnixMicro(r.horizon)) > lifeSlack)
	if r != nil && r.stamp > s.stamp {
		if s.stamp = r.stamp; !isAhead {
			s.inForce = held{r.value, time.UnixMicro(r.until)}
		}
		if now.revision == (revision{}) && !bytes.Equal(r.value, s.seen.value) {
			s.seen = sighting{} // a write that is found after the outage may be older than r
		}
	}
	if !now.isRead {
		if now.changes > 0 && !now.follows(s.seen.revision) { // it is evicted, and its next write must be recognised
			s.seen = now
		}
		return s
	}
	isCounted := now.changes > s.seen.changes || len(now.value) > 0 && s.seen.isRead // values are read after the count
	isWritten := !bytes.Equal(now.value, s.seen.value) && now.follows(s.seen.revision) && isCounted
	switch {
	case isWritten:
		s.inForce, s.stamp, s.changed = now.held, max(s.stamp, s.seen.at.UnixMicro()), now.at
	case bytes.Equal(now.value, s.inForce.value), isAhead && !s.seen.isRead,
		s.changed.Before(listed) && (isAhead || bytes.Equal(now.value, r.valueAt(now.at))):
		s.inForce = now.held
	}
	s.seen = now
	return s
}

// recordsOf returns the records in force of a kind, and when the stores were last read. r may be nil.
func (r *Registers) recordsOf(kind byte) (all map[[16]byte]*record, listed time.Time) {
	if r == nil {
		return nil, listed
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	all = map[[16]byte]*record{}
	for id, e := range r.entries {
		if id.kind == kind {
			all[id.key] = &e.record
		}
	}
	return all, r.listed
}
