package mailfile

import (
	"bytes"
	"encoding/hex"
	"strconv"
	"strings"
	"unicode/utf16"

	"golang.org/x/text/encoding"
)

// maxGroups is the depth to which groups of RTF have a state of their own.
const maxGroups = 1 << 10

// An rtfGroup is the state between a pair of braces.
type rtfGroup struct {
	hidden   bool // a table or picture
	onlyRTF  bool // it stands for the HTML beside it
	fallback int  // characters that follow \u for old readers
}

// An rtfReader collects the characters of RTF.
type rtfReader struct {
	rtfGroup
	page encoding.Encoding
	skip int // characters of the fallback that are still to come
	out  strings.Builder
	raw  []byte   // in page, not yet in out
	wide []uint16 // likewise
}

// readRTF returns the HTML that Outlook has wrapped in RTF ([MS-OXRTFEX]), or else the text.
func readRTF(b []byte) (content string, isHTML bool) {
	isHTML = bytes.Contains(b[:min(len(b), 256)], []byte(`\fromhtml`))
	r := rtfReader{rtfGroup: rtfGroup{fallback: 1}}
	var outer []rtfGroup
	for depth := 0; len(b) > 0; {
		c := b[0]
		switch b = b[1:]; c {
		case '{':
			depth++
			if depth <= maxGroups {
				outer = append(outer, r.rtfGroup)
			}
		case '}':
			depth = max(0, depth-1)
			if depth < len(outer) {
				r.rtfGroup, outer = outer[depth], outer[:depth]
			}
		case '\\':
			b = r.readControl(b)
		case '\r', '\n', 0:
		default:
			r.add(c)
		}
	}
	r.flush()
	return r.out.String(), isHTML
}

// readControl reads what follows a backslash, and returns the rest.
func (r *rtfReader) readControl(b []byte) []byte {
	rest := bytes.TrimLeft(b, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ")
	word := string(b[:len(b)-len(rest)])
	switch {
	case len(b) == 0:
		return b
	case word != "":
		after := bytes.TrimLeft(bytes.TrimPrefix(rest, []byte("-")), "0123456789")
		n, err := strconv.Atoi(string(rest[:len(rest)-len(after)]))
		if err != nil {
			n = 1
		}
		r.applyWord(word, n)
		return bytes.TrimPrefix(after, []byte(" "))
	case b[0] == '\'' && len(b) >= 3:
		octet, _ := hex.AppendDecode(nil, b[1:3]) // none if it is invalid
		r.add(octet...)
		return b[3:]
	case b[0] == '*':
		r.hidden = r.hidden || !bytes.HasPrefix(b[1:], []byte(`\htmltag`))
	case b[0] == '~':
		r.add(' ')
	case b[0] == '\\', b[0] == '{', b[0] == '}':
		r.add(b[0])
	}
	return b[1:]
}

// rtfCharacters has the control words that stand for a character.
var rtfCharacters = map[string]uint16{"par": '\n', "line": '\n', "row": '\n', "tab": '\t', "cell": '\t', "lquote": '‘', "rquote": '’',
	"ldblquote": '“', "rdblquote": '”', "bullet": '•', "endash": '–', "emdash": '—'}

func (r *rtfReader) applyWord(word string, n int) {
	switch word {
	case "fonttbl", "colortbl", "stylesheet", "info", "pict", "pntext":
		r.hidden = true
	case "htmlrtf":
		r.onlyRTF = n != 0
	case "ansicpg":
		if r.page == nil {
			r.page = findCodePage(n)
		}
	case "uc":
		r.fallback = n
	case "u":
		r.addWide(uint16(n))
		r.skip = r.fallback
	default:
		if c, is := rtfCharacters[word]; is {
			r.addWide(c)
		}
	}
}

func (r *rtfReader) add(octets ...byte) {
	if r.skip > 0 {
		r.skip--
	} else if !r.hidden && !r.onlyRTF {
		if len(r.wide) > 0 {
			r.flush()
		}
		r.raw = append(r.raw, octets...)
	}
}

func (r *rtfReader) addWide(c uint16) {
	if !r.hidden && !r.onlyRTF {
		r.wide = append(r.wide, c)
	}
}

func (r *rtfReader) flush() {
	r.out.WriteString(decode(r.raw, r.page))
	r.out.WriteString(string(utf16.Decode(r.wide)))
	r.raw, r.wide = r.raw[:0], r.wide[:0]
}
