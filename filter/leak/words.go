package leak

import "unicode/utf8"

// A phrase is a row of tokens. A token is a whole word, or one character that is no part of words.
// White space only separates them, so a phrase is found even if a line ends in it.

// maxToken is how much of a word is kept: 2 KiB, more than the longest entry can become.
const maxToken = 2 << 10

// words finds phrases in text that comes character by character.
type words struct {
	token   []byte
	begun   []cursor // where the phrases stand that match up to here
	newLine bool     // it has had only white space and quote marks
	growing *[]byte  // not nil: the text is a phrase, and these are its tokens so far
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
	if len(w.token) == 0 {
		return
	}
	h, token := hashToken(w.token), append(w.token, ' ')
	w.token, w.newLine, w.afterHangul, w.afterBlank = token[:0], false, false, false
	switch {
	case w.growing != nil:
		*w.growing = append(*w.growing, token...)
	case s.incoming != nil:
		s.incoming.match(w, h, token)
	default:
		w.begin(s.phrases, h)
		w.advance(token, func(*cursor) { s.add(word, nil) })
	}
}

// begin has a list's phrases looked for from the next token on, which has the hash h.
func (w *words) begin(l *WordList, h uint16) {
	if l.mayBegin(h) {
		w.begun = append(w.begun, l.begin())
	}
}

// advance takes a token and its blank, and calls found for each phrase that ends with it.
func (w *words) advance(token []byte, found func(*cursor)) {
	kept := 0
	for i := range w.begun {
		c := &w.begun[i]
		if !c.advance(token) {
			continue
		}
		if c.isAtEnd() {
			found(c)
		}
		w.begun[kept] = *c
		kept++
	}
	w.begun = w.begun[:kept]
}
