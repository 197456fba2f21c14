package unpack

import (
	"bytes"
	"slices"
)

// judgeField notes what the instruction of a Word field loads, and emits its
// address (ECMA-376 part 1 section 17.16).
func judgeField(out *emitter, b []byte) {
	b = bytes.TrimLeft(b, " \t\r\n\"")
	if hasFold(b, "quote ") { // characters by number, a way to hide a word
		b = fieldQuoted(b[6:])
	}
	switch {
	case hasFold(b, "dde"):
		out.note(RuleDDE, Middle, "")
	case hasFold(b, "includetext"), hasFold(b, "import"), hasFold(b, "link"):
		class := Low
		if slices.ContainsFunc(bytes.FieldsFunc(b, func(r rune) bool { return r <= ' ' || r == '"' }), isRemote) {
			class = Middle
		}
		out.note(RuleExternal, class, "document")
	case hasFold(b, "includepicture"):
		out.note(RuleExternal, Low, "image")
	}
	if i := bytes.Index(b, []byte("://")); i > 0 {
		from := bytes.LastIndexAny(b[:i], " \t\"") + 1
		to := bytes.IndexAny(b[i:], " \t\"\\")
		if to < 0 {
			to = len(b) - i
		}
		out.address(b[from : i+to])
	}
}

// fieldQuoted returns the characters whose numbers are in a QUOTE field, or b if it has other text.
func fieldQuoted(b []byte) []byte {
	var text []byte
	for _, f := range bytes.Fields(b) {
		n, ok := parseInt(f)
		if !ok || n < 0 || n > 255 {
			return b
		}
		text = append(text, byte(n))
	}
	return text
}

// hasField reports whether b has a Word field whose name begins with name. A field
// begins with the byte 0x13 and blanks. Its characters have one byte or two.
func hasField(b []byte, name string) bool {
	for {
		_, field, ok := bytes.Cut(b, []byte{0x13})
		if !ok {
			return false
		}
		b = field
		field = bytes.ReplaceAll(field[:min(64, len(field))], []byte{0}, nil)
		field = bytes.TrimLeft(field, " \t\"")
		if hasFold(field, name) {
			return true
		}
	}
}
