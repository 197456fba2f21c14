package links

import (
	"bytes"

	"sluice/internal/byteset"
)

// A state is the position of a tokenizer in the markup.
//
//	inText      < -> opened
//	opened      letter -> inName; / -> closing; ! -> declared; ? -> bogus; else -> inText
//	closing     letter -> inName; > -> inText; else -> bogus
//	declared    -- -> comment; else -> bogus
//	bogus       > -> inText
//	inName      blank, / -> inTag; > ends the tag
//	inTag       > ends the tag; blank, / skipped; else -> attrName
//	attrName    = -> beforeValue; blank -> afterName; / -> inTag; > ends the tag
//	afterName   = -> beforeValue; / -> inTag; > ends the tag; else -> attrName
//	beforeValue " -> double; ' -> single; > ends the tag; else -> bare
//	double, single  the quote -> inTag
//	bare        blank -> inTag; > ends the tag
//	comment     -->, --!> -> inText
//	raw         </name -> inName of the closing tag
type state uint8

const (
	inText state = iota
	opened
	closing
	declared
	bogus
	inName
	inTag
	attrName
	afterName
	beforeValue
	double
	single
	bare
	comment
	raw
)

// nameSize limits how much of a tag's or attribute's name is kept: 24 octets. No name that
// matters is longer.
const nameSize = 24

// rawSize limits how much of a script or style sheet is kept: 2 MiB, as much as a part's text can
// have.
const rawSize = 2 << 20

// A name is the name of a tag or an attribute, in lower case.
type name struct {
	n int // its full length
	b [nameSize]byte
}

func (n *name) add(b []byte) {
	for i := 0; i < len(b) && n.n+i < nameSize; i++ {
		n.b[n.n+i] = lower(b[i])
	}
	n.n += len(b)
}

func (n *name) get() []byte { return n.b[:min(n.n, nameSize)] }

// A tokenizer finds tags, attributes and text in HTML. Its input may be cut anywhere. It copies a
// value only if a piece of the input ends inside it.
//
// Mail programs differ on whether tags in comments, in some elements and in quoted values are
// markup. An inner tokenizer reads such content as markup too, so that both readings are followed.
type tokenizer struct {
	page  *page      // receives what is found
	inner *tokenizer // nil until needed; its own inner is never used
	depth int        // 1: an inner one

	state   state
	end     bool // in a closing tag
	tag     name
	kind    kind // of the tag
	attr    name
	want    attrKind
	value   []byte  // the attribute's value in earlier pieces
	within  bool    // the value contains markup
	beside  bool    // that markup ended inside a tag: inner reads on to the end of this tag
	last    [3]byte // the last octets of a comment
	dashes  int     // after "<!"
	element kind    // with raw content
	closing []byte  // ends it: "</script"
	match   int     // octets of closing that were seen
	held    []byte  // the start of a character reference, at the end of a piece
}

func (z *tokenizer) reset() {
	// The other fields are set on the way to the states that read them.
	z.state, z.within, z.beside = inText, false, false
	z.value, z.held = emptied(z.value), z.held[:0]
	if z.inner != nil {
		z.inner.reset()
	}
}

// write reads the next piece of the markup. It drops NULs, as some programs do.
func (z *tokenizer) write(b []byte) {
	for len(b) > 0 {
		var piece []byte
		piece, b, _ = bytes.Cut(b, nul)
		z.read(piece)
	}
}

// besideStops has the octets that end a name or a value. While two tokenizers read one tag, each of these
// is a step by itself, so that the order of their links does not depend on where the input is cut.
var besideStops = byteset.Of(" \t\n\f\r/>=\"'")

