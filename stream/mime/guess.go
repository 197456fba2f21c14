package mime

import "bytes"

// These readings do not begin at an odd line, but where text looks like a header in an unexpected
// place, or where a CR alone may end the lines of a header.

// guess checks the first line of a text part, or of text outside all parts. If it looks like a
// header field, the reading in which a header begins here is followed as well.
func (r *reader) guess(b []byte) {
	var h header
	if kind, _, _ := h.classify(b); kind != lineField {
		return
	}
	if o := r.forkGuess(); o != nil {
		o.headerLine(b, true)
	}
}

// forkGuess returns a new reader for which a guessed header begins, or nil if there are too many.
func (r *reader) forkGuess() *reader {
	o := r.fork()
	if o != nil {
		o.head.clear()
		o.head.guess = true
		o.state, o.peek, o.neol = inHeader, false, 0
	}
	return o
}

// forkLines returns a new reader for which a CR alone ends a header line. It returns nil if that
// makes no difference, or if there are too many readers.
func (r *reader) forkLines() *reader {
	h := &r.head
	if !h.bareCR {
		return nil
	}
	o := r.fork()
	if o == nil {
		return nil
	}
	o.head.clear()
	o.head.guess, o.head.size = h.guess, h.size
	for rest := h.text; len(rest) > 0; {
		n := bytes.IndexAny(rest, "\r\n") + 1
		if n == 0 {
			n = len(rest)
		}
		line := rest[:n]
		rest = rest[n:]
		switch kind, nameEnd, value := o.head.classify(line); kind {
		case lineField:
			o.startField(line, nameEnd, value, false)
		case lineMore:
			o.keep(line)
		}
	}
	o.head.bareCR = false
	if o.head.structures(0) == h.structures(0) {
		o.die()
		return nil
	}
	return o
}

// structures returns how many fields, from the i-th on, describe the structure of the content, such
// as Content-Type.
func (h *header) structures(i int) (n int) {
	for ; i < len(h.fields); i++ {
		if w := h.fields[i].what; w != otherField && w != fromField {
			n++
		}
	}
	return n
}

// lazy reports whether a container is declared as base64. Its content may not be encoded after all,
// but that reading begins only at the first line that is not base64. Before, its reader would see
// only meaningless lines, and nested messages would use up all readings.
func (c *content) lazy(k Kind) bool {
	return k != Leaf && len(c.coded) == 2 && c.coded[0] == base64Transfer && c.coded[1] == identity
}

// isBase64 reports whether the first piece of a line may be base64, or is empty.
func isBase64(line []byte) bool {
	kinds := uint32(0)
	for _, c := range trimEOL(line) {
		kinds |= base64Table[3][c]
	}
	return kinds&(kindBlank|kindForeign) == 0 && !isDelimiter(line)
}

// forkIdentity follows the reading in which a container declared as base64 is not encoded. It
// begins at the first line that is not base64.
// QUIRK: filters that rewrite mail declare base64 for a multipart that is not encoded. If such
// content begins with its boundary line, the errors from decoding it are not reported as defects,
// and no other encodings are tried.
func (r *reader) forkIdentity(b []byte) {
	l, p := r.leaf, r.feed.p
	l.lazy = false
	if len(bytes.TrimSpace(l.held))+len(bytes.TrimSpace(l.lump)) == 0 && isDelimiter(b) && l.node.begins(token(b)) {
		l.node.bare, l.watch, l.tools.base64.strict = true, 0, true
	}
	if p.full() {
		p.notTakenApart(l.part)
		return
	}
	o := r.fork()
	if o == nil {
		return
	}
	part := *l.part
	part.Parent, part.View, part.Encoding, part.Doubtful = o.top().node.part, o.view, "", true
	part.Path = otherPath(l.part, o.view)
	n := p.openPart(part, o.depth())
	n.digest, n.cut = l.node.digest, l.node.cut
	n.setBounds(l.node.bounds)
	o.enter(n)
	o.again(b)
}
