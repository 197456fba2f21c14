package tracking

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"sluice/cluster/store"
	"sluice/cluster/store/sealed"
	"sluice/internal/pace"
)

const (
	// listTime is how long a search waits for the names of one day: 2 s, enough for some thousand.
	listTime = 2 * time.Second
	// A listing is reused for recentListing, 2 s, if pods may still add to its day. Otherwise it is
	// reused for olderListing, 30 s.
	recentListing = 2 * time.Second
	olderListing  = 30 * time.Second
	// restTime is how long searches do without a store that has failed to list: 10 s. So a store that
	// hangs delays few of them.
	restTime = 10 * time.Second
)

// A listing has the objects that a search of one folder has to read.
type listing struct {
	at      time.Time
	objects []object
	silent  []string // stores whose objects may be missing
}

// answering returns the stores that searches should ask, and the names of the others.
func (a *Archive) answering(now time.Time) (_ sealed.Objects, silent []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	var stores []store.Store
	for _, s := range a.Stores {
		if at, failed := a.failed[s.Name()]; failed && isWithin(at, now, restTime) {
			silent = append(silent, s.Name())
		} else {
			stores = append(stores, s)
		}
	}
	return a.objectsIn(stores...), silent
}

// isWithin reports whether less than d has passed since then. It is false if the clock was set back.
func isWithin(then, now time.Time, d time.Duration) bool {
	return !now.Before(then) && now.Sub(then) < d
}

// list returns the listing of a folder, a recent one if there is any. The error is that of ctx.
func (a *Archive) list(ctx context.Context, f folder, now time.Time) (listing, error) {
	life := olderListing
	if f.day >= dayOf(now.Add(-time.Hour).UnixMilli()) {
		life = recentListing
	}
	a.mu.Lock()
	l, known := a.listings[f]
	a.mu.Unlock()
	if known && isWithin(l.at, now, life) {
		return l, nil
	}
	set, resting := a.answering(now)
	objects, failed := listFolder(ctx, set, f)
	if err := ctx.Err(); err != nil {
		return listing{}, err
	}
	l = listing{at: now, objects: objects, silent: append(resting, failed...)}
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, name := range failed {
		a.failed[name] = now
	}
	if len(l.silent) == 0 {
		maps.DeleteFunc(a.listings, func(_ folder, l listing) bool { return !isWithin(l.at, now, olderListing) })
		a.listings[f] = l
	}
	return l, nil
}

// findBeginning returns when the history begins that a search has read to its end: with the memory of a pod, or with the
// first stored outcome. In doubt it returns where the search began. The listings are those that the search has just used.
func (a *Archive) findBeginning(ctx context.Context, m *matcher, pods []Pod, now time.Time) int64 {
	first := min(m.until, now.UnixMilli())
	for _, p := range pods {
		first = min(first, p.Since.UnixMilli())
	}
	for day := dayOf(m.since); day <= min(dayOf(first)+1, dayOf(now.UnixMilli())); day++ { // a segment is in the folder of its last outcome
		l, err := a.list(ctx, folder{m.series, day}, now)
		if err != nil || len(l.silent) > 0 {
			return m.since
		}
		for _, o := range l.objects {
			first = min(first, o.first)
		}
	}
	return first
}

// dropListing makes the next search list a folder again.
func (a *Archive) dropListing(f folder) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.listings, f)
}

// listFolder returns the objects that have the outcomes of a folder, and the stores that failed. For
// held mail these include objects of version 1 that no pod has indexed yet.
func listFolder(ctx context.Context, set sealed.Objects, f folder) (needed []object, failed []string) {
	ctx, cancel := context.WithTimeout(ctx, pace.Limit(listTime))
	defer cancel()
	all, old, errs := listWithOld(ctx, set, f)
	for _, failure := range slices.Concat(store.Failed(errs[0]), store.Failed(errs[1])) {
		failed = append(failed, failure.Store)
	}
	needed, _ = splitReplaced(all)
	return append(needed, old...), failed
}

// listWithOld returns the objects in a folder. If that is of held mail, old has the objects of version 1
// for the same day that are not indexed.
func listWithOld(ctx context.Context, set sealed.Objects, f folder) (all, old []object, errs [2]error) {
	var listing sync.WaitGroup
	if prefix := (folder{allMail, f.day}).prefix(); f.series == heldMail {
		listing.Go(func() {
			var names []string
			names, errs[1] = set.List(ctx, prefix, prefix+afterClasses)
			old = parseObjects(names)
		})
	}
	var names []string
	names, errs[0] = set.List(ctx, f.prefix(), "")
	all = parseObjects(names)
	listing.Wait()
	indexed := map[int64]bool{}
	for _, o := range all {
		indexed[o.serial] = indexed[o.serial] || o.class == classIndexed
	}
	return all, slices.DeleteFunc(old, func(o object) bool { return indexed[o.serial] }), errs
}

// failedStores returns the names of the stores that an error of set is about: all, if it names none.
func failedStores(set store.Set, err error) (names []string) {
	for _, f := range store.Failed(err) {
		names = append(names, f.Store)
	}
	if errors.Is(err, store.ErrNone) || len(names) == 0 {
		return namesOf(set.Stores())
	}
	return names
}

func namesOf(stores []store.Store) (names []string) {
	for _, s := range stores {
		names = append(names, s.Name())
	}
	return names
}
