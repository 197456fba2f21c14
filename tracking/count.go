package tracking

import (
	"cmp"
	"context"
	"slices"
	"time"

	"sluice/internal/pace"
)

// The stores are counted for up to countTime, 2 s, and only if at most maxCounted objects have to be read: 100. That is
// a month of a small site's mail, of which a restart has left nothing in memory. Small groups count for less.
// With Query.Depth, the newest loadsAtOnce are counted if there are more.
const (
	countTime  = 2 * time.Second
	maxCounted = 100
)

func weigh(objects []object) (sum float64) {
	for i := range objects {
		sum += objects[i].weight()
	}
	return sum
}

func (r *Result) beginCounts() {
	r.Counts, r.Forecasts, r.Shown = map[Ending]int{}, map[Ending]int{}, map[Ending]int{}
}

// limitCounts notes that the counts lack mail before a time, unless that is zero.
func (r *Result) limitCounts(since time.Time) {
	if since.After(r.CountedSince) {
		r.CountedSince, r.Uncounted = since, true
	}
}

// addCounts adds the counts of an answer.
func (r *Result) addCounts(a *answer) {
	r.Shadowed += a.Shadowed
	for i, e := range Endings {
		r.Counts[e] += a.Counts[i]
		r.Forecasts[e] += a.Forecasts[i]
	}
	r.addShown(a)
	if a.CountedSince != 0 {
		r.limitCounts(time.UnixMilli(a.CountedSince))
	}
}

// addShown adds to Shown. That follows from the counts: all delivered mail has a forecast, and any further forecast is
// of marked mail.
func (r *Result) addShown(a *answer) {
	for i, e := range Endings {
		r.Shown[e] += a.Forecasts[i]
		r.Shown[Marked] -= a.Forecasts[i]
		if e == Delivered {
			e = Marked
		}
		r.Shown[e] += a.Counts[i]
	}
	r.Shown[Delivered] -= a.Forwarded
}

// count counts the matching outcomes in the stores from a time on, without the segments that pods have searched in
// memory. whole is false if some may be missing.
func (a *Archive) count(ctx context.Context, asked *matcher, since time.Time, searched []int64, c *Config) (_ *answer, whole bool) {
	a.prepare()
	ctx, cancel := context.WithTimeout(ctx, pace.Limit(countTime))
	defer cancel()
	m := *asked
	m.since, m.before = max(m.since, c.oldest(), since.UnixMilli()), &position{} // nothing is older, so nothing is kept for a page
	s := &storeSearch{finder: newFinder(&m), archive: a, series: m.series, config: c, now: c.Now(), loads: loadsAtOnce}
	select {
	case a.searches[s.series] <- struct{}{}:
		defer func() { <-a.searches[s.series] }()
	case <-ctx.Done():
		return &answer{}, false
	}
	objects, whole := s.listUncounted(ctx, searched)
	var end int64
	if weigh(objects) > maxCounted {
		if m.depth == 0 {
			return &answer{}, false
		}
		objects, end = objects[:loadsAtOnce], objects[loadsAtOnce].last+1
	}
	whole = s.countObjects(ctx, objects) && whole
	counted := s.answer()
	counted.CountedSince = max(counted.CountedSince, end)
	return counted, whole
}

// countObjects counts objects in their order, until it reaches Query.Depth. It reports whether it could read them.
func (s *storeSearch) countObjects(ctx context.Context, objects []object) (whole bool) {
	set, _ := s.archive.answering(s.now)
	s.seen = map[position]bool{} // while objects are being merged, two have the same outcome
	whole = true
	for o, got := range s.load(ctx, set, objects, func(*object) bool { return true }) {
		if !s.needs(o.first, o.last) {
			break
		}
		whole = got.err == nil && s.find(ctx, &got.segment) == nil && whole
		if ctx.Err() != nil {
			return false
		}
	}
	return whole
}

// listUncounted returns the objects of the search's period whose segments no pod has searched, the newest first. It
// stops when it has more than maxCounted. whole is false if a store has not listed them.
func (s *storeSearch) listUncounted(ctx context.Context, searched []int64) (all []object, whole bool) {
	inMemory := map[int64]bool{}
	for _, serial := range searched {
		inMemory[familyOf(serial)] = true
	}
	// A segment is in the folder of its last outcome, which may be of the next day.
	top := min(dayOf(s.until)+1, dayOf(s.now.Add(time.Hour).UnixMilli()))
	for ; top >= dayOf(s.since) && weigh(all) <= maxCounted; top -= daysAtOnce {
		listed, err := s.listDays(ctx, max(top-daysAtOnce+1, dayOf(s.since)), top)
		if err != nil {
			return nil, false
		}
		all = append(all, slices.DeleteFunc(listed, func(o object) bool {
			return o.first >= s.until || o.last < s.since || inMemory[familyOf(o.serial)] || !s.mayBeIn(&o)
		})...)
	}
	slices.SortFunc(all, func(a, b object) int { return cmp.Compare(b.last, a.last) })
	return all, len(s.silent) == 0
}
