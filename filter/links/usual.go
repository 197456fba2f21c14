package links

import (
	"bytes"
	"encoding/binary"
	"math/bits"

	"sluice/internal/byteset"
)

// Nearly all markup has one form: <name name="value" …>. This file reads that form a tag at a time. At
// anything else it leaves the tokenizer in the state that it would have reached by itself.

// usualName is the length below which a name is read in one step: 16 letters.
const usualName = 16

var (
	// textStops ends text that needs no decoding or folding.
	textStops = byteset.Where(func(c byte) bool { return c == '<' || c == '&' || c >= 0x80 })
	// valueStops ends a value in double quotes, or shows that it may contain markup or an address.
	valueStops = byteset.Of("\"<&(@/\\")
)

// readUsual reads text and tags from state inText on, and returns the number of octets that it read.
func (z *tokenizer) readUsual(b []byte) (read int) {
	for z.state == inText && read < len(b) {
		rest := b[read:]
		if rest[0] != '<' {
			n := textStops.Find(rest)
			if n < len(rest) && rest[n] == '<' {
				z.page.plainText(z, rest[:n], true)
			} else if more := bytes.IndexByte(rest[n:], '<'); more >= 0 {
				n += more
				z.page.text(z, rest[:n])
			} else {
				break
			}
			read, rest = read+n, rest[n:]
		}
		z.state = opened
		read += 1 + z.readUsualTag(rest[1:])
	}
	return read
}

// readUsualTag reads a tag from state opened on, and returns the number of octets that it read.
func (z *tokenizer) readUsualTag(b []byte) (i int) {
	if len(b) <= usualName+1 {
		return 0
	}
	end := b[0] == '/'
	if end {
		i++
	}
	n := z.tag.setLetters(b[i:])
	if n == 0 || n == usualName || tagClass[b[i+n]]&(blankClass|slashClass|closeClass) == 0 {
		return 0
	}
	i += n
	z.end, z.kind, z.state = end, tagKind(z.tag.b[:n]), inTag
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
		if len(b)-i <= usualName+1 {
			break
		}
		if b[i] == '>' {
			z.finish()
			return i + 1
		}
		n := z.attr.setLetters(b[i:])
		if n == 0 || n == usualName || b[i+n] != '=' || b[i+n+1] != '"' {
			break
		}
		i += n + len(`="`)
		if names != nil {
			names.AddAttribute(z.attr.b[:n])
		}
		z.want = wantedWithoutPrefix(z.attr.b[:n])
		n = valueStops.Find(b[i:])
		if i+n == len(b) || b[i+n] != '"' || z.want != unwanted && z.want != styles {
			z.state, z.value = double, z.value[:0]
			if i < len(b) {
				i += z.readValue(b[i:])
			}
			continue
		}
		if z.want == styles && n > 0 {
			z.page.style(z, b[i:i+n])
		}
		i += n + 1
	}
	return i
}

// setLetters sets the name to the ASCII letters that b begins with, at most usualName, and returns
// their number. b must have usualName octets.
func (n *name) setLetters(b []byte) int {
	const each = 0x0101010101010101
	// The first sum sets the highest bit of an octet from 'a' on, the second one after 'z'.
	count := func(x uint64) int {
		low := x & (0x7F * each)
		return bits.TrailingZeros64(^((low+(0x80-'a')*each)&^(low+(0x7F-'z')*each)&^x)&(0x80*each)) / 8
	}
	first, second := binary.LittleEndian.Uint64(b)|0x20*each, binary.LittleEndian.Uint64(b[8:])|0x20*each
	binary.LittleEndian.PutUint64(n.b[:], first)
	binary.LittleEndian.PutUint64(n.b[8:], second)
	if n.n = count(first); n.n == 8 {
		n.n += count(second)
	}
	return n.n
}
