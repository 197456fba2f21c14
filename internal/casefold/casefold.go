// Package casefold has the form in which searches compare texts. It is not for names that have mail or rights: see
// package lowercase.
package casefold

import (
	"encoding/binary"
	"math/bits"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"sluice/internal/byteset"
	"sluice/internal/textfile"
)

var notASCII = byteset.Where(func(c byte) bool { return c >= utf8.RuneSelf })

// IsASCII reports whether text is ASCII, for which String is strings.ToLower.
func IsASCII(text string) bool { return notASCII.FindInString(text) == len(text) }

// String returns text in a form in which these do not matter: case, the way to write an accent, the width and style of
// letters, the kind of blank, dash or apostrophe, and invisible characters.
func String(text string) string {
	if IsASCII(text) {
		return strings.ToLower(text)
	}
	text = strings.Map(foldRune, norm.NFKC.String(text))
	text = strings.ReplaceAll(text, "i\u0307", "i") // what other programs make of İ
	return norm.NFC.String(strings.ReplaceAll(text, "ß", "ss"))
}

func foldRune(r rune) rune {
	switch {
	case r < utf8.RuneSelf:
	case r >= '\u2010' && r <= '\u2015':
		return '-'
	case r == '‘', r == '’':
		return '\''
	case r >= '\u3400' && r <= '\u9fff': // Han, for speed
		return r
	case (r < '\u0370' || r > '\u05ff') && textfile.IsInvisible(r): // Greek to Hebrew have none
		return -1
	}
	// Package cases is slower. The way through the capital letter joins the two forms of sigma, and the four of i.
	return unicode.ToLower(unicode.ToUpper(r))
}

// MayHideASCII reports whether String may turn a text within octets into one with a run of ASCII letters and digits that
// they do not have, apart from case. Other data may surround the text.
func MayHideASCII(octets []byte) bool {
	for len(octets) > 1 {
		if len(octets) >= 8 { // skip to 11xxxxxx 10xxxxxx, with which a character beyond ASCII begins
			x := binary.LittleEndian.Uint64(octets)
			begins := x & (x << 1) & ((x &^ (x << 1)) >> 8) & 0x0080808080808080
			begins &^= (x << 3) &^ (x << 2) &^ (x << 4) // 11010xxx: Cyrillic to Hebrew
			if begins == 0 {
				octets = octets[7:]
				continue
			}
			octets = octets[bits.TrailingZeros64(begins)/8:]
		}
		r, size := utf8.DecodeRune(octets)
		if size > 1 && (r < '\u0380' || r > '\u05ff') {
			if folded := foldRune(r); folded < 0 || folded >= 'a' && folded <= 'z' || folded == 'ß' || r == '\u0307' || norm.NFKC.QuickSpan(octets[:size]) < size {
				return true
			}
		}
		octets = octets[size:]
	}
	return false
}

// FindNeedle returns the longest run of ASCII letters and digits in a result of String. A text that folds to one with
// this run has it too, in any case, unless MayHideASCII is true.
func FindNeedle(folded string) (needle string) {
	for run := range strings.FieldsFuncSeq(folded, func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') }) {
		if len(run) > len(needle) {
			needle = run
		}
	}
	return needle
}
