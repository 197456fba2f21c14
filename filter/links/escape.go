package links

import (
	"bytes"
	"slices"

	"sluice/internal/escaping"
	"sluice/mail/unpack"
)

// A script may have a file in escapes instead of base64: \x4D\x5A, or %4D%5A for unescape().

// scriptPasses limits the search for strings with escapes: it may read a script up to 4 times.
const scriptPasses = 4

// scriptEscape decodes the escape at the start of b (ECMA-262 section 12.9.4, and annex B.2.1 for
// unescape). It returns the code unit and the length of the escape, which is 0 if there is none.
func scriptEscape(b []byte) (unit rune, n int) {
	switch {
	case len(b) < 2:
	case b[0] == '%':
		if b[1]|0x20 == 'u' {
			return hexUnit(b, 2, 4)
		}
		return hexUnit(b, 1, 2)
	case b[0] != '\\':
	case b[1] == 'x':
		return hexUnit(b, 2, 2)
	case b[1] == 'u' && len(b) > 2 && b[2] == '{':
		end := bytes.IndexByte(b[:min(len(b), len(`\u{10FFFF}`))], '}')
		unit, n = hexUnit(b, 3, end-3)
		if n > 0 {
			n++
		}
	case b[1] == 'u':
		return hexUnit(b, 2, 4)
	case b[1] >= '0' && b[1] <= '7':
		for n = 1; n < min(len(b), 4) && b[n] >= '0' && b[n] <= '7' && unit<<3 <= 0xFF; n++ {
			unit = unit<<3 | rune(b[n]-'0')
		}
	}
	return unit, n
}

// hexUnit reads the code unit that begins at b[at] and has this number of hexadecimal digits. n
// is the offset after them, or 0 if they are not all there.
func hexUnit(b []byte, at, digits int) (unit rune, n int) {
	if digits < 1 || len(b) < at+digits {
		return 0, 0
	}
	for _, c := range b[at : at+digits] {
		if escaping.HexDigit[c] == 0 {
			return 0, 0
		}
		unit = unit<<4 | rune(escaping.HexDigit[c]-1)
	}
	return unit, at + digits
}

// plainEscapes maps the letter of an escape such as \n to the character that it stands for.
var plainEscapes = [256]byte{'n': '\n', 'r': '\r', 't': '\t', 'b': '\b', 'f': '\f', 'v': '\v'}

// unescapeScript returns a script with its escapes decoded to UTF-8.
func unescapeScript(b []byte) []byte {
	out := make([]byte, 0, len(b))
	for i := 0; i < len(b); {
		unit, n := scriptEscape(b[i:])
		switch {
		case n > 0 && b[i] == '%' && n == 3: // octets of UTF-8, as decodeURIComponent reads them
			out = append(out, byte(unit))
		case n > 0:
			out = append(out, string(unit)...)
		case b[i] == '\\' && i+1 < len(b):
			out, n = append(out, b[i+1]), 2
		default:
			out, n = append(out, b[i]), 1
		}
		i += n
	}
	return out
}

// appendString appends the decoded string whose text begins at b[i], and the strings joined to it.
// A code unit above 0xFF becomes two octets, the lower first. end is the index after the last
// string, and other that of the first quote of another kind in them, or -1.
func appendString(dst, b []byte, i int, quote byte) (code []byte, end, other int) {
	other = -1
	for i < len(b) {
		unit, n := scriptEscape(b[i:])
		switch c := b[i]; {
		case n > 0 && unit > 0xFF:
			dst = append(dst, byte(unit), byte(unit>>8))
		case n > 0:
			dst = append(dst, byte(unit))
		case c == '\\' && i+1 < len(b):
			n = 2
			if e := plainEscapes[b[i+1]]; e > 0 {
				dst = append(dst, e)
			} else if b[i+1] != '\n' && b[i+1] != '\r' {
				dst = append(dst, b[i+1])
			}
		case c == quote:
			next := nextString(b, i)
			if next < 0 {
				return dst, i + 1, other
			}
			quote, n = b[next-1], next-i
		case isQuote(c) && other < 0:
			other = i
			fallthrough
		default:
			dst, n = append(dst, c), 1
		}
		i += n
	}
	return dst, i, other
}

// escapes submits the files in those strings of a script that contain escapes. The decoded string
// must be base64, or begin like a program or an archive.
//
// A string is assumed to begin at the quote before its first escape. As that may be an apostrophe
// in a comment, a string without a file is read again from the next quote of another kind on,
// within the limit of scriptPasses.
func (p *page) escapes(b []byte) {
	if len(b) < literalSize {
		return
	}
	s := p.s
	from := 0 // after the last quote
	left := scriptPasses * len(b)
	for i := 0; i < len(b); {
		if isQuote(b[i]) {
			from = i + 1
		}
		if b[i] != '\\' && b[i] != '%' {
			i++
			continue
		}
		if _, n := scriptEscape(b[i:]); n == 0 || from == 0 {
			i += 2 // a backslash and the octet after it
			continue
		}
		var end, other int
		s.code, end, other = appendString(s.code[:0], b, from, b[from-1])
		left -= end - from
		i = end
		if !p.escaped() && other >= 0 && left > 0 {
			i = other
			continue
		}
		from = end
	}
	s.code = emptied(s.code)
}

// escaped submits the decoded string in s.code if it is a file, and reports whether it is one.
func (p *page) escaped() bool {
	s := p.s
	if len(s.code) < literalSize {
		return false
	}
	if code := bytes.TrimRight(s.code, "= \r\n"); isCode(code) {
		s.hand(p.place(nil), "", decodeLiteral(code))
		return true
	}
	if restricted(unpack.Detect(s.code[:min(len(s.code), unpack.HeadSize)])) {
		s.hand(p.place(nil), "", bytes.Clone(s.code))
		return true
	}
	return false
}

// isCode reports whether b has only base64 digits and line ends.
func isCode(b []byte) bool {
	return !slices.ContainsFunc(b, func(c byte) bool { return escaping.Sextet[c] == 0 && c != '\r' && c != '\n' })
}

// nextString returns the index after the opening quote of the string that is joined to the one
// whose closing quote is b[i], or -1 if there is none.
func nextString(b []byte, i int) int {
	for i++; i < len(b); i++ {
		switch c := b[i]; {
		case isQuote(c):
			return i + 1
		case c > ' ' && c != '+' && c != ',':
			return -1
		}
	}
	return -1
}
