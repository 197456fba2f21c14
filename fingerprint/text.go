package fingerprint

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"unicode/utf8"

	"sluice/internal/byteset"
	"sluice/internal/lookalike"
)

// wordSize is the longest word, in octets: 256. Addresses of links may be longer, but are
// recognised by their beginning.
const wordSize = 256

// A reader splits text into words. It first collects everything between two blanks. All addresses
// count as the same word, as do all numbers and all codes, because senders change these from copy
// to copy.
type reader struct {
	word  func(w []byte, class bool) // receives each word, valid during the call
	space [wordSize + utf8.UTFMax]byte
	n     int    // octets in space
	kinds uint8  // of these octets
	skip  bool   // ignore the rest of an address, up to the next blank
	cut   []byte // the first octets of an incomplete character
	quote bool   // the text is quoted
}

// Kinds of octets; blanks have none. Octets beyond ASCII count as letters.
const (
	isLetter uint8 = 1 << iota
	isDigit
	isSpecial // a mark that is typical of addresses and amounts
	isMark    // any other visible octet

	isWordy = isLetter | isDigit
)

var octets = func() (t [256]uint8) {
	for c := range t {
		switch {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= 0x80:
			t[c] = isLetter
		case c >= '0' && c <= '9':
			t[c] = isDigit
		case c == ':', c == '@', c == '$':
			t[c] = isSpecial
		case c > ' ' && c < 0x7F:
			t[c] = isMark
		}
	}
	return t
}()

// small maps capital letters to small ones, and other octets to themselves.
var small = func() (t [256]byte) {
	for c := range t {
		t[c] = byte(c)
		if c >= 'A' && c <= 'Z' {
			t[c] += 'a' - 'A'
		}
	}
	return t
}()

// text reads more text.
func (r *reader) text(b []byte, quoted bool) {
	if quoted != r.quote {
		r.end()
		r.quote = quoted
	}
	if len(r.cut) > 0 {
		b = r.mend(b)
	}
	for len(b) > 0 {
		if r.skip {
			b = b[notPrintable.Find(b):]
		} else if r.n == 0 {
			b = r.readPlain(b)
		}
		if len(b) == 0 {
			return
		}
		if b[0] >= 0x80 {
			if !utf8.FullRune(b) {
				r.cut = append(r.cut, b...)
				return
			}
			char, size := utf8.DecodeRune(b)
			r.foreign(char)
			b = b[size:]
			continue
		}
		n, kinds, i := r.n, r.kinds, 0
		for len(b) >= 8 && n+8 <= wordSize { // most words have a few letters
			letters, few := leadingLetters(binary.LittleEndian.Uint64(b))
			binary.LittleEndian.PutUint64(r.space[n:], letters)
			n, b = n+few, b[few:]
			if few > 0 {
				kinds |= isLetter
			}
			if few < 8 {
				break
			}
		}
		for i < len(b) && n < wordSize && b[i] < 0x80 && octets[b[i]] != 0 {
			r.space[n] = small[b[i]]
			kinds |= octets[b[i]]
			i, n = i+1, n+1
		}
		r.n, r.kinds = n, kinds
		b = b[i:]
		switch {
		case n >= wordSize:
			r.full()
		case len(b) > 0 && b[0] < 0x80:
			r.blank()
			b = b[1:]
		}
	}
}

// shortWord is the longest word that is handled in one step: 16 octets.
const shortWord = 16

var (
	notBlank     = byteset.Where(func(c byte) bool { return octets[c] != 0 })
	notPrintable = byteset.Where(func(c byte) bool { return octets[c] == 0 || c >= 0x80 })
)

// readPlain is the fast way for most of a text: blanks, short words of ASCII letters with perhaps a
// mark after them, and links. It begins between two words, and returns the rest of b from the first
// other thing on.
func (r *reader) readPlain(b []byte) []byte {
	for len(b) >= shortWord+2 {
		if octets[b[0]] == 0 {
			b = b[notBlank.Find(b):]
			continue
		}
		first, n := leadingLetters(binary.LittleEndian.Uint64(b))
		second, more := leadingLetters(binary.LittleEndian.Uint64(b[8:]))
		if n += more * (n / 8); n == 0 && octets[b[0]] != isMark {
			break
		}
		end := n
		if octets[b[end]] == isMark {
			end++
		}
		if octets[b[end]] != 0 || n == 3 && b[3] == '.' && uint32(first) == www {
			return r.readLink(b)
		}
		if n > 0 {
			binary.LittleEndian.PutUint64(r.space[:], first)
			binary.LittleEndian.PutUint64(r.space[8:], second)
			r.word(r.space[:n], false)
		}
		b = b[end+1:]
	}
	return b
}

// www is "www." as leadingLetters returns it.
const www = 'w' | 'w'<<8 | 'w'<<16 | '.'<<24

// readLink reads a link if b begins with one, perhaps in brackets, and returns the rest of b.
func (r *reader) readLink(b []byte) []byte {
	link := b
	if octets[link[0]] == isMark {
		link = link[1:]
	}
	if string(link[:8]) != "https://" && string(link[:7]) != "http://" {
		return b
	}
	r.word(anyLink, true)
	r.skip = true
	return b[notPrintable.Find(b):]
}

