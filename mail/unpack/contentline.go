package unpack

import (
	"bufio"
	"bytes"
	"slices"
	"strings"
)

// Calendars (RFC 5545, RFC 7986; vCalendar 1.0) and contacts (RFC 6350, RFC
// 2426; vCard 2.1) consist of content lines: a property's name, parameters, a
// colon, the value. A line that begins with a blank continues the one before. A
// value may be a file, which users can open or save: in base64 or
// quoted-printable, or as a data: address (RFC 2397).
//
//	name *(";" parameter "=" value *("," value)) ":" value
//
// They are read leniently. Properties count in any component. Base64 may
// continue in lines that do not begin with a blank, as phones write it. Lines
// end in CR LF, LF or, as on old Macintoshes, CR. The text may be UTF-16, as in
// contacts from Apple's address books.

const (
	// lineHead bounds the name and parameters of a property: 16 KiB, since a
	// parameter may be a long file name. A property with more is noted and skipped.
	lineHead = 16 << 10
	// lineValue is the size up to which a text value is read: 64 KiB, more than
	// calendars send.
	lineValue = 64 << 10
	// lineNames is the largest number of names that one file gets: 16.
	lineNames = 16
)

// A property of a calendar or contact, while it is read.
type property struct {
	line   []byte // so far, unfolded
	folded bool
	seen   int  // bytes of line that were searched for the colon
	quoted bool // line[seen] is in quotes

	// Once the colon was found:
	value  int    // where it begins in line, 0: there was no colon
	name   string // in upper case, without a group
	base64 bool
	qp     bool // it is quoted-printable
	names  []string
	types  []string
}

// readLines emits the files in a calendar or contacts, and the addresses and
// longer texts.
func readLines(out *emitter, b []byte) {
	if in := bufio.NewReader(bytes.NewReader(b)); asUTF8(in) != in {
		h := readHeld(out, asUTF8(in), 2*len(b))
		defer h.free(out.b)
		b = h.b
	}
	size := int64(len(b)) // an unfolded line is not longer
	if !out.reserve(size) {
		return
	}
	defer out.b.free(size)
	p := property{line: make([]byte, 0, len(b))}
	onlyCR := false // only CRs are between the last line and the next
	for len(b) > 0 && out.b.inTime() {
		n := bytes.IndexAny(b, "\r\n")
		if n < 0 {
			n = len(b)
		}
		if line := b[:n]; n > 0 {
			switch {
			case len(p.line) == 0:
			case line[0] == ' ' || line[0] == '\t':
				line, p.folded = line[1:], true
			case !p.continues(line, onlyCR):
				p.end(out)
				p = property{line: p.line[:0]}
			}
			p.line = append(p.line, line...)
			onlyCR = true
		}
		b = b[n:]
		if len(b) > 0 {
			onlyCR = onlyCR && b[0] == '\r'
			b = b[1:]
		}
	}
	p.end(out)
}

// continues reports whether the property continues in line, though no blank begins the line.
func (p *property) continues(line []byte, onlyCR bool) bool {
	switch {
	case !p.parse():
		// Some programs accept a single CR as a line end, others do not. For
		// the latter the colon may still come.
		if onlyCR {
			p.line = append(p.line, '\r')
		}
		return onlyCR
	case p.qp && p.line[len(p.line)-1] == '=':
		p.line = p.line[:len(p.line)-1]
		return true
	}
	return (p.base64 || p.holdsFile() && isBase64(p.line[max(p.value, len(p.line)-64):])) && bytes.IndexByte(line, ':') < 0
}

// holdsFile reports whether the property may have a file (RFC 5545 section
// 3.8.1.1, RFC 6350 section 6, RFC 7986 section 5.10).
func (p *property) holdsFile() bool {
	return slices.Contains([]string{"ATTACH", "PHOTO", "LOGO", "SOUND", "KEY", "IMAGE", "X-MS-CARDPICTURE"}, p.name)
}

// isBase64 reports whether b has at least 16 characters, all of them base64.
func isBase64(b []byte) bool {
	return len(b) >= 16 && !slices.ContainsFunc(b, func(c byte) bool { return table64[c] == notBase64 })
}

// parse parses name and parameters. It returns false if the colon after them
// has not come yet. Colons in quotes do not count.
func (p *property) parse() bool {
	for ; p.value == 0 && p.seen < len(p.line); p.seen++ {
		switch c := p.line[p.seen]; {
		case c == '"':
			p.quoted = !p.quoted
		case c == ':' && !p.quoted:
			p.value = p.seen + 1
			p.parameters(p.line[:p.seen])
		}
	}
	return p.value > 0
}

