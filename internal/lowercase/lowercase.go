// Package lowercase has the lower case in which names are compared that have mail or rights. It keeps U+0130 and
// U+212A, which strings.ToLower turns into i and k: with them, one account could pass for another.
package lowercase

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// Rune returns r in lower case, unless that would turn it into ASCII.
func Rune(r rune) rune {
	if lower := unicode.ToLower(r); r < utf8.RuneSelf || lower >= utf8.RuneSelf {
		return lower
	}
	return r
}

// String applies Rune to each character.
func String(text string) string { return strings.Map(Rune, text) }
