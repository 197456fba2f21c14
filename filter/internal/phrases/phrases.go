// Package phrases counts the stock phrases of some kinds of spam in a text, and finds sums of
// millions and addresses of Bitcoin wallets.
//
//	phrases.txt --> table, by the hash of a phrase's words (table.go, hash.go)
//	text --> Reader: words --> table --> points for each Kind
//
// Case, accents, look-alike letters and punctuation do not matter. The text may be cut anywhere. A
// Reader keeps only its last words and does not allocate.
package phrases

import (
	"math/bits"
	"slices"
	"unicode"
	"unicode/utf8"

	"sluice/internal/byteset"
	"sluice/mail/lookalike"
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
	// nearPhone is the greatest distance between "call" and the end of a telephone number: 16 words.
	nearPhone = 16
)

// A Reader reads the texts of one message. The zero Reader is ready for use.
type Reader struct {
	Points   [Kinds]int // a point for each different phrase, two for a strong one
	Millions bool       // there is a sum of a million or more, in dollars, euros or pounds
	Phone    bool       // a number of 10 to 13 digits follows a word such as "call"
	Wallet   bool       // there is a word like the address of a Bitcoin wallet
	Cues     Cues

	splitter
	table  *table
	octets int
	words  int                 // of the current text
	most   int                 // of an earlier one
	last   hash                // its last word, or 0
	begun  [longestPhrase]hash // phrases that the last two or more words begin
	nBegun int                 // their number
	found  [mostFound]hash
	nFound int

	number   bool // the last word was one
	groups   int  // of three digits, that have followed the first digits of a number
	large    int  // the last word that stood for millions, counted from 1
	currency int  // the last word that was a currency, likewise
	called   int  // the last word that may come before a telephone number, likewise
	hundreds int  // the last number of three digits, likewise
	dialled  int  // digits of the numbers in a row
	run      run

	folder lookalike.Folder
}

// Begin begins another text. A phrase that an earlier one had does not count again.
func (r *Reader) Begin() {
	r.Break()
	r.most, r.called, r.hundreds = r.Length(), 0, 0
	r.words, r.last, r.nBegun, r.number, r.large, r.currency = 0, 0, 0, false, 0, 0
}

// Length returns the number of words in the longest text, as far as it was read.
func (r *Reader) Length() int { return max(r.most, r.words) }

// Break ends the current word, as a tag or the end of the text does.
func (r *Reader) Break() {
	r.add(r.folder.Flush())
	if r.class == between { // after most tags
		r.gap++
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
		var folded []byte
		folded, b = r.folder.Next(b)
		r.add(folded)
	}
}

