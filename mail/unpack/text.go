package unpack

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"iter"
	"path"
	"slices"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

// le16, le32 and le64 read little-endian numbers. If b ends before the number
// does, they return zero.
func le16(b []byte, at int) int    { return int(binary.LittleEndian.Uint16(field(b, at, 2))) }
func le32(b []byte, at int) uint32 { return binary.LittleEndian.Uint32(field(b, at, 4)) }
func le64(b []byte, at int) uint64 { return binary.LittleEndian.Uint64(field(b, at, 8)) }

var zeros [8]byte

func field(b []byte, at, size int) []byte {
	if at < 0 || at+size > len(b) {
		return zeros[:]
	}
	return b[at:]
}

// littleEndian decodes b, which has up to eight bytes, as a number.
func littleEndian(b []byte) (v uint64) {
	for _, c := range slices.Backward(b) {
		v = v<<8 | uint64(c)
	}
	return v
}

// notHex is what hexValue returns for anything but a hexadecimal digit.
const notHex = 0xFF

func hexValue(c byte) byte {
	switch {
	case c >= '0' && c <= '9':
		return c - '0'
	case c|0x20 >= 'a' && c|0x20 <= 'f':
		return c | 0x20 - 'a' + 10
	}
	return notHex
}

// places returns the offsets of a mark in b, one after the other.
func places(b []byte, mark string) iter.Seq[int] {
	return func(yield func(int) bool) {
		for at := 0; ; at++ {
			i := bytes.Index(b[at:], []byte(mark))
			at += i
			if i < 0 || !yield(at) {
				return
			}
		}
	}
}

func isLower(c byte) bool { return c >= 'a' && c <= 'z' }

func isASCII(b []byte) bool {
	return !slices.ContainsFunc(b, func(c byte) bool { return c >= 0x80 })
}

// untilZero returns b up to the first zero byte.
func untilZero(b []byte) []byte {
	b, _, _ = bytes.Cut(b, []byte{0})
	return b
}

var (
	latin1 = charmap.ISO8859_1
	cp437  = charmap.CodePage437 // of the IBM PC, the default of zip (APPNOTE appendix D)
)

// toUTF8 returns a name unchanged if it is valid UTF-8, and otherwise decodes
// it with a code page.
func toUTF8(name []byte, page *charmap.Charmap) string {
	if utf8.Valid(name) {
		return string(name)
	}
	text := make([]rune, len(name))
	for i, c := range name {
		text[i] = page.DecodeByte(c)
	}
	return string(text)
}

// utf16le converts UTF-16LE to UTF-8, up to the first zero.
func utf16le(b []byte) []byte {
	text := make([]byte, 0, len(b)/2)
	for i := 0; i+1 < len(b); i += 2 {
		r := rune(le16(b, i))
		if r == 0 {
			break
		}
		if full := utf16.DecodeRune(r, rune(le16(b, i+2))); full != utf8.RuneError {
			r = full
			i += 2
		}
		text = utf8.AppendRune(text, r)
	}
	return text
}

// asUTF8 returns a reader that converts r to UTF-8 if it is UTF-16, and
// otherwise r itself. UTF-16 is recognised by a byte order mark, or, if it
// begins with ASCII characters, by the zeros between them.
func asUTF8(r *bufio.Reader) *bufio.Reader {
	ascii := func(c byte) bool { return c > 0 && c < 0x80 }
	head, _ := r.Peek(4)
	order, mark := unicode.LittleEndian, unicode.IgnoreBOM
	switch {
	case bytes.HasPrefix(head, []byte("\xFF\xFE")), bytes.HasPrefix(head, []byte("\xFE\xFF")):
		mark = unicode.UseBOM
	case len(head) < 4:
		return r
	case ascii(head[0]) && head[1] == 0 && ascii(head[2]) && head[3] == 0:
	case head[0] == 0 && ascii(head[1]) && head[2] == 0 && ascii(head[3]):
		order = unicode.BigEndian
	default:
		return r
	}
	return bufio.NewReaderSize(unicode.UTF16(order, mark).NewDecoder().Reader(r), blockSize)
}

// NameSize is the longest name that a Member can have: 4 KiB, the longest path
// of common systems. A longer name loses its middle, and a Note reports that.
const NameSize = 4 << 10

// addName adds a name unless it is empty or there already.
func addName(names []string, name []byte) []string {
	if len(name) == 0 || slices.Contains(names, string(name)) {
		return names
	}
	return append(names, string(name))
}

// cutName cuts the middle out of a long name, without splitting a character.
// The end is kept, since the extension decides which program opens the file.
func cutName(name string) string {
	const tail = 64 // no system knows longer extensions
	return strings.ToValidUTF8(name[:NameSize-tail], "") + strings.ToValidUTF8(name[len(name)-tail:], "")
}

// packedExtensions maps the extensions of compressed files to those of their
// content.
var packedExtensions = map[string]string{
	".gz": "", ".z": "", ".bz2": "", ".bz": "", ".xz": "", ".lzma": "", ".zst": "", ".zz": "",
	".tgz": ".tar", ".taz": ".tar", ".tbz": ".tar", ".tbz2": ".tar", ".txz": ".tar",
	".tlz": ".tar", ".tzst": ".tar", ".svgz": ".svg", ".emz": ".emf", ".wmz": ".wmf",
}

// inside returns the name that programs give to the content of a compressed
// file, if any.
func (out *emitter) inside() []string {
	ext := path.Ext(out.name)
	instead, ok := packedExtensions[strings.ToLower(ext)]
	if !ok || len(ext) == len(out.name) {
		return nil
	}
	return []string{strings.TrimSuffix(out.name, ext) + instead}
}
