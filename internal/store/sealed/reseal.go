package sealed

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"sluice/store"
	"sluice/store/seal"
)

// resealed has the objects that outlast a change of the secret, the most important first, each with the purpose for which
// it is sealed. An empty one stands for the object's name. These are released formats, which never change.
var resealed = []struct{ prefix, purpose string }{
	{"checkpoint/", "settings"},
	{"state/", "settings"},
	{"registers/1/", "kept"},
	{"certificates/1/", "certificates"},
	{"tables/1/", "kept"},
	{"counts/", ""},
	{"told/1/", "told"},
	{"learned/1/", "learned examples"},
	{"held/", "tracking"},
	{"tracking/", "tracking"},
}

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
	for _, kind := range resealed {
		names, err := List(ctx, r.Store, kind.prefix, "", listAllTime)
		if err != nil {
			return int(count.Load()), err
		}
		work, untilError := errgroup.WithContext(ctx)
		work.SetLimit(atOnce)
		ended := make([]bool, len(names))
		for i, name := range names {
			if r.done[name] || untilError.Err() != nil {
				continue
			}
			work.Go(func() error {
				err := r.resealObject(untilError, name, cmp.Or(kind.purpose, name), &count)
				ended[i] = err == nil
				return err
			})
		}
		err = cmp.Or(work.Wait(), ctx.Err())
		for i, name := range names {
			r.done[name] = r.done[name] || ended[i]
		}
		if err != nil {
			return int(count.Load()), err
		}
	}
	return int(count.Load()), nil
}

func (r *Resealer) resealObject(ctx context.Context, name, purpose string, count *atomic.Int64) error {
	ctx, cancel := context.WithTimeout(ctx, readTime)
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
