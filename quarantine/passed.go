package quarantine

import (
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"sluice/quarantine/vault"
)

// Sure spam alone causes no digest, and is counted by the next one. Mail at its sender is found again for that anyway. But
// each round would read the cards in the vault anew, for weeks. So these entries are passed over: the logbook gets another
// key for each, which takes it out of the backlog, and one for the mailbox and the day, by which the next digest finds it.

func keyOfPassed(id string) uint64 { return keyOf("passed", id) }

func keyOfPassedDay(mailbox string, at time.Time) uint64 {
	return keyOf(mailbox, "passed "+at.UTC().Format(time.DateOnly))
}

// hasRows reports whether a digest has more than sure spam, and so is sent.
func (g *digest) hasRows() bool {
	return slices.ContainsFunc(g.held, func(h Held) bool { return !g.plan.onlyCounts(&h) })
}

// listPassed returns the keys that pass over a digest's entries.
func (g *digest) listPassed() (keys []uint64) {
	for i := range g.held {
		if h := &g.held[i]; h.entry != nil {
			keys = append(keys, keyOfPassed(h.ID), keyOfPassedDay(g.mailbox, h.Time))
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// addPassed adds the entries that were passed over to the digests that will be sent. Those that a store fails to
// return are left for the next digest.
func (r *round) addPassed(ctx context.Context, all []*digest) {
	if r.Vault == nil {
		return
	}
	since := r.findPassedDays(all)
	if len(since) == 0 {
		return
	}
	entries, known := make([][]vault.Entry, len(all)), map[uint64]bool{}
	inParallel(since, func(i int) {
		for e, err := range r.withVault(ctx, all[i].mailbox, since[i], all[i].due).stored {
			if err != nil {
				return
			}
			entries[i] = append(entries[i], e)
		}
	})
	for _, some := range entries {
		for _, e := range some {
			known[keyOfEntry(e.ID)], known[keyOfPassed(e.ID)] = false, false
		}
	}
	r.logbook.mark(known)
	inParallel(since, func(i int) {
		g, found := all[i], new(look)
		r.lookInVault(ctx, &search{wants: r.of(g.mailbox).wants, stored: func(yield func(vault.Entry, error) bool) {
			for _, e := range entries[i] {
				if known[keyOfPassed(e.ID)] && !known[keyOfEntry(e.ID)] && !yield(e, nil) {
					return
				}
			}
		}}, found)
		g.held = append(g.held, slices.DeleteFunc(found.held, func(h Held) bool { return h.State != Waiting || g.plan.hides(h) })...)
		slices.SortFunc(g.held, func(a, b Held) int { return a.position().compare(b.position()) })
	})
}

// findPassedDays returns from when on the digests that will be sent may lack entries, by their places. Most lack none.
func (r *round) findPassedDays(all []*digest) map[int]time.Time {
	oldest, days, since := r.oldestStored(r.now), map[uint64]bool{}, map[int]time.Time{}
	eachDay := func(do func(i int, day time.Time, key uint64)) {
		for i, g := range all {
			if !g.hasRows() {
				continue
			}
			for day := g.due.Truncate(oneDay); day.Add(oneDay).After(oldest); day = day.Add(-oneDay) {
				do(i, day, keyOfPassedDay(g.mailbox, day))
			}
		}
	}
	eachDay(func(_ int, _ time.Time, key uint64) { days[key] = false })
	r.logbook.mark(days)
	eachDay(func(i int, day time.Time, key uint64) {
		if days[key] {
			since[i] = later(day, oldest)
		}
	})
	return since
}

func inParallel(places map[int]time.Time, do func(i int)) {
	var running errgroup.Group
	running.SetLimit(readersAtOnce)
	for i := range places {
		running.Go(func() error { do(i); return nil })
	}
	_ = running.Wait() // none returns an error
}
