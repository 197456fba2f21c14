package fingerprint

import "slices"

// A passage is text that different messages have word for word: a signature, a legal notice, the
// frame of a newsletter. Lengths are in groups of three words, of which there is one for each word.
const (
	// leastPassage and mostPassage bound its length. What is longer is the message itself.
	leastPassage, mostPassage = 12, 500
	// mostBanner is the longest passage with which a message begins: 60. Spam is padded at its end,
	// so two messages that begin with more than this in common are copies.
	mostBanner = 60
	// leastLine is the shortest text that says something: 5. Another name in a greeting changes less.
	leastLine = 5
	// leastSentence is the shortest text that cannot be a greeting: 8.
	leastSentence = 8
	// mostChanges is in how many places a short message with the same footer differs: 3, its line, a name in the
	// footer, and a few words at the end.
	mostChanges = 3
)

// A hit is a hash of a campaign in a message.
type hit struct {
	at     int // position in the message
	misses int // hashes of the message before it that the campaign's message certainly lacks
}

// A block is a series of hits with hardly any other text between them.
type block []hit

func (b block) length() int { return b[len(b)-1].at - b[0].at + 1 }
func (b block) misses() int { return b[len(b)-1].misses - b[0].misses }

// findBlock returns the bounds of the best block in hits. A miss costs what two hits earn.
func findBlock(hits []hit) (from, to int) {
	best, sum, start := 0, 0, 0
	for i := range hits {
		if i > 0 {
			sum -= 2 * (hits[i].misses - hits[i-1].misses)
		}
		if sum <= 0 {
			sum, start = 0, i
		}
		sum++
		if sum > best {
			best, from, to = sum, start, i+1
		}
	}
	return from, to
}

// findBlocks returns the one or two blocks that have nearly all hits, in the order of the text.
// first is nil if the hits are scattered, as they are in a reworded copy.
func findBlocks(hits []hit) (first, second block) {
	const leastMain, leastOther, strays = 9, 4, 3 // hits; different texts share a phrase by chance
	from, to := findBlock(hits)
	if to-from < leastMain {
		return nil, nil
	}
	first = hits[from:to]
	a, b := findBlock(hits[:from])
	c, d := findBlock(hits[to:])
	switch {
	case b-a >= max(d-c, leastOther):
		first, second = hits[a:b], first
	case d-c >= leastOther:
		second = hits[to+c : to+d]
	}
	if len(hits)-len(first)-len(second) > max(strays, len(hits)/8) {
		return nil, nil
	}
	return first, second
}

// An overlap is where a message has the hashes of a campaign. Common hashes are left out.
type overlap struct {
	hits    [rowText]hit
	n       int     // hits
	missing int     // hashes of the campaign that the message lacks
	misses  int     // in the whole message
	sampled float64 // the share of hashes that can be misses
}

// sampleBound returns the size up to which a row certainly has all hashes of its message.
func sampleBound(row []uint32) uint32 { return row[max(len(row)-1-rowOpening, len(row)/2)] }

// locate fills o. A row has all hashes of its message up to some size, so only those can be misses.
func (s *search) locate(one *copied, o *overlap) {
	row := one.text[:one.n]
	bound := sampleBound(row)
	o.sampled = float64(bound) / (1 << 32)
	var found [rowText]bool // text and HTML often say the same: only the first place counts
	for at, h := range s.order {
		i, inRow := slices.BinarySearch(row, h)
		switch {
		case !inRow && h > bound, inRow && found[i], s.Good.common(h):
		case inRow:
			found[i], o.hits[o.n] = true, hit{at, o.misses}
			o.n++
		default:
			o.misses++
		}
	}
	for i, h := range row {
		if !found[i] && !s.Good.common(h) {
			o.missing++
		}
	}
}

// textBefore returns the length of the other text before a hit. Between earlier hits it counts only
// the longest series of misses, as those may be single words that were changed.
func (o *overlap) textBefore(h hit) int { return max(o.hits[0].at, o.longestMiss(o.hits[0], h)) }

// longestMiss returns the longest series of misses between two hits.
func (o *overlap) longestMiss(from, to hit) (longest int) {
	for i := 1; i < o.n && o.hits[i].at <= to.at; i++ {
		if o.hits[i].at > from.at {
			longest = max(longest, o.hits[i].misses-o.hits[i-1].misses)
		}
	}
	return longest
}

