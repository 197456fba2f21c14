package boilerplate

import (
	"bytes"
	_ "embed"
	"sync"
	"unicode"
)

//go:embed lines.txt
var lineRows string

// mostNames is the most words that * stands for: 4, as in "Samsung Galaxy 9 smartphone".
const mostNames = 4

// An entry is what the rows say about a word.
type entry struct {
	isName bool
	begins [][]string // the lines that can begin with it
}

var entries = sync.OnceValue(func() map[string]entry {
	byWord := map[string]entry{}
	var names []string
	for _, row := range splitRows(lineRows) {
		if row[0] == "names" {
			names = append(names, row[1:]...)
		} else {
			byWord[row[0]] = entry{begins: append(byWord[row[0]].begins, row)}
		}
	}
	for _, name := range names {
		byWord[name] = entry{true, append(byWord[name].begins, byWord["*"].begins...)}
	}
	return byWord
})

// firstShapes has a bit for the shape of each word that can begin a line. Nearly all other words need no look-up then.
var firstShapes = sync.OnceValue(func() *[256]uint64 {
	var shapes [256]uint64
	for word := range entries() {
		shapes[word[0]] |= hashShape([]byte(word))
	}
	return &shapes
})

// hashShape returns a bit that depends on the length and the last octet of a word.
func hashShape(word []byte) uint64 { return 1 << (uint(7*len(word)+int(word[len(word)-1])) % 64) }

// Remove deletes the programs' lines from text, in place. text is in lower case, with blanks between its words. Only
// listed words are deleted, so a sender can hide none of his own.
func Remove(text []byte) []byte {
	shapes := firstShapes()
	kept, unmoved := text[:0], text
	for len(text) > 0 {
		word, rest := cutWord(text)
		if len(word) > 0 && shapes[word[0]]&hashShape(word) != 0 {
			if n := matchLongest(entries()[string(word)].begins, text); n > 0 {
				kept = append(kept, unmoved[:len(unmoved)-len(text)]...)
				unmoved, rest = text[n:], text[n:]
			}
		}
		text = rest
	}
	return append(kept, unmoved...)
}

func matchLongest(lines [][]string, text []byte) (longest int) {
	for _, line := range lines {
		longest = max(longest, match(line, text))
	}
	return longest
}

// match returns the length of line at the beginning of text, or 0.
func match(line []string, text []byte) int {
	rest := text
	for _, want := range line {
		var word []byte
		switch word, rest = cutWord(rest); {
		case want == "*" && entries()[string(word)].isName:
			rest = skipNames(rest)
		case want == "0" && isNumber(word):
		case want != string(word):
			return 0
		}
	}
	return len(text) - len(rest)
}

// skipNames returns what follows the further words of a name, and its version.
func skipNames(text []byte) []byte {
	for range mostNames - 1 {
		word, rest := cutWord(text)
		if !entries()[string(word)].isName && !isNumber(word) {
			break
		}
		text = rest
	}
	return text
}

// cutWord returns the first word without punctuation, and what follows its blank. It skips rules such as "--".
func cutWord(text []byte) (word, rest []byte) {
	if n := bytes.IndexByte(text, ' '); n > 0 && isLetter(text[0]) && isLetter(text[n-1]) { // as for most words
		return text[:n], text[n+1:]
	}
	word, rest, _ = bytes.Cut(bytes.TrimLeftFunc(text, isSeparator), []byte(" "))
	return bytes.TrimRightFunc(word, isSeparator), rest
}

func isLetter(c byte) bool { return 'a' <= c && c <= 'z' }

func isSeparator(r rune) bool { return r == ' ' || unicode.IsPunct(r) }

func isNumber(word []byte) bool { return len(word) > 0 && len(bytes.Trim(word, "0123456789")) == 0 }
