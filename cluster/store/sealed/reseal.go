package sealed

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"sluice/cluster/seal"
	"sluice/cluster/store"
)

// listAllTime bounds a list, which may be of all days of the history: 5 minutes.
const listAllTime = 5 * time.Minute

// A Resealer seals the objects of a store anew with the first secret, so that the others are no longer needed and no
// longer open anything. Name and content stay. An object that is deleted meanwhile may come back, which its owner
// cannot tell from a deletion that has failed.
type Resealer struct {
	Store      store.Store
	First, All seal.Keys

	done map[string]bool // objects that need not be read again
}

// Reseal goes over all objects that it has not dealt with before, and returns how many it has written. It leaves those
// alone that no secret opens.
func (r *Resealer) Reseal(ctx context.Context) (int, error) {
	if r.done == nil {
		r.done = map[string]bool{}
	}
	var count atomic.Int64
	for _, k := range kinds {
		listing, cancel := context.WithTimeout(ctx, listAllTime)
		names, err := r.Store.List(listing, k.prefix, "")
		cancel()
		if err != nil {
			return int(count.Load()), err
		}
		names = slices.DeleteFunc(names, func(name string) bool { return r.done[name] })
		ended := make([]bool, len(names))
		err = Each(ctx, names, func(ctx context.Context, i int) error {
			err := r.resealObject(ctx, names[i], &count)
			ended[i] = err == nil
			return err
		})
		for i, name := range names {
			r.done[name] = ended[i]
		}
		if err != nil {
			return int(count.Load()), err
		}
	}
	return int(count.Load()), nil
}

func (r *Resealer) resealObject(ctx context.Context, name string, count *atomic.Int64) error {
	k := findKind(name)
	purpose, _ := k.frame(name)
	ctx, cancel := context.WithTimeout(ctx, 2*k.move) // to read and to write
	defer cancel()
	object, err := r.Store.Get(ctx, name)
	if errors.Is(err, store.ErrNone) {
		return nil
	} else if err != nil {
		return err
	}
	if _, isFirst := r.First.Open(purpose, object); isFirst {
		return nil
	}
	plain, ok := r.All.Open(purpose, object)
	if !ok {
		return nil
	}
	if err := r.Store.Put(ctx, name, r.First.Seal(purpose, plain)); err != nil {
		return err
	}
	count.Add(1)
	return nil
}