// countChanges returns the number of places with misses that hits separate.
func (o *overlap) countChanges() (n int) {
	seen := 0
	for _, h := range o.hits[:o.n] {
		if h.misses > seen {
			n, seen = n+1, h.misses
		}
	}
	if o.misses > seen {
		n++
	}
	return n
}

// sharesPassage reports whether the message has only a passage in common with a campaign, while
// each of the two says something that the other does not. It needs no knowledge of good mail.
func (s *search) sharesPassage(one *copied) bool {
	if len(s.order) == 0 {
		return false
	}
	var o overlap
	s.locate(one, &o)
	first, second := findBlocks(o.hits[:o.n])
	if first == nil {
		return false
	}
	before, length, changed := o.textBefore(first[0]), first.length(), first.misses()
	later := o.misses - first[0].misses - changed // of the message's own text after the first block
	if second != nil {
		later = second[0].misses - first[len(first)-1].misses
		length, changed = length+second.length(), changed+second.misses()
		if first[0].at > 1 || o.longestMiss(first[len(first)-1], second[0]) < leastSentence { // no frame, but one text with changes
			changed, later = changed+later, 0
		}
	}
	// A footer may have a name in it: two words, which change up to 6 hashes.
	if length > mostPassage || changed > min(1+int(6*o.sampled), max(3, o.n/8)) {
		return false
	}
	// A changed word takes about as many hashes from the campaign as it adds to the message.
	missing := o.missing - (3*changed+1)/2
	after := int(float64(later) / o.sampled)
	switch {
	case changed > 0 && missing < leastSentence: // a copy in which words were changed, also at its ends
		return false
	case before >= leastSentence && first[0].misses > 0:
		return missing > 0
	case before >= leastLine, before > 1 && first[0] == o.hits[0] && after < leastSentence:
		// So few new words may as well be changed ones, and missing has those of the whole text.
		isCopy := after < leastSentence && o.countChanges() > mostChanges || before < leastLine && s.hasOpening(one, first)
		return missing >= leastLine && !isCopy
	}
	return missing >= leastLine && first.length() <= mostBanner && after >= max(first.length(), leastSentence)
}

// hasOpening reports whether a block begins with the opening of a campaign's message. Then that message has no line
// of its own above the block, and the hashes that are missing belong to words that were changed further down.
//
// A row does not mark the hashes of its opening. But all others are the smallest of its text. So a hash is of the
// opening if the row lacks smaller ones of the block.
func (s *search) hasOpening(one *copied, b block) bool {
	const leastSkipped, leastHits = 2, 2 // a name may bring a small hash; a line of five words leaves one hit
	row, text := one.text[:one.n], s.order[b[0].at:b[len(b)-1].at+1]
	bound, hits := sampleBound(row), 0
	for _, h := range b[:min(len(b), rowOpening)] {
		skipped := 0
		for _, other := range text {
			if bound < other && other < s.order[h.at] && !slices.Contains(row, other) && !s.Good.common(other) {
				skipped++
			}
		}
		if skipped >= leastSkipped {
			hits++
		}
	}
	return hits >= leastHits
}

// markPassages marks the known text in a new good message that says something else besides. It
// reports whether the message is mostly new. Call it with writing held, before the message is added.
func (g *Good) markPassages(m *Marks) (isNew bool) {
	limit := m.limit()
	sampled := float64(limit) / (1 << 32)
	says := func(fresh, known int) bool { return fresh >= known && float64(fresh) >= leastLine*sampled }
	var opening []uint32
	fresh, known := 0, 0 // hashes so far, without those of passages
	from, to, n := 0, 0, 0
	endRun := func() {
		switch run := m.order[from:to]; {
		case n < 3 || len(run) < leastPassage || len(run) > mostPassage:
			known += n
		case says(fresh, known):
			g.mark(run, isFooter)
		case fresh+known < leastLine && opening == nil:
			opening = run
		default:
			known += n
		}
		n = 0
	}
	for at, h := range m.order {
		switch {
		case h > limit:
		case g.has(h):
			if n == 0 {
				from = at
			}
			to, n = at+1, n+1
		default:
			endRun()
			fresh++
		}
	}
	endRun()
	if says(fresh, known) {
		g.mark(opening, isBanner)
	}
	return says(fresh, known) && opening == nil
}
