package leak

import (
	"regexp"
	"unicode/utf8"
)

// A phrase is a row of tokens. A token is a whole word, or one character that is no part of words.
// White space only separates them, so a phrase is found even if a line ends in it.

// phrases is a tree of tokens.
type phrases struct {
	next map[string]*phrases
	ends bool // a phrase ends here
	// These are only set in a WordList.
	list  *WordList
	entry int // the index of the phrase that ends here
	depth int // its number of tokens
}

// newPhrases returns the tree of the operator's words. They pass the same steps as the text.
func newPhrases(list []string) *phrases {
	root := new(phrases)
	for _, phrase := range list {
		for _, spelling := range listSpellings(phrase) {
			root.add(spelling, nil).ends = true
		}
	}
	return root
}

var hangulBlank = regexp.MustCompile(`(\p{Hangul})\s+`)

// listSpellings returns a phrase, and if it is Korean also without its blanks, which writers often leave out.
func listSpellings(phrase string) []string {
	if joined := hangulBlank.ReplaceAllString(phrase, "$1"); joined != phrase {
		return []string{phrase, joined}
	}
	return []string{phrase}
}

// add returns where a phrase ends in the tree, which it extends if need be. incoming is as in search.
func (p *phrases) add(phrase string, incoming *WordScanner) *phrases {
	t := text{search: &search{missing: [kinds]int{word: 1}, incoming: incoming}, words: words{growing: p}}
	t.write([]byte(phrase))
	t.end()
	return t.words.growing
}

// maxToken is how much of a word is kept: 2 KiB, more than the longest entry can become.
const maxToken = 2 << 10

// words finds phrases in text that comes character by character.
type words struct {
	token   []byte
	begun   []*phrases // where the phrases stand that match up to here
	newLine bool       // it has had only white space and quote marks
	growing *phrases   // not nil: the text is a phrase, and this is where it has got to
	// afterHangul: the last token was a Korean syllable. afterBlank: white space has followed that token.
	afterHangul, afterBlank bool
	// Tokens are counted from 1. lastHidden is the one in or before which text was hidden last.
	count, lastHidden int
	onlyHidden        bool // another reading finds the phrases that have no hidden text
}

// extend adds a character to the word.
func (w *words) extend(r rune) {
	if len(w.token) < maxToken {
		w.token = utf8.AppendRune(w.token, r)
	}
}

// separate takes a character that ends a word.
func (w *words) separate(s *search, r rune) {
	w.endToken(s)
	w.afterBlank = true // unless r is a token
	switch {
	case r == cut:
		w.begun = w.begun[:0]
	case r == '\n':
		w.newLine = true
	case r > ' ' && (r != '>' || !w.newLine):
		w.extend(r)
		w.endToken(s)
	}
}

func (w *words) endToken(s *search) {
	token := w.token
	if len(token) == 0 {
		return
	}
	w.token, w.newLine, w.afterHangul, w.afterBlank = token[:0], false, false, false
	if w.growing != nil {
		w.growing = w.growing.grow(string(token))
		return
	}
	if s.incoming != nil {
		s.incoming.match(w, token)
		return
	}
	all := append(w.begun, s.phrases)
	w.begun = all[:0]
	for _, p := range all {
		if p = p.next[string(token)]; p == nil {
			continue
		}
		if w.begun = append(w.begun, p); p.ends {
			s.add(word, nil)
		}
	}
}

// grow returns the branch for a token, and makes it if need be.
func (p *phrases) grow(token string) *phrases {
	if p.next == nil {
		p.next = map[string]*phrases{}
	}
	if p.next[token] == nil {
		p.next[token] = &phrases{list: p.list, depth: p.depth + 1}
	}
	return p.next[token]
}
