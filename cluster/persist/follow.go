package persist

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"sluice/cluster/store"
	"sluice/cluster/store/sealed"
)

// Each object has some records. They may be read in any order, several times, and from any store.
//
//	registers/1/TIME-RANDOM             what one Save or flush has written
//	registers/1/TIME-RANDOM.copy0000 …  all records of that time, in pieces

const (
	// unopenedEvery is how often an object that could not be opened is read again: every 5 minutes.
	unopenedEvery = 5 * time.Minute
	// mostListings is how often a store is listed in a row if objects vanish before they are read: 3.
	mostListings = 3
)

// A follower reads and compacts one store.
type follower struct {
	registers *Registers
	store     store.Store
	stored    sealed.Objects           // in store
	read      atomic.Bool              // the store has been read since the start
	unopened  atomic.Pointer[[]string] // names of objects

	// Only rounds and compact use these.
	current bool     // the last reading has succeeded
	names   []string // of the objects that it found, sorted
	objects map[string]*object
}

// An object is what a follower remembers of one that it has read.
type object struct {
	has    []version
	failed time.Time // when it could not be opened; zero: it could
}

// A version identifies a record.
type version struct {
	id
	stamp int64
}

// keepUp merges the records of all objects that are new to this pod.
func (f *follower) keepUp(ctx context.Context) {
	err := store.ErrNone
	for i := 0; i < mostListings && errors.Is(err, store.ErrNone); i++ { // another pod compacts
		err = f.readNew(ctx)
	}
	f.current = err == nil
	if !f.current {
		return
	}
	f.read.Store(true)
	unopened := slices.DeleteFunc(slices.Clone(f.names), func(name string) bool { return f.objects[name].failed.IsZero() })
	if before := f.unopened.Swap(&unopened); len(unopened) > 0 && (before == nil || len(*before) < len(unopened)) {
		f.registers.config.Log.Warn("objects with reports or lists cannot be opened", "store", f.store.Name(),
			"objects", len(unopened), "first", unopened[0], "reason", sealed.ErrUnopened.Error())
	}
}

func (f *follower) readNew(ctx context.Context) error {
	names, err := f.stored.List(ctx, registersPrefix, "")
	if err != nil {
		return err
	}
	names = slices.DeleteFunc(names, func(name string) bool { _, ours := sealed.TimeOf(registersPrefix, name); return !ours })
	f.names = f.dropUnsaved(ctx, names)
	maps.DeleteFunc(f.objects, func(name string, _ *object) bool {
		_, there := slices.BinarySearch(f.names, name)
		return !there
	})
	unread := slices.DeleteFunc(slices.Clone(f.names), func(name string) bool {
		o := f.objects[name]
		return o != nil && (o.failed.IsZero() || time.Since(o.failed) < unopenedEvery)
	})
	found := make([]*object, len(unread))
	missed, err := f.stored.Fetch(ctx, unread, func(i int, content []byte) (err error) {
		found[i], err = f.merge(content)
		return err
	})
	for i, o := range found {
		if o != nil {
			f.objects[unread[i]] = o
		}
	}
	for _, name := range missed.Names() {
		f.objects[name] = &object{failed: time.Now()}
	}
	return err
}

// dropUnsaved deletes the objects that Save has reported as not saved, and returns the other names.
func (f *follower) dropUnsaved(ctx context.Context, names []string) []string {
	f.registers.mu.Lock()
	unsaved := maps.Clone(f.registers.unsaved)
	f.registers.mu.Unlock()
	return slices.DeleteFunc(names, func(name string) bool {
		if unsaved[name] {
			_ = f.stored.Delete(ctx, name) // the next round tries again
		}
		return unsaved[name]
	})
}

// merge merges the records of an object, unless they are malformed.
func (f *follower) merge(content []byte) (*object, error) {
	records, err := parseRecords(content)
	if err != nil {
		return nil, err
	}
	f.registers.merge(records)
	o := &object{has: make([]version, len(records))}
	for i, r := range records {
		o.has[i] = version{r.id, r.stamp}
	}
	return o, nil
}
