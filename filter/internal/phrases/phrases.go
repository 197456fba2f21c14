// Package phrases counts the stock phrases of some kinds of spam in a text, and finds sums of
// millions and addresses of Bitcoin wallets.
//
//	phrases.txt --> table, by the hash of a phrase's words (table.go)
//	text --> Reader: words --> table --> points for each Kind
//
// Case, accents and punctuation do not matter. The text may be cut anywhere between characters. A
// Reader keeps no text and does not allocate.
package phrases

import (
	"slices"
	"unicode"
	"unicode/utf8"

	"sluice/internal/byteset"
)

const (
	// mostWords is how much of one text is read: 800 words, two pages. A scam has made its offer by
	// then, and a long newsletter would collect phrases by chance.
	mostWords = 800
	// mostOctets bounds the work for all texts of a message, blanks included: 48 KiB.
	mostOctets = 48 << 10
	// mostFound is the number of different phrases that are counted: 48, far more than any rule needs.
	mostFound = 48
	// nearWords is the greatest distance between a number and its currency: 4 words, as in "million
	// United States dollars".
	nearWords = 4
)

// A Reader reads the texts of one message. The zero Reader is ready for use.
type Reader struct {
	Points   [Kinds]int // a point for each different phrase, two for a strong one
	Millions bool       // there is a sum of a million or more, in dollars, euros or pounds
	Wallet   bool       // there is a word like the address of a Bitcoin wallet

	splitter
	table  *table
	octets int
	words  int                 // of the current text
	begun  [longestPhrase]hash // phrases that the last words may begin
	nBegun int                 // their number
	found  [mostFound]hash
	nFound int

	number   bool // the last word was one
	groups   int  // of three digits, that have followed the first digits of a number
	large    int  // the last word that stood for millions, counted from 1
	currency int  // the last word that was a currency, likewise
	run      run
}

// Begin begins another text. A phrase that an earlier one had does not count again.
func (r *Reader) Begin() {
	r.Break()
	r.words, r.nBegun, r.number, r.large, r.currency = 0, 0, false, 0, 0
}

// Break ends the current word, as a tag or the end of the text does.
func (r *Reader) Break() {
	if r.class == between { // after most tags
		r.word.gap++
		return
	}
	if w, ok := r.next(' '); ok {
		r.addWord(w)
	}
	r.endRun()
}

// Write reads the next piece of the text, in UTF-8.
func (r *Reader) Write(b []byte) {
	for len(b) > 0 && r.words < mostWords && r.octets < mostOctets {
		if r.class == between {
			n := r.addPlain(b[:min(len(b), mostOctets-r.octets)])
			if b, r.octets = b[n:], r.octets+n; len(b) == 0 || r.octets == mostOctets {
				return
			}
		}
		c, n := rune(b[0]), 1
		if c >= utf8.RuneSelf {
			c, n = utf8.DecodeRune(b)
		}
		b, r.octets = b[n:], r.octets+n
		if w, ok := r.next(c); ok {
			r.addWord(w)
		}
		if !r.run.add(c) && r.run.length > 0 {
			r.endRun()
		}
		if r.words < mostWords {
			n = r.addLetters(b[:min(len(b), max(0, mostOctets-r.octets))])
			b, r.octets = b[n:], r.octets+n
		}
	}
}

