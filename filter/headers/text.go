package headers

import (
	"bytes"
	"strings"
	"unicode/utf8"

	"sluice/internal/byteset"
	"sluice/mail/lookalike"
	"sluice/stream/mime"
)

// A disguise is a way to make text look different to people than to programs.
type disguise uint8

const (
	plainText    disguise = iota
	hiddenText            // invisible characters inside a word
	mixedText             // similar letters of two scripts in one word
	styledText            // mathematical letters or small capitals
	reversedText          // overridden direction of writing
)

var disguiseWords = [...]string{"", "hidden", "mixed", "styled", "reversed"}

// A writing says what was special about the letters of a text.
type writing struct {
	disguise    disguise
	beyondASCII bool
}

// undisguise returns text as a reader takes it, in the same memory, and how it was written.
func undisguise(text []byte) ([]byte, writing) {
	if ascii(text) {
		return text, writing{}
	}
	w := writing{disguiseOf(text), true}
	return append(text[:0], lookalike.Fold(text)...), w
}

// disguiseOf returns the worst disguise in UTF-8 text.
func disguiseOf(text []byte) (worst disguise) {
	if ascii(text) {
		return plainText
	}
	if mime.Turned(string(text)) {
		return reversedText
	}
	var word letters
	for len(text) > 0 {
		r, n := utf8.DecodeRune(text)
		text = text[n:]
		worst = max(worst, word.next(r))
	}
	return worst
}

// letters says what the current word contains.
type letters struct {
	latin, lookalike, hidden bool
	dotted                   bool // a Latin i, which latin leaves out
	notUkrainian             bool // one of the look-alikes is
}

// next reads a character and returns the disguise of the word so far.
func (l *letters) next(r rune) disguise {
	switch {
	case r|0x20 == 'i', r|0x20 == 'ï': // QUIRK: Ukrainian and Belarusian are typed so on Russian keyboards.
		l.dotted = true
	case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= 0xC0 && r < 0x250 && r != 0xD7 && r != 0xF7:
		l.latin = true
	case r >= 'ɢ' && r <= 'ʟ' && strings.ContainsRune("ʙɢʜɪʟɴʀʏ", r): // these small capitals are signs of phonetics too
		l.latin = true
	case r >= 0x370 && r < 0x400 && !strings.ContainsRune(greekAlike, r):
		return plainText // science writes "TNFα" and "μm"
	case r >= 0x370 && r < 0x530, r >= 0x13A0 && r < 0x1400, r >= 0xAB70 && r < 0xABC0: // Greek, Cyrillic, Cherokee
		l.lookalike = true
		l.notUkrainian = l.notUkrainian || (r < 'А' || r > 'я') && !strings.ContainsRune("ЄєІіЇїҐґЁёЎў", r)
	case r >= 0x1D400 && r < 0x1D800, r >= 'ᴀ' && r <= 'ᴢ', r == 'ꜰ', r == 'ꜱ':
		return styledText
	// Invisible, except the joiners U+200C and U+200D: emoji, Persian and Indic scripts need them.
	case r == 0xAD, r == 0x200B, r >= 0x2060 && r <= 0x2064, r == 0xFEFF, r >= 0xE0000 && r < 0xE0020, r >= 0xE0100 && r < 0xE01F0, r == 0x180E:
		l.hidden = l.latin || l.dotted || l.lookalike // copied text often has one at its end
		return plainText
	case r == '\'' || r >= '0' && r <= '9': // the word continues; a hyphen ends it: "SMS-рассылка"
		return plainText
	default:
		*l = letters{}
		return plainText
	}
	switch {
	case l.latin && l.lookalike, l.dotted && l.notUkrainian:
		return mixedText
	case l.hidden:
		return hiddenText
	}
	return plainText
}

// greekAlike are the Greek letters that look like Latin ones.
const greekAlike = "ΑΒΕΖΗΙΚΜΝΟΡΤΥΧικνορυχϲϳ"

// ascii reports whether text has no octet above 127.
func ascii(text []byte) bool {
	for len(text) >= 8 {
		if (uint64(text[0])|uint64(text[1])|uint64(text[2])|uint64(text[3])|uint64(text[4])|uint64(text[5])|uint64(text[6])|uint64(text[7]))&0x80 != 0 {
			return false
		}
		text = text[8:]
	}
	for _, c := range text {
		if c >= 0x80 {
			return false
		}
	}
	return true
}

// foreign8bit reports whether a value has octets above 127 but is not UTF-8, which is invalid
// everywhere (RFC 6532 section 3.1).
func foreign8bit(value []byte) bool { return !ascii(value) && !utf8.Valid(value) }

// leastCapitals is the least number of letters in a subject of capitals: 10. Shorter ones are
// abbreviations and codes.
const leastCapitals = 10

// capitals reports whether text is written in capitals: it has at least leastCapitals letters, in
// two or more words, and no small letter.
func capitals(text []byte) bool {
	upper, words, inside := 0, 0, false
	for _, c := range string(text) {
		switch c = lookalike.Unaccent(c); {
		case c >= 'a' && c <= 'z':
			return false
		case c >= 'A' && c <= 'Z':
			upper++
			if !inside {
				words++
			}
			inside = true
		default:
			inside = false
		}
	}
	return upper >= leastCapitals && words >= 2
}

// gap separates a subject from random text that makes each copy different.
var gap = []byte("     ")

// gapped reports whether a subject continues after a gap.
func gapped(text []byte) bool { return bytes.Contains(bytes.TrimSpace(text), gap) }

// needlessWord reports whether value has a base64 encoded-word although its text is ASCII.
func needlessWord(value []byte, text writing) bool {
	return (bytes.Contains(value, []byte("?B?")) || bytes.Contains(value, []byte("?b?"))) &&
		bytes.Contains(value, []byte("=?")) && !text.beyondASCII
}

// isReply reports whether a subject begins like that of a reply.
func isReply(text []byte) bool {
	return len(text) >= 3 && text[0]|0x20 == 'r' && text[1]|0x20 == 'e' && text[2] == ':'
}

var lineEnds = byteset.Of("\r\n")

// unfold appends value to dst without line ends and outer blanks (RFC 5322 section 2.2.3). QUIRK:
// some programs begin continuation lines with several blanks, which count as one.
func unfold(dst, value []byte) []byte {
	value = bytes.TrimSpace(value)
	for {
		i := lineEnds.Find(value)
		if i == len(value) {
			return append(dst, value...)
		}
		dst = append(dst, value[:i]...)
		value = value[i:]
		rest := bytes.TrimLeft(value, " \t\r\n")
		if last := value[len(value)-len(rest)-1]; last == ' ' || last == '\t' {
			dst = append(dst, ' ')
		}
		value = rest
	}
}
