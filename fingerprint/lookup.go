package fingerprint

import (
	"cmp"
	"encoding/binary"
	"slices"
	"sync/atomic"
)

// A text resembles that of a campaign, or belongs to it, if the two share at least this many
// hashes, and at least this part of the campaign's. A copy in which one word in three was changed
// still has a third of the campaign's 48 hashes. Good mail never had as many by chance.
const (
	leastAnchors  = 2 // common hashes among the campaign's smallest, before the texts are compared
	similarHits   = 10
	similarShare  = 0.2
	campaignHits  = 12
	campaignShare = 0.3
	lineHits      = 4 // of one line, if the rest of both texts is the same common passage
)

// mostCandidates is the largest number of campaigns that are compared with a message in full: 32.
// If there are more candidates, most of them share only common text with the message.
const mostCandidates = 32

// mostMatches is the largest number of campaigns that Lookup returns: 8.
const mostMatches = 8

// enoughGood is the number of good messages that must be known before mail is refused for its text
// alone, and before links count at all: 5,000. With fewer, common texts are not recognised as
// common, nor are a bank's own pages, to which phishing also links. Reports of an operator and
// texts of feeds count at once.
const enoughGood = 5000

// Lookup returns the campaigns that a message resembles, at most 8, the strongest matches first.
// Their State is the consequence for this message. Lookup overwrites dst. It does not wait, and
// does not allocate if dst has room.
func (c *Catalogue) Lookup(s *Sketch, dst []Match) []Match {
	dst = dst[:0]
	c.Good.turn()
	one := search{Catalogue: c, seed: &c.config.Seed, Marks: &s.Marks, now: hours(c.now()), hits: campaignHits, share: campaignShare}
	if c.own.Load() {
		dst = one.all(dst)
	}
	for i := range s.feeds {
		one.seed, one.Marks = s.feeds[i].seed, &s.feeds[i].Marks
		dst = one.all(dst)
	}
	return dst
}

// Find returns the campaigns that a message belongs to, in any state, at most 8, the strongest
// match first.
func (c *Catalogue) Find(s *Sketch) (found []ID) {
	for _, m := range c.Lookup(s, nil) {
		if m.Kind == Campaign {
			found = append(found, m.ID)
		}
	}
	return found
}

// A search looks up a message's marks under one seed.
type search struct {
	*Catalogue
	seed *Seed
	*Marks
	now   life
	hits  int     // common hashes that make a message belong to a campaign
	share float64 // and the share of the campaign's hashes that they must be
	limit uint32  // the message's larger hashes are unknown
}

// all adds to dst the campaigns that match, and returns dst.
func (s *search) all(dst []Match) []Match {
	c, m := s.Catalogue, s.Marks
	s.limit = m.limit()
	var one copied
	if id := ID(half(m.Exact, 8)); id != 0 {
		// An operator's decision counts for this very text, whoever sends it.
		if at, ok := c.find(id); ok && c.row(at).read(&one) && one.exact == half(m.Exact, 0) &&
			(one.life.operator() || !c.Good.common(idHash(id))) {
			dst = s.match(dst, at, &one, Match{Kind: Campaign, known: c.Good.find(idHash(id)).owner(one.life.operator())})
		}
	}
	for _, f := range m.Files {
		if h := fileKey(f); !c.Good.common(uint32(h)) {
			if at, ok := c.byKey(h, &one); ok {
				dst = s.match(dst, at, &one, Match{Kind: Campaign, known: c.Good.find(uint32(h)).owner(one.life.operator()), byFile: true})
			}
		}
	}
	dst = s.texts(dst)
	for _, l := range m.Links {
		if at, ok := c.byKey(l, &one); ok && s.now <= one.life.last()+linkLife && !c.Good.has(uint32(l)) &&
			(one.life.operator() || c.Good.Enough()) {
			dst = s.match(dst, at, &one, Match{Kind: Link})
		}
	}
	return dst
}

func half(sum [16]byte, at int) uint64 { return binary.BigEndian.Uint64(sum[at:]) }

// fileKey returns the hash by which keys find a file. It is not the half that may be a campaign's
// ID, so that the ID does not reveal it.
func fileKey(sum [16]byte) uint64 { return half(sum, 0) }

// byKey finds the row for the hash of a file or link. It copies the row to *one.
func (c *Catalogue) byKey(h uint64, one *copied) (at uint32, ok bool) {
	at, id, ok := c.keys.find(h)
	return at, ok && c.row(at).read(one) && uint32(one.id) == id
}

// match completes m from a campaign's row, and returns dst with m if it is among the strongest.
func (s *search) match(dst []Match, at uint32, one *copied, m Match) []Match {
	if one.life.over(s.now) {
		return dst
	}
	m.ID, m.State, m.Facts, m.seed = one.id, one.life.state(), one.life.facts(one.owner), s.seed
	m.excerpt = isExcerpt(one.text[:one.n])
	if m.State == Refuse && !m.byFile && !one.life.operator() && one.life.feed() == 0 && !s.Good.Enough() {
		m.State = Score
	}
	if m.Kind == Campaign && one.life.last() != s.now {
		// Another look-up may write the same. If the row has changed, nothing is lost.
		atomic.CompareAndSwapUint64(&s.row(at)[rowLife], uint64(one.life), uint64(one.life.seen(s.now)))
	}
	if known := slices.IndexFunc(dst, func(old Match) bool { return old.ID == m.ID }); known >= 0 {
		if strongest(dst[known], m) <= 0 {
			return dst
		}
		dst = slices.Delete(dst, known, known+1)
	}
	place, _ := slices.BinarySearchFunc(dst, m, strongest)
	if place == mostMatches {
		return dst
	}
	return slices.Insert(dst[:min(len(dst), mostMatches-1)], place, m)
}

