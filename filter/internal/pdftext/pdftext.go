// Package pdftext finds the words in a small PDF, well enough to look for phrases. It reads streams in the order of the
// file, and takes fonts in object streams for one. It cannot read pictures or encrypted files. What a PDF does is for mail/unpack to find.
package pdftext

import (
	"bytes"
	"compress/zlib"
	"encoding/ascii85"
	"encoding/hex"
	"io"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Limits for one file, enough for an invoice.
const (
	mostStreams = 16
	mostFonts   = 16
	mostDecoded = 128 << 10 // octets of those together
	mostCodes   = 4096      // of characters in fonts
)

// Extract returns the text of a file, in UTF-8.
func Extract(file []byte) []byte {
	r := reader{file: file, merged: font{}, maps: map[string]font{}, fonts: map[string]font{}}
	var pages [][]byte
	for _, s := range decodeStreams(file) {
		if bytes.Contains(s.data, []byte("begincmap")) {
			r.letters = font{}
			r.maps[s.object] = r.letters
			r.readMap(s.data)
		} else if bytes.Contains(s.data, []byte("BT")) {
			pages = append(pages, s.data)
		}
	}
	for _, page := range pages {
		r.letters = r.merged
		r.readPage(page)
	}
	return r.text
}

type stream struct {
	object string // its number
	data   []byte
}

// decodeStreams returns the streams that may be pages or maps of characters.
func decodeStreams(file []byte) (all []stream) {
	var d decoder
	for left := mostDecoded; left > 0 && len(all) < mostStreams; {
		dict, data, ok := bytes.Cut(file, []byte("stream"))
		if !ok {
			break
		}
		if !bytes.HasSuffix(bytes.TrimSpace(dict), []byte(">>")) {
			file = data
			continue
		}
		data, file, _ = bytes.Cut(data, []byte("endstream"))
		head := dict[:max(0, bytes.LastIndex(dict, []byte(" 0 obj")))]
		dict = dict[len(head):]
		object := head[len(bytes.TrimRight(head, "0123456789")):]
		has := func(name string) bool { return bytes.Contains(dict, []byte(name)) }
		if has("/Subtype") && !has("/Form") || has("/Length1") || has("/N ") || has("/XRef") { // pictures, fonts, profiles, objects
			continue
		}
		decoded := d.decode(bytes.TrimLeft(data, " \r\n"), has, left)
		all, left = append(all, stream{string(object), decoded}), left-len(decoded)
	}
	return all
}

// A decoder keeps the tables and the window of zlib from one stream to the next.
type decoder struct{ inflater io.Reader }

func (d *decoder) decode(data []byte, hasFilter func(string) bool, limit int) []byte {
	var from io.Reader = bytes.NewReader(data)
	if hasFilter("/ASCII85Decode") {
		data, _, _ = bytes.Cut(data, []byte("~"))
		from = ascii85.NewDecoder(bytes.NewReader(data))
	}
	if hasFilter("/FlateDecode") {
		var err error
		if r, ok := d.inflater.(zlib.Resetter); ok {
			err = r.Reset(from, nil)
		} else {
			d.inflater, err = zlib.NewReader(from)
		}
		from = d.inflater
		if err != nil {
			return nil
		}
	}
	decoded, _ := io.ReadAll(io.LimitReader(from, int64(limit))) // as far as it is undamaged
	return decoded
}

// A code stands for a character in a font.
type code struct{ value, octets int }

func newCode(b []byte) (c code) {
	for _, octet := range b[:min(len(b), 2)] {
		c = code{c.value<<8 | int(octet), c.octets + 1}
	}
	return c
}

type font map[code]rune

type reader struct {
	file    []byte
	maps    map[string]font // by the number of their object
	fonts   map[string]font // by name
	merged  font
	letters font // in use
	defined int
	text    []byte
}

// readMap reads what the codes of a font mean (ISO 32000-2 section 9.10.3).
func (r *reader) readMap(b []byte) {
	var row []code
	size, listed := 0, false // of a row; its meanings are in an array
	for len(b) > 0 {
		var t token
		switch t, b = cutToken(b); {
		case t.is("["):
			listed = true
		case t.is("]"):
			row, listed = nil, false
		case t.is("beginbfchar"):
			row, size = nil, 2
		case t.is("beginbfrange"):
			row, size = nil, 3
		case !t.isString || size == 0:
		case len(row) < size-1:
			row = append(row, newCode(t.text))
		case listed:
			r.define(row[0], row[0], newCode(t.text))
			row[0].value++
		default:
			r.define(row[0], row[size-2], newCode(t.text))
			row = row[:0]
		}
	}
}

func (r *reader) define(first, last, letter code) {
	for c := first; c.value <= last.value && r.defined < mostCodes; c.value++ {
		r.defined++
		r.letters[c] = rune(letter.value + c.value - first.value)
		if _, known := r.merged[c]; !known {
			r.merged[c] = r.letters[c]
		}
	}
}

// findFont follows a name such as /F1 to its font, and that to its map.
func (r *reader) findFont(name string) font {
	if _, sought := r.fonts[name]; !sought && len(r.fonts) < mostFonts {
		_, dict, _ := bytes.Cut(r.file, []byte("\n"+findReference(r.file, name)+" 0 obj"))
		dict, _, _ = bytes.Cut(dict, []byte("endobj"))
		r.fonts[name] = r.maps[findReference(dict, "/ToUnicode")]
	}
	if r.fonts[name] == nil {
		return r.merged
	}
	return r.fonts[name]
}

// findReference returns the number of the object that an entry refers to.
func findReference(b []byte, key string) string {
	for found := true; found; {
		_, b, found = bytes.Cut(b, []byte(key+" "))
		if rest := bytes.TrimLeft(b, "0123456789"); bytes.HasPrefix(rest, []byte(" 0 R")) {
			return string(b[:len(b)-len(rest)])
		}
	}
	return "none"
}

// leastGap is the least distance between two words: 180 thousandths of the font's size.
const leastGap = 180

// readPage reads the strings of a page, with a blank wherever it moves to another line (section 9.4).
func (r *reader) readPage(b []byte) {
	var t, last, before token
	for inArray := false; len(b) > 0; before, last = last, t {
		switch t, b = cutToken(b); {
		case last.is("/Lang"), last.is("/ActualText"): // not shown
		case t.is("Tf") && !before.isString && bytes.HasPrefix(before.text, []byte("/")):
			r.letters = r.findFont(string(before.text))
		case t.isString:
			r.addString(t.text)
		case t.is("["), t.is("]"):
			inArray = t.is("[")
		case t.is("ET"), t.is("Tm"), t.is("T*"), t.is("'"), (t.is("Td") || t.is("TD")) && last.number() != 0, inArray && t.number() <= -leastGap:
			r.text = append(r.text, ' ')
		}
	}
}

func (r *reader) addString(b []byte) {
	for len(b) > 0 {
		c := newCode(b)
		letter, known := r.letters[c]
		if !known {
			c = newCode(b[:1])
			letter, known = r.letters[c]
			if !known {
				letter = rune(b[0])
			}
		}
		b = b[c.octets:]
		if letter != 0 {
			r.text = utf8.AppendRune(r.text, letter)
		}
	}
}

type token struct {
	text     []byte
	isString bool
}

func (t token) is(word string) bool { return !t.isString && string(t.text) == word }

func (t token) number() float64 {
	n, _ := strconv.ParseFloat(string(t.text), 64)
	return n
}

// cutToken decodes strings in place.
func cutToken(b []byte) (t token, rest []byte) {
	for len(b) > 1 && b[0] <= ' ' {
		b = b[1:]
	}
	n := 1
	switch {
	case b[0] == '(':
		return cutString(b[1:])
	case bytes.HasPrefix(b, []byte("<<")):
		n = 2
	case b[0] == '<':
		b, rest, _ = bytes.Cut(b[1:], []byte(">"))
		n, _ = hex.Decode(b, b)
		return token{b[:n], true}, rest
	case b[0] != '[' && b[0] != ']':
		for n < len(b) && b[n] > ' ' && strings.IndexByte("(<[]/", b[n]) < 0 {
			n++
		}
	}
	return token{text: b[:n]}, b[n:]
}

func cutString(b []byte) (t token, rest []byte) {
	t = token{b[:0], true}
	for i, depth := 0, 0; i < len(b); i++ {
		c := b[i]
		switch {
		case c == '(':
			depth++
		case c == ')':
			depth--
			if depth < 0 {
				return t, b[i+1:]
			}
		case c == '\\' && i+1 < len(b) && b[i+1]-'0' < 8:
			c = 0
			for end := min(i+4, len(b)); i+1 < end && b[i+1]-'0' < 8; i++ {
				c = c<<3 | (b[i+1] - '0')
			}
		case c == '\\' && i+1 < len(b):
			i++
			c = b[i]
			if at := strings.IndexByte("nrtbf", c); at >= 0 {
				c = "\n\r\t\b\f"[at]
			}
		}
		t.text = append(t.text, c)
	}
	return t, nil
}
