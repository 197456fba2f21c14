package textfile

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// IsInvisible reports whether r shows nothing and is no white space: a control character, a mark of
// direction, a soft hyphen, a space without width.
func IsInvisible(r rune) bool {
	if r < utf8.RuneSelf {
		return unicode.IsControl(r) && !unicode.IsSpace(r)
	}
	return !unicode.IsSpace(r) && unicode.In(r, unicode.Cc, unicode.Cf, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point)
}

// Trim drops white space and invisible characters around a value.
func Trim(s string) string {
	return strings.TrimFunc(s, func(r rune) bool { return unicode.IsSpace(r) || IsInvisible(r) })
}

// Clean is Trim that also drops invisible characters within one line, and turns all white space but tabs
// into blanks. Joiners stay within words of scripts that need them. Bytes that are not UTF-8 stay.
func Clean(s string) string {
	s = Trim(s)
	if !strings.ContainsFunc(s, func(r rune) bool { return r > '~' || r < ' ' && r != '\t' }) {
		return s
	}
	var out strings.Builder
	var before rune
	broken := false // what was written last is not UTF-8
	for len(s) > 0 {
		r, size := utf8.DecodeRuneInString(s)
		switch {
		case r != '\t' && unicode.IsSpace(r):
			out.WriteByte(' ')
		case !IsInvisible(r), (r == '\u200c' || r == '\u200d') && joins(before):
			out.WriteString(s[:size])
		case broken: // or it might form a character with the bytes that follow
			out.WriteRune(utf8.RuneError)
		}
		before, broken, s = r, r == utf8.RuneError && size == 1, s[size:]
	}
	return out.String()
}

// joins reports whether a joiner after r is part of the spelling: in Arabic and in the scripts of India.
func joins(r rune) bool { return 0x600 <= r && r < 0xe00 && !IsInvisible(r) }
