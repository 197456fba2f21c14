package leak

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
	"math/bits"
	"regexp"
	"slices"
	"sort"
	"strings"

	"sluice/internal/byteset"
)

// A WordList has phrases to look for. It never changes. They are a sorted list, not a tree, so that it takes little
// more memory than their text, however many tokens that has.
type WordList struct {
	phrases []phrase
	// starts has two bits for each phrase: for its first token, and for that with the second or with noToken. Most
	// tokens of a text then need no look-up, even if phrases begin with "the".
	starts [1 << 16 / 64]uint64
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
			t.end()
			if len(tokens) > 0 {
				l.addStart(tokens)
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
	n := 8 * len(l.starts)
	for _, p := range l.phrases {
		n += phraseOverhead + len(p.tokens)
	}
	return n
}

// addStart sets the bits for a phrase.
func (l *WordList) addStart(tokens []byte) {
	first, rest, _ := bytes.Cut(tokens, []byte(" "))
	second, _, _ := bytes.Cut(rest, []byte(" "))
	for _, h := range []uint16{hashToken(first), hashPair(hashToken(first), hashToken(second))} {
		l.starts[h/64] |= 1 << (h % 64)
	}
}

// mayBegin reports whether a phrase may begin with a token, or a pair of them, that has this hash.
func (l *WordList) mayBegin(h uint16) bool { return l.starts[h/64]&(1<<(h%64)) != 0 }

// findStart returns the place of the first token in a block with which a phrase may begin, or byteset.BlockSize. firsts
// and lasts mark the first and the last octet of each token.
func (l *WordList) findStart(block *byteset.Block, firsts, lasts uint64) int {
	for firsts != 0 {
		at, h := bits.TrailingZeros64(firsts), hashMarked(block, firsts, lasts)
		firsts, lasts = firsts&(firsts-1), lasts&(lasts-1)
		if !l.mayBegin(h) {
			continue
		}
		if firsts == 0 || block.Folded[bits.TrailingZeros64(firsts)] == '>' || // the next token is not known
			l.mayBegin(hashPair(h, noToken)) || l.mayBegin(hashPair(h, hashMarked(block, firsts, lasts))) {
			return at
		}
	}
	return byteset.BlockSize
}

// noToken is the hash of an empty token.
const noToken = 0

func hashToken(t []byte) uint16 {
	var head [8]byte
	copy(head[:], t)
	return hashHead(binary.LittleEndian.Uint64(head[:]), len(t))
}

// hashMarked is hashToken for the first of the marked tokens in a block.
func hashMarked(block *byteset.Block, firsts, lasts uint64) uint16 {
	at := bits.TrailingZeros64(firsts)
	return hashHead(binary.LittleEndian.Uint64(block.Folded[at:]), bits.TrailingZeros64(lasts)+1-at)
}

// hashHead hashes the length of a token and its first eight octets. What head has beyond the token does not count.
func hashHead(head uint64, length int) uint16 {
	return uint16((head&^(math.MaxUint64<<uint(8*length)) + uint64(length)<<40) * spread >> 48)
}

func hashPair(first, second uint16) uint16 {
	return uint16((uint64(first)<<16 | uint64(second)) * spread >> 48)
}

// spread mixes the bits of a number into its highest ones.
const spread = 0x9e3779b97f4a7c15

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