func (z *tokenizer) read(b []byte) {
	for i := 0; i < len(b); {
		b, at, beside := b, i, z.beside
		if beside {
			b = b[:i+max(1, besideStops.Find(b[i:]))]
		}
		switch z.state {
		case inText:
			if !beside && len(z.held) == 0 {
				i += z.readUsual(b[i:])
				if z.state != inText {
					continue
				}
			}
			n := bytes.IndexByte(b[i:], '<')
			if n < 0 {
				z.text(b[i:], false)
				return
			}
			z.text(b[i:i+n], true)
			i += n + 1
			z.state = opened
		case opened, closing, declared:
			i += z.open(b[i:])
		case bogus:
			n := bytes.IndexByte(b[i:], '>')
			if n < 0 {
				return
			}
			i += n + 1
			z.state = inText
		case inName, attrName:
			i += z.name(b[i:])
		case inTag, afterName, beforeValue:
			i += z.between(b[i:])
		case double, single, bare:
			i += z.readValue(b[i:])
		case comment:
			i += z.comment(b[i:])
		case raw:
			i += z.raw(b[i:])
		}
		if beside && z.beside {
			z.inner.write(b[at:i])
		}
	}
}

var less = []byte("<")

// open reads what follows "<", and returns the number of octets that it read.
func (z *tokenizer) open(b []byte) int {
	c := b[0]
	switch {
	case z.state == opened && len(b) >= len("!--") && string(b[:2]) == "!-": // as the next two steps would
		z.state, z.dashes = declared, 1
		return 2 + z.open(b[2:])
	case z.state == declared:
		if c == '-' {
			z.dashes++
			if z.dashes == 2 {
				z.state = comment
				z.last = [3]byte{0, '-', '-'} // "<!-->" is a complete comment
				if z.depth > 0 {
					z.state = inText // a comment in a comment: its tags count
				} else {
					z.begin()
				}
			}
			return 1
		}
		z.state = bogus
		return 0
	case isAlpha(c):
		z.end = z.state == closing
		z.state = inName
		z.tag.n = 0
		return 0
	case z.state == closing:
		z.state = bogus
		return 0
	case c == '/':
		z.state = closing
	case c == '!':
		z.state, z.dashes = declared, 0
	case c == '?':
		z.state = bogus
	case c == '<': // several count as one
	default:
		z.state = inText
		z.text(less, true)
		return 0
	}
	return 1
}

// Classes of octets in a tag.
const (
	blankClass = 1 << iota
	slashClass
	closeClass
	equalClass
)

var tagClass = [256]uint8{
	' ': blankClass, '\t': blankClass, '\n': blankClass, '\f': blankClass, '\r': blankClass,
	'/': slashClass, '>': closeClass, '=': equalClass,
}

// name reads the name of a tag or an attribute, and returns the number of octets that it read.
func (z *tokenizer) name(b []byte) int {
	into, enders := &z.tag, uint8(blankClass|slashClass|closeClass)
	if z.state == attrName {
		into, enders = &z.attr, enders|equalClass
	}
	n := 0
	if into == &z.attr && into.n == 0 {
		n = 1 // any octet can begin the name
	}
	for n < len(b) && tagClass[b[n]]&enders == 0 {
		n++
	}
	into.add(b[:n])
	if n == len(b) {
		return n
	}
	if m := z.page.markup; m != nil && z.depth == 0 && !z.end {
		if into == &z.tag {
			m.AddTag(into.get())
		} else {
			m.AddAttribute(into.get())
		}
	}
	if into == &z.tag {
		z.page.beginTag(z)
		z.kind = tagKind(into.get())
		z.state = inTag
		return n
	}
	if z.depth == 0 {
		z.page.styled.Attributes.Add(into.get())
	}
	z.want = wanted(into.get())
	if z.want >= styles {
		z.page.beginAttribute(z)
	}
	z.state = afterName
	return n
}

