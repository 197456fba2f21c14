package tracking

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/cluster/store/sealed"
)

// An Archive puts outcomes into stores within seconds, and searches there for those that no pod has
// in memory. Any pod can read, merge and delete all objects; object.go describes their names.
type Archive struct {
	Stores []store.Store
	Keys   seal.Keys // seal the segments
	Log    *slog.Logger
	// Edits has the recent erasures. Whoever else rewrites these objects must do so through it.
	Edits sealed.Edits

	once     sync.Once
	searches [len(allSeries)]chan struct{} // has a value for each search in progress
	held     heldCache

	mu       sync.Mutex // guards the rest
	listings map[folder]listing
	failed   map[string]time.Time // by store: when it last failed to list
}

// objects returns the objects in all stores.
func (a *Archive) objects() sealed.Objects { return a.objectsIn(a.Stores...) }

func (a *Archive) objectsIn(stores ...store.Store) sealed.Objects {
	guarded := make([]store.Store, len(stores))
	for i, s := range stores {
		guarded[i] = a.Edits.Guard(s, a.Keys)
	}
	return sealed.Objects{Stores: store.NewSet(guarded...), Keys: a.Keys}
}

// getSegment reads a segment from the first store that has it undamaged.
func getSegment(ctx context.Context, from sealed.Objects, name string) (s segment, err error) {
	err = from.Get(ctx, name, func(content []byte) (err error) {
		s, err = openHeader(content) // the seal vouches for the entries
		return err
	})
	return s, err
}

// isDamaged reports whether an error is about an object's content, so that it will come again.
func isDamaged(err error) bool {
	return errors.Is(err, sealed.ErrUnopened) || errors.Is(err, errSegment)
}

// warn logs a failure, unless it is only that ctx has ended.
func (a *Archive) warn(ctx context.Context, message string, err error, more ...any) {
	if err != nil && ctx.Err() == nil {
		a.log().Warn(message, append(more, "reason", err)...)
	}
}

func (a *Archive) log() *slog.Logger { return cmp.Or(a.Log, slog.Default()) }
