package stats

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"sluice/cluster/store/sealed"
)

// Any pod compacts, and none is the leader. Of two sums of a period that were made at once, all readers
// take the same, and the other is deleted. The one danger is to delete a batch that only the loser covers.
// So a pod deletes and writes only if the latest sums are the same as in its last round: by then each
// rival has finished or given up, and all later sums are made from these.
//
// The same rule leaves the work to one pod: the others find a new sum in each round, and then do not even
// list the batches. Rounds begin at random times, so that pods which start together are no rivals.
const (
	// compactEvery is the pause between a pod's rounds: 5 minutes.
	compactEvery = 5 * time.Minute
	// compactTime is how long a round may take: 2 minutes. It must be well below compactEvery.
	compactTime = 2 * time.Minute
	// maxBatches is the number of batches that one round adds up, and deletes: 5,000, those of 80 busy pods.
	maxBatches = 5000
	// KeptDays is how long the sums of days are kept: 93 days. Those of months are never deleted.
	KeptDays = 93
)

// A compactor remembers what its pod saw in the last round.
type compactor struct {
	*Counter
	seen    map[string]sumName // listing.latest
	batches map[string]int     // the highest number of each series
	follows bool               // another pod had written a sum
}

// compact does one round. It needs all stores, as any of them may have the latest sum.
func (c *compactor) compact(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, compactTime)
	defer cancel()
	if c.follows {
		r, err := c.beginRound(ctx, afterBatches)
		if err != nil {
			return err
		}
		if !maps.Equal(c.seen, r.latest) {
			c.seen = r.latest
			return cmp.Or(r.errs...)
		}
	}
	r, err := c.beginRound(ctx, "")
	if err != nil {
		return err
	}
	c.follows = !maps.Equal(c.seen, r.latest)
	if !c.follows {
		r.deleteReplaced(ctx)
		r.writeSums(ctx)
	}
	c.seen, c.batches = r.latest, map[string]int{}
	for _, b := range r.listing.batches {
		c.batches[b.series] = b.number
	}
	return cmp.Or(r.errs...)
}

// beginRound lists the names after one, and frees the memory of what the sums cover.
func (c *compactor) beginRound(ctx context.Context, after string) (*round, error) {
	copies := map[string]int{}
	for _, s := range c.config.Stores.Stores() {
		names, err := s.List(ctx, folder, after)
		if err != nil {
			return nil, fmt.Errorf("list store %s: %w", s.Name(), err)
		}
		for _, name := range names {
			copies[name]++
		}
	}
	r := &round{compactor: c, listing: parseListing(slices.Sorted(maps.Keys(copies))), copies: copies, covers: map[string]map[string]int{}}
	r.oldest = DayOf(c.config.Now().AddDate(0, 0, -KeptDays))
	r.readCovers(ctx)
	r.dropCovered()
	return r, nil
}

// A round is one call of compact.
type round struct {
	*compactor
	listing
	copies map[string]int            // by name: how many stores have it
	covers map[string]map[string]int // by period that has batches, listed or in memory; none if its sum cannot be read
	oldest string                    // the first day that is kept
	errs   []error
}

func (r *round) isExpired(period string) bool { return !isMonth(period) && period < r.oldest }

// isEverywhere reports whether all stores have the latest sum of a period, if there is one.
func (r *round) isEverywhere(period string) bool {
	return !slices.ContainsFunc(r.shards[r.latest[period]], func(name string) bool { return r.copies[name] < len(r.config.Stores.Stores()) })
}

func (r *round) readCovers(ctx context.Context) {
	periods := map[string]bool{}
	for _, b := range r.listing.batches {
		periods[b.day], periods[monthOf(b.day)] = true, true
	}
	r.mu.Lock()
	for day, s := range r.series {
		if len(s.batches) > 0 {
			periods[day], periods[monthOf(day)] = true, true
		}
	}
	r.mu.Unlock()
	for period := range periods {
		sum, ok := r.latest[period]
		if !ok {
			r.covers[period] = map[string]int{}
		} else if shards, err := r.fetch(ctx, sum.shard(0)); err != nil {
			r.errs = append(r.errs, err)
		} else {
			r.covers[period] = shards[sum.shard(0)].Covers
		}
	}
}

