package mime

import (
	"bytes"
	"slices"

	"sluice/internal/byteset"
)

// lineKeep is how much of a line is parsed as one piece: 2 KiB, twice the longest boundary. The
// rest of a longer line follows in further pieces.
const lineKeep = 2 << 10

// A feed splits the octets of a message into lines and passes them to its readers. Each entity
// inside a transfer encoding has a feed of its own.
//
// While all readers are inside a leaf, the feed passes on everything up to the next line that
// begins with "--" in large blocks. Otherwise it passes on single lines. If there are several
// readers, the pieces do not depend on how the octets were written, and the readers get them in a
// fixed order. So the order of their reports is fixed, too.
type feed struct {
	p        *Parser
	root     *node // the container whose content is read
	readers  []*reader
	piece    []byte // the beginning of a piece, at most lineKeep octets
	block    bool   // the piece is a block, of any number of lines
	mid      bool   // the piece is not the first of its line
	changed  bool   // some reader's stack changed during this piece
	coded    int    // quoted-printable encodings around it
	doubtful bool   // some mail programs do not read this content
}

// newFeed returns a feed with one reader, for the content of root.
func (p *Parser) newFeed(root *node) *feed {
	f := p.feeds.get()
	*f = feed{p: p, root: root, readers: f.readers[:0], piece: f.piece[:0]}
	r := p.readers.get()
	r.init(f)
	r.view = root.part.View
	root.refs++ // for the feed itself
	r.enter(root)
	f.changed = false
	f.readers = append(f.readers, r)
	return f
}

func (f *feed) write(b []byte) {
	for len(b) > 0 {
		n := 0
		start, alone := len(f.piece) == 0, len(f.readers) == 1
		switch {
		case start && alone && f.blocks(b):
			n = blockSize(b)
			f.give(b[:n])
		case start && alone && f.readers[0].peek && !f.mid && emptyLines(b) > 0:
			n = emptyLines(b)
			f.give(b[:n])
		case f.block || start && f.blocks(b):
			n = f.gather(b)
		default:
			line, rest := cutLine(&f.piece, b, lineKeep)
			if line != nil {
				f.deliver(line)
			}
			n = len(b) - len(rest)
		}
		b = b[n:]
	}
}

// blocks reports whether b can be passed on in a block: all readers are in a body, and b does not
// begin with a line that may be a boundary line.
func (f *feed) blocks(b []byte) bool {
	for _, r := range f.readers {
		if r.state == inHeader || r.peek || r.leaf != nil && r.leaf.lazy {
			return false
		}
	}
	return f.mid || b[0] != '-' && b[0] != 0
}

// blockSize first searches for hyphens. That is quicker than searching for line ends, as long as
// there is at most one hyphen in hyphenEvery octets: 64, about the length of a line. The first
// hyphensAtFirst hyphens do not count.
const (
	hyphenEvery    = 64
	hyphensAtFirst = 8
)

// blockSize returns how much of b comes before a line that begins, or may begin, with "--".
func blockSize(b []byte) int {
	for at, met := 0, 0; met < hyphensAtFirst+at/hyphenEvery; met++ {
		i := bytes.IndexByte(b[at:], '-')
		if i < 0 {
			return nulsAt(b, len(b))
		}
		at += i
		if n := nulsAt(b, at); n < at || at > 0 && b[at-1] == '\n' && mayBeDashes(b[at:]) {
			return n
		}
		at++
	}
	for at := 0; ; {
		at += dashLine.Find(b[at:]) + 1
		if at > len(b) {
			return len(b)
		}
		if mayBeDashes(b[at:]) {
			return at
		}
	}
}

// dashLine matches a line end before a line for which mayBeDashes can be true.
var dashLine = byteset.AfterOctet('\n', byteset.Of("-\x00"))

// nulsAt returns the start of the line that end is in, if only NULs stand between them.
// Otherwise it returns end.
func nulsAt(b []byte, end int) int {
	at := end
	for at > 0 && b[at-1] == 0 {
		at--
	}
	if at > 0 && b[at-1] == '\n' {
		return at
	}
	return end
}

// mayBeDashes reports whether a line that begins with b may begin with "--", also for programs that
// remove NULs.
func mayBeDashes(b []byte) bool {
	return len(b) > 0 && (b[0] == 0 || b[0] == '-' && (len(b) == 1 || b[1] == '-' || b[1] == 0))
}

// emptyLines returns the length of the empty lines that b begins with.
func emptyLines(b []byte) int {
	n := 0
	for i, c := range b {
		if c == '\n' {
			n = i + 1
		} else if c != '\r' {
			break
		}
	}
	return n
}

