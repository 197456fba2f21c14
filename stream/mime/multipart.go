package mime

import (
	"bytes"
	"slices"
)

// isDelimiter reports whether a line begins with "--", as every boundary line does (RFC 2046
// section 5.1.1).
func isDelimiter(line []byte) bool { return len(line) >= 2 && line[0] == '-' && line[1] == '-' }

// forkNULs follows the reading without NULs, if b is a boundary line in it.
// QUIRK: Thunderbird removes every NUL.
func (r *reader) forkNULs(b []byte) {
	if b[0] != 0 && b[0] != '-' || bytes.IndexByte(b, 0) < 0 {
		return
	}
	line := bytes.ReplaceAll(b, []byte{0}, nil)
	if !isDelimiter(line) || !r.matchesExactly(line) {
		return
	}
	if o := r.fork(); o != nil {
		r.defect(Defect{RuleBoundary, Middle, "NUL"})
		if o.state == inHeader {
			o.headerEndBefore(line)
		} else {
			o.take(line, r.match(token(line)).exact)
		}
	}
}

// A match is an open container whose boundary was found in a line.
type match struct {
	at    int // index in the reader's stack; -1: no match
	bound []byte
	last  bool // "--boundary--"
}

// A fit says how well a line matches a boundary.
type fit uint8

const (
	fitNot    fit = iota
	fitExact      // only blanks follow, if anything
	fitPrefix     // something else follows
)

// fits compares a boundary with what follows the "--" of a line. last: the line ends the multipart.
func fits(token, bound []byte) (f fit, last bool) {
	if !bytes.HasPrefix(token, bound) {
		return fitNot, false
	}
	rest := token[len(bound):]
	if blank(rest) {
		return fitExact, false
	}
	if bytes.HasPrefix(rest, []byte("--")) {
		last = true
		if blank(rest[2:]) {
			return fitExact, true
		}
	}
	if len(bound) == 0 {
		return fitNot, false
	}
	return fitPrefix, last
}

// bound returns the i-th boundary that f's lines may have, and whether there is one.
func (f *frame) bound(i int) ([]byte, bool) {
	if f.node.part.Kind != Multipart {
		return nil, false
	}
	if f.decided != nil {
		return f.decided, i == 0
	}
	if i < len(f.node.bounds) {
		return f.node.bounds[i], true
	}
	return nil, false
}

// matches are the open containers whose boundary was found in a line.
type matches struct {
	exact             match
	longest, shortest match // the longest and the shortest boundary that is followed by other text
	equal             bool  // two containers have the same boundary
}

// match compares what follows the "--" of a line with the boundaries of all open containers.
func (r *reader) match(token []byte) (m matches) {
	m.exact.at, m.longest.at, m.shortest.at = -1, -1, -1
	for at := range r.stack {
		fr := &r.stack[at]
		for i := 0; ; i++ {
			bound, ok := fr.bound(i)
			if !ok {
				break
			}
			if fr.decided == nil && fr.passed&(1<<i) != 0 {
				continue
			}
			f, last := fits(token, bound)
			this := match{at, bound, last}
			switch {
			case f == fitExact:
				m.equal = m.equal || m.exact.at >= 0
				if m.exact.at < 0 || fr.phase != epilogue {
					m.exact = this
				}
			case f != fitPrefix || fr.prefix == prefixNo:
				continue
			case fr.prefix == prefixYes:
				return matches{exact: this, longest: match{at: -1}, shortest: match{at: -1}}
			default:
				if m.longest.at < 0 || len(bound) >= len(m.longest.bound) {
					m.longest = this
				}
				if m.shortest.at < 0 || len(bound) < len(m.shortest.bound) {
					m.shortest = this
				}
				continue
			}
			break
		}
	}
	return m
}

// begins reports whether a line begins a part of n. token is the text after the line's "--".
func (n *node) begins(token []byte) bool {
	return slices.ContainsFunc(n.bounds, func(bound []byte) bool {
		f, last := fits(token, bound)
		return f == fitExact && !last
	})
}

// token returns what follows the "--" of a line.
func token(line []byte) []byte { return trimEOL(line)[2:] }

// matchesExactly reports whether a line is a boundary line for every program.
func (r *reader) matchesExactly(line []byte) bool { return r.match(token(line)).exact.at >= 0 }

// bodyLine handles a line of a body, or the first piece of a long one.
func (r *reader) bodyLine(b []byte) {
	if r.peek && !blank(trimEOL(b)) {
		r.peek = false
		r.guess(b)
	}
	if isDelimiter(b) && r.boundary(b) {
		return
	}
	r.forkNULs(b)
	if r.leaf != nil && r.leaf.lazy && !isBase64(b) {
		r.forkIdentity(b)
	}
	r.body(b)
}

// boundary handles a line that begins with "--". It reports false if the line belongs to the
// content.
func (r *reader) boundary(b []byte) bool {
	t := token(b)
	m := r.match(t)
	if m.longest.at >= 0 {
		r.defect(Defect{RuleBoundary, Middle, "beginning of a longer one"})
		if m.shortest.at != m.longest.at {
			r.forkPrefix(b, m.shortest)
		}
		r.forkPrefix(b, m.longest)
	}
	if m.exact.at >= 0 {
		if len(t) > 0 && blank(t[len(t)-1:]) {
			r.feed.p.defect(r.stack[m.exact.at].node.part, Defect{RuleBoundary, Low, "blanks behind it"})
		}
		if m.equal {
			r.defect(Defect{RuleBoundary, Middle, "nested equal ones"})
		}
		// The line before ends with an LF alone, and this one with CRLF.
		if r.neol == 1 && len(trimEOL(b)) == len(b)-2 && r.forkStrict(b, m.exact.at) {
			return false
		}
		r.take(b, m.exact)
		return true
	}
	if r.forkCut(t) {
		return true
	}
	r.forkWild(b, t)
	return false
}

