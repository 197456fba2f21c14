package mime

import "strconv"

// startText begins to look for files in the text (see embedded).
func (l *leaf) startText() {
	l.text = use(&l.tools.text, func() *embedded {
		return &embedded{
			begin: func(name []byte) {
				c := Part{Type: "application/octet-stream", Encoding: embeddedForms[l.text.mode].encoding}
				if s, _ := decodeWords(nil, name); len(s) > 0 {
					c.Names = []string{string(s)}
				}
				l.openChild(c)
			},
			data: l.childData,
			end:  l.closeChild,
			room: func(n int) bool {
				l.p.inflated += n
				return l.p.inflated <= inflated
			},
		}
	})
	l.text.reset()
	l.text.armed = binHexForm.fits(l.part) || l.part.Encoding == transferNames[uuTransfer]
}

// startTNEF begins to parse the content as TNEF. Without Parser.Hold, a nested stream may hold
// only a quarter as much as the one around it. So all of them together hold little more than one.
func (l *leaf) startTNEF() {
	l.tnef = use(&l.tools.tnef, func() *tnef {
		return &tnef{
			begin: func(f tnefFile) {
				l.openChild(Part{Type: f.typ, Charset: f.charset, Names: f.names, Attached: !f.body})
			},
			data: l.childData,
			end:  func() { l.closeChild(nil) },
		}
	})
	l.tnef.reset()
	l.tnef.ask = l.p.Hold
	l.tnef.limit = tnefHeld
	if l.p.Hold == nil {
		l.tnef.limit = max(tnefHeld>>(2*min(l.p.tnefs, 10)), outSize)
	}
	l.p.tnefs++
}

// openChild opens a part for a file found inside the content. c describes it. The part is
// marked as doubtful, as not every mail program finds such a file.
func (l *leaf) openChild(c Part) { l.child = l.newChild(c) }

// newChild returns the leaf for such a part, or nil if there are too many parts.
func (l *leaf) newChild(c Part) *leaf {
	p := l.p
	if p.full() {
		p.notTakenApart(l.part)
		return nil
	}
	l.children++
	c.Parent, c.View, c.Doubtful = l.part, l.part.View, true
	c.Path = p.path(l.part, strconv.Itoa(l.children), c.View)
	if c.Type == "" {
		c.Type = "application/octet-stream"
	}
	return p.newLeaf(p.openPart(c, l.node.depth+1), identity, nil)
}

func (l *leaf) childData(b []byte) {
	if l.child != nil {
		l.child.write(b)
	}
}

func (l *leaf) closeChild(list []Defect) {
	if l.child == nil {
		return
	}
	for _, d := range list {
		l.p.defect(l.child.part, d)
	}
	l.child.close()
	l.child = nil
}
