package vault

import (
	"context"
	"hash/maphash"
	"iter"
	"strings"
	"sync"
	"time"
)

// Entries sort by mailbox before time, so the newest of all mailboxes could be anywhere in the list of a day. The
// timeline has an empty object for each held entry, named so that the newest of a day comes first.
//
// It is only a short cut. Older versions do not write it, and a store may lose it. So a pod uses it only as far back
// as its survey has found it complete, and lists whole days otherwise.

const (
	// timelineShelf is no shelf of entries, but has days like one.
	timelineShelf  Shelf = "timeline"
	timelinePrefix       = root + string(timelineShelf) + "/"
)

// nameInTimeline returns the name for a rank, or for its beginning. Each ten minutes have a folder, as a store
// on a disk reads all of one for any list.
func nameInTimeline(rank string) string {
	day, rest, _ := strings.Cut(rank, "_")
	rest = mirror(rest)
	return timelinePrefix + day + "/" + rest[:3] + "/" + rest[3:]
}

// parseInTimeline returns the entry that an object of the timeline stands for.
func parseInTimeline(path string) (name, bool) {
	parts := strings.Split(strings.TrimPrefix(path, timelinePrefix), "/")
	if len(parts) != 3 {
		return name{}, false
	}
	leaf, box, _ := strings.Cut(mirror(parts[1]+parts[2]), "_")
	if len(box) != 2*hashSize {
		return name{}, false
	}
	n, ok := parseName(Held.dayPrefix(parts[0]) + box[:hashSize] + "/" + box[hashSize:] + "/" + leaf)
	return n, ok && nameInTimeline(n.rank()) == path
}

// mirror reverses the order of ranks. It is its own inverse.
func mirror(rank string) string {
	const signs = ".0123456789abcdef_"
	return strings.Map(func(r rune) rune {
		if i := strings.IndexRune(signs, r); i >= 0 {
			return rune(signs[len(signs)-1-i])
		}
		return r
	}, rank)
}

// scanTimeline yields the entries of a day whose rank is below before, the newest first. They may no longer exist.
func (l *lister) scanTimeline(ctx context.Context, day, before string) iter.Seq2[name, error] {
	return func(yield func(name, error) bool) {
		after := ""
		if strings.HasPrefix(before, day+"_") {
			after = nameInTimeline(before)
		}
		for o, err := range l.scanObjects(ctx, timelinePrefix+day+"/", after) {
			if n, ok := parseInTimeline(o.path); (ok || err != nil) && !yield(n, err) {
				return
			}
		}
	}
}

// A timeline is what a pod knows about the one in the stores.
type timeline struct {
	mu       sync.Mutex // guards the rest
	surveyed time.Time  // when the last survey began; zero: none has ended
	missing  time.Time  // of the newest entry that it has not found there
}

// findTimeline returns from when on the timeline has all entries. ok is false if that is not known.
func (v *Vault) findTimeline() (begins time.Time, ok bool) {
	t, now := &v.timeline, v.now()
	t.mu.Lock()
	defer t.mu.Unlock()
	begins = now.Add(-v.Keep(Held)) // care removes what is older, also for entries that do not expire
	if t.missing.After(begins) {
		begins = t.missing
	}
	return begins.Add(time.Second), !t.surveyed.IsZero()
}

func (t *timeline) noteSurvey(began, missing time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.surveyed, t.missing = began, missing
}

// A timelineCheck compares the held entries of one day after the other with the timeline.
type timelineCheck struct {
	day     string
	entries map[uint64]int64 // their times, by a hash of the name
	missing time.Time        // of the newest entry that the timeline lacks
}

var nameSeed = maphash.MakeSeed()

// expectInTimeline takes entries in the order of their names.
func (s *surveyor) expectInTimeline(ctx context.Context, n name) error {
	if c := &s.timeline; n.day != c.day {
		if err := s.checkTimeline(ctx); err != nil {
			return err
		}
		c.day, c.entries = n.day, map[uint64]int64{}
	}
	s.timeline.entries[maphash.String(nameSeed, n.path)] = n.time.Unix()
	return nil
}

// checkTimeline ends a day. Its timeline is listed after its entries, so mail that comes meanwhile is not missing.
func (s *surveyor) checkTimeline(ctx context.Context) error {
	c := &s.timeline
	if len(c.entries) == 0 {
		return nil
	}
	for n, err := range s.lister.scanTimeline(ctx, c.day, "") {
		if err != nil {
			return err
		}
		s.names++
		delete(c.entries, maphash.String(nameSeed, n.path))
	}
	for _, seconds := range c.entries {
		if at := time.Unix(seconds, 0); at.After(c.missing) {
			c.missing = at
		}
	}
	c.entries = nil
	return nil
}

// tendTimeline gives each store a day of the timeline, and removes what has expired. CareReport counts none of it.
func (c *care) tendTimeline(ctx context.Context, day string) error {
	work := newCrew()
	defer work.wait()
	for o, err := range c.lister.scanObjects(ctx, timelineShelf.dayPrefix(day), "") {
		if err != nil {
			return err
		}
		n, ok := parseInTimeline(o.path)
		lacking := c.vault.maskAll() &^ c.lister.lost &^ o.has
		switch {
		case !ok:
		case !c.now.Before(n.time.Add(c.ring.held)):
			work.start(true, func() { c.ask(ctx, o.has, c.deletes, new(int), deleting(o.path)) })
		case lacking != 0:
			work.start(true, func() { c.ask(ctx, lacking, c.puts, new(int), putting(o.path, nil)) })
		}
	}
	return ctx.Err()
}
