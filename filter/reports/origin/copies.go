package origin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"sluice/cluster/numbering"
	"sluice/cluster/store"
	"sluice/cluster/store/sealed"
)

// copiesCall has a question after callFormat, and its answer a recalled.
const copiesCall = numbering.CopiesCall

const (
	// A step begins no further requests to the stores after stepTime, 2 s, or after stepBytes, 16 MiB, which is 20,000
	// to 40,000 messages. It gives up after findWait.
	stepTime  = 2 * time.Second
	stepBytes = 16 << 20
	// batchObjects is the number of objects that a step reads before it looks at these limits: 32.
	batchObjects = 32
	// widestList is the largest number of minutes on each side of a message whose objects are listed at once: a day's.
	widestList = 24 * 60
)

// A Search asks for the copies of a message. All pods' memory is searched at once. The stores are searched in steps,
// outwards from the message's time.
type Search struct {
	Of Origin // only its sketches count
	// Parts, if set, asks for the messages that have any of them instead.
	Parts *Parts
	Time  time.Time
	// From and To bound the step, in minutes before and after Time. From is 0, or Reach of the step before. A To of 0
	// leaves the end to the limits of a step.
	From, To int
}

// A Copy is a message that is like the one that was searched for. Calls have it as JSON.
type Copy struct {
	ID     string `json:"id"`
	Name   string `json:"name,omitempty"` // this and Author as in Origin; from a store they may be concealed
	Author string `json:"author,omitempty"`
	Likeness
	Links uint64 `json:"links,omitempty"` // a bit for each of the first 64 links of Search.Parts that it has
}

// A Found is the result of one step.
type Found struct {
	// Copies has the message itself too. The first step has all that pods remember, and later ones only the others.
	Copies []Copy
	// Reach is the distance from Search.Time, in minutes, up to which the stores are searched by now.
	Reach int
	// Since and Until are the same as times. If nothing is stored, they bound what all pods remember.
	Since, Until time.Time
	IsStored     bool     // origins are kept in stores
	HasMore      bool     // another step can search further
	Silent       []string // pods and stores that did not answer, or have objects that cannot be opened
}

// A question has sketches or Parts, never both.
type question struct {
	Origin
	Parts *Parts `json:"parts,omitempty"`
}

// A matcher reports whether a message is one that is searched for, and why.
type matcher func(parsed) (Copy, bool)

func (q *question) newMatcher() (_ matcher, ok bool) {
	if q.Parts != nil {
		return q.Parts.match, true
	}
	of, ok := q.parse()
	return func(other parsed) (Copy, bool) {
		l := compare(of, other)
		return Copy{Likeness: l}, l.IsCopy()
	}, ok
}

// A recalled is what one pod remembers of a message's copies.
type recalled struct {
	Copies []Copy    `json:"copies"`
	Since  time.Time `json:"since"` // when its oldest sketch was made
}

// FindCopies takes one step of a search.
func (m *Memory) FindCopies(ctx context.Context, s Search) (f Found) {
	q := question{Parts: s.Parts}
	if s.Parts == nil {
		q.Sketch, q.Whole = s.Of.Sketch, s.Of.Whole
	}
	of, ok := q.newMatcher()
	if !ok {
		return f
	}
	var stored Found
	var reading sync.WaitGroup
	if m.archive != nil {
		reading.Go(func() { stored = m.archive.findCopies(ctx, s, of) })
	}
	remembered := m.recallEverywhere(ctx, q, of)
	reading.Wait()
	if m.archive == nil {
		return remembered
	}
	f, known := stored, map[string]bool{}
	f.Copies, f.Silent = nil, append(remembered.Silent, stored.Silent...)
	if s.From == 0 {
		f.Copies = remembered.Copies
	}
	if s.Parts != nil && remembered.Since.Before(f.Since) {
		f.Since = remembered.Since
	}
	for _, c := range remembered.Copies {
		known[c.ID] = true
	}
	for _, c := range stored.Copies {
		if !known[c.ID] {
			known[c.ID], f.Copies = true, append(f.Copies, c)
		}
	}
	return f
}

func (m *Memory) recallEverywhere(ctx context.Context, q question, of matcher) Found {
	own := m.recall(of)
	f := Found{Copies: own.Copies, Since: own.Since, Until: time.Now()}
	for pod, answer := range m.pods.Call(ctx, copiesCall, encode(q)) {
		var r recalled
		if !decode(answer, &r) {
			f.Silent = append(f.Silent, pod.Name)
		}
		f.Copies = append(f.Copies, r.Copies...)
		if r.Since.After(f.Since) {
			f.Since = r.Since
		}
	}
	slices.Sort(f.Silent)
	return f
}

func (m *Memory) answerCopies(_ context.Context, body []byte) []byte {
	if q := new(question); decode(body, q) {
		if of, ok := q.newMatcher(); ok {
			return encode(m.recall(of))
		}
	}
	return nil
}

// recall searches this pod's memory. It takes the lock for one origin at a time, so that passing mail does not wait.
func (m *Memory) recall(of matcher) recalled {
	m.mu.Lock()
	ids := m.known.Keys()
	m.mu.Unlock()
	ids = ids[max(0, len(ids)-mostSketches):]
	r := recalled{Since: m.began}
	if len(ids) > 0 {
		if oldest, ok := TimeOf(ids[0]); ok && (len(ids) == mostSketches || oldest.Before(r.Since)) { // handed over, if it is earlier
			r.Since = oldest
		}
	}
	for _, id := range ids {
		o, _ := m.get(id)
		r.Copies = appendCopy(r.Copies, of, &o)
	}
	return r
}