// strongest compares two matches for sorting, the strongest first.
func strongest(x, y Match) int {
	return cmp.Or(-cmp.Compare(x.Kind, y.Kind), compareBool(x.Passage, y.Passage),
		-cmp.Compare(x.State, y.State), -cmp.Compare(x.Hits, y.Hits))
}

// compareBool sorts false before true.
func compareBool(x, y bool) int {
	switch {
	case x == y:
		return 0
	case y:
		return -1
	}
	return 1
}

// texts adds to dst the campaigns with a similar text, and returns dst.
func (s *search) texts(dst []Match) []Match {
	// The windows are scattered in memory. Reading one slot of each cache line first loads them all
	// at the same time.
	for _, h := range s.Text {
		w := s.slots.window(h)
		atomic.LoadUint64(&w[0])
		atomic.LoadUint64(&w[windowStep])
	}
	var space [queryText * mostAlike]uint32
	rows := space[:0]
	for _, h := range s.Text {
		rows = s.slots.appendRows(rows, h)
	}
	for _, h := range s.order {
		if s.anchors.mayHave(h) && h > s.limit && len(rows)+mostAlike <= len(space) {
			rows = s.slots.appendRows(rows, h)
		}
	}
	slices.Sort(rows)
	// Each candidate has the number of its hits in the upper half, and the row in the lower.
	var counted [len(space) / leastAnchors]uint64
	candidates := counted[:0]
	for i := 0; i < len(rows); {
		from := i
		for i < len(rows) && rows[i] == rows[from] {
			i++
		}
		if i-from >= leastAnchors {
			candidates = append(candidates, uint64(i-from)<<32|uint64(rows[from]))
		}
	}
	if len(candidates) > mostCandidates {
		slices.Sort(candidates)
		candidates = candidates[len(candidates)-mostCandidates:]
	}
	var one copied
	for _, candidate := range candidates {
		at := uint32(candidate)
		if !s.row(at).read(&one) {
			continue
		}
		var m Match
		if isExcerpt(one.text[:one.n]) {
			m = s.compareExcerpt(one)
		} else {
			m = s.compare(&one, s.Text)
		}
		if m.Kind != 0 {
			dst = s.match(dst, at, &one, m)
		}
	}
	return dst
}

// compare returns how much the message's text resembles a campaign's. Kind is 0 if it does not.
// Only the smallest hashes of a long message are known, so the campaign's larger ones are ignored.
// text has the known ones, or those of them that the campaign has, ascending.
func (s *search) compare(one *copied, text []uint32) (m Match) {
	var common, footer, own tally
	var fair tally // without common hashes, and without those that may be there for being the first
	at := 0
	for i, h := range one.text[:one.n] {
		if h > s.limit {
			break
		}
		for at < len(text) && text[at] < h {
			at++
		}
		p, t := s.Good.find(h), &own
		if p.common() {
			t = &common
		} else if p.is(isFooter) {
			t = &footer
		}
		found := at < len(text) && text[at] == h
		t.add(found, p.owner(one.life.operator()))
		if t != &common && (one.n < rowText || i < rowText-rowOpening || fair.hashes < leastDistinct) {
			fair.add(found, 0)
		}
	}
	if fair.hashes == 0 {
		return m
	}
	m.Hits, m.Share = own.hits+footer.hits, float64(fair.hits)/float64(fair.hashes)
	switch {
	case m.Hits >= s.hits && m.Share >= s.share:
		m.Kind = Campaign
	case own.hits >= lineHits && own.has(0.5) && common.has(0.5) && own.hits+common.hits >= s.hits && s.saysAtMost(own.hits+leastSentence):
		return Match{Kind: Campaign, Hits: m.Hits, Share: m.Share, known: own.owners.most(own.hits)}
	case m.Hits >= similarHits && m.Share >= similarShare:
		m.Kind = Similar
	default:
		return m
	}
	m.known = own.owners.most(own.hits)
	if footer.hits > own.hits && !own.has(similarShare) || s.sharesPassage(one) {
		m.Kind, m.Passage = Similar, true
		m.known = cmp.Or(footer.owners.most(footer.hits), m.known)
	}
	return m
}

// saysAtMost reports whether it is certain that the message has at most n hashes that are not common.
func (s *search) saysAtMost(n int) bool {
	for _, h := range s.Text {
		if !s.Good.common(h) {
			n--
		}
	}
	return n >= 0 && len(s.order) > 0
}

// A tally counts some of a campaign's hashes, and those of them that a message has.
type tally struct {
	hashes, hits int
	owners       ownerCount // of the hits
}

func (t *tally) add(found bool, o Owner) {
	t.hashes++
	if found {
		t.hits++
		t.owners.add(o)
	}
}

// has reports whether there are hits, and at least this share of the hashes.
func (t *tally) has(share float64) bool {
	return t.hits > 0 && float64(t.hits) >= share*float64(t.hashes)
}

// An ownerCount finds the owner of more than half of some hashes.
type ownerCount struct {
	owner       Owner
	lead, votes int
}

func (c *ownerCount) add(o Owner) {
	switch {
	case o == 0:
	case c.lead == 0:
		c.owner, c.lead, c.votes = o, 1, 1
	case c.owner == o:
		c.lead, c.votes = c.lead+1, c.votes+1
	default:
		c.lead--
	}
}

// most returns the owner of more than half of n hashes, or zero.
func (c *ownerCount) most(n int) Owner {
	if 2*c.votes > n {
		return c.owner
	}
	return 0
}
