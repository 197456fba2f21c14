package links

import (
	"bytes"

	"sluice/internal/escaping"
	"sluice/mail/unpack"
)

// A script may put a file together from strings in several statements:
//
//	var b = 'TVqQAAMAAAAE';
//	b += 'AAAA//8AALgA';
//
// or in variables, elements of an array or calls of push. The code between two such strings always
// has the same shape apart from names, so the strings are read as one. Strings in one expression
// are joined elsewhere.

const (
	// glueSize is the longest code between two strings: 64 octets.
	glueSize = 64
	// pieceStarts is the number of strings that may begin the file: the first 16. Similar
	// statements may come before it, with its name for instance.
	pieceStarts = 16
	// pieceSize is the least average length of the strings of an unrecognised file: 32 characters.
	// Lists of words have shorter ones.
	pieceSize = 32
	// shownCode is the number of characters or octets that show the type of a file: 88, which are
	// 66 octets in base64, a program's first header.
	shownCode = 88
)

// A series is a row of strings in a script with code of the same shape between them.
type series struct {
	code   []byte // the decoded strings
	starts [pieceStarts]int
	n      int
	last   int  // where the last begins
	long   bool // one is long enough to have been examined by itself
	apart  bool // there are several statements
	shape  [glueSize]byte
	shaped int // length of shape
}

// pieces submits the files that a script puts together from strings in several statements.
func (p *page) pieces(b []byte) {
	if len(b) < literalSize {
		return
	}
	s := &p.s.series
	s.reset()
	var open [256]int // by the quote: up to where none of its kind can begin a string
	for at, end := 0, 0; ; at = end {
		i := bytes.IndexAny(b[at:], "\"'`")
		if i < 0 {
			break
		}
		begin := at + i + 1
		quote, ended := b[begin-1], -1
		if begin > open[quote] {
			ended = closingQuote(b, begin, &open[quote])
		}
		if ended < 0 {
			end = max(end, begin) // an apostrophe
			continue
		}
		p.piece(b[end:begin-1], b[begin:ended])
		end = ended + 1
	}
	p.endSeries()
	s.code = emptied(s.code)
}

func (s *series) reset() { *s = series{code: s.code[:0]} }

// closingQuote returns the index of the quote that closes the string whose text begins at b[i], or
// -1 if there is none. Only a string in backquotes may span lines. *read is how far it has looked.
func closingQuote(b []byte, i int, read *int) int {
	for quote := b[i-1]; i < len(b); i++ {
		*read = i
		switch c := b[i]; {
		case c == quote:
			return i
		case c == '\\':
			i++
		case (c == '\n' || c == '\r') && quote != '`':
			return -1
		}
	}
	return -1
}

// piece adds a string to the series, or begins a new series. Glue is the code before the string.
func (p *page) piece(glue, text []byte) {
	s := &p.s.series
	var shape [glueSize]byte
	n := shapeOf(&shape, glue)
	from := len(s.code)
	code, ok := appendPiece(s.code, text)
	long := len(text) >= literalSize
	switch {
	case !ok:
		p.endSeries()
		return
	case s.n == 0 || n == 0 || long && unpack.Detect(decodeLiteral(text[:shownCode])) != nil: // a file of its own
		p.endSeries()
		code, from = append(s.code[:0], code[from:]...), 0
	case s.n > 1 && (n != s.shaped || shape != s.shape): // the last string and this one may begin a series
		last := s.last
		p.endSeries()
		code, from = append(s.code[:0], code[last:]...), from-last
		s.n, s.long = 1, from >= literalSize
	}
	if s.n > 0 {
		s.shape, s.shaped = shape, n
		s.apart = s.apart || bytes.ContainsAny(shape[:n], ";=(:")
	}
	if s.n < pieceStarts {
		s.starts[s.n] = from
	}
	s.code, s.last, s.long = code, from, s.long || long
	s.n++
}

// shapeOf writes glue to shape, without blanks and with each name as one letter. It returns the
// length of the shape, or 0 if glue is too long.
func shapeOf(shape *[glueSize]byte, glue []byte) (n int) {
	if len(glue) > glueSize {
		return 0
	}
	for _, c := range glue {
		switch {
		case c <= ' ':
			continue
		case isAlpha(c), isDigit(c), c == '_', c == '$', c >= 0x80:
			c = 'a'
			if n > 0 && shape[n-1] == 'a' {
				continue
			}
		}
		shape[n] = c
		n++
	}
	return n
}

// appendPiece appends text with its escapes decoded, and reports whether it can be a piece of a
// file: base64, hexadecimal, or octets in escapes.
func appendPiece(dst, text []byte) (code []byte, ok bool) {
	escapes, other := 0, false
	for i := 0; i < len(text); {
		unit, n := scriptEscape(text[i:])
		switch {
		case n > 0 && unit <= 0xFF:
			dst = append(dst, byte(unit))
			escapes++
		default:
			n = 1
			dst = append(dst, text[i])
			other = other || escaping.Sextet[text[i]] == 0 && text[i] != '='
		}
		i += n
	}
	return dst, len(text) > 0 && (escapes > 0 || !other)
}

// endSeries ends the series and submits the file in it, if any. The file begins at the first string
// that begins like a program or an archive, or else at the first string.
func (p *page) endSeries() {
	s := &p.s.series
	defer s.reset()
	if !s.apart || len(s.code) < literalSize {
		return
	}
	for _, from := range s.starts[:min(s.n, pieceStarts)] {
		code := s.code[from:]
		if len(code) < literalSize {
			break
		}
		if restricted(unpack.Detect(decodePiece(code[:shownCode]))) {
			p.s.hand(p.place(nil), "", bytes.Clone(decodePiece(code)))
			return
		}
	}
	if !s.long && len(s.code)/s.n >= pieceSize {
		p.s.hand(p.place(nil), "", bytes.Clone(decodePiece(s.code)))
	}
}

// decodePiece decodes base64 and hexadecimal, and returns other code as it is.
func decodePiece(code []byte) []byte {
	if isCode(bytes.TrimRight(code, "=")) {
		return decodeLiteral(code)
	}
	return code
}
