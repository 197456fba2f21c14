package vault

import (
	"context"
	"iter"
	"strings"
	"time"
)

const (
	// lateWrites is how long after its time an entry may first show in lists: 5 minutes, for slow stores, lists that lag
	// and the clocks of other pods. What is later still is left to WatchHeld.
	lateWrites = 5 * time.Minute
	// firstArrivals is how many names are asked of the timeline at first: 16.
	firstArrivals = 16
)

// Arrivals yields the held entries that a list may have lacked at a time, and some older ones, without their cards. Where
// the timeline serves, their marks are not known, and they may no longer exist. An error ends it.
func (v *Vault) Arrivals(ctx context.Context, since time.Time) iter.Seq2[Entry, error] {
	since = since.Add(-lateWrites)
	// A large message that ends after midnight is dated to the last second of the day before.
	midnight := since.Add(-maxWriting).Truncate(oneDay).Add(oneDay)
	if begins, ok := v.findTimeline(); !ok || begins.After(since.Add(-maxWriting)) {
		return v.Walk(ctx, Query{Shelf: Held, Scope: OfAll(), Since: since.Add(-maxWriting)})
	}
	return func(yield func(Entry, error) bool) {
		l, ring, now := &lister{vault: v, first: firstArrivals}, v.ring.Load(), v.now()
		for end := midnight; !end.Add(-oneDay).After(v.latest()); end = end.Add(oneDay) {
			last := end.Add(-time.Second)
			for n, err := range l.scanTimeline(ctx, formatDay(last), "") {
				if err != nil {
					yield(Entry{}, err)
					return
				}
				if n.time.Before(since) && n.time.Before(last) {
					break
				}
				if !yield((&group{name: n}).describe(ring, now), nil) {
					return
				}
			}
		}
	}
}

// WatchHeld has each further survey of Run pass all held entries to f, without their cards. That finds those that
// Arrivals cannot, such as entries from a backup, within a day and with no further request. f must not keep the slice.
func (v *Vault) WatchHeld(f func([]Entry)) { v.watcher.Store(&f) }

// WalkBox yields the held entries with an Entry.Box from a time to the end of its day, as Walk does, but mostly with
// one request. If their key is missing, it yields ErrKeyMissing, and asks no store.
func (v *Vault) WalkBox(ctx context.Context, box string, since time.Time) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		f := v.newFilter(Query{Shelf: Held, Scope: OfBox(box), Since: since})
		if f.ring.find(box[:min(len(box), keyIDSize)]) == nil {
			yield(Entry{}, ErrKeyMissing)
			return
		}
		prefix := Held.dayPrefix(formatDay(since)) + strings.Join(f.prefixes, "")
		for g, err := range v.newLister().scanGroups(ctx, prefix, prefix+since.UTC().Format("150405"), nil) {
			if err != nil {
				yield(Entry{}, err)
				return
			}
			if e, ok := f.admit(&g); ok && !yield(e, nil) {
				return
			}
		}
	}
}