// leadingLetters returns how many of the eight octets of x, from the lowest on, are letters of
// ASCII (n), and these letters in small form. The other octets of small are undefined.
func leadingLetters(x uint64) (small uint64, n int) {
	const each = 0x0101010101010101
	small = x | 0x20*each
	low := small & (0x7F * each)
	// The first sum sets the highest bit of an octet from 'a' on, the second one after 'z'.
	letter := (low + (0x80-'a')*each) &^ (low + (0x7F-'z')*each) &^ x & (0x80 * each)
	return small, bits.TrailingZeros64(^letter&(0x80*each)) / 8
}

// mend completes a character that was cut, and returns the rest of b.
func (r *reader) mend(b []byte) []byte {
	for len(b) > 0 && !utf8.FullRune(r.cut) {
		r.cut, b = append(r.cut, b[0]), b[1:]
	}
	if !utf8.FullRune(r.cut) {
		return nil
	}
	char, size := utf8.DecodeRune(r.cut)
	rest := append([]byte(nil), r.cut[size:]...)
	r.cut = r.cut[:0]
	r.foreign(char)
	if len(rest) == 0 {
		return b
	}
	return append(rest, b...) // only if the text is not valid UTF-8
}

// foreign reads a character beyond ASCII.
func (r *reader) foreign(char rune) {
	if isWord(char) {
		r.blank()
		r.add(char)
		r.blank()
		return
	}
	if r.skip {
		if fold(char) == blank {
			r.blank()
		}
		return
	}
	switch f := fold(char); f {
	case dropped:
	case blank:
		r.blank()
	case parting:
		r.add('|')
	case currency:
		r.add('$')
	case several:
		for _, c := range lookalike.Spell(char) {
			r.add(c)
		}
	default:
		r.add(f)
	}
}

// add appends a character to space.
func (r *reader) add(char rune) {
	n := utf8.EncodeRune(r.space[r.n:], char)
	r.kinds |= octets[r.space[r.n]]
	if r.n += n; r.n >= wordSize {
		r.full()
	}
}

// full ends a word that is too long.
func (r *reader) full() {
	r.skip = r.skip || r.words()
	r.n, r.kinds = 0, 0
}

// blank ends the text between two blanks.
func (r *reader) blank() {
	if r.n > 0 && !r.skip {
		r.words()
	}
	r.n, r.kinds, r.skip = 0, 0, false
}

// end ends the text.
func (r *reader) end() {
	r.cut = r.cut[:0]
	r.blank()
}

// Words that replace all others of a kind.
var (
	anyLink    = []byte("\x01link")
	anyAddress = []byte("\x01address")
	anyAmount  = []byte("\x01amount")
	anyCode    = []byte("\x01code")
	anyNumber  = []byte("\x01number 0123456789")
)

// codeSize is the least length of a code of letters and digits: 10 octets. Names of products are
// shorter.
const codeSize = 10

// words passes the words in space to r.word, and reports whether space has a link or an address,
// which counts as one word.
func (r *reader) words() (address bool) {
	b := r.space[:r.n]
	if r.kinds == isLetter {
		r.word(b, false)
		return false
	}
	if r.kinds&isSpecial != 0 && bytes.Contains(b, []byte("://")) || bytes.HasPrefix(b, []byte("www.")) {
		r.word(anyLink, true)
		return true
	}
	money := false
	if r.kinds&isSpecial != 0 {
		if at := bytes.IndexByte(b, '@'); at > 0 && at+1 < len(b) && octets[b[at-1]]&isWordy != 0 && octets[b[at+1]]&isWordy != 0 {
			r.word(anyAddress, true)
			return true
		}
		money = bytes.IndexByte(b, '$') >= 0
	}
	for len(b) > 0 {
		if octets[b[0]]&isWordy == 0 {
			b = b[1:]
			continue
		}
		n, kinds, digits := wordLen(b)
		switch {
		case kinds&isLetter == 0 && money:
			r.word(anyAmount, true)
		case kinds&isLetter == 0:
			r.word(anyNumber[:len(anyNumber)-10+min(digits, 10)], true)
		case digits > 0 && n >= codeSize:
			r.word(anyCode, true)
		default:
			r.word(b[:n], false)
		}
		b = b[n:]
	}
	return false
}

// wordLen returns the length of the word at the start of b, the kinds of its octets and the number
// of its digits. A number may contain marks: 1,234.56 and 12:30 are one word.
func wordLen(b []byte) (n int, kinds uint8, digits int) {
	for ; n < len(b); n++ {
		switch kind := octets[b[n]]; {
		case kind&isWordy != 0:
			kinds |= kind
			if kind == isDigit {
				digits++
			}
		case kinds&isLetter != 0 || n+1 == len(b) || octets[b[n+1]] != isDigit:
			return n, kinds, digits
		}
	}
	return n, kinds, digits
}