// forkPrefix follows the reading in which a line counts as a boundary line although more follows
// the boundary.
func (r *reader) forkPrefix(b []byte, m match) {
	if o := r.fork(); o != nil {
		o.stack[m.at].prefix = prefixYes
		o.stack[m.at].passed = ^uint32(0) // r follows the other boundaries
		o.take(b, m)
	}
	r.stack[m.at].prefix = prefixNo
}

// forkStrict starts a second reading, as by programs for which only CRLF ends a line, and so b is
// no boundary line. It returns true if r itself reads that way.
func (r *reader) forkStrict(b []byte, at int) bool {
	fr := &r.stack[at]
	if fr.strict || r.state != inBody {
		return fr.strict
	}
	if o := r.fork(); o != nil {
		r.defect(Defect{RuleBoundary, Middle, "LF before it"})
		o.stack[at].strict = true
		o.leaf, r.leaf = r.leaf, nil
		o.body(b)
	}
	return false
}

// forkCut follows the reading in which a line that begins with a multipart's cut boundary begins a part. Good mail has
// boundary=----=_Part without quotes, and lines of dashes in its text. So that reading is only a guess, and ends at the
// next such line. forkCut reports whether r has ended so.
func (r *reader) forkCut(token []byte) (ended bool) {
	if !slices.ContainsFunc(r.stack, func(fr frame) bool { return len(fr.node.cut) > 0 && bytes.HasPrefix(token, fr.node.cut) }) {
		return false
	}
	if r.afterCut {
		r.die()
		return true
	}
	if slices.ContainsFunc(r.feed.readers, func(o *reader) bool { return !o.dead && o.isInCutHeader() }) {
		return false // that reader gets the fields that follow, too
	}
	if o := r.forkGuess(); o != nil {
		o.afterCut = true
	}
	return false
}

// isInCutHeader reports whether r reads a header that forkCut has guessed.
func (r *reader) isInCutHeader() bool { return r.afterCut && r.state == inHeader && r.head.guess }

// wildSize is the longest boundary that is accepted without being in the header: 250 octets, far
// longer than mail programs make them.
const wildSize = 250

// forkWild follows the reading in which the first line that looks like a boundary line is one,
// although its boundary is not in the header.
func (r *reader) forkWild(b, token []byte) {
	fr := r.top()
	if fr.node.part.Kind != Multipart || fr.decided != nil || fr.phase != preamble || fr.tried {
		return
	}
	token = bytes.TrimRight(token, " \t\r")
	if len(token) > wildSize || bytes.ContainsAny(token, " \t") || len(bytes.Trim(token, "-")) == 0 {
		return
	}
	fr.tried = true
	if o := r.fork(); o != nil {
		fr := o.top()
		fr.wild = true
		o.take(b, match{at: len(o.stack) - 1, bound: bytes.Clone(token)})
	}
}

// take handles a boundary line: it ends everything open inside the container, and begins its next
// part or the text after the last one.
func (r *reader) take(b []byte, m match) {
	if r.stack[m.at].decided == nil {
		r.decide(b, m)
	}
	r.neol = 0 // the line end before it belongs to the boundary line
	r.closeLeaf()
	for i := m.at + 1; i < len(r.stack); i++ {
		if fr := &r.stack[i]; fr.node.part.Kind == Multipart && fr.phase != epilogue {
			r.feed.p.defect(fr.node.part, Defect{RuleBoundary, Low, "not closed"})
		}
	}
	r.popTo(m.at + 1)
	fr := r.top()
	r.peek = false
	r.feed.changed = true
	if m.last {
		fr.phase = epilogue
		r.state, r.peek = inBody, true
		return
	}
	if fr.phase == epilogue {
		r.defect(Defect{RuleOutside, Middle, "part after the close"})
	}
	fr.phase = within
	r.state = inHeader
	r.head.clear()
}

// decide chooses the boundary of a container, at the first line that has it. If programs may read
// another boundary in the header, the reading in which b is content is followed as well; its
// reader gets the open leaf.
func (r *reader) decide(b []byte, m match) {
	fr := &r.stack[m.at]
	n := fr.node
	if !fr.wild {
		n.seen = true
		for _, o := range r.feed.readers {
			if o != r && !o.dead && slices.ContainsFunc(o.stack, func(fr frame) bool { return fr.node == n && fr.wild }) {
				o.die()
			}
		}
		rest := 0
		passed := fr.passed
		for i, bound := range n.bounds {
			if bytes.Equal(bound, m.bound) {
				passed |= 1 << i
			}
			if passed&(1<<i) == 0 {
				rest++
			}
		}
		if rest > 0 {
			r.forkUndecided(b, m.at, passed)
		}
	}
	r.stack[m.at].decided = m.bound
}

// forkUndecided follows the reading in which b is content, and the container's boundary is still to
// come.
func (r *reader) forkUndecided(b []byte, at int, passed uint32) {
	if at != len(r.stack)-1 || r.state != inBody {
		return // a guessed header has begun since: another reader covers this
	}
	if o := r.fork(); o != nil {
		o.stack[at].passed = passed
		o.stack[at].tried = true
		o.leaf, r.leaf = r.leaf, nil
		o.body(b)
	}
}
