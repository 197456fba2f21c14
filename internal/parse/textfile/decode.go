package textfile

import (
	"bytes"
	"fmt"
	"iter"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

const byteOrderMark = "\ufeff"

// A form is one of the encodings of Unicode.
type form struct {
	name     string
	mark     string
	lf, cr   string
	encoding encoding.Encoding // nil: UTF-8
}

// UTF-32 comes first, since its mark begins with that of UTF-16.
var (
	utf32LE = &form{"UTF-32", "\xff\xfe\x00\x00", "\n\x00\x00\x00", "\r\x00\x00\x00", utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM)}
	utf32BE = &form{"UTF-32", "\x00\x00\xfe\xff", "\x00\x00\x00\n", "\x00\x00\x00\r", utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM)}
	utf16LE = &form{"UTF-16", "\xff\xfe", "\n\x00", "\r\x00", unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)}
	utf16BE = &form{"UTF-16", "\xfe\xff", "\x00\n", "\x00\r", unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)}
	plain   = &form{"UTF-8", byteOrderMark, "\n", "\r", nil}
	forms   = []*form{utf32LE, utf32BE, utf16LE, utf16BE, plain}
)

// An EncodingError says where a file stops being Unicode text.
type EncodingError struct {
	Line int    // from 1
	Kind string // what the file is instead of text, such as "a PDF file"; "" for text in a code page
}

func (e *EncodingError) Error() string {
	if e.Kind != "" {
		return fmt.Sprintf("%s, not text; save it as text or CSV in UTF-8", e.Kind)
	}
	return "not UTF-8, but a code page such as Windows-1252 (ANSI); save the file as UTF-8"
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
// line it ends that line, since it is where files were joined. Joined files may differ in encoding.
//
// The error is an *EncodingError. If its Kind is empty, the text is usable: the bytes that are not
// UTF-8 are still in it, and may be in a comment or a name that nobody needs.
func Decode(content []byte) (string, error) {
	for _, kind := range otherKinds {
		if bytes.HasPrefix(content, []byte(kind[0])) {
			return "", &EncodingError{Line: 1, Kind: kind[1]}
		}
	}
	text := Unify(Transcode(content))
	if at := strings.IndexByte(strings.TrimRight(text, "\x00\n"), 0); at >= 0 || strings.HasPrefix(text, "\x00") {
		return "", &EncodingError{Line: 1 + strings.Count(text[:max(at, 0)], "\n"), Kind: "binary data"}
	}
	if !utf8.ValidString(text) {
		for n, line := range Lines(text) {
			if !utf8.ValidString(line) {
				return text, &EncodingError{Line: n}
			}
		}
	}
	return text, nil
}

// Encoding returns "UTF-16" or "UTF-32" if content begins in that encoding, or else "UTF-8".
func Encoding(content []byte) string { return findForm(content, plain).name }

// Transcode turns UTF-16 and UTF-32 into UTF-8, and changes nothing else: marks and line ends stay.
func Transcode(content []byte) string {
	if bytes.IndexByte(content, 0) < 0 && utf8.Valid(content) {
		return string(content)
	}
	var out strings.Builder
	out.Grow(len(content))
	write := func(f *form, part []byte) {
		if f.encoding != nil {
			part, _ = f.encoding.NewDecoder().Bytes(part) // what is invalid becomes U+FFFD
		}
		out.Write(part)
	}
	// QUIRK: ">>" of Windows PowerShell appends UTF-16 to any file, and other shells append UTF-8. So each line is asked.
	current, start := plain, 0
	for at := 0; at < len(content); at += current.measureLine(content[at:]) {
		if next := findForm(content[at:], current); next != current {
			write(current, content[start:at])
			current, start = next, at
		}
	}
	write(current, content[start:])
	return out.String()
}

// measureLine returns the length of the first line of b with its end, or up to a mark of UTF-16.
func (f *form) measureLine(b []byte) int {
	unit := len(f.lf)
	for at := 0; at+unit <= len(b); at += unit {
		if c := string(b[at : at+unit]); c == f.lf || c == f.cr {
			return at + unit
		}
		if f == plain && at > 0 && b[at] == 0xff && bytes.HasPrefix(b[at:], []byte(utf16LE.mark)) {
			return at
		}
	}
	return len(b)
}

// findForm returns the encoding of the line with which b begins. before is that of the line before it.
func findForm(b []byte, before *form) *form {
	for _, f := range forms {
		if bytes.HasPrefix(b, []byte(f.mark)) {
			return f
		}
	}
	if before != plain {
		// Read as UTF-16, a line in ASCII would be Chinese. Real UTF-16 has a zero beside its line end, and is seldom all printable.
		head := b[:min(len(b), 32)]
		if len(head) >= 6 && !bytes.ContainsFunc(head, func(r rune) bool { return r > '~' || r < ' ' && r != '\n' && r != '\r' && r != '\t' }) &&
			bytes.ContainsAny(head, ".@#") {
			return plain
		}
		return before
	}
	// Without a mark the zeros tell: every ASCII character, and so every line end, has one.
	head, _, _ := bytes.Cut(b[:min(len(b), 256)], []byte(utf32BE.mark))
	if end := bytes.IndexAny(head, "\r\n"); end >= 0 && !bytes.Contains(head[:min(end+2, len(head))], []byte{0}) {
		return plain
	}
	if end := bytes.IndexAny(head[min(len(head), 12):], "\r\n"); end >= 0 {
		head = head[:min((12+end)/4*4+4, len(head))] // another file may follow
	}
	best, most := plain, 2
	for _, f := range forms[:4] {
		unit, ascii := len(f.lf), 0
		for at := 0; at+unit <= len(head); at += unit {
			c := head[at : at+unit]
			if letter := c[strings.IndexByte(f.lf, '\n')]; bytes.Count(c, []byte{0}) == unit-1 && '\t' <= letter && letter <= '~' {
				ascii += unit
			} else if bytes.Count(c, []byte{0}) == unit {
				ascii -= 2 * unit
			}
		}
		if ascii > most && ascii >= len(head)/16 {
			best, most = f, ascii
		}
	}
	return best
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

// CleanKey returns a key or certificate in a text form, such as PEM, without what editors and web pages add: another
// encoding, marks, other line ends, indentation. It returns binary content unchanged.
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
