package settings

import (
	"cmp"
	"slices"
	"time"

	"github.com/zeebo/xxh3"
)

// A Save is what one call of Put or PutMailboxes has written. No record names it: its records have one author, one
// origin and consecutive times, and newVersion leaves a gap after them.
type Save struct {
	Records []SavedRecord // those that the filter selects, the oldest first
	Kinds   []string      // of its changes, also of those that the filter leaves out

	first, last version
}

// A SavedRecord is a part of a Save.
type SavedRecord struct {
	Record
	Latest string // the value of the same setting's latest record
}

// Has reports whether a record is of this Save.
func (s Save) Has(r Record) bool { return s.covers(version{r.Time.UnixMicro(), r.origin}) }

func (s Save) covers(v version) bool {
	return v.origin == s.first.origin && s.first.time <= v.time && v.time <= s.last.time
}

// longestSave is how far apart the records of a Save can be, in microseconds. No import has two million.
const longestSave = 2_000_000

// Saves returns the Saves that have a record of one of these times, the one that ends first before the others. Several
// pods can use the same time. Of the filter, only Owner, Present and Within count.
func (b *Book) Saves(f Filter, times ...time.Time) (all []Save) {
	if len(times) == 0 {
		return nil
	}
	var wanted []int64
	for _, t := range times {
		wanted = append(wanted, t.UnixMicro())
	}
	slices.Sort(wanted)
	for rest := b.listNear(f.Within, wanted); len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n].follows(rest[n-1]) {
			n++
		}
		if hasBetween(wanted, rest[0].time, rest[n-1].time) {
			all = append(all, b.newSave(f, rest[:n]))
		}
		rest = rest[n:]
	}
	slices.SortFunc(all, func(s, t Save) int { return s.last.compare(t.last) })
	return all
}

// hasBetween reports whether one of some sorted times is in a range, which includes its ends.
func hasBetween(times []int64, from, to int64) bool {
	i, _ := slices.BinarySearch(times, from)
	return i < len(times) && times[i] <= to
}

// A position is where a record is in memory.
type position struct {
	version
	owner   string
	records packed // the record and those after it
	latest  packed // the same for the latest record of its setting
}

// A step is what tells whether a record belongs to a Save. It is small, as an import of mailboxes has one for each.
type step struct {
	version
	author uint64    // a hash
	shown  *position // nil: no list of changes has its kind
}

// follows reports whether two records are neighbours in one Save. The author counts because 0.12.0 left no gap while
// its clock was behind.
func (s step) follows(earlier step) bool {
	return s.origin == earlier.origin && s.time == earlier.time+1 && s.author == earlier.author
}

// listNear returns the records that may be of one Save with some sorted times, by origin and time. It includes kinds
// that no list of changes has, as they stand between the others.
func (b *Book) listNear(within []string, times []int64) (near []step) {
	since := max(times[0]-longestSave, horizon(b.now()))
	for some := range b.groupsSince(within, &since) {
		for owner, p := range some {
			var latest packed
			for r, rest := p.next(); r.raw != nil; r, rest = rest.next() {
				if r.flags&replaced == 0 {
					latest = p
				}
				at := r.version.time
				if at >= since && r.kind != choiceNumber && hasBetween(times, at-longestSave, at+longestSave) { // a choice has no time of its own
					near = append(near, newStep(r, position{r.version, owner, p, latest}))
				}
				p = rest
			}
		}
	}
	slices.SortFunc(near, func(p, q step) int { return cmp.Or(cmp.Compare(p.origin, q.origin), cmp.Compare(p.time, q.time)) })
	return near
}

func newStep(r record, at position) step {
	s := step{version: r.version, author: xxh3.Hash(r.who)}
	if r.flags&hasWho == 0 {
		s.author = xxh3.HashString(at.owner)
	}
	if kindNumbered(r.kind) != nil {
		s.shown = new(at)
	}
	return s
}

func (b *Book) newSave(f Filter, records []step) Save {
	s := Save{first: records[0].version, last: records[len(records)-1].version}
	shownSince := b.newSelection(f)
	records = slices.DeleteFunc(records, func(s step) bool { return s.shown == nil })
	for i, record := range records {
		p := record.shown
		r, older := p.records.next()
		if k := kindNumbered(r.kind); !slices.Contains(s.Kinds, k.name) {
			s.Kinds = append(s.Kinds, k.name)
		}
		held := shownSince(p.owner, r.kind)
		if p.time < held {
			continue
		}
		one := SavedRecord{Record: r.export(p.owner, older.since(held))}
		one.Latest = one.Value
		if !one.Stands {
			latest, _ := p.latest.next()
			one.Latest = latest.export(p.owner, nil).Value
		}
		s.Records = append(slices.Grow(s.Records, len(records)-i), one)
	}
	return s
}
