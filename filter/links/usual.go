package links

import (
	"bytes"
	"encoding/binary"
	"math/bits"

	"sluice/internal/byteset"
)

// Nearly all markup has one form: <name name="value" …>. This file reads that form a tag at a time. At
// anything else it leaves the tokenizer in the state that it would have reached by itself.
//
// Without it, all modules together take 7 % more CPU for real mail in HTML.

// usualAhead is the most octets before a value: a name and `="`. Nearer to the end of a piece, the
// tokenizer reads by itself.
const usualAhead = nameSize + 2

// textStops has the octets of text that may need decoding or folding.
var textStops = byteset.Where(func(c byte) bool { return c == '&' || c >= 0x80 })

// valueStops has, for each kind of attribute, the octets that a usual value lacks. They show that it may
// contain markup or character references, or a style an address.
var valueStops = func() (t [attrKinds]*byteset.Set) {
	others := byteset.Of("<>&")
	for k := range t {
		t[k] = others
	}
	t[unwanted], t[styles] = byteset.Of("<"), byteset.Of(`<&(@/\`)
	return t
}()

// readUsual reads text and tags from state inText on, and returns the number of octets that it read.
func (z *tokenizer) readUsual(b []byte) (read int) {
	p := z.page
	for z.state == inText && read < len(b) {
		size := 0 // of the next tag, if its first ">" ends it
		if z.depth == 0 && p.inLayout() {
			var n int
			n, size = p.readLayout(b[read:])
			read += n
		}
		rest := b[read:]
		if len(rest) == 0 || rest[0] != '<' {
			n := z.readUsualText(rest)
			if n == 0 {
				break
			}
			read, rest = read+n, rest[n:]
		}
		if len(rest) < wordLen || !isAlpha(rest[1]) && (rest[1] != '/' || !isAlpha(rest[2])) { // no tag with a name
			z.state = opened
			return read + 1
		}
		if size == 0 {
			size = bytes.IndexByte(rest[:min(len(rest), longestRepeat)], '>') + 1
		}
		if size == 0 {
			z.state = opened
			read += 1 + z.readUsualTag(rest[1:])
		} else if slot := p.repeats.slot(rest, size, role(z.depth)); p.repeats.has(slot, rest[:size], role(z.depth)) {
			p.repeatTag(z, &slot.effect)
			read += size
		} else {
			read += z.readNewTag(rest, size, slot)
		}
	}
	return read
}

// readUsualText reads the text before the next "<" and returns its length, or 0 if there is no "<".
func (z *tokenizer) readUsualText(b []byte) int {
	odd, n := textStops.FindUpTo(b, '<')
	switch {
	case n == len(b):
		return 0
	case odd == n:
		z.page.plainText(z, b[:n], true)
	default:
		z.page.text(z, b[:n])
	}
	return n
}

// readUsualTag reads a tag from state opened on, and returns the number of octets that it read.
func (z *tokenizer) readUsualTag(b []byte) (i int) {
	if len(b) <= usualAhead {
		return 0
	}
	end := b[0] == '/'
	if end {
		i++
	}
	n := z.tag.setLetters(b[i:])
	if n == 0 {
		return 0
	}
	if tagClass[b[i+n]] == 0 {
		n = z.tag.addRest(b[i:])
	}
	if tagClass[b[i+n]]&(blankClass|slashClass|closeClass) == 0 {
		return 0
	}
	i += n
	z.end, z.kind, z.state = end, tagKind(z.tag.b[:n]), inTag
	z.page.beginTag(z)
	names := z.page.markup
	if z.depth > 0 || end {
		names = nil
	}
	if names != nil {
		names.AddTag(z.tag.b[:n])
	}
	for z.state == inTag && !z.beside {
		for i < len(b) && tagClass[b[i]]&(blankClass|slashClass) != 0 {
			i++
		}
		if i < len(b) && b[i] == '>' {
			z.finish()
			return i + 1
		}
		if len(b)-i <= usualAhead {
			break
		}
		rest := b[i:]
		n := z.attr.setLetters(rest)
		if n == 0 {
			break
		}
		if rest[n] == '=' {
			z.want = wantedWithoutPrefix(z.attr.b[:n])
		} else {
			n = z.attr.addRest(rest)
			z.want = wanted(z.attr.b[:n])
		}
		if string(rest[n:n+2]) != `="` {
			break
		}
		if names != nil {
			names.AddAttribute(z.attr.b[:n])
		}
		if z.depth == 0 {
			z.page.styled.Attributes.Add(z.attr.b[:n])
		}
		if z.want >= styles {
			z.page.beginAttribute(z)
		}
		i += n + len(`="`)
		odd, size := valueStops[z.want].FindUpTo(b[i:], '"')
		if odd < size || i+size == len(b) {
			z.state = double
			i += z.readValue(b[i:])
			continue
		}
		if z.want != unwanted && size > 0 {
			z.page.usualAttribute(z, b[i:i+size])
		}
		i += size + 1
	}
	return i
}

// usualAttribute is attribute for a value without valueStops.
func (p *page) usualAttribute(z *tokenizer, v []byte) {
	if z.want == styles {
		p.style(z, v)
	} else {
		p.decodedAttribute(z, v)
	}
}

// addRest adds the rest of the name that b begins with, such as "h1" or "data-id", after setLetters. It
// returns the name's length, at most nameSize. b must have as many octets.
func (n *name) addRest(b []byte) int {
	for ; n.n < nameSize && tagClass[b[n.n]] == 0; n.n++ {
		n.b[n.n] = lower(b[n.n])
	}
	return n.n
}

// setLetters sets the name to the ASCII letters that b begins with, at most 16, and returns
// their number. b must have 16 octets.
func (n *name) setLetters(b []byte) int {
	const each = lowBits
	// The first sum sets the highest bit of an octet from 'a' on, the second one after 'z'.
	count := func(x uint64) int {
		low := x & (0x7F * each)
		return bits.TrailingZeros64(^((low+(0x80-'a')*each)&^(low+(0x7F-'z')*each)&^x)&(0x80*each)) / 8
	}
	first, second := binary.LittleEndian.Uint64(b)|0x20*each, binary.LittleEndian.Uint64(b[8:])|0x20*each
	binary.LittleEndian.PutUint64(n.b[:], first)
	binary.LittleEndian.PutUint64(n.b[8:], second)
	n.n = count(first)
	if n.n == 8 {
		n.n += count(second)
	}
	return n.n
}
