package textfile

import (
	"bytes"
	"fmt"
	"iter"
	"regexp"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

const byteOrderMark = "\ufeff"

// An EncodingError says why a file is not Unicode text.
type EncodingError struct {
	Kind string // what the file is instead, such as "a PDF file"; "" for text in a code page
}

// ErrUnsupported is the error for text in an encoding of Unicode that Transcode does not read.
var ErrUnsupported = &EncodingError{Kind: "in an unsupported encoding (UTF-16 without a byte order mark, UTF-32, or a mix of encodings)"}

func (e *EncodingError) Error() string {
	switch e.Kind {
	case "":
		return "not UTF-8, but a code page such as Windows-1252 (ANSI); save the file as UTF-8"
	case ErrUnsupported.Kind:
		return e.Kind + "; save the file as UTF-8"
	}
	return fmt.Sprintf("%s, not text; save it as text or CSV in UTF-8", e.Kind)
}

// otherKinds are files that people mistake for text, by their first bytes.
var otherKinds = [][2]string{
	{"PK\x03\x04", "a zip archive or an Office file such as .xlsx"},
	{"\xd0\xcf\x11\xe0", "an Office file such as .xls"},
	{"\x1f\x8b", "a gzip file"},
	{"%PDF-", "a PDF file"},
	{`{\rtf`, "an RTF document"},
}

// Decode returns content as UTF-8, with LF for every line end. A byte order mark is dropped; within a
// line it ends that line, since it is where files were joined.
//
// The error is an *EncodingError. If its Kind is empty, the text is usable: the bytes that are not
// UTF-8 are still in it, and may be in a comment or a name that nobody needs.
func Decode(content []byte) (string, error) {
	for _, kind := range otherKinds {
		if bytes.HasPrefix(content, []byte(kind[0])) {
			return "", &EncodingError{Kind: kind[1]}
		}
	}
	if err := CheckEncoding(content); err != nil {
		return "", err
	}
	text := Unify(Transcode(content))
	if strings.Contains(strings.TrimRight(text, "\x00\n"), "\x00") || strings.HasPrefix(text, "\x00") {
		return "", &EncodingError{Kind: "binary data with a zero byte"}
	}
	if !utf8.ValidString(text) {
		return text, &EncodingError{}
	}
	return text, nil
}

// Transcode drops the byte order mark with which content begins. If that is one of UTF-16, it turns the rest into UTF-8.
func Transcode(content []byte) string {
	text, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), content) // what is invalid in UTF-16 becomes U+FFFD
	return string(text)
}

// IsUTF16 reports whether content begins with a byte order mark of UTF-16.
func IsUTF16(content []byte) bool {
	return bytes.HasPrefix(content, []byte("\xff\xfe")) || bytes.HasPrefix(content, []byte("\xfe\xff"))
}

var (
	// wideLetters matches ASCII that is still in UTF-16 or UTF-32.
	wideLetters = regexp.MustCompile(`([\t\n\r -~]\x00{1,3}){4}`)
	// narrowLine matches a line of ASCII in bytes that have no zero before their end. It asks for this much since
	// Chinese and Japanese in UTF-16 have the bytes of ASCII too.
	narrowLine = regexp.MustCompile(`[ -~]{2}\r\n` + // it ends in CRLF
		`|^.?[^\x{FFFD}]*([a-z]{3}|[ -~]{12})[^\x{FFFD}]*\n$` + // it is UTF-8 with a word, and ends the file
		`|^[\t\n\r -~]*(\w\.[a-z]{2}|[a-z]{2}: )[\t -~]*(\n|$)`) // it has a domain or a key
)

// CheckEncoding returns ErrUnsupported for text that Transcode would misread, and nil for other text and binary data.
func CheckEncoding(content []byte) error {
	if bytes.IndexByte(content, 0) < 0 && !IsUTF16(content) {
		return nil
	}
	const searched = 4 << 10 // from the first zero on
	text := Transcode(content)
	zero := strings.IndexByte(text, 0)
	isWide := zero >= 0 && wideLetters.MatchString(text[max(zero-1, 0):min(zero+searched, len(text))])
	if isWide || IsUTF16(content) && isMixed(content, text) {
		return ErrUnsupported
	}
	return nil
}

// isMixed reports whether something else was appended to UTF-16, as ">>" of most shells does. It would be read as Chinese.
func isMixed(content []byte, text string) bool {
	if len(content)%2 != 0 || strings.Contains(text, "\ufffe") { // the mark of the other byte order
		return true
	}
	for run := range bytes.SplitAfterSeq(content, []byte{0}) {
		if len(run) > 3 && narrowLine.Match(run) {
			return true
		}
	}
	return false
}

// lineEnds has CR CR LF, which a second conversion to CRLF leaves.
var lineEnds = strings.NewReplacer("\r\r\n", "\n", "\r\n", "\n", "\r", "\n", "\u0085", "\n", "\u2028", "\n", "\u2029", "\n")

// Unify returns text that was typed or pasted with the line ends of Decode, and without marks.
func Unify(text string) string {
	if strings.IndexByte(text, '\r') >= 0 || strings.IndexByte(text, 0xc2) >= 0 || strings.IndexByte(text, 0xe2) >= 0 {
		text = lineEnds.Replace(text)
	}
	if !strings.Contains(text, byteOrderMark) {
		return text
	}
	var out strings.Builder
	inLine := false
	for part := range strings.SplitSeq(text, byteOrderMark) {
		if part == "" {
			continue
		}
		// After a quote or separator it is a cell's own mark, which a program has taken for text.
		if inLine && !strings.ContainsAny(part[:1], "\n,;\t\"@.>") {
			out.WriteByte('\n')
		}
		out.WriteString(part)
		inLine = !strings.ContainsAny(part[len(part)-1:], "\n,;\t @<") && part != `"` && !strings.HasSuffix(part, "\n\"")
	}
	return out.String()
}

// Lines returns the lines of a text, without their ends, and their numbers from 1. It knows the line ends of Decode.
func Lines(text string) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		n := 0
		for line := range strings.Lines(Unify(text)) {
			n++
			if !yield(n, strings.TrimSuffix(line, "\n")) {
				return
			}
		}
	}
}

// CleanKey returns a key or certificate in a text form, such as PEM, without what editors and web pages add: UTF-16,
// marks, other line ends, indentation. It returns binary content unchanged, and also text that fails CheckEncoding.
func CleanKey(content []byte) []byte {
	text, _ := Decode(content) // a name in a code page may stand between the blocks
	hasLabel := strings.Contains(text, "-----BEGIN ") || strings.Contains(text, "AGE-SECRET-KEY-")
	if text == "" || !hasLabel && strings.ContainsFunc(Clean(text), func(r rune) bool { return r > '~' }) || !hasLabel && bytes.ContainsAny(content, "\x01\x02\x03\x04\x05\x06") {
		return content // DER has such bytes as tags
	}
	var out bytes.Buffer
	for _, line := range Lines(strings.ReplaceAll(text, "----------BEGIN ", "-----\n-----BEGIN ")) { // joined without a line end
		out.WriteString(Clean(line))
		out.WriteByte('\n')
	}
	return out.Bytes()
}