// add reads text that is folded.
func (r *Reader) add(b []byte) {
	for len(b) > 0 && r.words < mostWords && r.octets < mostOctets {
		if r.class == between {
			n := r.addPlain(b[:min(len(b), mostOctets-r.octets)])
			b, r.octets = b[n:], r.octets+n
			if len(b) == 0 || r.octets == mostOctets {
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
	var block byteset.Block
	for long := false; n < len(b) && b[n] < utf8.RuneSelf; {
		size, more := 0, true
		if !long { // a long run is seldom alone
			size, more = r.addBlock(&block, b[n:])
		}
		if size == 0 {
			size = r.addRun(b[n:])
			long, more = size > byteset.BlockSize, true
		}
		n += size
		if size == 0 || !more {
			break
		}
	}
	return n
}

var (
	letters   = byteset.Where(isLetter)
	digits    = byteset.Of("0123456789")
	textKinds = byteset.KindsOf(letters, digits, byteset.Where(func(c byte) bool { return separators[c] }))
	notLetter = byteset.Where(func(c byte) bool { return !letters.Has(c) })
	notDigit  = byteset.Where(func(c byte) bool { return !digits.Has(c) })
	notInRun  = byteset.Where(func(c byte) bool { return !letters.Has(c) && !digits.Has(c) })
)

func isLetter(c byte) bool { return c|0x20-'a' < 26 }

// addBlock is addPlain for one block, up to a run of 32 or more octets. more is false if it is certain
// that addPlain must stop after that.
func (r *Reader) addBlock(block *byteset.Block, b []byte) (size int, more bool) {
	textKinds.Read(block, b)
	letters, digits, gaps := block.Marks[0], block.Marks[1], block.Marks[2]
	if letters|digits == 0 { // between most tags
		size = bits.TrailingZeros64(^gaps)
		r.gap += size
		return size, size == byteset.BlockSize
	}
	long := letters | digits
	long &= long >> 1
	long &= long >> 2
	long &= long >> 4
	long &= long >> 8
	long &= long >> 16
	other := ^(letters | digits | gaps)
	stop := other | long
	size = bits.Len64(gaps & (stop&-stop - 1)) // up to the last separator before it
	letters, digits = letters&(1<<size-1), digits&(1<<size-1)
	starts, ends := letters&^(letters<<1)|digits&^(digits<<1), letters<<1&^letters|digits<<1&^digits
	if r.words+bits.OnesCount64(starts) >= mostWords {
		return 0, true
	}
	t, end := r.lookUpTable(), -r.gap // of the last word
	for ; starts != 0; starts, ends = starts&(starts-1), ends&(ends-1) {
		at, before := bits.TrailingZeros64(starts)%byteset.BlockSize, end
		end = bits.TrailingZeros64(ends)
		var h hash
		switch n, text := uint(end-at), block.Folded[at:at+16]; {
		case n <= 8:
			h = h.withFirst(text, n)
		case n <= 16:
			h = h.withFirst(text, 8).withFirst(text[8:], n-8)
		default:
			h = hashASCII(b[at:end])
		}
		switch {
		case digits&starts&-starts != 0:
			r.addWord(word{h, end - at, at - before})
		case r.nBegun > 0 || r.number || t.mayHave(h) || t.mayHave(r.last.then(h)):
			r.addWord(word{h, 0, at - before})
		default: // all that addWord would do
			r.words, r.last, r.groups = r.words+1, h, 0
		}
	}
	r.gap = size - end
	return size, other == 0 || long != 0
}

// addRun is addPlain for one run of any length, with the separators after it.
func (r *Reader) addRun(b []byte) (size int) {
	run := b[:notInRun.Find(b)]
	if len(run) == len(b) || !separators[b[len(run)]] || r.words+len(run) >= mostWords || len(run) >= 33 && mayBeWallet(run) {
		return 0
	}
	for size = len(run) + 1; len(run) > 0; r.gap = 0 {
		w, n := word{gap: r.gap}, 0
		if isLetter(run[0]) {
			n = notLetter.Find(run)
		} else {
			n = notDigit.Find(run)
			w.digits = n
		}
		w.hash, run = hashASCII(run[:n]), run[n:]
		r.addWord(w)
	}
	for r.gap++; size < len(b) && separators[b[size]]; size++ {
		r.gap++
	}
	return size
}

func mayBeWallet(run []byte) bool {
	return len(run) <= 62 && (run[0] == '1' || run[0] == '3' || run[0] == 'b')
}

// addLetters adds the ASCII letters that b begins with if they continue the current word, and returns
// their number.
func (r *Reader) addLetters(b []byte) (n int) {
	if r.class != letter || r.run.length == 0 {
		return 0
	}
	n = notLetter.Find(b)
	r.spelling.addASCII(b[:n])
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

func (r *Reader) lookUpTable() *table {
	if r.table == nil {
		r.table = known()
	}
	return r.table
}

func (r *Reader) addWord(w word) {
	r.words++
	t, before := r.lookUpTable(), r.begun[:r.nBegun]
	r.nBegun = 0 // addPhrase overwrites only those that were read
	for _, h := range before {
		h = h.then(w.hash)
		if t.mayHave(h) {
			r.addPhrase(t, h)
		}
	}
	// So many words begin a phrase that it is quicker to look for each pair.
	if h := r.last.then(w.hash); t.mayHave(h) {
		r.addPhrase(t, h)
	}
	r.last = w.hash
	if t.mayHave(w.hash) {
		r.addPhrase(t, w.hash)
	}

	switch {
	case w.digits == 3 && r.number && w.gap == 1:
		r.groups++
		if r.groups == 2 {
			r.large = r.words
		}
	case w.digits >= 7 && w.digits <= 9 && r.currency > 0 && r.currency == r.words-1,
		w.hash == letterM && r.number && w.gap == 0:
		r.large = r.words
	default:
		r.groups = 0
	}
	if !r.number || w.digits == 0 {
		r.dialled = 0
	}
	r.dialled += w.digits
	if r.dialled >= 10 && r.dialled <= 13 && r.called > 0 && r.words-r.called <= nearPhone {
		r.Phone = true
	}
	r.addNumberCues(w)
	r.number = w.digits > 0
	if r.large > 0 && r.currency > 0 && max(r.large-r.currency, r.currency-r.large) <= nearWords {
		r.Millions = true
	}
}

// addPhrase counts the phrase with this hash if there is one, and notes if longer ones begin so.
func (r *Reader) addPhrase(t *table, h hash) {
	e := t.find(h)
	r.Cues |= e.cues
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
	case e.kind == call:
		r.called = r.words
	case r.nFound < mostFound && !slices.Contains(r.found[:r.nFound], h):
		r.found[r.nFound] = h
		r.nFound++
		r.Points[e.kind] += int(e.points)
		if e.kind == Product || e.kind == Denial {
			r.Points[Callback] += int(e.points)
		}
		if e.kind == Callback { // such as "helpline"
			r.called = r.words
		}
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
	spelling    spelling // of the current word
	digits, gap int      // likewise
	class       class    // of the last character
}

// next reads a character, and returns the word that has ended before it, if any.
func (s *splitter) next(c rune) (ended word, ok bool) {
	c, k := classify(c)
	if k == ignored {
		return ended, false
	}
	if s.class != between && (k != s.class || k == single) {
		ended, ok = word{s.spelling.sum(), s.digits, s.gap}, true
		*s = splitter{}
	}
	switch s.class = k; k {
	case between:
		s.gap++
	case digit:
		s.digits++
		fallthrough
	default:
		s.spelling.addRune(c)
	}
	return ended, ok
}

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
	case c == 0xA0, c >= 0x2010 && c <= 0x2027: // the blanks, dashes and quotes of newsletters need no tables
		return c, between
	case c == 0x200C, c == 0x34F: // nor does their padding
		return c, ignored
	case c >= 'а' && c <= 'џ': // nor do these small letters
		return c, letter
	case c >= 0x3040 && c < 0xA000: // kana and Han
		return c, single
	case unicode.IsLetter(c):
		return lookalike.Unaccent(unicode.ToLower(c)), letter
	case unicode.Is(unicode.Cf, c) || unicode.Is(unicode.Mn, c):
		return c, ignored
	}
	return c, between
}
