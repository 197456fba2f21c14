package tracking

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"strconv"
	"strings"

	"sluice/internal/casefold"
	"sluice/tracking/retries"
)

// ErrNext is returned if Query.Next is not from a Result.
var ErrNext = errors.New("no such page")

// A position is an outcome's place in the order of all outcomes: the latest first, and of those
// with the same time, the greatest id first. It is the same on all pods.
type position struct {
	at int64
	id id
}

func (p position) compare(q position) int { return cmp.Or(cmp.Compare(p.at, q.at), p.id.compare(q.id)) }

// String returns the position in the form for Result.Next.
func (p position) String() string { return strconv.FormatInt(p.at, 36) + "-" + p.id.String() }

func parsePosition(text string) (position, error) {
	at, i, ok := strings.Cut(text, "-")
	n, err := strconv.ParseInt(at, 36, 64)
	if !ok || err != nil {
		return position{}, ErrNext
	}
	return position{n, parseID(i)}, nil
}

// A finder collects the newest outcomes that match.
type finder struct {
	*matcher
	resultList // one more than the limit at most
	counts     [len(Endings)]int
	forecasts  [len(Endings)]int
	shadowed   int
	forwarded  int
	countDepth depth
	pageDepth  depth
	seen       map[position]bool // nil: outcomes that two segments have are counted twice
	serials    []int64           // of the segments that were searched
	held       map[string]bool   // keys of the held messages that were counted
	steps      []retries.Step    // of the outcomes that were counted
	entries    [][]byte
	lower      []byte // an entry in lower case

	isRemembered bool // the segments are in memory
}

// find searches a segment. Segments may come in any order; the newest first is fastest.
func (f *finder) find(ctx context.Context, s *segment) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	f.serials = append(f.serials, s.serial)
	if s.last < f.since || s.first >= f.until || !f.needs(s.first, s.last) {
		return nil
	}
	f.entries = slices.AppendSeq(f.entries[:0], s.entries())
	r := newDecoder(s)
	words, hasID := f.inEntries(r.words), f.mayHaveMessageID(s.octets[headerSize:s.used])
	for _, e := range slices.Backward(f.entries) {
		if r.time(e) && r.at >= f.since && r.at < f.until && f.needs(r.at, r.at) && f.looksAt(r, e) && (f.possible(e, words) || hasID && f.mayHaveMessageID(e)) {
			f.inspect(r)
		}
	}
	return nil
}

// looksAt is noteDepth, and also reports false for what Query.Judged leaves out. That takes no depth in memory, where
// it costs next to nothing. Stores have to be read for it.
func (f *finder) looksAt(r *decoder, entry []byte) bool {
	if f.judged && !(r.isJudged() && r.time(entry)) {
		if !f.isRemembered && r.time(entry) {
			f.noteDepth(r, entry)
		}
		return false
	}
	return f.noteDepth(r, entry)
}

// possible reports whether an entry can match, without decoding it.
func (f *finder) possible(entry []byte, words [][]byte) bool {
	if !hasNeedles(entry, f.needles) {
		return false
	}
	if len(words) == 0 {
		return true
	}
	f.lower = appendLower(f.lower[:0], entry)
	return !slices.ContainsFunc(words, func(w []byte) bool { return !bytes.Contains(f.lower, w) }) ||
		slices.ContainsFunc(f.subjectNeedles, func(w []byte) bool { return bytes.Contains(f.lower, w) }) || casefold.MayHideASCII(entry)
}

// hasNeedles reports whether an entry contains a needle of each group.
func hasNeedles(entry []byte, groups [][][]byte) bool {
	for _, some := range groups {
		if !slices.ContainsFunc(some, func(needle []byte) bool { return bytes.Contains(entry, needle) }) {
			return false
		}
	}
	return true
}

// isNew reports whether the outcome at p is to be inspected, and notes it in seen.
func (f *finder) isNew(p position) bool {
	if f.seen == nil {
		return true
	}
	known := f.seen[p]
	f.seen[p] = true
	return !known
}

