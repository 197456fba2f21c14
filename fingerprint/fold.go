package fingerprint

import (
	"sync"
	"unicode"

	"sluice/mail/lookalike"
)

// Results of fold for characters that do not become another character.
const (
	dropped  rune = -iota // it is invisible, or a mark on a letter
	parting               // separates words
	blank                 // the same, and ends an address
	currency              // a currency sign
	several               // a ligature: see lookalike.Spell
)

// foldTable has the results of fold for characters below U+3000. Nearly all others count as words
// by themselves.
var foldTable = sync.OnceValue(func() *[0x3000]rune {
	var t [0x3000]rune
	for r := range t {
		t[r] = foldSlowly(rune(r))
	}
	return &t
})

// fold returns the simplest small letter that looks like a character beyond ASCII, or one of the
// special results above.
func fold(r rune) rune {
	if r < 0x3000 {
		return foldTable()[r]
	}
	if isWord(r) {
		return r
	}
	return foldSlowly(r)
}

func foldSlowly(r rune) rune {
	switch {
	case unicode.In(r, unicode.Cf, unicode.Mn, unicode.Me):
		return dropped
	case unicode.IsSpace(r):
		return blank
	case unicode.Is(unicode.Sc, r):
		return currency
	}
	switch word := []rune(lookalike.Spell(r)); {
	case len(word) == 1 && (unicode.In(word[0], unicode.L, unicode.N, unicode.Mc)):
		return word[0]
	case len(word) > 1 && unicode.IsLetter(r):
		return several
	}
	return parting
}

// isWord reports whether a character counts as a word: its script does not separate words, or its
// words have few characters.
func isWord(r rune) bool {
	switch {
	case r < 0xE00:
		return false
	case r < 0xF00, // Thai, Lao
		r >= 0x1000 && r < 0x10A0, // Burmese
		r >= 0x1780 && r < 0x1800, // Khmer
		r >= 0x3040 && r < 0x3100, // Kana
		r >= 0x3400 && r < 0xA000, // Han
		r >= 0xAC00 && r < 0xD7A4, // Hangul
		r >= 0xF900 && r < 0xFB00,
		r >= 0x20000 && r < 0x32000:
		return true
	}
	return false
}
