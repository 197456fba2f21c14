package fingerprint

import (
	"slices"
	"sync/atomic"
)

// An excerpt is what a campaign keeps of a message that has a template. It may be one line of a long
// text, so it is compared with all hashes of a message, not only the smallest.
//
// excerptMark is the last hash of an excerpt's text. To earlier versions it is a hash that no message has.
const excerptMark = ^uint32(0)

func isExcerpt(text []uint32) bool { return len(text) > 0 && text[len(text)-1] == excerptMark }

// excerpt returns the marks with only this part of the text, and without the files and links whose
// keys skip reports.
func (m *Marks) excerpt(text []uint32, skip func(key uint64) bool) *Marks {
	var small smallest
	small.reset()
	small.addAll(text)
	return &Marks{
		Text:  append(slices.Clone(small.finish()), excerptMark),
		Exact: m.Exact,
		Files: slices.DeleteFunc(slices.Clone(m.Files), func(f [16]byte) bool { return skip(fileKey(f)) }),
		Links: slices.DeleteFunc(slices.Clone(m.Links), skip),
		order: text,
	}
}

// An anchorFilter has a bit for each hash by which slots find an excerpt, in 32 KiB. Bits are never
// cleared: one too many costs only a look into slots.
type anchorFilter struct {
	used atomic.Bool // without an excerpt, the bits need not be fetched from memory
	bits [1 << 13]atomic.Uint32
}

func (f *anchorFilter) add(h uint32) {
	f.used.Store(true)
	f.bits[h/32%uint32(len(f.bits))].Or(1 << (h % 32))
}

func (f *anchorFilter) mayHave(h uint32) bool {
	return f.used.Load() && f.bits[h/32%uint32(len(f.bits))].Load()&(1<<(h%32)) != 0
}

// sharedExcerpt returns what a message shares with an excerpt that it is a copy of, or nil. Without it,
// the report of a copy from elsewhere, or at another pod, would bring the template into the campaign.
func (c *Catalogue) sharedExcerpt(s *Sketch) *Marks {
	if !c.anchors.used.Load() || !slices.ContainsFunc(s.order, c.anchors.mayHave) {
		return nil
	}
	for _, m := range c.Lookup(&Sketch{Marks: s.Marks}, nil) {
		var one, other copied
		at, ok := c.find(m.ID)
		if !ok || m.Kind != Campaign || !m.excerpt || !c.row(at).read(&one) {
			continue
		}
		text := slices.DeleteFunc(slices.Clone(s.order), func(h uint32) bool { return !slices.Contains(one.text[:one.n], h) })
		return s.excerpt(text, func(key uint64) bool {
			_, ok := c.byKey(key, &other)
			return !ok
		})
	}
	return nil
}

// compareExcerpt is compare for a campaign that has an excerpt.
func (s *search) compareExcerpt(one copied) Match {
	one.n-- // the mark
	row, whole := one.text[:one.n], *s
	var found [rowText]bool
	for _, hashes := range [][]uint32{s.Text, s.order} {
		for _, h := range hashes {
			if i, ok := slices.BinarySearch(row, h); ok {
				found[i] = true
			}
		}
	}
	if len(s.order) > 0 && len(s.order) < mostOrdered {
		whole.limit = ^uint32(0)
	}
	var space [rowText]uint32
	var own tally
	shared := space[:0]
	for i, h := range row {
		p := s.Good.find(h)
		if found[i] {
			shared = append(shared, h)
		}
		switch {
		case h > whole.limit, p.common():
		case p.is(isFooter): // as which an insert looks when it comes again below another name
			own.add(found[i], 0)
		default:
			own.add(found[i], p.owner(one.life.operator()))
		}
	}
	// A few words count only with the template's words next to them, or with little else.
	missing := own.hashes - own.hits
	isEnough := own.hits >= similarHits || own.hits >= lineHits && (own.hits == one.n || len(s.order) > 0 && len(s.Text) <= 3*own.hits)
	if isEnough && missing < leastSentence && own.has(0.5) {
		return Match{Kind: Campaign, Hits: own.hits, Share: float64(own.hits) / float64(own.hashes), known: own.owners.most(own.hits)}
	}
	return whole.compare(&one, shared)
}
