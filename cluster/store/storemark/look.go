package storemark

import (
	"context"
	"errors"
	"slices"
	"time"

	"sluice/cluster/store"
)

// lookTime bounds one look at a store, with its writes: 10 s.
const lookTime = 10 * time.Second

// usedPrefixes begin the names by which a store without a mark is known to have been in use.
var usedPrefixes = []string{"checkpoint/", "state/", "tracking/", "vault/"}

// look reads the marks, draws the conclusions, and writes them down. A write that fails is no error, as the store can
// still be read; the next look tries again. The caller has the turn.
func (s *Store) look(ctx context.Context) (listing, error) {
	s.mu.Lock()
	isFirst := s.looked.IsZero()
	s.mu.Unlock()
	l, isUsed, err := s.read(ctx, isFirst)
	if err == nil {
		l, err = s.correctLag(ctx, l)
	}
	isCopy := false
	if err == nil {
		isCopy, err = s.findCopy(ctx, l.marks)
	}
	if err != nil {
		if ctx.Err() == nil { // else it may only be this caller who has no more time
			s.mu.Lock()
			s.failed, s.err = time.Now(), err
			s.mu.Unlock()
		}
		return l, err
	}
	v, clock := judge(evidence{listing: l, known: s.last.number, isFirst: isFirst, isUsed: isUsed, isCopy: isCopy}), s.set.config.Clock
	last, whole := l.findLast()
	if v.isLastUse {
		clock.learnLastUse(whole)
	} else if v.isWitness {
		clock.learnWitness(whole.time)
	}
	switch {
	case len(s.pending) > 0:
	case v.isLost:
		s.pending = []string{nameLoss(clock.Latest())}
	case v.isRestored:
		s.pending = []string{nameRestore(clock.Latest(), whole.time)}
	}
	s.conclude(parseListing(slices.Sorted(slices.Values(slices.Concat(l.doubts, s.pending)))).State, v)
	if last.number >= s.last.number {
		s.last = last
	}
	s.set.settleEmptiness(isFirst)
	if expected, ahead := clock.describe(); len(s.pending) > 0 || needsMark(l, s.State().New, expected, ahead) {
		_ = s.write(ctx, &l)
	}
	s.mu.Lock()
	s.looked = time.Now() // only now, as no other write may come before the mark
	s.mu.Unlock()
	return l, nil
}

// read lists the marks. At the first look it also finds out whether a store without any is in use.
func (s *Store) read(ctx context.Context, isFirst bool) (l listing, isUsed bool, err error) {
	names, err := s.inner.List(ctx, listPrefix, "")
	l = parseListing(names)
	if err != nil || len(l.marks) > 0 || !isFirst {
		return l, false, err
	}
	for _, prefix := range usedPrefixes {
		if names, err = store.ListPage(ctx, s.inner, prefix, "", 1); err != nil {
			return l, false, err
		} else if len(names) > 0 {
			names, err = s.inner.List(ctx, listPrefix, "") // another pod may have just begun to fill it
			return parseListing(names), true, err
		}
	}
	return l, false, nil
}

// correctLag returns l as a list without lag would have it, as far as that decides about a loss or a restore. It asks
// for objects by their names, which stores answer correctly even while their lists lag.
func (s *Store) correctLag(ctx context.Context, l listing) (_ listing, err error) {
	if last, _ := l.findLast(); last.number < s.last.number {
		lags, err := s.has(ctx, s.last.name)
		if err == nil && !lags {
			// Another pod may have replaced our mark. A list can miss both marks then, or show one that is long gone.
			l, _, err = s.read(ctx, false)
			last, _ = l.findLast()
			if err == nil && last.number > 0 && last.number < s.last.number {
				lags, err = s.has(ctx, last.name)
				lags = !lags
			}
		}
		if err != nil {
			return l, err
		}
		if lags {
			l.marks = append(l.marks, s.last)
		}
	}
	if l.isAnnounced {
		l.isAnnounced, err = s.has(ctx, announced)
	}
	return l, err
}

func (s *Store) has(ctx context.Context, name string) (bool, error) {
	_, err := s.inner.Get(ctx, name)
	if errors.Is(err, store.ErrNone) {
		return false, nil
	}
	return err == nil, err
}

func (s *Store) findCopy(ctx context.Context, marks []mark) (bool, error) {
	if s.folder == nil {
		return false, nil
	}
	for _, m := range marks {
		if is, err := s.folder.IsCopy(ctx, m.name); is || err != nil && !errors.Is(err, store.ErrNone) {
			return is, err
		}
	}
	return false, nil
}

// conclude replaces the state, and logs what is new in it.
func (s *Store) conclude(found State, v verdict) {
	s.mu.Lock()
	defer s.mu.Unlock()
	log, old := s.set.config.Log, s.state
	if found.Lost.After(old.Lost) {
		s.filled = 0
		log.Warn("a store has lost its objects: it was emptied, or its disk is no longer mounted", "store", s.Name())
	}
	if found.Restored.After(old.Restored) {
		log.Warn("a store was put back from a copy", "store", s.Name())
	}
	found.New, found.Empty = old.New, old.Empty
	if v.isNew || v.isInUse {
		found.New = v.isNew && !s.isFilled()
	}
	s.state = found
}

// write writes the pending doubts and a new mark, and deletes the marks of l. The doubts come first, as the old marks
// are the evidence.
func (s *Store) write(ctx context.Context, l *listing) error {
	if s.set.config.ReadOnly {
		return nil
	}
	for ; len(s.pending) > 0; s.pending = s.pending[1:] {
		if err := s.inner.Put(ctx, s.pending[0], nil); err != nil {
			return err
		}
		l.doubts = append(l.doubts, s.pending[0])
	}
	expected, ahead := s.set.config.Clock.describe()
	next := newMark(s.last.number+1, expected, ahead, !s.State().New)
	var err error
	if s.folder != nil {
		err = s.folder.PutOriginal(ctx, next.name)
	} else {
		err = s.inner.Put(ctx, next.name, nil)
	}
	if err != nil {
		return err
	}
	s.last = next
	if l.isAnnounced {
		err = s.inner.Delete(ctx, announced)
	}
	for _, m := range l.marks {
		err = errors.Join(err, s.inner.Delete(ctx, m.name))
	}
	l.marks, l.isAnnounced = []mark{next}, false
	return err
}
