package storemark

import (
	"context"
	"sync"
	"time"

	"sluice/cluster/store"
)

// A Part is something that is copied to a new store.
type Part uint8

const (
	Settings Part = 1 << iota
	Vault
)

// A State is what is in doubt about a store. Times are zero if there is no such doubt.
type State struct {
	// New: it was empty, and has not been filled from the others. Its lists prove nothing.
	New bool
	// Empty is when this process found all stores empty: at a first start, or at a mount point without its disk.
	Empty time.Time
	// Lost is when its objects were found to have vanished.
	Lost time.Time
	// Restored is when it was found to be a copy, and Copied about when that was made, if that is known.
	Restored, Copied time.Time
}

// A Store is a store.Store that answers nothing before its mark has been read.
type Store struct {
	inner  store.Store
	folder folder // nil for a bucket
	set    *Set
	wake   chan struct{}

	looking chan struct{} // has room for one look at a time, and guards the next two
	last    mark          // the one with the highest number that this process has read or written
	pending []string      // names of doubts that the store has not taken yet

	mu     sync.Mutex // guards the rest
	state  State
	filled Part      // since it is new
	looked time.Time // when a look has last succeeded; zero: none has
	failed time.Time // when one has last failed, and why
	err    error
}

// A folder is a store that can tell a file from its copy.
type folder interface {
	PutOriginal(ctx context.Context, name string) error
	IsCopy(ctx context.Context, name string) (bool, error)
}

// IsNew reports whether s is a Store that has not been filled. Ask after a request, as the first one finds that out.
func IsNew(s store.Store) bool {
	marked, is := s.(*Store)
	return is && marked.State().New
}

// FindLatest returns Clock.Latest if s is a Store, and else now. Objects in s may have any time up to that.
func FindLatest(s store.Store, now time.Time) time.Time {
	if marked, is := s.(*Store); is {
		return marked.set.config.Clock.Latest()
	}
	return now
}

// NoteFilled records that a store has all of a part that the others have. It does nothing unless s is a new Store.
func NoteFilled(s store.Store, p Part) {
	marked, is := s.(*Store)
	if !is {
		return
	}
	marked.mu.Lock()
	defer marked.mu.Unlock()
	if !marked.state.New {
		return
	}
	marked.filled |= p
	if marked.isFilled() {
		marked.state.New = false
		marked.set.config.Log.Info("a new store has been filled", "store", marked.Name())
		marked.askForLook()
	}
}

// isFilled reports whether the store has got all parts. s.mu is held.
func (s *Store) isFilled() bool { return s.set.config.Parts&^s.filled == 0 }

func (s *Store) askForLook() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// State returns what is in doubt, from memory.
func (s *Store) State() State {
	s.mu.Lock()
	defer s.mu.Unlock()
	state := s.state
	if time.Since(state.Empty) >= emptyTime {
		state.Empty = time.Time{}
	}
	return state
}

// admit returns nil once the mark has been read, and not longer ago than limit unless that is 0. Requests that have
// waited for a look share its result.
func (s *Store) admit(ctx context.Context, limit time.Duration) error {
	asked := time.Now()
	answer := func() (known bool, err error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if !s.looked.IsZero() && (limit == 0 || asked.Sub(s.looked) < limit) {
			return true, nil
		}
		return s.failed.After(asked), s.err
	}
	if known, err := answer(); known {
		return err
	}
	return s.inTurn(ctx, func(ctx context.Context) error {
		if known, err := answer(); known {
			return err
		}
		_, err := s.look(ctx)
		return err
	})
}

// admitList is admit for a list. A folder costs nothing to ask, so what is put back into it is noticed before it is used.
func (s *Store) admitList(ctx context.Context) error {
	if s.folder != nil {
		return s.admit(ctx, time.Second)
	}
	return s.admit(ctx, 0)
}

var errNoTurn = &store.Error{Problem: "the store does not answer", Remedy: "Check that it runs, and that this machine reaches it."}

// inTurn calls work while no other look is under way.
func (s *Store) inTurn(ctx context.Context, work func(context.Context) error) error {
	select {
	case s.looking <- struct{}{}:
		defer func() { <-s.looking }()
	case <-ctx.Done():
		return errNoTurn
	}
	ctx, cancel := context.WithTimeout(ctx, lookTime)
	defer cancel()
	return work(ctx)
}

// Name implements store.Store. The other methods implement it and its optional interfaces.
func (s *Store) Name() string { return s.inner.Name() }

// Put waits for the mark, as a store with an object and no mark is taken for one that an older version has filled.
func (s *Store) Put(ctx context.Context, name string, data []byte) error {
	if err := s.admit(ctx, 0); err != nil {
		return err
	}
	return s.inner.Put(ctx, name, data)
}

func (s *Store) List(ctx context.Context, prefix, after string) ([]string, error) {
	if err := s.admitList(ctx); err != nil {
		return nil, err
	}
	return s.inner.List(ctx, prefix, after)
}

func (s *Store) ListPage(ctx context.Context, prefix, after string, limit int) ([]string, error) {
	if err := s.admitList(ctx); err != nil {
		return nil, err
	}
	return store.ListPage(ctx, s.inner, prefix, after, limit)
}

func (s *Store) Get(ctx context.Context, name string) ([]byte, error) { return s.inner.Get(ctx, name) }

func (s *Store) GetFirst(ctx context.Context, name string, n int) ([]byte, error) {
	return store.GetFirst(ctx, s.inner, name, n)
}

func (s *Store) Delete(ctx context.Context, name string) error { return s.inner.Delete(ctx, name) }
