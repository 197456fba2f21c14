package tracking

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"math"
	"slices"
	"sync"
	"time"

	"sluice/cluster/store"
	"sluice/cluster/store/sealed"
	"sluice/cluster/store/storemark"
	"sluice/internal/pace"
	"sluice/mail/sessionid"
)

const (
	// archiveTime is how long one search reads from stores at most: 4 s. After answerTime, 1.2 s, it
	// begins no further requests if it has found something, or has searched the last 24 hours.
	archiveTime = 4 * time.Second
	answerTime  = 1200 * time.Millisecond
	// maxSearches is the number of searches that read from one series at once: 4. Others wait.
	maxSearches = 4
	// A search reads loadsAtOnce segments in parallel: 16, in 32 MiB at most. It reads only fewLoads, 4,
	// if any mail will fill its page, or if other searches are in progress.
	loadsAtOnce = 16
	fewLoads    = 4
	// A search lists firstDays in parallel, 2, and then daysAtOnce, 16.
	firstDays  = 2
	daysAtOnce = 16
	// sessionPause is the longest time between two outcomes of a session that a search by id expects: 30
	// minutes. If it finds nothing that way, it searches all days.
	sessionPause = 30 * time.Minute
)

// A storeSearch is one search in the stores, the newest day first.
type storeSearch struct {
	finder
	archive *Archive
	series  series
	config  *Config
	began   time.Time      // when the search began, by Config.Now
	now     time.Time      // the same by the latest clock
	loads   int            // in parallel
	skip    map[int64]bool // families of segments that pods have searched in memory
	hasMail bool           // pods have found something
	mayStop bool           // answerTime applies

	read     map[string]bool // names of objects
	vanished map[string]bool // names that were listed, but that no store had
	silent   []string        // stores; may repeat
	stuck    bool            // time ran out before the first object was read
}

// search adds matching outcomes from the stores to a page. It skips the segments that pods have
// searched in memory. It returns the stores that failed, and whether time ran out: then the page
// ends where the search got to.
func (a *Archive) search(ctx context.Context, m *matcher, found *page, searched []int64, c *Config) (silent []Pod, unfinished bool) {
	if len(m.ids) > 0 && !slices.ContainsFunc(m.ids, func(i id) bool { return i.serial == 0 || !found.has(i, 0) }) {
		return nil, false // a transaction has only one outcome
	}
	a.prepare()
	ctx, cancel := context.WithTimeout(ctx, pace.Limit(archiveTime))
	defer cancel()
	s := &storeSearch{
		finder: newFinder(m), archive: a, series: m.series, config: c, began: c.Now(), loads: loadsAtOnce, hasMail: len(found.mail) > 0,
		skip: map[int64]bool{}, read: map[string]bool{}, vanished: map[string]bool{},
	}
	s.now = s.began
	for _, one := range a.Stores {
		s.now = storemark.FindLatest(one, s.now) // while the clock is in doubt, outcomes are dated later than they expire by
	}
	select {
	case a.searches[s.series] <- struct{}{}:
		defer func() { <-a.searches[s.series] }()
	case <-ctx.Done():
		return podsOf(namesOf(a.Stores)), false
	}
	if m.broad && m.all && m.ending == "" && len(m.verdicts) == 0 && !m.hold && !m.asksForecast() || len(a.searches[s.series]) > maxSearches/2 {
		s.loads = fewLoads
	}
	for _, serial := range searched {
		s.skip[familyOf(serial)] = true
	}
	m.since = max(m.since, c.oldest())
	since, until := m.since, min(m.until, s.now.UnixMilli()+1)
	if m.before != nil {
		until = min(until, m.before.at+1)
	}
	if found.floor != nil {
		since = max(since, found.floor.at)
	}
	var cut int64
	hinted := 0
	// Several ids with both times are a filter like any other. Some may be of other owners, whom no hint finds.
	if isFilter := len(m.ids) > 1 && m.since > c.oldest() && m.until != math.MaxInt64; m.before == nil && !isFilter {
		hinted = s.readSessions(ctx, found, since, until)
	}
	if hinted == 0 || hinted < len(m.ids) {
		s.mayStop = true
		cut = min(s.readBetween(ctx, since, until), until)
	}
	_ = found.add(s.answer()) // only answers of other pods can be damaged
	switch {
	case cut == 0:
		return podsOf(s.silent), false
	case s.stuck, m.before != nil && cut+1 >= until: // the next page would get no further
		return podsOf(namesOf(a.Stores)), false
	case hinted > 0: // to end the page at cut would hide the mail that was found
		return podsOf(namesOf(a.Stores)), false
	}
	found.raise(position{at: cut})
	found.cut()
	return podsOf(s.silent), found.floor.at == cut
}

// prepare makes the maps and channels of an Archive at its first search.
func (a *Archive) prepare() {
	a.once.Do(func() {
		for i := range a.searches {
			a.searches[i] = make(chan struct{}, maxSearches)
		}
		a.mu.Lock()
		defer a.mu.Unlock()
		a.listings, a.failed = map[folder]listing{}, map[string]time.Time{}
	})
}

// readSessions reads what was stored at the times that the query's ids name, and returns the number of
// ids that it has found.
func (s *storeSearch) readSessions(ctx context.Context, found *page, since, until int64) (ids int) {
	pause := sessionPause.Milliseconds()
	for _, i := range s.ids {
		seen := i.serial > 0 && found.has(i, 0)
		for began := range sessionid.Times(i.session, time.UnixMilli(since-pause), time.UnixMilli(until)) {
			for from := began.UnixMilli(); !seen || i.serial == 0; from += pause {
				if s.readBetween(ctx, max(from, since), min(from+pause, until)) != 0 {
					return ids
				}
				if !s.has(i, from) && !found.has(i, from) {
					break
				}
				seen = true
			}
		}
		if seen {
			ids++
		}
	}
	return ids
}

