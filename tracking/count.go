package tracking

import (
	"cmp"
	"context"
	"slices"
	"time"
)

// The stores are counted for up to countTime, 2 s, and only if at most maxCounted objects have to be read: 100. That is
// a month of a small site's mail, of which a restart has left nothing in memory. Small groups count for less.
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

// addCounts adds the counts of an answer.
func (r *Result) addCounts(a *answer) {
	r.Shadowed += a.Shadowed
	for i, e := range Endings {
		r.Counts[e] += a.Counts[i]
		if a.Forecasts != nil {
			r.Forecasts[e] += a.Forecasts[i]
		}
	}
}

// count counts the matching outcomes in the stores, without the segments that pods have searched in memory. whole is
// false if some may be missing.
func (a *Archive) count(ctx context.Context, asked *matcher, searched []int64, c *Config) (_ *answer, whole bool) {
	a.prepare()
	ctx, cancel := context.WithTimeout(ctx, countTime)
	defer cancel()
	m := *asked
	m.since, m.before = max(m.since, c.oldest()), &position{} // nothing is older, so nothing is kept for a page
	s := &storeSearch{finder: finder{matcher: &m}, archive: a, series: m.series, config: c, now: c.Now(), loads: loadsAtOnce}
	select {
	case a.searches[s.series] <- struct{}{}:
		defer func() { <-a.searches[s.series] }()
	case <-ctx.Done():
		return &answer{}, false
	}
	objects, whole := s.listUncounted(ctx, searched)
	if weigh(objects) > maxCounted {
		return &answer{}, false
	}
	set, _ := a.answering(s.now)
	counted := map[position]bool{} // while objects are being merged, two have the same outcome
	for _, got := range s.load(ctx, set, objects, func(*object) bool { return true }) {
		if got.err != nil {
			whole = false
			continue
		}
		d := newDecoder(&got.segment)
		rest := got.filter(headerSize, got.serial, func(entry []byte) bool {
			isNew := d.time(entry) && d.head() && !counted[position{d.at, d.id}]
			counted[position{d.at, d.id}] = true
			return isNew
		})
		if s.find(ctx, &rest) != nil {
			return s.answer(), false
		}
	}
	return s.answer(), whole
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