func (p *property) parameters(head []byte) {
	for i, part := range splitQuoted(head[:min(len(head), lineHead)], ';') {
		key, value, named := strings.Cut(part, "=")
		key, value = strings.ToUpper(strings.TrimSpace(key)), strings.Trim(strings.TrimSpace(value), `"`)
		if i == 0 {
			p.name = key[strings.LastIndexAny(key, ".\r")+1:]
			continue
		}
		if !named { // vCard 2.1 may leave out the key
			key, value = "ENCODING", key
		}
		switch value := strings.ToUpper(value); {
		case key == "ENCODING" && (value == "BASE64" || value == "B"), key == "VALUE" && value == "BINARY":
			p.base64 = true
		case key == "ENCODING" && value == "QUOTED-PRINTABLE":
			p.qp = true
		}
		switch {
		case key == "FMTTYPE" || key == "MEDIATYPE" || key == "TYPE" && strings.Contains(value, "/"):
			p.types = []string{strings.ToLower(value)}
		case (strings.Contains(key, "NAME") || strings.Contains(key, "LABEL")) && len(p.names) < lineNames:
			p.names = addName(p.names, []byte(value))
		}
	}
}

// splitQuoted splits at each sep outside of quotes.
func splitQuoted(b []byte, sep byte) (list []string) {
	quoted, from := false, 0
	for i, c := range b {
		switch {
		case c == '"':
			quoted = !quoted
		case c == sep && !quoted:
			list, from = append(list, string(b[from:i])), i+1
		}
	}
	return append(list, string(b[from:]))
}

// end emits what the property has: a file, an address, or text. It decodes the
// value in place.
func (p *property) end(out *emitter) {
	if !p.parse() { // unclosed quotes, or no property
		p.value = bytes.IndexByte(p.line, ':') + 1
		if p.value == 0 {
			return
		}
		p.parameters(bytes.ReplaceAll(p.line[:p.value-1], []byte(`"`), nil))
	}
	if p.value > lineHead {
		out.broken("property")
		return
	}
	b := p.line[p.value:]
	value := bytes.TrimLeft(b, " \t")
	comma := bytes.IndexByte(value[:min(len(value), 2<<10)], ',')
	switch {
	case p.qp:
		b = unescape(b, '=')
		if !p.holdsFile() {
			p.text(out, b)
			return
		}
	case hasFold(value, "data:") && comma > 0:
		declared := strings.ToLower(string(bytes.ReplaceAll(value[len("data:"):comma], []byte(`\`), nil)))
		typ, rest, _ := strings.Cut(declared, ";")
		typ = strings.TrimSpace(typ)
		if typ != "" {
			p.types = append(p.types, typ)
		}
		b = value[comma+1:]
		if strings.Contains(rest, "base64") {
			b = new(loose64).append(b[:0], b)
		} else {
			b = unescape(b, '%')
		}
	case p.base64, p.holdsFile() && isBase64(value[:min(len(value), 64)]): // without a declaration
		b = new(loose64).append(b[:0], b)
	default:
		p.text(out, b)
		return
	}
	if len(b) > 0 {
		out.add(Member{Names: p.names, Types: p.types, Size: -1}, b)
	}
}

// unescape decodes, in place, bytes that are written as a mark and two hex digits.
func unescape(b []byte, mark byte) []byte {
	text := b[:0]
	for i := 0; i < len(b); i++ {
		c := b[i]
		if c == mark && i+2 < len(b) {
			if high, low := hexValue(b[i+1]), hexValue(b[i+2]); high != notHex && low != notHex {
				c = high<<4 | low
				i += 2
			}
		}
		text = append(text, c)
	}
	return text
}

// text emits a value that is an address. A value that contains HTML, or that
// was folded or encoded and contains addresses, is emitted as text.
func (p *property) text(out *emitter, b []byte) {
	b = bytes.TrimSpace(b[:min(len(b), lineValue)])
	if !bytes.HasPrefix(b, []byte(`\\`)) { // not the path of a file server
		b = bytes.TrimSpace([]byte(textEscapes.Replace(string(b))))
	}
	address := bytes.Index(b, []byte("://"))
	switch {
	case address > 0 && address < 16 && !bytes.ContainsAny(b, " \t\n<"), bytes.HasPrefix(b, []byte(`\\`)):
		out.address(b)
	case bytes.IndexByte(b, '<') >= 0, (p.folded || p.qp) && address >= 0:
		out.add(Member{Size: int64(len(b)), Text: true}, b)
	}
}

// textEscapes resolves the escapes of a text value (RFC 5545 section 3.3.11).
var textEscapes = strings.NewReplacer(`\n`, "\n", `\N`, "\n", `\,`, ",", `\;`, ";", `\\`, `\`)
