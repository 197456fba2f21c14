package mailquery

import (
	"encoding/base64"
	"html"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/width"

	"sluice/internal/textfile"
)

// fold returns a text with one kind of line end, blank and hyphen, with ASCII for full-width forms,
// and without invisible characters.
func fold(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\n':
			return '\n'
		case unicode.IsSpace(r):
			return ' '
		case r == '\u2010' || r == '\u2011' || r == '\u2212':
			return '-'
		case textfile.IsInvisible(r):
			return -1
		}
		return r
	}, width.Fold.String(textfile.Unify(text)))
}

var (
	// softBreak is a line break that quoted-printable adds (RFC 2045 section 6.7), perhaps in a quotation.
	softBreak = regexp.MustCompile(`=\n(?:> ?)*`)
	// sureOctet shows that a text is quoted-printable: "=" also occurs in addresses and after "id".
	sureOctet = regexp.MustCompile(`[^=]=\n|=3[CDE]|=20\n|=40[a-z]|=[C-E][0-9A-F]=[89AB][0-9A-F]`)
	octet     = regexp.MustCompile(`=[0-9A-F]{2}`)
	// base64Part is the body of a part in a message's source.
	base64Part = regexp.MustCompile(`\n\n[A-Za-z0-9+/]{60,76}(?:\n[A-Za-z0-9+/]+)*=*`)
	// escapedAt matches the "@" of an address that was copied from a link.
	escapedAt = regexp.MustCompile(`(\w)%40([\w-]+\.\w)`)
	entity    = regexp.MustCompile(`&(?:lt|gt|quot|nbsp|amp|#\d{2,5}|#x[0-9a-fA-F]{2,4});`)
)

// decode returns a folded text without the encodings that a message's source has.
func decode(text string) string {
	text = base64Part.ReplaceAllStringFunc(text, func(part string) string {
		// What comes before an error is of use. So is GB2312 and the like, which has addresses and ids in ASCII.
		plain, _ := base64.StdEncoding.DecodeString(part)
		return "\n\n" + string(plain) + "\n"
	})
	if sureOctet.MatchString(text) {
		text = octet.ReplaceAllStringFunc(softBreak.ReplaceAllString(text, ""), func(code string) string {
			n, _ := strconv.ParseUint(code[1:], 16, 8)
			return string([]byte{byte(n)})
		})
	}
	if !strings.Contains(text, "@") {
		text = escapedAt.ReplaceAllString(text, "$1@$2")
	}
	return fold(strings.ToValidUTF8(entity.ReplaceAllStringFunc(text, html.UnescapeString), " "))
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// isAlnum reports whether c is a letter or digit of ASCII.
func isAlnum(c byte) bool { return isDigit(c) || 'a' <= c|0x20 && c|0x20 <= 'z' }

// byteAt returns text[i], or 0 outside the text.
func byteAt(text string, i int) byte {
	if i < 0 || i >= len(text) {
		return 0
	}
	return text[i]
}
