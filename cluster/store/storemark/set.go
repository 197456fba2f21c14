package storemark

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"sluice/cluster/store"
	"sluice/internal/pace"
)

const (
	// lookEvery is how often the marks are read: 30 s.
	lookEvery = 30 * time.Second
	// emptyTime is how long State.Empty lasts: 1 hour. Every installation begins with it.
	emptyTime = time.Hour
	// leaveTime is how long a stop waits for the last mark: 2 s.
	leaveTime = 2 * time.Second
)

// A Config is what a Set needs. Clock and Log are required.
type Config struct {
	Clock *Clock
	Log   *slog.Logger
	// Parts are what a new store needs besides Settings.
	Parts Part
	// ReadOnly leaves the marks as they are, for a command beside the running program.
	ReadOnly bool
}

// A Set is all stores of a pod, with their marks.
type Set struct {
	config Config
	stores []*Store

	mu   sync.Mutex // guards seen
	seen int        // stores whose mark has been read
}

// NewSet returns a Set without stores.
func NewSet(c Config) *Set {
	c.Parts |= Settings
	return &Set{config: c}
}

// Add returns a Store that passes its requests on to through. bare is the same store without any wrapper. Add all
// stores before the first request.
func (set *Set) Add(through, bare store.Store) *Store {
	s := &Store{inner: through, set: set, wake: make(chan struct{}, 1), looking: make(chan struct{}, 1)}
	s.folder, _ = bare.(folder)
	set.stores = append(set.stores, s)
	return s
}

// Stores returns the stores in the order in which they were added. Callers must not change the slice.
func (set *Set) Stores() []*Store { return set.stores }

// settleEmptiness is called in each look. If all stores are new there is nothing to fill them from, so they count.
func (set *Set) settleEmptiness(isFirst bool) {
	set.mu.Lock()
	defer set.mu.Unlock()
	if isFirst {
		set.seen++
	}
	isLost := false
	for _, s := range set.stores {
		state := s.State()
		if set.seen < len(set.stores) || !state.New {
			return
		}
		isLost = isLost || !state.Lost.IsZero()
	}
	for _, s := range set.stores {
		s.mu.Lock()
		s.filled, s.state.New = set.config.Parts, false
		if !isLost {
			s.state.Empty = time.Now()
		}
		s.mu.Unlock()
		s.askForLook()
	}
	if !isLost {
		set.config.Log.Info("the stores have nothing yet; unless this is their first use, a disk may not be mounted")
	}
}

// Run reads and renews the marks until ctx ends.
func (set *Set) Run(ctx context.Context) {
	var running sync.WaitGroup
	for _, s := range set.stores {
		running.Go(func() { s.follow(ctx) })
	}
	// Reading the clock also keeps small steps from adding up in a process without mail.
	for doubted, pause := false, time.Second; pace.Sleep(ctx, pause); pause = lookEvery {
		doubt := set.config.Clock.Doubt()
		if doubt != 0 && !doubted {
			set.config.Log.Warn("the clock has jumped, and is not believed", "by", doubt.Round(time.Minute).String())
		} else if doubt == 0 && doubted {
			set.config.Log.Info("the clock is believed again")
		}
		doubted = doubt != 0
	}
	running.Wait()
}

func (s *Store) follow(ctx context.Context) {
	_ = s.admit(ctx, 0) // the store has a status line of its own
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.wake:
		case <-time.After(pace.Jitter(lookEvery)):
		}
		_ = s.inTurn(ctx, func(ctx context.Context) error { // likewise
			_, err := s.look(ctx)
			return err
		})
	}
}

// Leave renews the marks of folders. A backup that is put back then differs in its mark, also for a program that
// copies only what has changed.
func (set *Set) Leave() {
	ctx, cancel := context.WithTimeout(context.Background(), pace.Limit(leaveTime))
	defer cancel()
	for _, s := range set.stores {
		if s.folder != nil {
			_ = s.change(ctx, s.write) // the mark before it stays
		}
	}
}

// change calls work with the marks as they are now.
func (s *Store) change(ctx context.Context, work func(context.Context, *listing) error) error {
	err := s.inTurn(ctx, func(ctx context.Context) error {
		l, err := s.look(ctx)
		if err != nil {
			return err
		}
		return work(ctx, &l)
	})
	if err != nil {
		return fmt.Errorf("store %s: %w", s.Name(), err)
	}
	return nil
}

// ConfirmClock believes the machine's clock, and tells the stores, from which the other pods learn it. The error names
// the stores that have not taken it.
func (set *Set) ConfirmClock(ctx context.Context) (err error) {
	set.config.Clock.believe()
	for _, s := range set.stores {
		err = errors.Join(err, s.change(ctx, func(ctx context.Context, l *listing) error {
			set.config.Clock.believe() // this may have been the first look
			return s.write(ctx, l)
		}))
	}
	return err
}

// ConfirmStores accepts the stores as they are: empty, emptied or restored. A new store still has to be filled.
func (set *Set) ConfirmStores(ctx context.Context) (err error) {
	for _, s := range set.stores {
		err = errors.Join(err, s.change(ctx, s.confirm))
	}
	return err
}

func (s *Store) confirm(ctx context.Context, l *listing) error {
	if err := s.write(ctx, l); err != nil {
		return err
	}
	for _, name := range l.doubts {
		if err := s.inner.Delete(ctx, name); err != nil {
			return err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.state = State{New: s.state.New}
	return nil
}

// HasComeBack reports whether something of this time may be from a restored store that no operator has confirmed.
func (set *Set) HasComeBack(at time.Time) bool {
	for _, s := range set.stores {
		if restored := s.State().Restored; !restored.IsZero() && !at.After(restored) {
			return true
		}
	}
	return false
}
