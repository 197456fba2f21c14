package links

import (
	"hash/maphash"
	"unicode"
	"unicode/utf8"
)

const (
	// muchHidden is the least hidden text that is more than the preview line of a newsletter: 400 letters.
	muchHidden = 400
	// mostCompared limits the hidden letters that are compared with the shown text: the first 4,096, with 16 KiB of it.
	mostCompared = 4096
	// leastCopied is the shortest run of letters that is a copy, and no chance: 12.
	leastCopied = 12
)

// hidden collects the letters that a page hides, and the text that it shows.
type hidden struct {
	letters []rune
	shown   []byte
}

func (h *hidden) addHidden(text []byte) { h.letters = appendLetters(h.letters, text, mostCompared) }

func (h *hidden) addShown(text []byte) {
	h.shown = append(h.shown, text[:min(len(text), utf8.UTFMax*mostCompared-len(h.shown))]...)
}

// appendLetters appends the letters of text, until there are limit. The invisible characters that pad preview lines are none.
func appendLetters(letters []rune, text []byte, limit int) []rune {
	for len(text) > 0 && len(letters) < limit {
		if c := text[0]; c < utf8.RuneSelf {
			text = text[1:]
			if isAlpha(c) {
				letters = append(letters, rune(c))
			}
		} else if n, _ := skipPadding(text); n > 0 {
			text = text[n:]
		} else {
			r, n := utf8.DecodeRune(text)
			text = text[n:]
			if unicode.IsLetter(r) {
				letters = append(letters, r)
			}
		}
	}
	return letters
}

// isMuch reports whether there are muchHidden letters besides copies of the shown text, which pages have for phones.
func (h *hidden) isMuch() bool {
	if len(h.letters) < muchHidden {
		return false
	}
	type run = [leastCopied]rune
	shown := appendLetters(make([]rune, 0, len(h.shown)), h.shown, len(h.shown))
	runs := make(map[uint64]bool, len(shown))
	for ; len(shown) >= leastCopied; shown = shown[1:] {
		runs[maphash.Comparable(hrefSeed, run(shown))] = true
	}
	own, copyEnd := 0, 0
	for i := 0; i < len(h.letters) && own < muchHidden; i++ {
		if rest := h.letters[i:]; len(rest) >= leastCopied && runs[maphash.Comparable(hrefSeed, run(rest))] {
			copyEnd = i + leastCopied
		} else if i >= copyEnd {
			own++
		}
	}
	return own >= muchHidden
}
