package links

import "sluice/internal/byteset"

// Between two texts or links, a page has its layout: indentation, and tags of tables that it had before.
// This file reads a whole run of those in one loop. They have no letters and no addresses, so the blanks
// are only copied, and the rest is counted.

// longestIndent is the most blanks before a tag of the layout: 64.
const longestIndent = 64

var notBlank = byteset.Where(func(c byte) bool { return c != ' ' && c != '\t' && c != '\r' && c != '\n' })

// endsLine is 1 for the blanks after which a tag adds a line end to the shown text.
var endsLine = [256]uint8{' ': 1, '\t': 1, '\r': 1}

// inLayout reports whether a tag has just ended a word, outside anchors. Then further tags
// end no word.
func (p *page) inLayout() bool { return p.betweenWords && !p.anchor.open }

// readLayout does what plainText and repeatTag do for the layout that b begins with, and returns its length.
// It also reads the blanks before the first other tag: then next is the length of that tag up to its first
// ">", and else 0. p.inLayout must be true.
func (p *page) readLayout(b []byte) (read, next int) {
	f, s, t := &p.words, &p.seen, p.repeats
	// The run ends before a buffer is full. The shown text gets at least as much as the finder.
	found, shown := f.buf[f.n:], s.buf[len(s.buf):shownSize]
	room := min(len(found), len(shown)) - 2*longestIndent
	longest := longestIndent
	if f.strict { // after a comment: the first text ends that mode
		longest = 0
	}
	var blanks, added, names int
	for added < room && len(b)-read >= longestIndent+wordLen {
		rest := b[read:]
		indent, end := notBlank.FindUpTo(rest[:min(len(rest), longestRepeat)], '>')
		if indent > longest || end == len(rest) || rest[indent] != '<' {
			break
		}
		lineEnd := 0
		if indent > 0 {
			p.view.AddIndent()
			copyIndent(found[blanks:], shown[added:], rest)
			blanks, added, lineEnd = blanks+indent, added+indent, int(endsLine[rest[indent-1]])
		}
		slot := t.slot(rest[indent:], end+1-indent, outerTag)
		if slot.inline || !t.has(slot, rest[indent:end+1], outerTag) {
			read, next = read+indent, end+1-indent
			s.inWord, p.betweenWords = s.wanted && lineEnd > 0, indent == 0
			break
		}
		if !p.view.IsStopped() {
			p.repeatStyle(&slot.effect)
		}
		shown[added] = '\n'
		read, added, names = read+end+1, added+lineEnd, names+int(slot.names)
	}
	f.n += blanks
	if s.wanted {
		s.buf = s.buf[:len(s.buf)+added]
	}
	p.markup.Repeat(names)
	return read, next
}

// copyIndent copies longestIndent octets to two places. A fixed number needs no call, and no branch that
// depends on the text.
func copyIndent(first, second, from []byte) {
	type quarter = [longestIndent / 4]byte
	a, b, src := (*[longestIndent]byte)(first), (*[longestIndent]byte)(second), (*[longestIndent]byte)(from)
	*(*quarter)(a[0:]), *(*quarter)(b[0:]) = quarter(src[0:]), quarter(src[0:])
	*(*quarter)(a[16:]), *(*quarter)(b[16:]) = quarter(src[16:]), quarter(src[16:])
	*(*quarter)(a[32:]), *(*quarter)(b[32:]) = quarter(src[32:]), quarter(src[32:])
	*(*quarter)(a[48:]), *(*quarter)(b[48:]) = quarter(src[48:]), quarter(src[48:])
}