// inspect decodes an entry as far as necessary, after r has read its time. If the entry matches,
// inspect counts and keeps it.
func (f *finder) inspect(r *decoder) {
	o := &r.Outcome
	if !r.head() || f.hold && r.flags&entryHeld == 0 || !f.isNew(position{r.at, r.id}) {
		return
	}
	counts := r.at >= f.countDepth.end() && !o.Own
	if f.broad && r.flags&entryShared == 0 {
		o.To = o.To[:0] // they are those of the entry before
		theirs := f.all || f.hasTenant(o.Tenant, r.at)
		if !theirs && len(f.owners) == 0 {
			return
		}
		// Only the body shows a forecast, a recipient's verdict, and that mail was forwarded.
		needsBody := o.Verdict == "delivered" && (f.asksForecast() || f.count && o.Rule != "") || f.count && o.IsOutgoing() || counts && f.takesSteps() ||
			slices.ContainsFunc(f.verdicts, isByServer)
		if theirs && r.flags&entryHeld == 0 && !needsBody && (!f.wanted(o) || !f.onPage(r.at, r.at)) { // most entries are only counted
			if counts {
				f.add(o)
			}
			return
		}
	}
	if len(f.ids) > 0 && !f.hasID(r.id) || !r.body() || !f.admit(o) {
		return
	}
	f.hideErased(o)
	if !f.match(o) || f.hold && o.Hold == "" {
		return
	}
	before, keeps := len(f.steps), counts && f.takesSteps()
	if keeps || len(f.envelopes) > 0 {
		f.steps = f.stepper.appendSteps(f.steps, o, r.id)
	}
	matches := f.hasEnvelope(f.steps[before:])
	if !keeps || !matches {
		f.steps = f.steps[:before]
	}
	if !matches {
		return
	}
	if counts && (keeps || f.first(o)) {
		f.add(o)
	}
	if p := (position{r.at, r.id}); f.wanted(o) && f.fits(p) {
		p.id.text = strings.Clone(p.id.text)
		f.insert(p, r)
		f.truncate(f.limit + 1)
	}
}

// takesSteps reports whether the steps of the next outcome that is counted go into the answer.
func (f *finder) takesSteps() bool { return f.count && f.stepper != nil && len(f.steps) < maxSteps }

// add counts an outcome.
func (f *finder) add(o *Outcome) {
	f.counts[slices.Index(Endings[:], o.Ending())]++
	if !f.count {
		return
	}
	if e := o.forecast(); e != "" {
		f.forecasts[slices.Index(Endings[:], e)]++
	}
	if o.isShadowed() {
		f.shadowed++
	}
	if o.IsOutgoing() && o.Relay.Forwarded && o.shown() == Delivered {
		f.forwarded++
	}
}

// first reports whether to count an outcome. Of a held message, whose sender retries for days, only
// one attempt is counted.
func (f *finder) first(o *Outcome) bool {
	if o.Hold == "" || o.Ending() != Held {
		return true
	}
	if f.held == nil {
		f.held = map[string]bool{}
	}
	known := f.held[o.Hold]
	f.held[o.Hold] = true
	return !known
}

// onPage reports whether an outcome between two times could be on the page.
func (f *finder) onPage(first, last int64) bool {
	return (f.before == nil || first <= f.before.at) && last >= f.pageDepth.end() &&
		(len(f.positions) <= f.limit || last >= f.positions[f.limit].at)
}

// fits reports whether the outcome at p belongs on the page.
func (f *finder) fits(p position) bool {
	return (f.before == nil || p.compare(*f.before) < 0) && (len(f.positions) <= f.limit || p.compare(f.positions[f.limit]) > 0)
}

// answer returns the outcomes that were found, packed for the pod that asked.
func (f *finder) answer() *answer {
	a := &answer{Counts: f.counts, Shadowed: f.shadowed, Forecasts: f.forecasts, Serials: f.serials, More: len(f.mail) > f.limit}
	a.Forwarded, a.CountedSince, a.SearchedSince = f.forwarded, f.countDepth.end(), f.pageDepth.end()
	a.Steps, _ = binary.Append(nil, binary.LittleEndian, f.steps) // a step has a fixed size
	var e encoder
	e.begin(startSize, 0)
	for i := range f.mail[:min(len(f.mail), f.limit)] {
		if !e.add(&f.mail[i]) {
			a.More = true
			break
		}
	}
	a.Found = e.segment.compact().octets
	return a
}
