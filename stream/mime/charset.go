package mime

import (
	"bytes"
	"cmp"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"sluice/internal/byteset"
)

// A charset is a character set and how to decode it.
type charset struct {
	name string
	kind charsetKind
	enc  encoding.Encoding // for charsetOther
}

type charsetKind uint8

const (
	charsetUnknown charsetKind = iota // unknown label: decoded as UTF-8 if valid, else as windows-1252
	charsetUTF8
	charsetUTF7
	charsetOther
)

// QUIRK: labels that mail programs write, but the WHATWG's index lacks.
var charsetAlias = map[string]string{
	"cp932":    "shift_jis", // Python
	"cp936":    "gbk",
	"ms936":    "gbk", // Java
	"cp949":    "euc-kr",
	"ms949":    "euc-kr",
	"cp950":    "big5",
	"ms950":    "big5",
	"cp1250":   "windows-1250",
	"us_ascii": "us-ascii",
	"utf_8":    "utf-8",
	"utf-8mb4": "utf-8", // PHP on MySQL
	"ansi":     "windows-1252",
}

// labelSize is the longest label of a charset in a parameter or a page: 100 octets, far more than any has.
const labelSize = 100

// findCharset returns the charset with a label, or the zero charset if the label is unknown. It
// looks in the index of WHATWG Encoding (section 4.2), then in the IANA register.
func findCharset(label string) charset {
	label = strings.ToLower(strings.Trim(label, " \t\r\n\"'"))
	if to, ok := charsetAlias[label]; ok {
		label = to
	}
	switch label {
	case "utf-8", "utf8", "unicode-1-1-utf-8":
		return charset{"utf-8", charsetUTF8, nil}
	case "utf-7", "utf7", "unicode-1-1-utf-7", "csunicode11utf7", "x-unicode-2-0-utf-7":
		return charset{"utf-7", charsetUTF7, nil}
	case "utf-16", "ucs-2", "iso-10646-ucs-2", "csunicode", "unicode":
		return charset{"utf-16", charsetOther, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)}
	case "hz-gb-2312": // no longer in the index, but still in mail
		return charset{label, charsetOther, simplifiedchinese.HZGB2312}
	}
	if enc, err := htmlindex.Get(label); err == nil {
		if enc == encoding.Replacement {
			// Charsets with escapes for which we have no tables, such as ISO-2022-KR. Only their
			// ASCII can be read.
			return charset{label, charsetOther, charmap.Windows1252}
		}
		if name, err := htmlindex.Name(enc); err == nil {
			label = name
		}
		return charset{label, charsetOther, enc}
	}
	if enc, err := ianaindex.MIME.Encoding(label); err == nil && enc != nil {
		return charset{label, charsetOther, enc}
	}
	return charset{}
}

// ascii reports whether octets below 0x80 mean the same in c as in ASCII, if there are no escapes
// and no NULs.
func (c charset) ascii() bool {
	if c.kind == charsetUTF7 || c.size() > 1 || c.name == "hz-gb-2312" || c.name == "iso-2022-jp" {
		return false
	}
	// The EBCDIC charsets.
	return c.enc != charmap.CodePage037 && c.enc != charmap.CodePage1047 && c.enc != charmap.CodePage1140
}

// size returns the size of a code unit, in octets.
func (c charset) size() int {
	switch c.name {
	case "utf-16be", "utf-16le", "utf-16":
		return 2
	case "utf-32", "utf-32be", "utf-32le":
		return 4
	}
	return 1
}

// toUTF8 appends b to dst as UTF-8, with U+FFFD for bad octets. With an unknown charset, b is
// decoded as UTF-8 if it is valid, else as windows-1252.
func (c charset) toUTF8(dst, b []byte) []byte {
	switch {
	case c.kind == charsetUnknown:
		if utf8.Valid(b) {
			return append(dst, b...)
		}
		c = latin1
	case c.kind == charsetUTF8:
		return appendValid(dst, b)
	case c.kind == charsetUTF7:
		return decodeUTF7(dst, b)
	case c.name == "utf-16" && isBigEndian(b):
		c = utf16BE
	}
	if c.ascii() && isASCII(b) {
		return append(dst, b...)
	}
	out, _, err := transform.Append(c.enc.NewDecoder(), dst, b)
	if err != nil {
		return appendValid(dst, b)
	}
	return out
}

// isBigEndian reports whether a short text in UTF-16 has no byte order mark and reads better as
// big-endian. That is the order without a mark (RFC 2781 section 4.3), but Windows assumes the other. So
// the order with more ASCII wins, and before that the one in which the text has an extension.
func isBigEndian(b []byte) bool {
	if bytes.HasPrefix(b, []byte("\xFF\xFE")) || bytes.HasPrefix(b, []byte("\xFE\xFF")) {
		return false
	}
	var ascii, dot [2]int // by the place of the NUL in a unit
	for i := 0; i+1 < len(b); i += 2 {
		for nul := range 2 {
			if c := b[i+1-nul]; b[i+nul] == 0 && c > 0 && c < utf8.RuneSelf {
				ascii[nul]++
				if c == '.' {
					dot[nul] = i + 1
				}
			}
		}
	}
	return cmp.Or(dot[0]-dot[1], ascii[0]-ascii[1]) >= 0
}

// appendValid appends b with a U+FFFD for each octet that is not valid UTF-8.
func appendValid(dst, b []byte) []byte {
	for len(b) > 0 {
		n := validPrefix(b)
		dst = append(dst, b[:n]...)
		b = b[n:]
		if len(b) > 0 {
			dst = append(dst, "\uFFFD"...)
			b = b[1:]
		}
	}
	return dst
}

// validPrefix returns how many octets at the beginning of b are valid UTF-8.
func validPrefix(b []byte) int {
	n := 0
	for n < len(b) {
		if b[n] < utf8.RuneSelf {
			n += asciiPrefix(b[n:])
			continue
		}
		r, size := utf8.DecodeRune(b[n:])
		if r == utf8.RuneError && size == 1 {
			break
		}
		n += size
	}
	return n
}

// asciiPrefix returns how many octets at the beginning of b are ASCII.
func asciiPrefix(b []byte) int { return beyondASCII.Find(b) }

var beyondASCII = byteset.Where(func(c byte) bool { return c >= utf8.RuneSelf })

// isASCII reports whether b has no octet above 0x7F.
func isASCII(b []byte) bool { return asciiPrefix(b) == len(b) }