// between reads the octets between names and values, and returns the number that it read.
func (z *tokenizer) between(b []byte) int {
	n := 0
	for n < len(b) && tagClass[b[n]] == blankClass {
		n++
	}
	if n == len(b) {
		return n
	}
	switch c := b[n]; {
	case z.state == beforeValue && c == '"':
		z.state = double
	case z.state == beforeValue && c == '\'':
		z.state = single
	case c == '>':
		if z.state == afterName {
			z.bareName()
		}
		z.finish()
	case z.state == beforeValue:
		z.state = bare
		return n
	case z.state == afterName && c == '=':
		z.state, z.value = beforeValue, z.value[:0]
	case z.state == afterName && c != '/':
		z.bareName()
		z.state, z.attr.n = attrName, 0
		return n
	case c == '/':
		if z.state == afterName {
			z.bareName()
		}
		z.state = inTag
	default:
		z.state, z.attr.n = attrName, 0
		return n
	}
	return n + 1
}

// readValue reads the value of an attribute, and returns the number of octets that it read.
func (z *tokenizer) readValue(b []byte) int {
	n, skip := 0, 1
	switch z.state {
	case double:
		n = bytes.IndexByte(b, '"')
	case single:
		n = bytes.IndexByte(b, '\'')
	default:
		n, skip = bytes.IndexAny(b, " \t\n\f\r>"), 0
	}
	part := b
	if n >= 0 {
		part = b[:n]
	}
	if z.state != bare {
		z.tags(part)
	}
	if n < 0 {
		if z.want != unwanted {
			z.value = append(z.value, part...)
		}
		return len(b)
	}
	z.endValue(part)
	z.state = inTag
	return n + skip
}

var quotes = map[state][]byte{double: []byte(`"`), single: []byte("'")}

// endValue passes the attribute's value, which ends with part, to the page.
func (z *tokenizer) endValue(part []byte) {
	if z.within {
		z.within = false
		if z.inner.state >= inName && z.inner.state <= bare {
			// For a program that started reading inside the value, this quote may open another one.
			z.beside = true
			z.inner.write(quotes[z.state])
		} else {
			z.inner.close()
		}
	}
	if z.want == unwanted {
		return
	}
	if len(z.value) > 0 {
		z.value = append(z.value, part...)
		part = z.value
	}
	if len(part) > 0 {
		z.page.attribute(z, part)
	}
	z.value = z.value[:0]
}

// tags looks for markup in a value, in case other programs do not see the quote that opened it.
func (z *tokenizer) tags(part []byte) {
	if z.depth > 0 || z.beside {
		return
	}
	if !z.within {
		n := bytes.IndexByte(part, '<')
		if n < 0 {
			return
		}
		part = part[n:]
		z.within = true
		z.begin()
	}
	z.inner.write(part)
}

// bareName handles an attribute without a value. In <a http://host">, which lacks a quote, the
// scheme is one such attribute and the host the next: they are joined again.
func (z *tokenizer) bareName() {
	n := z.attr.get()
	if z.attr.n <= nameSize && (bytes.HasSuffix(n, []byte("http:")) || bytes.HasSuffix(n, []byte("https:"))) {
		z.value = append(append(z.value[:0], n[bytes.LastIndex(n, []byte("http")):]...), "//"...)
		return
	}
	if len(z.value) > 0 {
		z.value = append(z.value, bytes.Trim(n, `"'`)...)
		z.page.s.take(z.page.place(nil), z.value, 0)
		z.value = z.value[:0]
	}
}

// finish ends a tag.
func (z *tokenizer) finish() {
	z.endBeside()
	z.state = inText
	z.value = z.value[:0]
	z.page.tag(z)
	if !z.end && z.kind&rawContent != 0 && z.depth == 0 {
		z.state, z.element, z.match = raw, z.kind, 0
		z.closing = append(append(z.closing[:0], "</"...), z.tag.get()...)
		if z.kind&kept == 0 {
			z.begin()
		}
	}
}

// endBeside closes the inner tokenizer if it was reading on to the end of the tag.
func (z *tokenizer) endBeside() {
	if z.beside {
		z.beside = false
		z.inner.close()
	}
}

// begin prepares the inner tokenizer for new markup.
func (z *tokenizer) begin() {
	z.page.events++
	if z.inner == nil {
		z.inner = &tokenizer{page: z.page, depth: z.depth + 1}
	}
	z.inner.reset()
}

