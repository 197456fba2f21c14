// Package storewatch lets the operator know how stores are doing. Every request of the program passes
// through it, so no failure goes unseen, whatever the caller makes of the error.
package storewatch

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/cluster/store"
	"sluice/internal/pace"
)

const (
	// tooSlow is how long a request must have taken, when its caller gives up, to count as the store's
	// failure: 1 s. A search that runs out of time ends requests that have only just begun.
	tooSlow = time.Second
	// logEvery is the least time between two warnings about a store: 1 minute.
	logEvery = time.Minute
	// checkEvery is how often a failing store is tried: every 30 s. Without mail nobody else may ask it.
	checkEvery = 30 * time.Second
)

// An operation is a kind of request. Each fails on its own: a full store can still be read.
type operation int

const (
	put operation = iota
	get
	list
	remove
	operations
)

var operationNames = [operations]string{"put", "get", "list", "delete"}

// A Store is a store.Store whose requests are watched.
type Store struct {
	inner      store.Store
	log        *slog.Logger
	ok, failed [operations]*metrics.Counter

	mu     sync.Mutex        // guards the rest
	last   [operations]error // of the latest request of each kind
	since  time.Time         // of the first failure; zero: none in last
	logged time.Time         // of the latest warning
	warned bool              // the log does not yet say that the store works again

	shortage string // see Shortage
}

// Watch returns a store that passes all requests on to inner.
func Watch(inner store.Store, log *slog.Logger) *Store {
	s := &Store{inner: inner, log: log}
	for op, name := range operationNames {
		const series = "sluice_store_requests_total{store=%q,operation=%q,result=%q}"
		s.ok[op] = metrics.GetOrCreateCounter(fmt.Sprintf(series, inner.Name(), name, "ok"))
		s.failed[op] = metrics.GetOrCreateCounter(fmt.Sprintf(series, inner.Name(), name, "failed"))
	}
	return s
}

// Name implements store.Store, as the next four methods do.
func (s *Store) Name() string { return s.inner.Name() }

func (s *Store) Put(ctx context.Context, name string, data []byte) (err error) {
	defer s.note(ctx, put, time.Now(), &err)
	return s.inner.Put(ctx, name, data)
}

func (s *Store) Get(ctx context.Context, name string) (data []byte, err error) {
	defer s.note(ctx, get, time.Now(), &err)
	return s.inner.Get(ctx, name)
}

func (s *Store) List(ctx context.Context, prefix, after string) (names []string, err error) {
	defer s.note(ctx, list, time.Now(), &err)
	return s.inner.List(ctx, prefix, after)
}

func (s *Store) Delete(ctx context.Context, name string) (err error) {
	defer s.note(ctx, remove, time.Now(), &err)
	return s.inner.Delete(ctx, name)
}

// GetFirst implements store.FirstGetter.
func (s *Store) GetFirst(ctx context.Context, name string, n int) (data []byte, err error) {
	defer s.note(ctx, get, time.Now(), &err)
	return store.GetFirst(ctx, s.inner, name, n)
}

// ListPage implements store.PageLister.
func (s *Store) ListPage(ctx context.Context, prefix, after string, limit int) (names []string, err error) {
	defer s.note(ctx, list, time.Now(), &err)
	return store.ListPage(ctx, s.inner, prefix, after, limit)
}

// note counts a request that has ended, and logs what has changed.
func (s *Store) note(ctx context.Context, op operation, began time.Time, result *error) {
	err, now := *result, time.Now()
	switch {
	case err == nil || errors.Is(err, store.ErrNone):
		err = nil
		s.ok[op].Inc()
	case ctx.Err() != nil && now.Sub(began) < tooSlow:
		return
	default:
		s.failed[op].Inc()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.last[op] = err
	switch {
	case err != nil:
		if s.since.IsZero() {
			s.since = now
		}
		if now.Sub(s.logged) >= logEvery {
			s.logged, s.warned = now, true
			s.log.Warn("a store fails", "store", s.Name(), "operation", operationNames[op], "reason", describe(err))
		}
	case s.firstError() == nil:
		if s.warned {
			s.log.Info("a store works again", "store", s.Name())
		}
		s.since, s.warned = time.Time{}, false
	}
}

func (s *Store) firstError() error {
	for _, err := range s.last {
		if err != nil {
			return err
		}
	}
	return nil
}

// describe returns our words for an error, and those of the server or the system.
func describe(err error) string {
	if e, ok := errors.AsType[*store.Error](err); ok && e.Err != nil {
		return fmt.Sprintf("%s (%.300s)", e.Problem, e.Err)
	}
	return err.Error()
}

// Remedy returns what an operator should do about a store's error.
func Remedy(err error) string {
	if e, ok := errors.AsType[*store.Error](err); ok {
		return e.Remedy
	}
	return "Look at the store's own log."
}

// Failure returns since when the store fails, and why. err is nil if the latest request of each kind has worked.
func (s *Store) Failure() (since time.Time, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.since, s.firstError()
}

// Run tries the store at once, so that a read-only one is known before somebody wants to save, and again
// while it fails. It returns when ctx ends.
func (s *Store) Run(ctx context.Context) {
	for try := true; ; {
		if try {
			if err := Check(ctx, s); errors.Is(err, errForgets) || errors.Is(err, errUnlisted) {
				s.note(ctx, put, time.Time{}, &err) // each single request has worked
			}
		}
		s.measure(ctx)
		if !pace.Sleep(ctx, checkEvery) {
			return
		}
		_, err := s.Failure()
		try = err != nil
	}
}