// appendCopy appends an origin if its message matches.
func appendCopy(all []Copy, of matcher, o *Origin) []Copy {
	if other, ok := o.parse(); ok {
		if c, ok := of(other); ok {
			c.ID, c.Name, c.Author = o.ID, o.Name, o.Author
			return append(all, c)
		}
	}
	return all
}

// A step is one search in the stores. Distances are in minutes from centre.
type step struct {
	Found
	archive     *Archive
	of          matcher
	centre      time.Time
	first, last time.Time // of the minutes that can have objects
	began       time.Time
	farthest    int // the distance of the last object
	bytes       atomic.Int64
}

// An object is a name with the distance of its minute.
type object struct {
	name     string
	distance int
}

func (a *Archive) findCopies(ctx context.Context, s Search, of matcher) Found {
	ctx, cancel := context.WithTimeout(ctx, findWait)
	defer cancel()
	now := time.Now()
	t := &step{archive: a, of: of, centre: s.Time.Truncate(time.Minute), first: now.Add(-a.Keep), last: now.Add(clockSlack), began: now}
	all := 1 + int(max(t.centre.Sub(t.first), t.last.Sub(t.centre))/time.Minute)
	end := min(all, cmp.Or(s.To, math.MaxInt))
	t.Reach = s.From
	for width := 60; t.Reach < end && (t.Reach == s.From || !t.isSpent()); width = min(2*width, widestList) {
		to := min(t.Reach+width, end)
		t.read(ctx, t.list(ctx, to), to, s.From)
		if t.Reach < to {
			break
		}
	}
	reach := time.Duration(t.Reach) * time.Minute
	t.Since = slices.MaxFunc([]time.Time{t.first, t.centre.Add(time.Minute - reach)}, time.Time.Compare)
	if oldest := t.centre.Add(-time.Duration(max(t.farthest, s.From)) * time.Minute); s.Parts != nil && oldest.After(t.Since) {
		t.Since = oldest // Keep may have been set only then, and earlier days must not count as clear
	}
	t.Until = slices.MinFunc([]time.Time{now, t.centre.Add(reach)}, time.Time.Compare)
	t.IsStored, t.HasMore = true, t.Reach < all && t.Reach > s.From
	t.Silent = slices.Compact(slices.Sorted(slices.Values(t.Silent)))
	return t.Found
}

func (t *step) isSpent() bool { return t.bytes.Load() >= stepBytes || time.Since(t.began) >= stepTime }

// list returns the objects from the distance Reach up to another, the nearest first.
func (t *step) list(ctx context.Context, to int) (all []object) {
	var hours []string
	for d := t.Reach; d < to; d++ {
		for _, side := range [...]time.Duration{-time.Minute, time.Minute} {
			minute := t.centre.Add(time.Duration(d) * side)
			if hour := hourOf(prefixOf(minute)); minute.Add(time.Minute).After(t.first) && !minute.After(t.last) && !slices.Contains(hours, hour) {
				hours = append(hours, hour)
			}
		}
	}
	names := make([][]string, len(hours))
	listing, cancel := context.WithTimeout(ctx, findWait/2) // a store that hangs must leave time for the others
	defer cancel()
	t.noteFailure(sealed.Each(listing, hours, func(ctx context.Context, i int) (err error) {
		names[i], err = t.archive.listHour(ctx, hours[i])
		return err
	}))
	for _, name := range slices.Concat(names...) {
		minute, err := time.Parse(minuteForm, name[len(prefix):min(len(name), len(prefix)+len(minuteForm))])
		if d := int(minute.Sub(t.centre).Abs() / time.Minute); err == nil && d >= t.Reach && d < to {
			all, t.farthest = append(all, object{name, d}), max(t.farthest, d)
		}
	}
	slices.SortStableFunc(all, func(a, b object) int { return a.distance - b.distance })
	return all
}

// read searches the objects up to a distance, and moves Reach to that of the first that it has not read. It gets beyond
// from, or no later step would.
func (t *step) read(ctx context.Context, objects []object, to, from int) {
	found := make([][]Copy, len(objects))
	next := 0
	for next < len(objects) && (objects[next].distance == from || !t.isSpent() || next == 0) && ctx.Err() == nil {
		var names []string
		for _, o := range objects[next:min(next+batchObjects, len(objects))] {
			names = append(names, o.name)
		}
		unopened, err := t.archive.Objects.Fetch(ctx, names, func(i int, content []byte) error {
			t.bytes.Add(int64(len(content)))
			var all []Origin
			err := json.Unmarshal(content, &all)
			for n := range all {
				found[next+i] = appendCopy(found[next+i], t.of, &all[n])
			}
			return err
		})
		if errors.Is(err, store.ErrNone) { // it has expired meanwhile
			err = nil
		}
		t.noteFailure(err)
		if unopened.Count() > 0 {
			t.noteFailure(sealed.ErrUnopened)
		}
		next += len(names)
	}
	t.Reach = to
	if next < len(objects) {
		t.Reach = objects[next].distance
		t.noteFailure(ctx.Err())
	}
	for i, o := range objects {
		if o.distance < t.Reach || t.Reach == from { // the next step has the others
			t.Copies = append(t.Copies, found[i]...)
		}
	}
}

// noteFailure adds to Silent the stores that an error names, or else all.
func (t *step) noteFailure(err error) {
	failed := store.Failed(err)
	for _, f := range failed {
		t.Silent = append(t.Silent, f.Store)
	}
	if err != nil && len(failed) == 0 {
		for _, s := range t.archive.Objects.Stores.Stores() {
			t.Silent = append(t.Silent, s.Name())
		}
	}
}
