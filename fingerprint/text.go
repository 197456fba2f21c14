package fingerprint

import (
	"bytes"
	"math/bits"
	"unicode/utf8"

	"sluice/internal/byteset"
	"sluice/mail/lookalike"
)

// wordSize is the longest word, in octets: 256. Addresses of links may be longer, but are
// recognised by their beginning.
const wordSize = 256

// A reader splits text into words. It first collects everything between two blanks. All addresses
// count as the same word, as do all numbers and all codes, because senders change these from copy
// to copy.
type reader struct {
	batch
	block byteset.Block // scratch
	space [wordSize + byteset.BlockSize]byte
	n     int    // octets in space
	kinds uint8  // of these octets
	skip  bool   // ignore the rest of an address, up to the next blank
	cut   []byte // the first octets of an incomplete character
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

// text reads more text.
func (r *reader) text(b []byte, quoted bool) {
	if quoted != r.quoted {
		r.end()
		r.quoted = quoted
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
		b = b[r.collect(b):]
		switch {
		case r.n >= wordSize:
			r.full()
		case len(b) > 0 && octets[b[0]] == 0:
			r.blank()
			b = b[1:]
		}
	}
}

var notPrintable = byteset.Where(func(c byte) bool { return octets[c] == 0 || c >= 0x80 })

// textKinds are the sets for marksOf. Octets beyond ASCII are in the first and the last, special ones in
// the last two.
var textKinds = byteset.KindsOf(
	byteset.Where(func(c byte) bool { return octets[c] == isLetter }),
	byteset.Where(func(c byte) bool { return octets[c] == isDigit }),
	byteset.Where(func(c byte) bool { return octets[c]&(isMark|isSpecial) != 0 }),
	byteset.Where(func(c byte) bool { return octets[c] == isSpecial || c >= 0x80 }),
)

// marksOf returns a bit for each octet of a block that is of some kind. Letters are those of ASCII.
func marksOf(block *byteset.Block) (letters, digits, marks, special, foreign uint64) {
	m := &block.Marks
	return m[0] &^ m[3], m[1], m[2] &^ m[3], m[2] & m[3], m[0] & m[3]
}

// collect appends the visible ASCII characters that b begins with to space, as far as there is room, and
// returns their number.
func (r *reader) collect(b []byte) (read int) {
	block := &r.block
	for n := byteset.BlockSize; n == byteset.BlockSize; read += n {
		textKinds.Read(block, b[read:])
		letters, digits, marks, special, _ := marksOf(block)
		n = min(bits.TrailingZeros64(^(letters | digits | marks | special)), wordSize-r.n)
		*(*[byteset.BlockSize]byte)(r.space[r.n:]) = [byteset.BlockSize]byte(block.Folded[:])
		r.n += n
		taken := uint64(1)<<n - 1
		r.kinds |= kindIf(letters&taken, isLetter) | kindIf(digits&taken, isDigit) | kindIf(marks&taken, isMark) | kindIf(special&taken, isSpecial)
	}
	return read
}

func kindIf(marks uint64, kind uint8) uint8 {
	if marks == 0 {
		return 0
	}
	return kind
}

// readPlain is the fast way for most of a text. If there are only ASCII letters, digits and ordinary marks
// between two blanks, the words are the runs of letters and digits, unless a mark joins two digits or
// the text begins with "www.". readPlain begins between two words, and returns the rest of b from the
// first other thing on.
func (r *reader) readPlain(b []byte) []byte {
	for len(b) > 0 && b[0] < 0x80 {
		textKinds.Read(&r.block, b)
		letters, digits, marks, special, foreign := marksOf(&r.block)
		blanks := ^(letters | digits | marks | special | foreign) & (1<<min(len(b), byteset.BlockSize) - 1)
		other := special | foreign | digits<<1&marks&(digits>>1)
		size := bits.Len64(blanks & (other&-other - 1)) // up to the last blank before it
		if letters|digits == 1<<byteset.BlockSize-1 && letters != 0 && digits != 0 {
			size = r.addLongCode(b)
		} else if at := r.addRuns((letters|digits)&(1<<size-1), digits, blanks); at < size {
			return b[at:]
		}
		if size == 0 {
			return r.readLink(b)
		}
		b = b[size:]
	}
	return b
}

var notAlphanumeric = byteset.Where(func(c byte) bool { return octets[c]&isWordy == 0 || c >= 0x80 })

// addLongCode adds a code that fills the first block of b, such as a key. It returns its length with the
// blanks after it, or 0 if it is not a word by itself.
func (r *reader) addLongCode(b []byte) int {
	n := byteset.BlockSize + notAlphanumeric.Find(b[byteset.BlockSize:])
	if n >= wordSize || n == len(b) || octets[b[n]] != 0 {
		return 0
	}
	r.word(anyCode, true)
	for n < len(b) && octets[b[n]] == 0 {
		n++
	}
	return n
}

// shortWord is the longest word that is copied in one step: 16 octets.
const shortWord = 16

// addRuns adds each run of bits in wordy as a word of r.block. It returns the index of a "www." after a
// blank, at which it stops, or else byteset.BlockSize.
func (r *reader) addRuns(wordy, digits, blanks uint64) int {
	r.makeRoom()
	block, size, count, end := &r.block, r.size, r.count, r.separator()
	for starts, ends := wordy&^(wordy<<1), wordy<<1&^wordy; starts != 0; starts, ends = starts&(starts-1), ends&(ends-1) {
		at := bits.TrailingZeros64(starts) % byteset.BlockSize
		n := bits.TrailingZeros64(ends) - at
		text := (*[shortWord]byte)(block.Folded[at:])
		isLink := string(text[:4]) == "www." && (blanks<<1|1)&starts&-starts != 0
		if own := digits & (ends&-ends - starts&-starts); own != 0 || n > shortWord || isLink {
			r.size, r.count = size, count
			if isLink {
				return at
			}
			r.addRun(block.Folded[at:at+n], bits.OnesCount64(own))
			r.makeRoom()
			size, count = r.size, r.count
			continue
		}
		*(*[shortWord]byte)(r.octets[size:]) = *text
		r.octets[size+n], r.list[count] = end, listed{size: uint16(n)}
		size, count = size+n+1, count+1
	}
	r.size, r.count = size, count
	return byteset.BlockSize
}

// addRun adds a word of letters and so many digits.
func (r *reader) addRun(w []byte, digits int) {
	switch {
	case digits == len(w):
		r.word(numberOf(digits), true)
	case digits > 0 && len(w) >= codeSize:
		r.word(anyCode, true)
	default:
		r.word(w, false)
	}
}

// readLink reads a link if b begins with one, perhaps in brackets, and returns the rest of b.
func (r *reader) readLink(b []byte) []byte {
	link := b
	if octets[link[0]] == isMark {
		link = link[1:]
	}
	if len(link) < 8 || string(link[:8]) != "https://" && string(link[:7]) != "http://" {
		return b
	}
	r.word(anyLink, true)
	r.skip = true
	return b[notPrintable.Find(b):]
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
	r.n += n
	if r.n >= wordSize {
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
	r.flush()
}

// Words that replace all others of a kind.
var (
	anyLink    = []byte("\x01link")
	anyAddress = []byte("\x01address")
	anyAmount  = []byte("\x01amount")
	anyCode    = []byte("\x01code")
	anyNumber  = []byte("\x01number 0123456789")
)

// numberOf returns the word for all numbers with so many digits.
func numberOf(digits int) []byte { return anyNumber[:len(anyNumber)-10+min(digits, 10)] }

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
	if r.kinds == isWordy && len(b) >= codeSize && notWordy.Find(b) == len(b) { // a ligature may have blanks
		r.word(anyCode, true)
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
			r.word(numberOf(digits), true)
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
