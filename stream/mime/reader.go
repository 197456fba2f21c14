package mime

import "slices"

// A reader reads the message as one plausible mail program would. Where programs differ, it forks:
// there is one reader for each way to go on, and all get the following lines. Readers that reach
// the same state merge again. So good mail has one reader. Broken mail has several, from the broken
// place to the end of the entity that contains it.
//
//	state      next octets are                   ends with
//	inHeader   a header's                        an empty line, or what else may end it (header.go)
//	inBody     a leaf's, or outside any part     a boundary line (multipart.go)
//	inRest     content that is not taken apart   the end of the feed
type reader struct {
	feed  *feed
	view  int
	state state
	dead  bool
	stack []frame // open containers, the outermost first
	head  header  // inHeader
	leaf  *leaf   // inBody: the open leaf; nil outside parts, until there is text
	peek  bool    // inBody: only empty lines so far; if a field follows, this may be a header
	eol   [2]byte // the last line end, which may belong to a boundary line; neol is its length
	neol  int

	afterCut bool // it comes from forkCut
}

type state uint8

const (
	inHeader state = iota
	inBody
	inRest
)

// A frame is an open container as one reader sees it.
type frame struct {
	node     *node
	children int
	phase    phase
	decided  []byte // the boundary that is used; nil: no boundary line yet
	wild     bool   // decided was not in the header
	prefix   prefix
	strict   bool   // after an LF without CR there is no boundary line
	passed   uint32 // undecided: the boundaries that were ruled out, as bits by index in bounds
	tried    bool   // undecided: a boundary that is not in the header was tried in another reading
}

// A phase is a place in a multipart.
type phase uint8

const (
	preamble phase = iota
	within
	epilogue
)

// A prefix says whether a line counts as a boundary line if other text follows the boundary.
type prefix uint8

const (
	prefixOpen prefix = iota // undecided: there was none yet
	prefixNo                 // content
	prefixYes                // boundary lines
)

// A node is an open container, shared by the readers that are inside it.
type node struct {
	part     *Part
	refs     int // frames and feeds that use it
	depth    int // containers around it
	reported int // fields of a message that were reported so far
	digest   bool
	opened   bool     // the Sink has got Open for a message
	borrowed bool     // the part belongs to another node, which closes it
	seen     bool     // there was a boundary line
	bare     bool     // an encoding is declared, but the content is not encoded (see forkIdentity)
	bounds   [][]byte // the boundaries that programs may read in the header, the likeliest first
	text     []byte   // holds bounds
	cut      []byte   // see content.cut
}

func (r *reader) init(f *feed) {
	head := r.head
	head.clear()
	*r = reader{feed: f, stack: r.stack[:0], head: head}
}

func (r *reader) top() *frame { return &r.stack[len(r.stack)-1] }

// depth returns the number of containers around a new part.
func (r *reader) depth() int { return r.top().node.depth + 1 }

func (r *reader) push(fr frame) {
	fr.node.refs++
	r.stack = append(r.stack, fr)
	r.feed.changed = true
}

// popTo closes the innermost containers until n are open.
func (r *reader) popTo(n int) {
	for len(r.stack) > n {
		last := r.top().node
		r.stack = r.stack[:len(r.stack)-1]
		r.feed.p.release(last)
		r.feed.changed = true
	}
}

// defect reports a defect of the innermost open part.
func (r *reader) defect(d Defect) { r.feed.p.defect(r.part(), d) }

// release drops one reference to n. After the last one the part is closed.
func (p *Parser) release(n *node) {
	n.refs--
	if n.refs > 0 {
		return
	}
	if n.part.Kind == Multipart && !n.seen && !n.bare && len(n.bounds) > 0 {
		p.defect(n.part, Defect{RuleNoBoundary, Ambiguous, "never seen"})
	}
	if !n.borrowed {
		p.Sink.Close(n.part)
	}
	*n = node{bounds: n.bounds[:0], text: n.text[:0]}
	p.nodes.put(n)
}

// fork returns a new reader in the same state as r, but without a leaf. It returns nil if there are
// too many readers.
func (r *reader) fork() *reader {
	f, p := r.feed, r.feed.p
	if p.crowded(r.part()) {
		return nil
	}
	p.forks++
	p.views++
	o := p.readers.get()
	o.init(f)
	o.view = p.views
	o.state, o.eol, o.neol, o.afterCut = r.state, r.eol, r.neol, r.afterCut
	o.stack = append(o.stack, r.stack...)
	for i := range o.stack {
		o.stack[i].node.refs++
	}
	o.head.copy(&r.head)
	f.readers = append(f.readers, o)
	f.changed = true
	return o
}

// crowded reports whether the limit of readings is reached, and if so records a defect of part.
func (p *Parser) crowded(part *Part) bool {
	if p.forks+1 < p.limits.Views && !p.spent {
		return false
	}
	if !p.tooMany {
		p.tooMany = true
		p.defect(part, Defect{RuleViews, Exhausted, "readings not followed"})
	}
	return true
}

// part returns the innermost open part.
func (r *reader) part() *Part {
	switch {
	case r.leaf != nil:
		return r.leaf.part
	case len(r.stack) > 0:
		return r.top().node.part
	}
	return r.feed.root.part
}

// die ends a reader, because its reading is no longer followed.
func (r *reader) die() {
	r.closeLeaf()
	r.popTo(0)
	r.dead = true
	r.feed.changed = true
}

// same reports whether r and o would read everything that follows in the same way.
func (r *reader) same(o *reader) bool {
	if r.dead || r.state != o.state || r.leaf != nil || o.leaf != nil || r.neol != o.neol || r.peek != o.peek {
		return false
	}
	if r.state == inHeader && (!r.head.empty() || !o.head.empty() || r.head.guess != o.head.guess) {
		return false
	}
	return slices.EqualFunc(r.stack, o.stack, func(a, b frame) bool {
		return a.node == b.node && a.phase == b.phase && string(a.decided) == string(b.decided) &&
			a.wild == b.wild && a.prefix == b.prefix && a.strict == b.strict
	})
}

// piece handles a piece of a line. first is set for the first one.
func (r *reader) piece(b []byte, first bool) {
	switch {
	case r.state == inHeader:
		r.headerLine(b, first)
	case r.state == inBody && first:
		r.bodyLine(b)
	default:
		r.body(b)
	}
}

// end closes everything that is open, at the end of the feed.
func (r *reader) end() {
	if r.state == inHeader {
		r.headerEnd()
	}
	r.closeLeaf()
	r.popTo(0)
}
