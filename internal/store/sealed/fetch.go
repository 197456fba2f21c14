package sealed

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"sluice/store"
)

const (
	// readTime is how long a store may take to return an object: 60 s. No person waits for that.
	readTime = time.Minute
	// atOnce is the largest number of objects that are read from one store in parallel: 8.
	atOnce = 8
)

// List returns the sorted names in a store that have a prefix and come after a name. It waits no longer than limit.
func List(ctx context.Context, s store.Store, prefix, after string, limit time.Duration) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return s.List(ctx, prefix, after)
}

// Read returns the content of an object in a store. The error is the store's, or that of Open.
func (f Format) Read(ctx context.Context, s store.Store, name string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, readTime)
	defer cancel()
	object, err := s.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	return f.Open(name, object)
}

// Unopened has the sorted names of objects that could not be opened.
type Unopened struct {
	Sealed  []string // a secret that is not listed may open them
	Damaged []string // no secret can
}

// Count returns the number of objects.
func (u Unopened) Count() int { return len(u.Sealed) + len(u.Damaged) }

// Fetch reads objects in parallel. It calls take, from several goroutines, with the index and the content of each that it
// can open. If take returns an error, the object counts as Sealed: another version may understand it.
//
// Fetch stops at the first error of the store, and returns that with what it has found until then.
func (f Format) Fetch(ctx context.Context, s store.Store, names []string, take func(i int, content []byte) error) (u Unopened, _ error) {
	reading, untilError := errgroup.WithContext(ctx)
	reading.SetLimit(atOnce)
	refusals := make([]error, len(names))
	for i := 0; i < len(names) && untilError.Err() == nil; i++ {
		reading.Go(func() error {
			switch content, err := f.Read(untilError, s, names[i]); {
			case err == nil:
				refusals[i] = take(i, content)
			case errors.Is(err, ErrUnopened):
				refusals[i] = err
			default:
				return err
			}
			return nil
		})
	}
	err := reading.Wait()
	for i, refusal := range refusals {
		if errors.Is(refusal, ErrDamaged) {
			u.Damaged = append(u.Damaged, names[i])
		} else if refusal != nil {
			u.Sealed = append(u.Sealed, names[i])
		}
	}
	slices.Sort(u.Sealed)
	slices.Sort(u.Damaged)
	return u, cmp.Or(err, ctx.Err())
}
