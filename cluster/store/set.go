package store

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// lateWrite is how long a write goes on after enough other stores have confirmed it: 30 s.
	lateWrite = 30 * time.Second
	// nextStoreAfter is how long Get waits for one store before it asks the next one too: 250 ms. So a
	// store that hangs costs a search little of its time, and stores that work are not all paid for each read.
	nextStoreAfter = 250 * time.Millisecond
)

// A Set is several stores with the same content, used as one. It never takes a store that has failed for
// an empty one: its errors name such stores, see [Failed]. The zero value has no store.
type Set struct{ stores []Store }

// NewSet returns the set of these stores. Get asks them in this order.
func NewSet(stores ...Store) Set { return Set{slices.Clone(stores)} }

// Stores returns the stores of the set, for work that differs by store. Callers must not change the slice.
func (s Set) Stores() []Store { return s.stores }

// A Failure is the error of one store of a Set.
type Failure struct {
	Store string // its name
	Err   error
}

// failures is the error of a Set.
type failures []Failure

func (f failures) Error() string {
	var each []string
	for _, one := range f {
		each = append(each, "store "+one.Store+": "+one.Err.Error())
	}
	return strings.Join(each, "; ")
}

func (f failures) Unwrap() []error {
	var all []error
	for _, one := range f {
		all = append(all, one.Err)
	}
	return all
}

// Failed returns the stores that an error of a Set is about, each with its reason.
func Failed(err error) []Failure {
	f, _ := errors.AsType[failures](err)
	return f
}

// collect returns the error for errs, which has one entry for each store, or nil if all are nil.
func (s Set) collect(errs []error) error {
	var f failures
	for i, err := range errs {
		if err != nil {
			f = append(f, Failure{s.stores[i].Name(), err})
		}
	}
	if f == nil {
		return nil
	}
	return f
}

// errTooFew is for a write that needs more stores than there are.
var errTooFew = errors.New("there are too few stores")

// Put writes an object to all stores at once, and returns as soon as need of them have confirmed it. The
// other writes go on for up to 30 s, so the caller must not change data afterwards. After an error, any
// of the stores may have the object.
func (s Set) Put(ctx context.Context, name string, data []byte, need int) error {
	need = max(need, 1)
	if need > len(s.stores) {
		return errTooFew
	}
	writes, cancel := context.WithCancel(context.WithoutCancel(ctx))
	detach := context.AfterFunc(ctx, cancel)
	defer detach()
	type result struct {
		store int
		err   error
	}
	results := make(chan result, len(s.stores)) // room for all: a late one can still exit
	for i, one := range s.stores {
		go func() { results <- result{i, one.Put(writes, name, data)} }()
	}
	errs := make([]error, len(s.stores))
	for left := len(s.stores) - 1; left >= 0; left-- {
		r := <-results
		errs[r.store] = r.err
		if r.err != nil {
			continue
		}
		need--
		if need > 0 {
			continue
		}
		if left == 0 {
			cancel()
			return nil
		}
		limit := time.AfterFunc(lateWrite, cancel)
		go func() {
			for range left {
				<-results
			}
			limit.Stop()
			cancel()
		}()
		return nil
	}
	cancel()
	return s.collect(errs)
}

// Get passes an object to open, from the first store that returns it. If open fails, as for a damaged
// object, it gets the copy of another store. Get returns ErrNone only if every store has said that it has no
// such object. All calls of open happen one after the other, before Get returns.
func (s Set) Get(ctx context.Context, name string, open func(data []byte) error) error {
	ctx, cancel := context.WithCancel(ctx)
	var reading sync.WaitGroup
	defer reading.Wait()
	defer cancel()
	type result struct {
		store int
		data  []byte
		err   error
	}
	results := make(chan result, len(s.stores)) // room for all: a late one can still exit
	errs := make([]error, len(s.stores))
	for asked, answered := 0, 0; answered < len(s.stores); {
		var late <-chan time.Time
		if i := asked; i < len(s.stores) {
			reading.Go(func() {
				data, err := s.stores[i].Get(ctx, name)
				results <- result{i, data, err}
			})
			asked++
			if asked < len(s.stores) {
				late = time.After(nextStoreAfter)
			}
		}
		select {
		case <-late:
		case r := <-results:
			answered++
			if errors.Is(r.err, ErrNone) {
				continue
			}
			if r.err == nil {
				r.err = open(r.data)
			}
			if r.err == nil {
				return nil
			}
			errs[r.store] = r.err
		}
	}
	if err := s.collect(errs); err != nil {
		return err
	}
	return ErrNone
}

// List returns the names that any store has, each once, as Store.List does. It waits for all stores until
// ctx ends. If some have failed, it returns the names of the others together with an error.
func (s Set) List(ctx context.Context, prefix, after string) ([]string, error) {
	lists := make([][]string, len(s.stores))
	err := s.askAll(func(i int, one Store) (err error) {
		lists[i], err = one.List(ctx, prefix, after)
		return err
	})
	names := slices.Concat(lists...)
	slices.Sort(names)
	return slices.Compact(names), err
}

// Delete removes an object from all stores. After an error, the stores that it names may still have it.
func (s Set) Delete(ctx context.Context, name string) error {
	return s.askAll(func(_ int, one Store) error { return one.Delete(ctx, name) })
}

// askAll calls ask for all stores at once, and waits for all.
func (s Set) askAll(ask func(i int, one Store) error) error {
	errs := make([]error, len(s.stores))
	var asking sync.WaitGroup
	for i, one := range s.stores {
		asking.Go(func() { errs[i] = ask(i, one) })
	}
	asking.Wait()
	return s.collect(errs)
}
