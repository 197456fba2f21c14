package visible

import "sluice/filter/internal/css"

// mostOpen limits the elements inside each other: 256. A further one takes the place of the innermost.
const mostOpen = 256

// mostCrossed limits the elements that stay open when one around them ends: 16. Their looks must be found anew.
const mostCrossed = 16

// A tree has the open elements of a page. It follows the main rules by which browsers mend markup (HTML section 13.2.6).
type tree struct {
	open     []element
	path     css.Path
	resolved int // number of elements whose look is known. Most have no text, and never need one.
	sheet    css.Sheet
}

type element struct {
	Tag
	look look
}

var htmlKey, bodyKey, summaryKey = css.NewKey(0, []byte("html")), css.NewKey(0, []byte("body")), css.NewKey(0, []byte("summary"))

// roots is the number of elements that every page has: html and body.
const roots = 2

func (t *tree) reset() {
	t.open, t.resolved = t.open[:0], 0
	t.path.Cut(0)
	t.sheet.Reset()
	t.push(&Tag{name: htmlKey, kind: root}, nil)
	t.push(&Tag{name: bodyKey, kind: root}, nil)
}

func (t *tree) push(tag *Tag, keys []css.Key) {
	t.open = append(t.open, element{Tag: *tag})
	t.path.Push(tag.name, keys, tag.Attributes)
}

// closeFrom closes the element at a depth, and those inside it.
func (t *tree) closeFrom(depth int) {
	if depth == len(t.open) {
		return
	}
	for i := depth + 1; i < len(t.open) && t.open[i-1].kind < cell; i++ {
		if e := &t.open[i]; e.kind == formatting { // it goes on, so what it sets is not known from here
			t.open[depth-1].Style.Doubted |= e.Style.Set | e.Hints.Set
			t.resolved = min(t.resolved, depth-1)
		}
	}
	t.open, t.resolved = t.open[:depth], min(t.resolved, depth)
	t.path.Cut(depth)
}

// find returns the depth of the innermost element of a kind, or 0 if one of the kinds from barrier on comes first.
func (t *tree) find(k, barrier kind) int {
	for i := len(t.open) - 1; i >= roots; i-- {
		if has := t.open[i].kind; has == k {
			return i
		} else if has >= barrier {
			break
		}
	}
	return 0
}

func (t *tree) closeKind(k, barrier kind) {
	if depth := t.find(k, barrier); depth > 0 {
		t.closeFrom(depth)
	}
}

// start handles an opening tag.
func (t *tree) start(tag *Tag, keys []css.Key) {
	misplaced := false
	switch k := tag.kind; k {
	case void:
		return
	case root:
		if len(t.open) == roots && t.replaceRoot(tag, keys) {
			return
		}
		misplaced = true
	case cell, row, rowGroup:
		depth := len(t.open) - 1
		for depth > 0 && t.open[depth].kind <= k {
			depth--
		}
		misplaced = depth == 0
		if !misplaced {
			t.closeFrom(depth + 1)
		}
	case anchor:
		t.finish(tag)
	case heading, item:
		t.closeKind(k, cell)
		fallthrough
	case block, paragraph, table, rule:
		t.closeKind(paragraph, block)
		if k == rule {
			return
		}
	}
	if len(t.open) == mostOpen {
		t.closeFrom(mostOpen - 1)
		t.open[mostOpen-2].Style.Doubted, t.resolved = css.All, min(t.resolved, mostOpen-2)
	}
	t.push(tag, keys)
	if misplaced {
		t.open[len(t.open)-1].kind = other
	}
	if parent := &t.open[len(t.open)-2]; tag.name == summaryKey && parent.collapses > 0 && !parent.hasSummary {
		parent.hasSummary, t.open[len(t.open)-1].collapses = true, -1
	}
}

// replaceRoot gives html or body their attributes, and reports whether they had none.
func (t *tree) replaceRoot(tag *Tag, keys []css.Key) bool {
	html, body := &t.open[0], &t.open[1]
	switch {
	case body.isBreak, tag.name == htmlKey && html.isBreak: // only tags that are written have it
		return false
	case tag.name == htmlKey:
		t.closeFrom(0)
		t.push(tag, keys)
		t.push(&Tag{name: bodyKey, kind: root}, nil)
	default:
		t.closeFrom(1)
		t.push(tag, keys)
	}
	return true
}

// finish handles a closing tag.
func (t *tree) finish(tag *Tag) {
	crossed := false // a block
	for i := len(t.open) - 1; i >= roots; i-- {
		e := &t.open[i]
		switch {
		case e.name != tag.name && (e.kind != heading || tag.kind != heading):
			if e.kind == table && tag.kind != template {
				return
			}
			crossed = crossed || e.kind >= block
			continue
		case crossed && tag.kind >= phrase && tag.kind <= anchor && len(t.open)-i <= mostCrossed: // the block stays open
			t.endAroundBlock(i)
		default:
			t.closeFrom(i)
		}
		return
	}
}

// endAroundBlock takes away the effect of the element at a depth, and leaves those inside it open.
func (t *tree) endAroundBlock(depth int) {
	t.open[depth].Tag, t.resolved = Tag{kind: phrase}, min(t.resolved, depth)
	t.path.Clear(depth)
}

// findLook returns the look of text at this place.
func (t *tree) findLook() *look {
	for ; t.resolved < len(t.open); t.resolved++ {
		e := &t.open[t.resolved]
		switch {
		case t.resolved == 0:
			e.look = look{color: css.Black, behind: css.White}
		case e.kind >= cell && e.kind != table:
			e.look = t.open[t.resolved-1].look
		default:
			e.look = *t.findHolder(t.resolved - 1)
		}
		style := e.Hints
		t.sheet.Cascade(&style, &t.path, t.resolved, &e.Style, e.look.hiding != 0)
		e.look.apply(&style, e.kind)
		e.look.collapsed += int16(e.collapses)
	}
	return t.findHolder(len(t.open) - 1)
}

// findHolder returns the look of the element that gets content at a depth: what stands between cells is put before the table.
func (t *tree) findHolder(depth int) *look {
	for t.open[depth].kind >= row {
		depth--
	}
	return &t.open[depth].look
}
