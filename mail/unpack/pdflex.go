package unpack

import (
	"bytes"
	"strings"

	"golang.org/x/text/encoding/unicode"
)

// A pdfKind is a kind of token (ISO 32000-2 section 7.2).
type pdfKind uint8

const (
	pdfEnd pdfKind = iota
	pdfName
	pdfString // text between parentheses, raw
	pdfHex    // text between angle brackets, raw
	pdfNumber // an integer; any other number is a word
	pdfWord
	pdfDictOpen
	pdfDictClose
	pdfArrayOpen
	pdfArrayClose
)

// A pdfToken is one token. Text is a slice of the input, except for names with
// escapes.
type pdfToken struct {
	kind pdfKind
	text []byte
	n    int // value of a number
}

func (t pdfToken) is(kind pdfKind, text string) bool { return t.kind == kind && string(t.text) == text }

// A pdfLexer cuts text into tokens. It never fails: anything that it does not
// know is a word.
type pdfLexer struct {
	b  []byte
	at int
}

// pdfClass has the class of each byte: 1 blank, 2 delimiter, 0 regular.
var pdfClass = [256]uint8{
	0: 1, '\t': 1, '\n': 1, '\f': 1, '\r': 1, ' ': 1,
	'(': 2, ')': 2, '<': 2, '>': 2, '[': 2, ']': 2, '{': 2, '}': 2, '/': 2, '%': 2,
}

func (l *pdfLexer) next() pdfToken {
	l.skip()
	if l.at >= len(l.b) {
		return pdfToken{}
	}
	from := l.at
	l.at++
	twice := l.at < len(l.b) && l.b[l.at] == l.b[from]
	switch l.b[from] {
	case '/':
		return pdfToken{kind: pdfName, text: l.name()}
	case '(':
		return pdfToken{kind: pdfString, text: l.literal()}
	case '[':
		return pdfToken{kind: pdfArrayOpen}
	case ']':
		return pdfToken{kind: pdfArrayClose}
	case '<':
		if twice {
			l.at++
			return pdfToken{kind: pdfDictOpen}
		}
		text, _, _ := bytes.Cut(l.b[l.at:], []byte(">"))
		l.at = min(l.at+len(text)+1, len(l.b))
		return pdfToken{kind: pdfHex, text: text}
	case '>':
		if twice {
			l.at++
			return pdfToken{kind: pdfDictClose}
		}
		fallthrough
	case ')', '{', '}':
		return pdfToken{kind: pdfWord, text: l.b[from:l.at]}
	}
	l.at--
	text := l.regular()
	if n, ok := parseInt(text); ok {
		return pdfToken{kind: pdfNumber, text: text, n: n}
	}
	return pdfToken{kind: pdfWord, text: text}
}

// skip skips blanks and comments.
func (l *pdfLexer) skip() {
	for l.at < len(l.b) {
		switch c := l.b[l.at]; {
		case pdfClass[c] == 1:
			l.at++
		case c == '%':
			n := bytes.IndexAny(l.b[l.at:], "\r\n")
			if n < 0 {
				n = len(l.b) - l.at
			}
			l.at += n
		default:
			return
		}
	}
}

// regular returns the text up to the next blank or delimiter.
func (l *pdfLexer) regular() []byte {
	from := l.at
	for l.at < len(l.b) && pdfClass[l.b[l.at]] == 0 {
		l.at++
	}
	return l.b[from:l.at]
}

// literal reads a string up to its closing parenthesis. It may contain pairs of parentheses.
func (l *pdfLexer) literal() []byte {
	from, depth := l.at, 1
	for ; l.at < len(l.b); l.at++ {
		switch l.b[l.at] {
		case '\\':
			l.at++
		case '(':
			depth++
		case ')':
			depth--
			if depth == 0 {
				l.at++
				return l.b[from : l.at-1]
			}
		}
	}
	l.at = len(l.b)
	return l.b[from:]
}

// name reads a name and decodes its escapes, such as #20 (ISO 32000-2 section 7.3.5).
func (l *pdfLexer) name() []byte {
	b := l.regular()
	if bytes.IndexByte(b, '#') < 0 {
		return b
	}
	return unescape(bytes.Clone(b), '#')
}

// parseInt parses an integer of at most ten digits.
func parseInt(b []byte) (n int, ok bool) {
	negative := len(b) > 1 && b[0] == '-'
	if negative || len(b) > 1 && b[0] == '+' {
		b = b[1:]
	}
	if len(b) == 0 || len(b) > 10 {
		return 0, false
	}
	for _, c := range b {
		if c < '0' || c > '9' {
			return 0, false
		}
		n = n*10 + int(c-'0')
	}
	if negative {
		n = -n
	}
	return n, true
}

// decode returns the value of a string (ISO 32000-2 section 7.3.4), at most
// limit bytes.
func (t pdfToken) decode(limit int) []byte {
	if t.kind == pdfHex {
		return t.unhex(limit)
	}
	b := t.text
	if bytes.IndexByte(b, '\\') < 0 && bytes.IndexByte(b, '\r') < 0 {
		return b[:min(limit, len(b))]
	}
	text := make([]byte, 0, min(limit, len(b)))
	for i := 0; i < len(b) && len(text) < limit; i++ {
		c := b[i]
		escaped := c == '\\' && i+1 < len(b)
		if escaped {
			i++
			c = b[i]
		}
		if c == '\r' { // any line end is a line feed
			if i+1 < len(b) && b[i+1] == '\n' {
				i++
			}
			c = '\n'
		}
		switch {
		case !escaped:
		case c == '\n': // the line goes on
			continue
		case c >= '0' && c <= '7':
			c -= '0'
			for range 2 {
				if i+1 < len(b) && b[i+1] >= '0' && b[i+1] <= '7' {
					i++
					c = c<<3 | (b[i] - '0')
				}
			}
		default:
			if i := strings.IndexByte("nrtbf", c); i >= 0 {
				c = "\n\r\t\b\f"[i]
			}
		}
		text = append(text, c)
	}
	return text
}

// unhex returns the bytes of hexadecimal digits, at most limit. If the last
// digit is missing, it is zero.
func (t pdfToken) unhex(limit int) []byte {
	var h looseHex
	text := h.append(nil, t.text[:min(len(t.text), 4*limit)]) // there may be blanks between digits
	if h.half {
		text = append(text, h.high)
	}
	return text[:min(len(text), limit)]
}

// A looseHex decodes hexadecimal digits and leaves out all other characters.
type looseHex struct {
	high byte
	half bool // high has a digit, and the low one is missing
}

func (h *looseHex) append(dst, src []byte) []byte {
	for _, c := range src {
		switch v := hexValue(c); {
		case v == notHex:
		case h.half:
			dst = append(dst, h.high|v)
			h.half = false
		default:
			h.high, h.half = v<<4, true
		}
	}
	return dst
}

// pdfText returns the text string b as UTF-8. B is UTF-16BE with a mark, UTF-8,
// or PDFDocEncoding, which for file names is the same as Latin-1.
func pdfText(b []byte) string {
	switch {
	case bytes.HasPrefix(b, []byte("\xEF\xBB\xBF")):
		return string(b[3:])
	case bytes.HasPrefix(b, []byte("\xFE\xFF")):
		b, _ = unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewDecoder().Bytes(b)
	}
	return toUTF8(b, latin1)
}
