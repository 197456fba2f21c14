package leak

import (
	"cmp"
	"regexp"
	"slices"
	"sort"
	"strings"
)

// A WordList has phrases to look for. It never changes. They are a sorted list, not a tree, so that it takes little
// more memory than their text, however many tokens that has.
type WordList struct {
	phrases []phrase
	// firsts has a bit for the first token of each phrase. Most tokens of a text then need no look-up.
	firsts [1 << 16 / 64]uint64
}

type phrase struct {
	tokens string // each is followed by a blank
	entry  int    // its index in the list as it was given
}

// NewWordList returns the list of these phrases for a WordScanner.
func NewWordList(entries []string) *WordList { return newWordList(entries, &WordScanner{}) }

// newPhrases returns the list of the operator's words for outgoing mail.
func newPhrases(entries []string) *WordList { return newWordList(entries, nil) }

// newWordList passes phrases through the same steps as the text. incoming is as in search.
func newWordList(entries []string, incoming *WordScanner) *WordList {
	l := &WordList{phrases: make([]phrase, 0, len(entries))}
	var tokens []byte
	for i, entry := range entries {
		for _, spelling := range listSpellings(entry) {
			tokens = tokens[:0]
			t := text{search: &search{missing: [kinds]int{word: 1}, incoming: incoming}, words: words{growing: &tokens}}
			t.write([]byte(spelling))
			if t.end(); len(tokens) > 0 {
				h := hashToken(tokens[:slices.Index(tokens, ' ')])
				l.firsts[h/64] |= 1 << (h % 64)
				l.phrases = append(l.phrases, phrase{string(tokens), i})
			}
		}
	}
	slices.SortFunc(l.phrases, func(a, b phrase) int { return cmp.Or(strings.Compare(a.tokens, b.tokens), a.entry-b.entry) })
	return l
}

var hangulBlank = regexp.MustCompile(`(\p{Hangul})\s+`)

// listSpellings returns a phrase, and if it is Korean also without its blanks, which writers often leave out.
func listSpellings(phrase string) []string {
	if joined := hangulBlank.ReplaceAllString(phrase, "$1"); joined != phrase {
		return []string{phrase, joined}
	}
	return []string{phrase}
}

// CountOctets returns about the memory that the list takes.
func (l *WordList) CountOctets() int {
	const phraseOverhead = 48
	n := 8 * len(l.firsts)
	for _, p := range l.phrases {
		n += phraseOverhead + len(p.tokens)
	}
	return n
}

// mayBegin reports whether a phrase may begin with a token that has this hash.
func (l *WordList) mayBegin(h uint16) bool { return l.firsts[h/64]&(1<<(h%64)) != 0 }

// hashToken reads only the ends and the middle of a token, which is not empty. The case of ASCII does not count.
func hashToken(t []byte) uint16 {
	n := len(t)
	x := uint64(t[0]) | uint64(t[n/4])<<8 | uint64(t[n/2])<<16 | uint64(t[n-1-n/4])<<24 | uint64(t[n-1])<<32 | uint64(n)<<40
	return uint16((x | 0x2020202020) * 0x9e3779b97f4a7c15 >> 48)
}

// A cursor has those phrases of a list that begin with the last tokens of a text.
type cursor struct {
	list          *WordList
	phrases       []phrase
	octets, depth int // of these tokens, and their number
}

func (l *WordList) begin() cursor { return cursor{list: l, phrases: l.phrases} }

// advance keeps the phrases that go on with a token, and reports whether there are any. token ends with a blank.
func (c *cursor) advance(token []byte) bool {
	all := c.phrases
	next := func(i int) string {
		rest := all[i].tokens[c.octets:]
		return rest[:min(len(rest), len(token))]
	}
	if len(all) > 0 && (next(0) != string(token) || next(len(all)-1) != string(token)) {
		all = all[sort.Search(len(all), func(i int) bool { return next(i) >= string(token) }):]
		all = all[:sort.Search(len(all), func(i int) bool { return next(i) != string(token) })]
	}
	c.phrases, c.octets, c.depth = all, c.octets+len(token), c.depth+1
	return len(all) > 0
}

// isAtEnd reports whether the first of the phrases, which is the shortest, has no further token.
func (c *cursor) isAtEnd() bool { return len(c.phrases[0].tokens) == c.octets }
