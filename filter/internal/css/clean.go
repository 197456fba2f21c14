// Package css reads as much of CSS as decides whether text can be seen: declarations, colours, and style sheets
// with their cascade. It lays nothing out and fetches nothing. What it does not understand never hides.
package css

import (
	"bytes"
	"strconv"
	"unicode/utf8"

	"sluice/internal/byteset"
)

var (
	outerStops = byteset.Of(`"'(/\`)
	innerStops = byteset.Of("\"'()\\;{}\n")
)

// Clean returns CSS that can be split at each semicolon and brace: without comments and escapes, and with "_" for
// those signs inside strings and parentheses. If that changes nothing, it returns b and false. Else the result is in *buf.
func Clean(buf *[]byte, b []byte) (_ []byte, changed bool) {
	out, copied := (*buf)[:0], 0
	replace := func(from, to int, r rune) { out, copied = utf8.AppendRune(append(out, b[copied:from]...), r), to }
	var quote byte
	depth := 0
	for i := outerStops.Find(b); i < len(b); {
		next := i + 1
		switch c := b[i]; {
		case c == '\\':
			r, n := readEscape(b[next:])
			next += n
			replace(i, next, r)
		case c == ';', c == '{', c == '}':
			replace(i, next, '_')
		case quote != 0:
			if c == quote || c == '\n' {
				quote = 0
			}
		case c == '"', c == '\'':
			quote = c
		case c == '(':
			depth++
		case c == ')':
			depth--
		case c == '/' && next < len(b) && b[next] == '*':
			_, rest, _ := bytes.Cut(b[next+1:], []byte("*/"))
			next = len(b) - len(rest)
			replace(i, next, ' ')
		}
		if quote != 0 || depth > 0 {
			i = next + innerStops.Find(b[next:])
		} else {
			i = next + outerStops.Find(b[next:])
		}
	}
	if copied == 0 {
		return b, false
	}
	*buf = append(out, b[copied:]...)
	return *buf, true
}

// readEscape reads what follows a backslash (CSS Syntax section 4.3.7). An escaped sign has no meaning, and becomes "_".
func readEscape(b []byte) (r rune, n int) {
	for ; n < min(len(b), 6) && hexValue(b[n]) >= 0; n++ {
		r = r<<4 | rune(hexValue(b[n]))
	}
	if n == 0 {
		r, n = utf8.DecodeRune(b)
	} else if n < len(b) && isBlank(b[n]) {
		n++
	}
	if r < utf8.RuneSelf && inName[r] == 0 {
		r = '_'
	}
	return r, n
}

// inName has the small form of each octet that a name can have, and 0 for the others.
var inName = func() (t [256]byte) {
	for i := range t {
		if c := byte(i); c|0x20 >= 'a' && c|0x20 <= 'z' {
			t[c] = c | 0x20
		} else if isDigit(c) || c == '-' || c == '_' || c >= utf8.RuneSelf {
			t[c] = c
		}
	}
	return t
}()

func isDigit(c byte) bool { return c-'0' <= 9 }
func isBlank(c byte) bool {
	return c <= ' ' && (c == ' ' || c == '\n' || c == '\t' || c == '\r' || c == '\f')
}

// hexValue returns the value of a hexadecimal digit, or -1.
func hexValue(c byte) int {
	if isDigit(c) {
		return int(c - '0')
	}
	c |= 0x20
	if c >= 'a' && c <= 'f' {
		return int(c-'a') + 10
	}
	return -1
}

// trim removes the blanks of CSS, which are fewer than those of Unicode.
func trim(b []byte) []byte {
	for len(b) > 0 && isBlank(b[0]) {
		b = b[1:]
	}
	for len(b) > 0 && isBlank(b[len(b)-1]) {
		b = b[:len(b)-1]
	}
	return b
}

// cutWord returns the first word of b, and what follows it.
func cutWord(b []byte) (word, rest []byte) {
	b = trim(b)
	n := 0
	for n < len(b) && !isBlank(b[n]) {
		n++
	}
	return b[:n], b[n:]
}

// lower returns as much of b as fits into space, with small letters.
func lower(space, b []byte) []byte {
	space = space[:min(len(space), len(b))]
	for i := range space {
		space[i] = b[i]
		if b[i]-'A' <= 'Z'-'A' {
			space[i] |= 0x20
		}
	}
	return space
}

func hasPrefix(b []byte, prefix string) bool {
	return len(b) >= len(prefix) && string(b[:len(prefix)]) == prefix
}

// cutNumber returns the number that value begins with and what follows it, or false.
func cutNumber(value []byte) (n float64, unit []byte, ok bool) {
	end, digits := 0, 0
	for ; end < len(value) && (isDigit(value[end]) || value[end] == '.' || value[end] == '-'); end++ {
		if isDigit(value[end]) {
			n, digits = n*10+float64(value[end]-'0'), digits+1
		}
	}
	if digits == end || digits == 0 { // as most are; an error would be allocated
		return n, value[end:], digits > 0
	}
	n, err := strconv.ParseFloat(string(value[:end]), 64)
	return n, value[end:], err == nil && isDigit(value[end-1])
}

// Pixels returns the length in a value with small letters, or false. Percentages are no lengths.
func Pixels(value []byte) (float64, bool) {
	n, unit, ok := cutNumber(value)
	switch string(unit) {
	case "", "px":
		return n, ok
	case "pt":
		return n * 4 / 3, ok
	case "mm":
		return n * 3.8, ok
	case "ex", "ch", "vw", "vh":
		return n * 8, ok
	case "em", "rem", "pc":
		return n * 16, ok
	case "cm":
		return n * 38, ok
	case "in":
		return n * 96, ok
	}
	return 0, ok && n == 0 && string(unit) == "%"
}
