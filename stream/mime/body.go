package mime

import "bytes"

// closeLeaf closes the open leaf, if there is one.
func (r *reader) closeLeaf() {
	if r.leaf == nil {
		return
	}
	r.leaf.write(r.eol[:r.neol])
	r.neol = 0
	r.leaf.close()
	r.leaf = nil
	r.feed.changed = true
}

// body handles content without boundary lines. The line end at its end may belong to a boundary
// line that follows, and is held back (RFC 2046 section 5.1.1).
func (r *reader) body(b []byte) {
	if r.leaf == nil {
		// Text outside all parts: before the first boundary line of a multipart or after its last
		// one. White space at its beginning is left out.
		b = bytes.TrimLeft(b, " \t\r\n")
		if len(b) == 0 {
			return
		}
		name := "0"
		if r.top().phase == epilogue {
			name = "end"
		}
		if r.feed.p.full() {
			r.openRest()
		} else {
			r.openText(name)
		}
		if r.dead {
			return
		}
	}
	if r.neol == 1 && r.eol[0] == '\r' && b[0] == '\n' {
		r.eol[1], r.neol = '\n', 2
		b = b[1:]
	}
	if len(b) == 0 {
		return
	}
	// With several readers, pieces do not depend on how the message was cut. So small ones may be
	// gathered.
	put := r.leaf.write
	if len(r.feed.readers) > 1 {
		put = r.leaf.gather
	}
	put(r.eol[:r.neol])
	text := trimEOL(b)
	if len(text) == len(b) {
		text = b[:len(b)-crs(b)]
	}
	r.neol = copy(r.eol[:], b[len(text):])
	put(text)
}

// openText opens a leaf for text outside all parts. name is the last element of its path.
func (r *reader) openText(name string) {
	p, parent := r.feed.p, r.top().node.part
	part := Part{Parent: parent, Path: p.path(parent, name, r.view), View: r.view, Doubtful: true, Type: "text/plain"}
	r.leaf = p.newLeaf(p.openPart(part, r.depth()), identity, nil)
}

// openRest opens a leaf for the rest of the message, because there are too many parts. Only the
// first reader does that; the others end.
func (r *reader) openRest() {
	f := r.feed
	for _, o := range f.readers {
		if o == r {
			break
		}
		if !o.dead {
			f.p.notTakenApart(r.part())
			r.die()
			return
		}
	}
	for _, o := range f.readers {
		if o != r && !o.dead {
			o.die()
		}
	}
	r.openText("rest")
	f.p.notTakenApart(r.leaf.part)
	r.state = inRest
}