// gather adds the beginning of b to the current block. When the block has lineKeep octets, or a
// line follows that may be a boundary line, the readers get it. gather returns how many octets of b
// it used.
func (f *feed) gather(b []byte) int {
	had := len(f.piece)
	n := min(len(b), lineKeep-had)
	block := b[:n]
	if had > 0 || n < lineKeep {
		f.piece = append(f.piece, block...)
		block = f.piece
	}
	// The octets before b have been searched already, except for the last two.
	from := max(had-2, 0)
	size := from + blockSize(block[from:])
	if size == len(block) && size < lineKeep || size == len(block)-1 && block[size] == '-' && len(block) < lineKeep {
		f.block = true
		return n
	}
	f.block = false
	f.give(block[:size])
	if size >= had {
		f.piece = f.piece[:0]
		return size - had
	}
	// The "-" that begins the next line was in the piece already.
	f.piece = append(f.piece[:0], block[size:had]...)
	return 0
}

// give passes a block to every reader.
func (f *feed) give(b []byte) {
	if len(b) > 0 && f.count(len(b)) {
		f.each(func(r *reader) { r.body(b) })
		f.mid = b[len(b)-1] != '\n'
	}
}

// cutLine returns the next line, or the next most octets of a longer one, and the rest of b. held
// has the beginning of the line from earlier calls. If the line is not complete, cutLine adds b to
// held and returns no line. A line is valid until the next call.
func cutLine(held *[]byte, b []byte, most int) (line, rest []byte) {
	n := min(len(b), most-len(*held))
	whole := n == most-len(*held)
	if i := bytes.IndexByte(b[:n], '\n'); i >= 0 {
		n, whole = i+1, true
	}
	line, rest = b[:n], b[n:]
	if len(*held) > 0 || !whole {
		*held = append(*held, line...)
		line = *held
	}
	if !whole {
		return nil, rest
	}
	*held = (*held)[:0]
	return line, rest
}

// deliver passes a line, or a piece of one, to every reader.
func (f *feed) deliver(b []byte) {
	if f.count(len(b) + lineWork) {
		f.each(func(r *reader) { r.piece(b, !f.mid) })
		// Programs that remove NULs may still see the beginning of a line after them.
		f.mid = b[len(b)-1] != '\n' && (f.mid || len(bytes.TrimLeft(b, "\x00")) > 0)
	}
}

// each calls take for every live reader. Readers that are added meanwhile are left out: they have
// handled the piece already.
func (f *feed) each(take func(r *reader)) {
	for i, n := 0, len(f.readers); i < n; i++ {
		if r := f.readers[i]; !r.dead {
			take(r)
		}
	}
	if f.changed {
		f.merge()
	}
}

// count counts n octets that are about to be read, and reports whether they may be read. Once a
// message has cost too much, only its first reading goes on, and the content of encodings is
// ignored. The exact place may depend on how the octets were written, but not whether it happens.
func (f *feed) count(n int) bool {
	p := f.p
	first := f == p.top
	times := len(f.readers)
	if first {
		times--
	}
	if times == 0 {
		return true
	}
	p.work += times * n
	if p.work <= p.limits.Work {
		return true
	}
	if !p.spent {
		p.spent = true
		p.defect(f.root.part, Defect{RuleViews, Exhausted, "work"})
	}
	if first {
		for _, r := range f.readers[1:] {
			r.die()
		}
		f.merge()
	}
	return first
}

// merge drops readers that would read the rest exactly as an earlier one does.
func (f *feed) merge() {
	f.sweep()
	for i := 0; i < len(f.readers); i++ {
		for j := i + 1; j < len(f.readers); j++ {
			if a, b := f.readers[i], f.readers[j]; !b.dead && a.same(b) {
				a.afterCut = a.afterCut && b.afterCut // or b's reading would end with a's
				b.die()
			}
		}
	}
	f.changed = false
	f.sweep()
}

// sweep removes dead readers, but never the last one.
func (f *feed) sweep() {
	for i := 0; i < len(f.readers) && len(f.readers) > 1; {
		r := f.readers[i]
		if !r.dead {
			i++
			continue
		}
		f.readers = slices.Delete(f.readers, i, i+1)
		f.p.readers.put(r)
		f.p.forks--
	}
}

// close ends the content and returns f to its pool.
func (f *feed) close() {
	if f.block {
		f.give(f.piece)
	} else if len(f.piece) > 0 {
		f.deliver(f.piece)
	}
	// If the content ends inside a header, readers may fork here. The loop ends the new ones, too.
	for i := 0; i < len(f.readers); i++ {
		if r := f.readers[i]; !r.dead {
			r.end()
		}
	}
	p := f.p
	p.release(f.root)
	for _, r := range f.readers {
		p.readers.put(r)
	}
	p.forks -= len(f.readers) - 1
	*f = feed{readers: f.readers[:0], piece: f.piece[:0]}
	p.feeds.put(f)
}
