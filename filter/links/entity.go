package links

import (
	"bytes"
	"html"
	"strings"
	"unicode/utf8"

	"sluice/filter/internal/charref"
)

// entitySize is the longest character reference that is decoded, in octets after the "&": 34, two
// more than the longest name in HTML.
const entitySize = 34

// appendText appends text, or an attribute's value, with its character references decoded.
func appendText(dst, text []byte, attribute bool) []byte {
	for {
		dst, text = appendPadding(dst, text)
		at := bytes.IndexByte(text, '&')
		if at < 0 {
			return append(dst, text...)
		}
		n := at + entityLen(text[at:])
		if r := charref.DecodeUsual(text[at:n]); r != 0 {
			dst, text = utf8.AppendRune(append(dst, text[:at]...), r), text[n:]
			continue
		}
		if attribute && isFieldName(text[at:n], text[n:]) {
			dst, text = append(dst, text[:n]...), text[n:]
			continue
		}
		e := string(text[at:n])
		decoded := html.UnescapeString(e)
		if attribute && !isWhole(e, decoded, text[n:]) {
			decoded = e
		}
		dst = append(append(dst, text[:at]...), decoded...)
		text = text[n:]
	}
}

// isFieldName reports whether e is clearly the name of a field in a query, which isWhole would refuse.
func isFieldName(e, next []byte) bool {
	return len(e) > 1 && e[1] != '#' && e[len(e)-1] != ';' && (len(next) > 0 && next[0] == '=' || string(e) == "&utm")
}

// isWhole reports whether a character reference is decoded in an attribute. There a name must be
// whole: "&lt" is decoded, "&ltr" and "&lt=" are not (HTML, named character reference state).
func isWhole(e, decoded string, next []byte) bool {
	switch {
	case strings.HasPrefix(e, "&#"):
		return true
	case strings.HasSuffix(e, ";"):
		return utf8.RuneCountInString(decoded) <= 2
	}
	return utf8.RuneCountInString(decoded) == 1 && !bytes.HasPrefix(next, []byte("="))
}

// entityLen returns the greatest possible length of the character reference at the start of b.
func entityLen(b []byte) int {
	n := 1
	if n < len(b) && b[n] == '#' {
		n++
	}
	for n < len(b) && n < entitySize && (isAlpha(b[n]) || isDigit(b[n])) {
		n++
	}
	if n < len(b) && b[n] == ';' {
		n++
	}
	return n
}
