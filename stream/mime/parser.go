package mime

import "strconv"

// A Parser reads one message. Set Limits and Sink, then Write the message and Close. Reset makes it
// ready for the next one. A reused Parser keeps its buffers, so for clean mail it allocates little
// more than its Parts.
type Parser struct {
	Limits Limits
	Sink   Sink
	// Hold, if set, is called with n before n octets of content are held in memory, and with -n
	// when they are released. If it returns false, they are not held: the content is then reported
	// as it comes, with a Defect. Reset does not call it for octets still held.
	Hold func(n int) bool

	started bool
	limits  Limits // Limits, with defaults for zero fields
	top     *feed
	parts   int  // opened so far
	views   int  // highest View so far
	forks   int  // live readers besides the first of each feed
	tooMany bool // the Defect about too many readings was reported
	work    int  // see Limits.Work
	spent   bool // Limits.Work is exceeded
	tnefs   int  // TNEF streams that are open
	defects map[Defect]int

	inflated int // octets that were decompressed

	slab    []Part // allocated Parts that are unused yet
	content content
	words   map[string]string // short strings seen before
	feeds   pool[feed]
	readers pool[reader]
	leaves  pool[leaf]
	nodes   pool[node]
}

// Write parses the next octets of the message. It does not keep the slice.
func (p *Parser) Write(b []byte) {
	p.start()
	p.top.write(b)
}

// Close ends the message, closes all open parts and makes p ready for the next message.
func (p *Parser) Close() {
	p.start()
	p.top.close()
	p.Reset(p.Sink)
}

// Work returns what the message has cost so far, in the unit of Limits.Work. Close resets it.
func (p *Parser) Work() int { return p.work }

// Reset makes p ready for another message. If the last one was not closed, the Sink gets no Close
// for its open parts.
func (p *Parser) Reset(s Sink) {
	*p = Parser{Limits: p.Limits, Sink: s, Hold: p.Hold, words: p.words,
		content: p.content, feeds: p.feeds, readers: p.readers, leaves: p.leaves, nodes: p.nodes}
}

func (p *Parser) start() {
	if p.started {
		return
	}
	p.started = true
	p.limits = p.Limits.filled()
	root := p.nodes.get()
	root.part = p.newPart(Part{Kind: Message, Type: "message/rfc822"})
	p.top = p.newFeed(root)
}

// defectsTold is the largest number of reports of one kind of defect in a message: 20. Hostile mail
// could have such a defect in every line.
const defectsTold = 20

func (p *Parser) defect(part *Part, d Defect) {
	if p.defects == nil {
		p.defects = make(map[Defect]int)
	}
	p.defects[d]++
	if p.defects[d] <= defectsTold {
		p.Sink.Defect(part, d)
	}
}

// full reports whether no more parts may be opened.
func (p *Parser) full() bool { return p.parts >= p.limits.Parts }

// notTakenApart reports that the content of a part is not parsed further, because there are too
// many parts.
func (p *Parser) notTakenApart(part *Part) {
	p.defect(part, Defect{RuleParts, Exhausted, "not taken apart"})
}

// slabSize is how many Parts are allocated at once: 4, more than most messages have.
const slabSize = 4

// newPart returns a copy of content, which it allocates together with others.
func (p *Parser) newPart(content Part) *Part {
	if len(p.slab) == 0 {
		p.slab = make([]Part, slabSize)
	}
	part := &p.slab[0]
	p.slab = p.slab[1:]
	*part = content
	p.parts++
	return part
}

// openPart opens a part that is inside depth containers, and returns its node.
func (p *Parser) openPart(content Part, depth int) *node {
	n := p.nodes.get()
	n.part, n.depth, n.opened = p.newPart(content), depth, true
	p.Sink.Open(n.part)
	return n
}

// The strings that are kept from one message to the next, such as media types and charsets: at most
// 256, of at most 64 octets each.
const (
	wordsKept = 256
	wordSize  = 64
)

// word returns b as a string, without an allocation if it was seen before.
func (p *Parser) word(b []byte) string {
	if len(b) == 0 {
		return ""
	}
	if s, ok := p.words[string(b)]; ok {
		return s
	}
	s := string(b)
	if len(b) <= wordSize {
		if p.words == nil || len(p.words) == wordsKept { // unusual mail must not fill it for good
			p.words = make(map[string]string)
		}
		p.words[s] = s
	}
	return s
}

// path returns the path of a child of base. n is the child's number, and view the number of the
// reading.
func (p *Parser) path(base *Part, n string, view int) string {
	if base == nil {
		return ""
	}
	var buf [64]byte
	b := buf[:0]
	if base.Path != "" {
		b = append(append(b, base.Path...), '.')
	}
	b = append(b, n...)
	if view > 0 && base.View != view {
		b = strconv.AppendInt(append(b, '~'), int64(view), 10)
	}
	return p.word(b)
}

// otherPath returns the path of a further reading of a part.
func otherPath(part *Part, view int) string { return part.Path + "~" + strconv.Itoa(view) }

// A pool keeps objects for reuse.
type pool[T any] struct{ free []*T }

func (l *pool[T]) get() *T {
	if n := len(l.free); n > 0 {
		x := l.free[n-1]
		l.free = l.free[:n-1]
		return x
	}
	return new(T)
}

func (l *pool[T]) put(x *T) { l.free = append(l.free, x) }