// readBetween searches the objects that have outcomes between two times, the newest first. If time
// runs out, it returns the time from which on all is searched, otherwise 0.
func (s *storeSearch) readBetween(ctx context.Context, since, until int64) (cut int64) {
	// A segment is in the folder of its last outcome, which may be of the next day.
	top := min(dayOf(until)+1, dayOf(s.now.Add(time.Hour).UnixMilli()))
	days := top - dayOf(until) + firstDays
	for since < until && top >= dayOf(since) && s.onPage(since, startOfDay(top+1)-1) {
		if s.isTimeToAnswer(startOfDay(top+1), until) {
			return startOfDay(top + 1)
		}
		var wanted []object
		low := top + 1
		for ; low > dayOf(since) && len(wanted) < s.loads; days = daysAtOnce {
			next := max(low-days, dayOf(since))
			listed, err := s.listDays(ctx, next, low-1)
			if err != nil {
				return startOfDay(top + 1)
			}
			low, wanted = next, append(wanted, slices.DeleteFunc(listed, func(o object) bool {
				return o.first >= until || o.last < since || s.skip[familyOf(o.serial)] || s.read[o.name] || !s.mayBeIn(&o)
			})...)
		}
		slices.SortFunc(wanted, func(a, b object) int { return cmp.Compare(b.last, a.last) })
		switch unread, moved := s.readObjects(ctx, wanted, until); {
		case moved: // list these days again
		case unread != nil:
			return max(unread.last+1, startOfDay(low))
		default:
			top = low - 1
		}
	}
	return 0
}

// isTimeToAnswer reports whether a search that has got back from until to a time should stop there.
func (s *storeSearch) isTimeToAnswer(reached, until int64) bool {
	return s.mayStop && reached+1 < until && s.config.Now().Sub(s.began) >= answerTime &&
		(s.hasMail || len(s.mail) > 0 || reached <= s.now.Add(-24*time.Hour).UnixMilli())
}

// listDays lists some days in parallel. The error is that of ctx.
func (s *storeSearch) listDays(ctx context.Context, first, last int64) (all []object, err error) {
	listings := make([]listing, last-first+1)
	var asking sync.WaitGroup
	for i := range listings {
		asking.Go(func() { listings[i], _ = s.archive.list(ctx, folder{s.series, first + int64(i)}, s.now) })
	}
	asking.Wait()
	for _, l := range listings {
		all, s.silent = append(all, l.objects...), append(s.silent, l.silent...)
	}
	return all, ctx.Err()
}

// readObjects searches objects in their order. If time runs out, it returns the first that it has not
// read. It stops with moved if a pod has merged one of them into an object that is not among them.
func (s *storeSearch) readObjects(ctx context.Context, objects []object, until int64) (unread *object, moved bool) {
	set, _ := s.archive.answering(s.now)
	begins := func(o *object) bool { return s.onPage(o.first, o.last) && !s.isTimeToAnswer(o.last+1, until) }
	for o, got := range s.load(ctx, set, objects, begins) {
		switch {
		case !s.onPage(o.first, o.last):
			return nil, false // older ones cannot be, either
		case got == nil:
			return o, false
		case ctx.Err() != nil || got.err == nil && s.find(ctx, &got.segment) != nil:
			s.stuck = len(s.read) == 0
			return o, false
		case errors.Is(got.err, store.ErrNone) && !s.vanished[o.name]:
			s.vanished[o.name] = true
			s.archive.dropListing(folder{s.series, o.folder.day})
			return nil, true
		case got.err != nil:
			s.archive.warn(ctx, "history of messages not read", got.err, "object", o.name)
			s.silent = append(s.silent, failedStores(set.Stores, got.err)...)
		}
		s.read[o.name] = true
	}
	return nil, false
}

// A loaded is a segment from a store, or why there is none.
type loaded struct {
	segment
	err error
}

// load reads objects, some in parallel, and yields them in order. It reads none after the first for which
// begins is false, and yields nil for that one.
func (s *storeSearch) load(ctx context.Context, set sealed.Objects, objects []object, begins func(*object) bool) iter.Seq2[*object, *loaded] {
	return func(yield func(*object, *loaded) bool) {
		ctx, cancel := context.WithCancel(ctx)
		var loading sync.WaitGroup
		defer loading.Wait()
		defer cancel()
		var results []chan *loaded
		first := s.countLoads(objects)
		for i := range objects {
			loads := min(max(first, i), s.loads) // more, if the owners have little mail in them
			// The first ones are read in any case, so that the next page begins further back.
			for n := len(results); n < min(i+loads, len(objects)) && (len(s.read) == 0 || begins(&objects[n])); n++ {
				result := make(chan *loaded, 1) // room for the segment if the search ends early
				results = append(results, result)
				loading.Go(func() { result <- s.get(ctx, set, &objects[n]) })
			}
			if i == len(results) {
				yield(&objects[i], nil)
				return
			}
			if !yield(&objects[i], <-results[i]) {
				return
			}
		}
	}
}

func (s *storeSearch) get(ctx context.Context, set sealed.Objects, o *object) *loaded {
	var l loaded
	if s.series == heldMail {
		l.segment, l.err = s.archive.getHeld(ctx, set, o, s.config.Memory)
	} else {
		l.segment, l.err = getSegment(ctx, set, o.name)
	}
	return &l
}

// podsOf returns stores that did not answer in the form for Result.Pods, each once.
func podsOf(stores []string) (pods []Pod) {
	slices.Sort(stores)
	for _, name := range slices.Compact(stores) {
		pods = append(pods, Pod{Name: name})
	}
	return pods
}
