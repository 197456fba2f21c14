package learned

import (
	"bytes"
	"math/bits"
	"regexp"
	"slices"
	"strings"

	"sluice/filter"
	"sluice/internal/byteset"
	"sluice/mail/lookalike"
	"sluice/stream/mime"
)

const (
	// excerptSize is the size of the longest excerpt, in octets: 3,500. A longer one costs time
	// and does not improve the result.
	excerptSize = 3500
	// fieldSize limits how much of a header field counts: 200 octets, a name with its address.
	fieldSize = 200
)

// fields are the header fields that count. They must not include verdicts of spam filters, which
// are in most stored spam but not in incoming mail.
var fields = [...]string{"from", "reply-to", "subject", "content-type", "message-id", "x-mailer", "user-agent", "list-"}

const (
	subject   = 2
	messageID = 4
	list      = len(fields) - 1 // all fields with this prefix: those of mailing lists
)

// An excerpt is the part of a message that counts: some header fields and the beginning of the
// visible text. HTML comes before plain text, as most programs show only HTML if there are both.
type excerpt struct {
	fields      [len(fields)][]byte
	page, plain body
	buf         []byte
	part        *filter.Part // of the last text
	reading     int          // in which its first text came
}

// A body is the beginning of the text of some parts.
type body struct {
	text   []byte
	begun  bool
	folder lookalike.Folder
}

func (b *body) write(text []byte) {
	for b.begun = b.begun || len(text) > 0; len(text) > 0 && len(b.text) < excerptSize; {
		var plain []byte
		plain, text = b.folder.Next(text)
		b.add(plain)
	}
}

func (b *body) add(plain []byte) { b.text = fold(b.text, plain, excerptSize-len(b.text)) }

// Field adds a field of the message's own header.
func (s *scanner) Field(p *filter.Part, f mime.Field) {
	if p.Parent == nil {
		s.excerpt.addField(f)
	}
}

func (x *excerpt) addField(f mime.Field) {
	for i, name := range fields {
		if len(f.Name) < len(name) || f.Name[0]|0x20 != name[0] || !bytes.EqualFold(f.Name[:len(name)], []byte(name)) ||
			i != list && (len(f.Name) > len(name) || len(x.fields[i]) > 0) || len(x.fields[i]) > 3*fieldSize {
			continue
		}
		x.buf = mime.AppendWords(x.buf[:0], f.Value[:min(len(f.Value), 4*fieldSize)])
		value := bytes.TrimSpace(lookalike.Fold(x.buf))
		switch i {
		case subject:
			if mayHaveMark(value) {
				value = value[len(marks.Find(value)):]
			}
		case messageID:
			value = shapeOf(value)
		}
		x.fields[i] = append(fold(x.fields[i], f.Name, len(f.Name)), ':')
		x.fields[i] = append(fold(x.fields[i], value, fieldSize), '\n')
		return
	}
}

// marks matches what filters and lists put before a subject: "[spam]", "{Spam?}", "***SPAM***".
var marks = regexp.MustCompile(`^(?i:\s*(?:\[[^\]]*\]|\{[^}]*\}|\*+[^*]+\*+|[^\pL\pN]*spam(?:[^\pL\pN]+|$))\s*)*`)

// mayHaveMark spares most subjects the regular expression: those that begin with a letter other than S.
func mayHaveMark(subject []byte) bool {
	return len(subject) > 0 && (subject[0]|0x20 < 'a' || subject[0]|0x20 > 'z' || subject[0]|0x20 == 's')
}

// shapeOf replaces each letter of a message id by "a" and each digit by "0", in place, and returns
// the id. The result is typical of the program that made the id.
func shapeOf(id []byte) []byte {
	for i, c := range id {
		switch {
		case '0' <= c && c <= '9':
			id[i] = '0'
		case 'a' <= c|0x20 && c|0x20 <= 'z':
			id[i] = 'a'
		}
	}
	return id
}

// isShown reports whether most programs show a part's text.
func isShown(p *filter.Part) bool {
	return p.MIME != nil && strings.HasPrefix(p.MIME.Type, "text/") && p.MIME.View == 0 && !p.MIME.Attached && !p.Made
}

// addText adds visible text.
func (x *excerpt) addText(t filter.ShownText) {
	if t.Part != x.part { // a short page comes whole when its last charset has been read
		x.part, x.reading = t.Part, t.Part.Reading
	}
	if !isShown(t.Part) || t.Part.Reading != x.reading {
		return
	}
	to := &x.plain
	if t.Part.HTML {
		to = &x.page
	}
	to.write(t.Text)
}

func (x *excerpt) hasText() bool { return x.page.begun || x.plain.begun }

// text returns the excerpt. It is valid until x is used again.
func (x *excerpt) text() []byte {
	x.buf = x.buf[:0]
	for _, f := range x.fields {
		x.buf = append(x.buf, f...)
	}
	for _, b := range [...]*body{&x.page, &x.plain} {
		b.add(b.folder.Flush())
		x.buf = append(x.buf, b.text[:min(len(b.text), max(0, excerptSize-len(x.buf)))]...)
	}
	return x.buf
}

func (x *excerpt) reset() {
	for i := range x.fields {
		x.fields[i] = x.fields[i][:0]
	}
	x.part = nil
	x.page, x.plain = body{text: x.page.text[:0]}, body{text: x.plain.text[:0]}
}

var blanks = byteset.KindsOf(byteset.Where(func(c byte) bool { return c <= ' ' }))

// fold appends at most limit octets of text to dst, in lower case and with single blanks. Control
// characters are blanks.
func fold(dst, text []byte, limit int) []byte {
	const size = byteset.BlockSize
	limit = min(limit, len(text))
	if limit <= 0 {
		return dst
	}
	afterBlank := uint64(0)
	if len(dst) > 0 && dst[len(dst)-1] <= ' ' {
		afterBlank = 1
	}
	n, end := len(dst), len(dst)+limit
	dst = slices.Grow(dst, limit+2*size)[:end+2*size]
	var block byteset.Block
	for ; len(text) > 0 && n < end; text = text[min(len(text), size):] {
		blanks.Read(&block, text)
		blank := block.Marks[0]
		kept := ^(blank & (blank<<1 | afterBlank)) & (1<<min(len(text), size) - 1)
		for starts, ends := kept&^(kept<<1), kept<<1&^kept; starts != 0; starts, ends = starts&(starts-1), ends&(ends-1) {
			at := bits.TrailingZeros64(starts)
			*(*[size]byte)(dst[n:]) = [size]byte(block.Folded[at:])
			n += bits.TrailingZeros64(ends) - at
		}
		afterBlank = blank >> (size - 1)
	}
	return dst[:min(n, end)]
}