// comment reads a comment, and returns the number of octets that it read. The content is read as
// markup too, as some programs show conditional comments.
func (z *tokenizer) comment(b []byte) int {
	for n := 0; ; n++ {
		at := bytes.IndexByte(b[n:], '>')
		if at < 0 {
			z.inner.read(b)
			z.last = z.lastWith(b)
			return len(b)
		}
		n += at
		if l := z.lastWith(b[:n]); l[1] == '-' && l[2] == '-' || l == [3]byte{'-', '-', '!'} {
			z.inner.read(b[:n])
			z.inner.close()
			z.state = inText
			return n + 1
		}
	}
}

// lastWith returns the last three octets of a comment that continues with b.
func (z *tokenizer) lastWith(b []byte) [3]byte {
	if len(b) >= len(z.last) {
		return [3]byte(b[len(b)-len(z.last):])
	}
	last := z.last
	for _, c := range b {
		last = [3]byte{last[1], last[2], c}
	}
	return last
}

// raw reads an element's content up to its closing tag, and returns the number of octets read.
func (z *tokenizer) raw(b []byte) int {
	want := z.closing
	n := 0
	for n < len(b) {
		if z.match == 0 {
			at := bytes.IndexByte(b[n:], '<')
			if at < 0 {
				z.content(b[n:])
				return len(b)
			}
			z.content(b[n : n+at])
			n += at + 1
			z.match = 1
			continue
		}
		if c := b[n]; z.match < len(want) && lower(c) == want[z.match] {
			z.match++
			n++
			continue
		} else if z.match == len(want) && tagClass[c]&(blankClass|slashClass|closeClass) != 0 {
			z.match = 0
			z.endRaw()
			z.state, z.end = inName, true
			z.tag.n = 0
			z.tag.add(want[2:])
			return n
		}
		z.content(want[:z.match])
		z.match = 0
	}
	return n
}

// content passes a raw element's content to the page, if it is kept, or to the inner tokenizer.
func (z *tokenizer) content(b []byte) {
	if z.element&kept == 0 {
		z.inner.write(b)
	} else {
		z.page.keep(b)
	}
}

func (z *tokenizer) endRaw() {
	if z.element&kept == 0 {
		z.inner.close()
	} else {
		z.page.endKept(z.element)
	}
}

// text passes text to the page. Whole reports that b does not end inside a character reference.
func (z *tokenizer) text(b []byte, whole bool) {
	if len(z.held) > 0 {
		n := entityTail(b)
		z.held = append(z.held, b[:n]...)
		if n == len(b) && !whole && len(z.held) < entitySize {
			return
		}
		z.page.text(z, z.held)
		z.held = z.held[:0]
		b = b[n:]
	}
	if !whole { // the last reference may be cut
		from := max(0, len(b)-entitySize)
		if at := bytes.LastIndexByte(b[from:], '&'); at >= 0 && from+at+entityLen(b[from+at:]) == len(b) && b[len(b)-1] != ';' {
			z.held = append(z.held[:0], b[from+at:]...)
			b = b[:from+at]
		}
	}
	if len(b) > 0 {
		z.page.text(z, b)
	}
}

// entityTail returns the length of the start of b that may continue an earlier character reference.
func entityTail(b []byte) int {
	n := 0
	for n < len(b) && n < entitySize && (isAlpha(b[n]) || isDigit(b[n]) || b[n] == '#') {
		n++
	}
	if n < len(b) && b[n] == ';' {
		n++
	}
	return n
}

// close ends the markup, in whatever state it is, and resets z.
func (z *tokenizer) close() {
	switch z.state {
	case inText:
		if len(z.held) > 0 {
			z.page.text(z, z.held)
		}
	case double, single, bare:
		z.endValue(nil)
	case comment:
		z.inner.close()
	case raw:
		z.endRaw()
	}
	z.endBeside()
	z.reset()
}