// addPlain is the fast way for most of a text. It begins between two words, adds runs of ASCII letters
// and digits as long as a separator follows them, and returns the number of octets that it read. It
// leaves runs that may be a wallet's address or reach mostWords.
func (r *Reader) addPlain(b []byte) (n int) {
	for n < len(b) {
		if separators[b[n]] {
			gap := notSeparator.Find(b[n:])
			n, r.word.gap = n+gap, r.word.gap+gap
			continue
		}
		if h, size := hashLetters(b[n:]); size > 0 && n+size < len(b) && separators[b[n+size]] && r.words+1 < mostWords {
			r.addWord(word{hash: h, gap: r.word.gap}) // the run is one word
			n, r.word = n+size+1, word{hash: noLetters, gap: 1}
			continue
		}
		run := b[n : n+notInRun.Find(b[n:])]
		end := n + len(run)
		if end == len(b) || !separators[b[end]] || r.words+len(run) >= mostWords || len(run) >= 33 && mayBeWallet(run) {
			break
		}
		for gap := r.word.gap; len(run) > 0; gap = 0 {
			h, i, digits := noLetters, 0, 0
			if run[0] > '9' {
				h, i = hashLetters(run)
			} else {
				for ; i < len(run) && run[i] <= '9'; i++ {
					h = h.with(rune(run[i]))
				}
				digits = i
			}
			r.addWord(word{h, digits, gap})
			run = run[i:]
		}
		n, r.word = end+1, word{hash: noLetters, gap: 1}
	}
	return n
}

// hashLetters returns the hash and the number of the ASCII letters that b begins with.
func hashLetters(b []byte) (h hash, n int) {
	for h = noLetters; n < len(b) && b[n]|0x20-'a' < 26; n++ {
		h = h.with(rune(b[n] | 0x20))
	}
	return h, n
}

func mayBeWallet(run []byte) bool {
	return len(run) <= 62 && (run[0] == '1' || run[0] == '3' || run[0] == 'b')
}

var (
	notSeparator = byteset.Where(func(c byte) bool { return !separators[c] })
	notInRun     = byteset.Where(func(c byte) bool { return c|0x20-'a' >= 26 && c-'0' >= 10 })
)

// addLetters adds the ASCII letters that b begins with if they continue the current word, and returns
// their number.
func (r *Reader) addLetters(b []byte) (n int) {
	if r.class != letter || r.run.length == 0 {
		return 0
	}
	h := r.word.hash
	for ; n < len(b) && b[n]|0x20-'a' < 26; n++ {
		h = h.with(rune(b[n] | 0x20))
	}
	r.word.hash = h
	r.run.addAll(b[:n])
	return n
}

// separators is true for the ASCII characters that stand between words.
var separators = func() (is [256]bool) {
	for c := range rune(utf8.RuneSelf) {
		_, k := classify(c)
		is[c] = k == between
	}
	return is
}()

func (r *Reader) addWord(w word) {
	r.words++
	if r.table == nil {
		r.table = known()
	}
	t, before := r.table, r.begun[:r.nBegun]
	r.nBegun = 0 // addPhrase overwrites only those that were read
	for _, h := range before {
		if h = h.then(w.hash); t.mayHave(h) {
			r.addPhrase(t, h)
		}
	}
	if t.mayHave(w.hash) {
		r.addPhrase(t, w.hash)
	}

	switch {
	case w.digits == 3 && r.number && w.gap == 1:
		if r.groups++; r.groups == 2 {
			r.large = r.words
		}
	case w.digits >= 7 && w.digits <= 9 && r.currency > 0 && r.currency == r.words-1,
		w.hash == letterM && r.number && w.gap == 0:
		r.large = r.words
	default:
		r.groups = 0
	}
	r.number = w.digits > 0
	if r.large > 0 && r.currency > 0 && max(r.large-r.currency, r.currency-r.large) <= nearWords {
		r.Millions = true
	}
}

// addPhrase counts the phrase with this hash if there is one, and notes if longer ones begin so.
func (r *Reader) addPhrase(t *table, h hash) {
	e := t.find(h)
	if e.continues {
		r.begun[r.nBegun] = h
		r.nBegun++
	}
	switch {
	case e.points == 0:
	case e.kind == million:
		r.large = r.words
	case e.kind == currency:
		r.currency = r.words
	case r.nFound < mostFound && !slices.Contains(r.found[:r.nFound], h):
		r.found[r.nFound] = h
		r.nFound++
		r.Points[e.kind] += int(e.points)
	}
}