// covered returns the number up to which a series is in the sums of both its day and its month.
func (r *round) covered(day, series string) int {
	n := r.covers[monthOf(day)][series]
	if r.isExpired(day) {
		return n
	}
	return min(n, r.covers[day][series])
}

// dropCovered frees the memory of this pod's batches that readers find in sums.
func (r *round) dropCovered() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for day, s := range r.series {
		r.drop(s, r.covered(day, s.id))
	}
}

func (r *round) deleteReplaced(ctx context.Context) {
	var names []string
	for _, b := range r.listing.batches {
		if b.number <= r.covered(b.day, b.series) && r.isEverywhere(b.day) && r.isEverywhere(monthOf(b.day)) && len(names) < maxBatches {
			names = append(names, b.String())
		}
	}
	for sum, shards := range r.shards {
		if r.isExpired(sum.period) || r.latest[sum.period].replaces(sum) && r.isEverywhere(sum.period) {
			names = append(names, shards...)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, compactTime/2) // leaves time for writing
	defer cancel()
	r.errs = append(r.errs, r.objects.Delete(ctx, names...))
	maps.DeleteFunc(r.latest, func(period string, _ sumName) bool { return r.isExpired(period) })
}

// writeSums writes a sum for each period that has new batches, or whose sum is missing in a store.
func (r *round) writeSums(ctx context.Context) {
	news := map[string][]batchName{}
	for period := range r.latest {
		if !r.isEverywhere(period) {
			news[period] = nil
		}
	}
	var names []string
	for _, b := range r.listing.batches {
		isNew := false
		for _, period := range []string{b.day, monthOf(b.day)} {
			if covers, ok := r.covers[period]; ok && b.number > covers[b.series] && !r.isExpired(period) {
				news[period], isNew = append(news[period], b), true
			}
		}
		if isNew {
			names = append(names, b.String())
			if len(names) == maxBatches {
				break
			}
		}
	}
	objects, err := r.fetch(ctx, names...)
	r.errs = append(r.errs, err)
	for period, batches := range news {
		if err := r.writeSum(ctx, period, batches, objects); err != nil {
			r.errs = append(r.errs, err)
		}
	}
}

// writeSum adds batches to the latest sum of a period, and writes the result to all stores.
func (r *round) writeSum(ctx context.Context, period string, batches []batchName, objects map[string]*object) error {
	old, t := r.latest[period], Table{}
	head := header{Began: r.began.Unix(), Covers: map[string]int{}}
	add := func(o *object) error {
		head.Began, head.Lost = min(head.Began, o.Began), head.Lost || o.Lost
		maps.Copy(head.Covers, o.Covers)
		return t.addPacked(o.rows, everyRow)
	}
	shards, err := r.fetch(ctx, old.shardsFor(everyRow)...)
	if err != nil {
		return err
	}
	var errs []error
	for _, o := range shards {
		errs = append(errs, add(o))
	}
	changed, stuck := !r.isEverywhere(period), map[string]bool{}
	for _, b := range batches {
		o, gap := objects[b.String()], b.number != head.Covers[b.series]+1
		// A list can miss a batch that is being written. One that is missing a round later is lost.
		stuck[b.series] = stuck[b.series] || o == nil || gap && b.number > r.compactor.batches[b.series]
		if stuck[b.series] {
			continue
		}
		errs = append(errs, add(o))
		head.Covers[b.series], head.Lost, changed = b.number, head.Lost || gap, true
	}
	if err := cmp.Or(errs...); err != nil || !changed {
		return err
	}
	sum := sumName{period, old.generation + 1, newID(), len(t)/shardRows + 1}
	parts := make([]Table, sum.shards)
	for i := range parts {
		parts[i] = Table{}
	}
	for name, row := range t {
		if isMonth(period) {
			maps.DeleteFunc(row.Rules, func(rule string, _ Stops) bool { return IsFiltering(rule) })
		}
		parts[sum.shardOf(name)][name] = row
	}
	names := sum.shardsFor(everyRow)
	if err := sealed.Each(ctx, names, func(ctx context.Context, i int) error {
		shard := object{head, parts[i].pack()}
		return r.objects.Put(ctx, names[i], shard.encode(), len(r.config.Stores.Stores()))
	}); err != nil {
		return fmt.Errorf("write the sum of %s: %w", period, err)
	}
	r.latest[period] = sum
	return nil
}
