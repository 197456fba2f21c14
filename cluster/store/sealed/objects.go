package sealed

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"sluice/cluster/seal"
	"sluice/cluster/store"
)

// maxFailures is the number of failed requests at which a call for many objects gives up: 8. So one object that a store
// cannot read holds up no other, and a store that is down is not asked for each.
const maxFailures = 8

// Objects are the sealed objects in some stores. The methods do what those of store.Set do and return their errors, but
// take and give contents, and keep to the limits of the objects' kind.
type Objects struct {
	Stores store.Set
	Keys   seal.Keys
}

// Put writes an object, and returns when need stores have it. The caller may reuse content.
func (o Objects) Put(ctx context.Context, name string, content []byte, need int) error {
	k := findKind(name)
	if k.prefix == "" {
		return fmt.Errorf("the object %s is of no kind in the table of package sealed", name)
	}
	ctx, cancel := context.WithTimeout(ctx, k.move)
	defer cancel()
	return o.Stores.Put(ctx, name, k.seal(o.Keys, name, content), need)
}

// List returns the sorted names that have a prefix and come after a name. After an error it returns those of the
// stores that answered.
func (o Objects) List(ctx context.Context, prefix, after string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, findKind(prefix).list)
	defer cancel()
	return o.Stores.List(ctx, prefix, after)
}

// A refusal is the error of a reader that does not understand a content. Another version may.
type refusal struct{ error }

func (r refusal) Unwrap() []error { return []error{r.error, ErrUnopened} }

// Get passes the content of an object to take. If a copy does not open, or take returns an error, it tries that of the
// next store. If none is left, the error contains ErrUnopened.
func (o Objects) Get(ctx context.Context, name string, take func(content []byte) error) error {
	k := findKind(name)
	ctx, cancel := context.WithTimeout(ctx, k.move)
	defer cancel()
	return o.Stores.Get(ctx, name, func(object []byte) error {
		content, err := k.open(o.Keys, name, object)
		if err != nil {
			return err
		}
		if err := take(content); err != nil {
			return refusal{err}
		}
		return nil
	})
}

// Unopened has the sorted names of objects of which no store has a copy that could be opened and was taken.
type Unopened struct {
	Sealed  []string // a secret that is not listed may open them, or another version understand them
	Damaged []string // no secret can
}

// Count returns the number of objects.
func (u Unopened) Count() int { return len(u.Sealed) + len(u.Damaged) }

// Names returns the names of all objects.
func (u Unopened) Names() []string { return slices.Concat(u.Sealed, u.Damaged) }

// Fetch is Get for many objects of a kind. It calls take from several goroutines, with the index of each name.
//
// The error is the first failure of a store. If there was none, it is store.ErrNone if some objects have vanished; then
// all others were read.
func (o Objects) Fetch(ctx context.Context, names []string, take func(i int, content []byte) error) (u Unopened, _ error) {
	var mu sync.Mutex // guards u and vanished
	var vanished error
	failed := Each(ctx, names, func(ctx context.Context, i int) error {
		err := o.Get(ctx, names[i], func(content []byte) error { return take(i, content) })
		mu.Lock()
		defer mu.Unlock()
		switch {
		case errors.Is(err, store.ErrNone):
			vanished = err
		case isEverywhere(err, ErrDamaged):
			u.Damaged = append(u.Damaged, names[i])
		case isEverywhere(err, ErrUnopened):
			u.Sealed = append(u.Sealed, names[i])
		default:
			return err // a store that has failed may have a sound copy
		}
		return nil
	})
	slices.Sort(u.Sealed)
	slices.Sort(u.Damaged)
	return u, cmp.Or(failed, vanished)
}

// isEverywhere reports whether target is the reason of each store that err names.
func isEverywhere(err, target error) bool {
	return err != nil && !slices.ContainsFunc(store.Failed(err), func(f store.Failure) bool { return !errors.Is(f.Err, target) })
}

// Delete removes objects of a kind from all stores, in no order. After an error, any of them may still be there.
func (o Objects) Delete(ctx context.Context, names ...string) error {
	return Each(ctx, names, func(ctx context.Context, i int) error {
		k := findKind(names[i])
		ctx, cancel := context.WithTimeout(ctx, min(k.move, k.list))
		defer cancel()
		return o.Stores.Delete(ctx, names[i])
	})
}

// Each calls request with the index of each name, for as many at once as their kind allows. It returns the first error,
// and gives up after 8.
func Each(ctx context.Context, names []string, request func(ctx context.Context, i int) error) error {
	if len(names) == 0 {
		return nil
	}
	ctx, giveUp := context.WithCancel(ctx)
	defer giveUp()
	var failures atomic.Int64
	var first error // errgroup could report a request that giveUp has ended
	var running errgroup.Group
	running.SetLimit(findKind(names[0]).atOnce)
	for i := range names {
		running.Go(func() error {
			err := ctx.Err()
			if err == nil {
				err = request(ctx, i)
			}
			if err != nil {
				switch failures.Add(1) {
				case 1:
					first = err
				case maxFailures:
					giveUp()
				}
			}
			return nil
		})
	}
	_ = running.Wait() // none returns an error
	return first
}