// A run is a series of ASCII letters and digits.
type run struct {
	length              int
	head                [3]byte
	upper, lower, digit int
	foreign             bool // it has a character that base58 lacks
}

// add adds c and returns true, if it is a letter or digit.
func (u *run) add(c rune) bool {
	switch {
	case c >= 'a' && c <= 'z':
		u.lower++
	case c >= 'A' && c <= 'Z':
		u.upper++
	case c >= '0' && c <= '9':
		u.digit++
	default:
		return false
	}
	if u.length < len(u.head) {
		u.head[u.length] = byte(c)
	}
	u.length++
	u.foreign = u.foreign || c == '0' || c == 'O' || c == 'I' || c == 'l'
	return true
}

// addAll adds letters to a run that has begun. They are only counted unless it begins like a
// wallet's address.
func (u *run) addAll(letters []byte) {
	if first := u.head[0]; first != '1' && first != '3' && first != 'b' {
		u.length += len(letters)
		return
	}
	for _, c := range letters {
		u.add(rune(c))
	}
}

// endRun notes whether the run has the form of an address in base58 or bech32 (BIP 173).
func (r *Reader) endRun() {
	u := &r.run
	old := (u.head[0] == '1' || u.head[0] == '3') && (u.length == 33 || u.length == 34) && !u.foreign && u.upper > 3 && u.lower > 3
	r.Wallet = r.Wallet || old || string(u.head[:]) == "bc1" && (u.length == 42 || u.length == 62)
	*u = run{}
}

// A hash stands for a word or a phrase (FNV-1a).
type hash uint64

const (
	noLetters hash = 14695981039346656037
	prime     hash = 1099511628211
)

var letterM = noLetters.with('m')

func (h hash) with(c rune) hash    { return (h ^ hash(c)) * prime }
func (h hash) then(word hash) hash { return (h.with(' ') ^ word) * prime }

// A word is a series of letters, a series of digits, the sign of a currency, or one character of a
// script that is written without blanks.
type word struct {
	hash   hash
	digits int // their number; 0: it is no number
	gap    int // characters between it and the word before
}

// A class says what a character is to a word.
type class uint8

const (
	between class = iota
	letter
	digit
	single  // a word by itself
	ignored // invisible, or an accent
)

// A splitter finds the words in a series of characters.
type splitter struct {
	word  word
	class class // of the last character
}

// next reads a character, and returns the word that has ended before it, if any.
func (s *splitter) next(c rune) (ended word, ok bool) {
	c, k := classify(c)
	if k == ignored {
		return ended, false
	}
	if k != s.class || k == single {
		if s.class != between {
			ended, ok = s.word, true
			s.word = word{}
		}
		s.word.hash, s.class = noLetters, k
	}
	switch k {
	case between:
		s.word.gap++
	case digit:
		s.word.digits++
		fallthrough
	default:
		s.word.hash = s.word.hash.with(c)
	}
	return ended, ok
}

// unaccented has the plain letter for each character from U+00E0 to U+00FF.
const unaccented = "aaaaaaaceeeeiiiidnooooo ouuuuyty"

// classify returns a character in lower case and without its accent, and its class.
func classify(c rune) (rune, class) {
	switch {
	case c|0x20 >= 'a' && c|0x20 <= 'z':
		return c | 0x20, letter
	case c >= '0' && c <= '9':
		return c, digit
	case c == '$' || c == '€' || c == '£':
		return c, single
	case c < utf8.RuneSelf:
		return c, between
	case c >= 0x3040 && c < 0xA000: // kana and Han
		return c, single
	case unicode.IsLetter(c):
		if c = unicode.ToLower(c); c >= 0xE0 && c <= 0xFF {
			c = rune(unaccented[c-0xE0])
		}
		return c, letter
	case unicode.Is(unicode.Cf, c) || unicode.Is(unicode.Mn, c):
		return c, ignored
	}
	return c, between
}
