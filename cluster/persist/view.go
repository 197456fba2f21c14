package persist

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"sluice/cluster/journal"
)

const (
	// wholePause is how long each value delays the next reading of all that a round makes: 30 ms, so up to a thousand
	// are read in every round.
	wholePause = 30 * time.Millisecond
	// sweepEvery is how often a View looks for expired values: once a minute.
	sweepEvery = time.Minute
)

// A Remote is a Memory that can fail, or lose values, while the pods run. A *cluster.Peer with Redis is one.
type Remote interface {
	Save(ctx context.Context, kind byte, key [16]byte, value []byte, life time.Duration) error
	ReadSince(ctx context.Context, kind byte, since journal.Position, f func(key [16]byte, value []byte, left time.Duration)) (journal.Reading, error)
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

	reading           sync.Mutex // held during a reading; guards the next four
	inRedis, inStores journal.Position
	wholeAt, sweptAt  time.Time

	mu        sync.Mutex             // guards the rest
	slots     map[[16]byte]*slot     // nil: nobody reads this kind
	unsettled map[[16]byte]*slot     // all but those whose value in force is the one in Redis
	changes   journal.Keys[[16]byte] // of values in force
	last      revisions
	lastAt    time.Time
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

	answer     held // what Redis has, as far as the readings have told
	isAnswered bool // its shard has answered, and has not evicted it
	isShown    bool // readers were last told that it has a value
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
	_, err := v.ReadSince(ctx, kind, nil, f)
	return err
}

// ReadSince is ReadAll, but passes on only the values that have changed since an earlier reading, if it can.
func (v *View) ReadSince(ctx context.Context, kind byte, since journal.Position, f func(key [16]byte, value []byte, left time.Duration)) (journal.Reading, error) {
	k := &v.kinds[kind]
	k.reading.Lock()
	err := v.read(ctx, kind)
	k.reading.Unlock()
	if err != nil {
		err = staleError{err}
	}
	values, reading := k.listSince(since)
	now := time.Now()
	for key, h := range values {
		f(key, h.value, max(h.until.Sub(now), 0))
	}
	return reading, err
}

