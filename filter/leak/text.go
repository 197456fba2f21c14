package leak

import (
	"bytes"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// cut stands between cells and between paragraphs. No number and no phrase goes across it.
const cut = '\x1f'

// A text passes the characters of one text, in one form, to those who look for numbers and words.
type text struct {
	*search
	numbers numbers
	words   words
}

// write takes UTF-8, in whole characters.
func (t *text) write(b []byte) {
	if t.incoming != nil {
		t.writeWords(b)
		return
	}
	for i := 0; i < len(b); {
		if b[i] < utf8.RuneSelf {
			t.addASCII(b[i])
			i++
			continue
		}
		r, n := utf8.DecodeRune(b[i:])
		t.addOther(r, b[i:i+n])
		i += n
	}
}

func (t *text) addASCII(c byte) {
	if 'A' <= c && c <= 'Z' {
		c += 'a' - 'A'
	}
	t.addToNumbers(c)
	switch {
	case t.missing[word] == 0:
	case isAlnum(c):
		t.words.extend(rune(c))
	default:
		t.words.separate(t.search, rune(c))
	}
}

// addOther takes a character beyond ASCII, with its UTF-8.
func (t *text) addOther(r rune, encoded []byte) {
	switch {
	case unicode.IsLetter(r) || unicode.IsDigit(r):
		if parts := norm.NFKD.Properties(encoded).Decomposition(); parts != nil { // é as e and its accent, full width as ASCII
			t.write(parts)
			return
		}
	case unicode.IsMark(r):
	case unicode.Is(unicode.Cf, r): // soft hyphens and others that nobody sees
		return
	case unicode.IsSpace(r):
		t.addASCII(' ')
		return
	case unicode.Is(unicode.Pd, r) || r == '−':
		t.addASCII('-')
		return
	case r == '’':
		t.addASCII('\'')
		return
	default:
		t.addSign(r)
		return
	}
	switch r = unicode.ToLower(unicode.ToUpper(r)); {
	case r == 'ß':
		t.write([]byte("ss"))
	case r < utf8.RuneSelf:
		t.addASCII(byte(r))
	case r == '\u0307' || unicode.Is(unicode.Variation_Selector, r): // the dot of İ, which i has too
	case isHangul(r):
		t.addHangul(r)
	case r >= 0xE00 && unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Thai) || r == 'ー':
		t.addSign(r) // no blanks show where their words end
	case t.incoming != nil:
		t.addFolded(r)
	default:
		t.numbers.add(t.search, otherLetter)
		t.words.extend(r)
	}
}

// addSign takes a character that is a word by itself.
func (t *text) addSign(r rune) {
	t.addToNumbers(otherSign)
	if t.missing[word] > 0 {
		t.words.separate(t.search, r)
	}
}

// addHangul takes a Korean syllable. It is a token, as endings and compounds are joined to a word. But Korean has blanks
// between words, so one between syllables is a token too.
func (t *text) addHangul(r rune) {
	w := &t.words
	if w.afterHangul && w.afterBlank && len(w.token) == 0 {
		w.extend(' ')
	}
	t.addSign(r)
	w.afterHangul = t.missing[word] > 0
}

func isHangul(r rune) bool { return r >= 0x1100 && unicode.Is(unicode.Hangul, r) }

func (t *text) addToNumbers(c byte) {
	if t.incoming == nil {
		t.numbers.add(t.search, c)
	}
}

// end ends the text. Another may follow.
func (t *text) end() {
	t.addASCII(cut)
	t.numbers.scan(t.search, len(t.numbers.line))
}

func isDigit(c byte) bool  { return '0' <= c && c <= '9' }
func isLetter(c byte) bool { return 'a' <= c && c <= 'z' }
func isAlnum(c byte) bool  { return isLetter(c) || isDigit(c) }

// beginsLink reports whether the text up to and with c shows that it is in a link: "https://",
// "shop.test/", "shop.test?", "data:image/".
func beginsLink(before []byte, c byte) bool {
	if c != '/' && c != '?' {
		return false
	}
	letters := 0
	for letters < len(before) && letters < 12 && isLetter(before[len(before)-1-letters]) {
		letters++
	}
	rest := before[:len(before)-letters]
	return bytes.HasSuffix(before, []byte(":/")) || bytes.HasSuffix(rest, []byte("data:")) ||
		letters >= 2 && len(rest) >= 2 && rest[len(rest)-1] == '.' && isAlnum(rest[len(rest)-2])
}

// endsLink reports whether c is no part of a link. Commas and semicolons may be, but more often they
// end a cell of a CSV file.
func endsLink(c byte) bool {
	return c <= ' ' || c == otherSign || bytes.IndexByte([]byte(`"<>,;|`), c) >= 0
}
