package dkim

import (
	"bytes"
	"crypto/sha256"
	"strings"

	"sluice/mail/headerline"
	"sluice/mail/mboxline"
)

// A header has the fields of a message's header.
type header struct {
	text   []byte
	fields []field
	named  map[string]int // index in names, by name in lower case
	names  []name
	turn   int    // number of the current signature
	form   []byte // scratch of sum
}

// A field is one header field in the text, with its folded lines.
type field struct {
	begin, colon, end int
	nameEnd           int // before any blanks
	above             int // index of the next field of this name further up, or -1
}

// A name finds the fields that have one name. A signature that lists a name several times covers
// them from the bottom up (RFC 6376 section 5.4.2).
type name struct {
	lowest int // index of the lowest field
	turn   int // the signature that next is for
	next   int // index of the next field to pick, or -1
}

// keptHeader is the most memory that is kept for the next header: 32 KiB, enough for most headers.
const keptHeader = 32 << 10

// shrink releases the memory of a large header.
func (h *header) shrink() {
	if cap(h.text) > keptHeader {
		*h = header{}
	}
}

func (h *header) reset() {
	h.shrink()
	clear(h.named)
	*h = header{text: h.text[:0], fields: h.fields[:0], named: h.named, names: h.names[:0], form: h.form[:0]}
}

// split finds the fields. It ignores other lines.
func (h *header) split() {
	if !bytes.HasSuffix(h.text, crlf) {
		h.text = append(h.text, crlf...) // a message without a body may lack the last line end
	}
	for at := 0; at < len(h.text); {
		f := field{begin: at, end: fieldEnd(h.text, at)}
		at = f.end
		colon := bytes.IndexByte(h.text[f.begin:f.end], ':')
		if colon <= 0 {
			continue
		}
		f.colon = f.begin + colon
		f.nameEnd = f.colon
		if h.text[f.colon-1] <= ' ' {
			f.nameEnd = f.begin + len(bytes.TrimRight(h.text[f.begin:f.colon], blanks))
		}
		h.fields = append(h.fields, f)
	}
}

// hasText reports whether the header has a line that is no field. Postfix and Exim begin the body there, so the
// recipient would read it as a part of the signed text.
func (h *header) hasText() bool {
	for at := 0; at < len(h.text); at = fieldEnd(h.text, at) {
		rest := h.text[at:]
		if !headerline.IsField(rest) && !bytes.Equal(rest, crlf) && (at > 0 || !mboxline.Begins(rest)) {
			return true
		}
	}
	return false
}

// indexNames fills named and names, which only signatures need, unless that is done.
func (h *header) indexNames() {
	if len(h.names) > 0 {
		return
	}
	if h.named == nil {
		h.named = make(map[string]int)
	}
	var space [64]byte // avoids allocations for most names
	for place := range h.fields {
		f := &h.fields[place]
		key := appendLower(space[:0], h.text[f.begin:f.nameEnd])
		i, known := h.named[string(key)]
		if !known {
			i = len(h.names)
			h.named[string(key)] = i
			h.names = append(h.names, name{lowest: -1})
		}
		n := &h.names[i]
		f.above, n.lowest = n.lowest, place
	}
}

// fieldEnd returns the index after the field that begins at p[at] and its folded lines (RFC 5322
// section 2.2.3).
func fieldEnd(p []byte, at int) int {
	for {
		i := bytes.IndexByte(p[at:], '\n')
		if i < 0 {
			return len(p)
		}
		at += i + 1
		if at == len(p) || p[at] != ' ' && p[at] != '\t' {
			return at
		}
	}
}

// value returns a field's value, with its last line end.
func (h *header) value(f *field) []byte { return h.text[f.colon+1 : f.end] }

// of returns the indexes of the fields with a name in lower case, from the top.
func (h *header) of(name string) (places []int) {
	var space [64]byte // avoids allocations for most names
	for place, f := range h.fields {
		if f.nameEnd-f.begin == len(name) && string(appendLower(space[:0], h.text[f.begin:f.nameEnd])) == name {
			places = append(places, place)
		}
	}
	return places
}

// lowestOf returns the lowest field of a name, or nil.
func (h *header) lowestOf(name string) *field {
	h.indexNames()
	var space [64]byte
	if i, ok := h.named[string(appendLower(space[:0], name))]; ok {
		return &h.fields[h.names[i].lowest]
	}
	return nil
}

// hasOtherAbove reports whether above the n fields of a name that begin with f there is one that differs from the
// highest of them. It is false if n is 0.
func (h *header) hasOtherAbove(f *field, n int) bool {
	if n == 0 {
		return false
	}
	for ; n > 1 && f.above >= 0; n-- {
		f = &h.fields[f.above]
	}
	signed := appendField(nil, relaxed, nil, h.value(f))
	for f.above >= 0 {
		f = &h.fields[f.above]
		h.form = appendField(h.form[:0], relaxed, nil, h.value(f))
		if !bytes.Equal(h.form, signed) {
			return true
		}
	}
	return false
}

// pick returns the lowest field of a name that the current signature has not covered yet, or nil.
// Signatures may list missing fields, so that none can be added (RFC 6376 section 5.4.2).
func (h *header) pick(word string) *field {
	var space [64]byte // avoids allocations for most names
	i, ok := h.named[string(appendLower(space[:0], strings.Trim(word, blanks)))]
	if !ok {
		return nil
	}
	n := &h.names[i]
	if n.turn != h.turn {
		n.turn, n.next = h.turn, n.lowest
	}
	if n.next < 0 {
		return nil
	}
	f := &h.fields[n.next]
	n.next = f.above
	return f
}

// sum returns the hash of the fields that a signature lists, followed by the signature itself
// without the value of b= (RFC 6376 section 3.7).
func (h *header) sum(signature *field, all tags, form canonical) (sum digest) {
	h.turn++
	h.indexNames()
	hash := sha256.New()
	list, _ := all.get("h")
	for word := range strings.SplitSeq(list.value, ":") {
		if f := h.pick(word); f != nil {
			h.form = appendField(h.form[:0], form, h.text[f.begin:f.colon], h.value(f))
			hash.Write(h.form)
		}
	}
	b, _ := all.get("b")
	value := h.value(signature)
	value = append(value[:b.begin:b.begin], value[b.end:]...)
	h.form = appendField(h.form[:0], form, h.text[signature.begin:signature.colon], value)
	hash.Write(bytes.TrimSuffix(h.form, crlf))
	hash.Sum(sum[:0])
	return sum
}

// appendField appends a field in a canonical form (RFC 6376 sections 3.4.1 and 3.4.2).
func appendField(b []byte, form canonical, name, value []byte) []byte {
	if form == simple {
		return append(append(append(b, name...), ':'), value...)
	}
	b = append(appendLower(b, bytes.TrimRight(name, blanks)), ':')
	begin, blank := len(b), false
	for _, c := range value {
		switch c {
		case '\r', '\n':
		case ' ', '\t':
			blank = true
		default:
			if blank && len(b) > begin {
				b = append(b, ' ')
			}
			blank = false
			b = append(b, c)
		}
	}
	return append(b, crlf...)
}

// appendLower appends text with its ASCII letters in lower case.
func appendLower[T string | []byte](b []byte, text T) []byte {
	for i := range len(text) {
		c := text[i]
		if 'A' <= c && c <= 'Z' {
			c += 'a' - 'A'
		}
		b = append(b, c)
	}
	return b
}