func (k *kindView) listSince(since journal.Position) (map[[16]byte]held, journal.Reading) {
	k.mu.Lock()
	defer k.mu.Unlock()
	values := map[[16]byte]held{}
	add := func(key [16]byte) {
		if s := k.slots[key]; s != nil && len(s.inForce.valueAt(k.lastAt)) > 0 {
			values[key] = s.inForce
		}
	}
	changed, next := k.changes.Since(since)
	for key := range changed {
		values[key] = held{}
		add(key)
	}
	if changed == nil {
		for key := range k.slots {
			add(key)
		}
	}
	return values, journal.Reading{IsWhole: changed == nil, Next: next}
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
		s := k.unsettle(key)
		s.inForce, s.stamp, s.changed = held{bytes.Clone(value), now.Add(life)}, max(s.stamp, now.UnixMicro()), now
		s.seen.held, s.isShown = s.inForce, len(value) > 0
		k.changes.Note(key)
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

// unsettle returns the slot of a key, and leaves it to the next reading. It adds the slot if the last reading has left
// none. The caller holds mu.
func (k *kindView) unsettle(key [16]byte) *slot {
	if s := k.unsettled[key]; s != nil {
		return s
	}
	s := k.slots[key]
	if s == nil {
		s = new(slot)
	}
	s.seen.revision, s.seen.at = revisionOf(key, k.last), k.lastAt // all readings since it has settled would have found the same value
	k.slots[key], k.unsettled[key] = s, s
	return s
}

// readAll returns the values of a kind that Redis has, and those in force. Only reading all of Redis shows what it has
// evicted. The more values there are, the rarer that is, so that it costs the same at any number.
func (v *View) readAll(ctx context.Context, kind byte) (found, inForce map[[16]byte]held, err error) {
	k := &v.kinds[kind]
	k.reading.Lock()
	defer k.reading.Unlock()
	k.mu.Lock()
	if time.Since(k.wholeAt) >= time.Duration(len(k.slots))*wholePause {
		k.inRedis = nil
	}
	k.mu.Unlock()
	err = v.read(ctx, kind)
	k.mu.Lock()
	defer k.mu.Unlock()
	found, inForce = make(map[[16]byte]held, len(k.slots)), make(map[[16]byte]held, len(k.slots))
	for key, s := range k.slots {
		if len(s.answer.valueAt(k.lastAt)) > 0 {
			found[key] = s.answer
		}
		if len(s.inForce.valueAt(k.lastAt)) > 0 {
			inForce[key] = s.inForce
		}
	}
	return found, inForce, err
}

// read brings the slots of a kind up to date. It visits only those that may have changed, if Redis and the stores can
// tell which these are. The caller holds reading.
func (v *View) read(ctx context.Context, kind byte) error {
	k, began, found := &v.kinds[kind], time.Now(), map[[16]byte]held{}
	reading, err := v.Remote.ReadSince(ctx, kind, k.inRedis, func(key [16]byte, value []byte, left time.Duration) {
		found[key] = held{value, time.Now().Add(left)}
	})
	k.inRedis = reading.Next
	if err != nil {
		k.inRedis = nil
	}

	k.mu.Lock()
	defer k.mu.Unlock()
	if k.slots == nil {
		k.slots, k.unsettled = map[[16]byte]*slot{}, map[[16]byte]*slot{}
	}
	if reading.IsWhole {
		k.wholeAt, k.inStores = began, nil
	}
	k.noteAnswers(found, reading, began)
	records, listed := v.stored.readSince(kind, &k.inStores, k.unsettled)
	for key, r := range records {
		if k.slots[key] != nil {
			k.unsettle(key)
		} else if len(r.valueAt(began)) > 0 {
			k.unsettle(key).isAnswered = revisionOf(key, reading.Revision).isRead
		}
	}
	unsettled := map[[16]byte]*slot{} // a new map, as one that was large stays slow to walk
	for key, s := range k.unsettled {
		now, before := sighting{revision: revisionOf(key, reading.Revision), at: began}, s.inForce.value
		now.isRead = now.isRead && s.isAnswered
		if len(s.answer.valueAt(began)) > 0 {
			now.held = s.answer
		}
		switch {
		case s.changed.After(began): // Save has overtaken this reading
		case v.stored != nil:
			*s = s.next(now, records[key], listed)
		case now.isRead: // nothing would restore a lost value, or tell of its removal
			s.inForce, s.seen = now.held, now
		}
		value := s.inForce.valueAt(began)
		if isShown := len(value) > 0; isShown != s.isShown || isShown && !bytes.Equal(value, before) {
			s.isShown = isShown
			k.changes.Note(key)
		}
		switch {
		case s.changed.After(began):
			unsettled[key] = s
		case s.isShown && now.isRead && bytes.Equal(value, now.value): // it is settled
		case !s.isShown && len(s.seen.valueAt(began)) == 0 && len(records[key].valueAt(began)) == 0 && (v.stored == nil || s.changed.Before(listed)):
			delete(k.slots, key)
		default:
			unsettled[key] = s
		}
	}
	k.unsettled, k.last, k.lastAt = unsettled, reading.Revision, began
	if err == nil {
		k.wasWhole.Store(true)
	}
	return err
}

// noteAnswers passes what a reading has found to the slots, and unsettles these and the expired ones.
func (k *kindView) noteAnswers(found map[[16]byte]held, reading journal.Reading, now time.Time) {
	if reading.IsWhole {
		for key := range k.slots {
			s := k.unsettle(key)
			s.answer, s.isAnswered = held{}, revisionOf(key, reading.Revision).isRead
		}
	} else if now.Sub(k.sweptAt) >= sweepEvery {
		k.sweptAt = now
		for key, s := range k.slots {
			if s.inForce.until.Before(now) {
				k.unsettle(key)
			}
		}
	}
	for key, h := range found {
		if k.slots[key] != nil || len(h.value) > 0 {
			s := k.unsettle(key)
			s.answer, s.isAnswered = h, revisionOf(key, reading.Revision).isRead
		}
	}
}

// next returns a slot after a reading. r is the stores' record, or nil; they have no later one from before listed.
func (s slot) next(now sighting, r *record, listed time.Time) slot {
	isAhead := len(now.value) > 0 && (r == nil || now.until.Sub(time.UnixMicro(r.horizon)) > lifeSlack)
	if r != nil && r.stamp > s.stamp {
		s.stamp = r.stamp
		if !isAhead {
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

// readSince returns the records in force of a kind that are new since a position, which it advances, and those of some
// slots. listed is when the stores were last read. r may be nil.
func (r *Registers) readSince(kind byte, since *journal.Position, slots map[[16]byte]*slot) (found map[[16]byte]*record, listed time.Time) {
	if r == nil {
		return nil, listed
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	found = map[[16]byte]*record{}
	add := func(id id) {
		if e := r.entries[id]; e != nil && id.kind == kind {
			found[id.key] = &e.record
		}
	}
	changed, next := r.changes.Since(*since)
	*since = next
	if changed == nil {
		for id := range r.entries {
			add(id)
		}
		return found, r.listed
	}
	for id := range changed {
		add(id)
	}
	for key := range slots {
		add(id{kind, key})
	}
	return found, r.listed
}
