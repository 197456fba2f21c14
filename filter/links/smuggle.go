package links

import (
	"bytes"
	"slices"
	"strings"

	"sluice/filter"
	"sluice/internal/escaping"
	"sluice/mail/unpack"
)

// literalSize is the shortest base64 in a script that is decoded: 1 KiB. Programs are longer; keys
// and names are shorter.
const literalSize = 1 << 10

// maxLeaves is the largest number of files found in one message that are submitted: 200,
// more than a page with embedded images has.
const maxLeaves = 200

// maxNesting is the depth at which the files in a part are no longer submitted: 20, as for messages
// and containers.
const maxNesting = 20

// A leaf is a file that waits for submit.
type leaf struct {
	at       *filter.Part
	declared string
	data     []byte
}

// hand queues a file for submit. Declared is its media type, or "" if none was declared.
func (s *scanner) hand(at place, declared string, data []byte) {
	if len(data) == 0 {
		return
	}
	if s.given >= maxLeaves || at.part.Depth >= maxNesting {
		s.note(overLimit, at, "data")
		return
	}
	s.given++
	if restricted(unpack.Detect(data[:min(len(data), unpack.HeadSize)])) {
		s.note(smuggling, at, "")
	}
	s.leaves = append(s.leaves, leaf{at: at.part, declared: declared, data: data})
}

// submit submits the files that were found. Each is passed to this scanner as a new part, so call
// submit only when s is in a consistent state. Files found in such a part are submitted after it.
func (s *scanner) submit() {
	if s.submitting || len(s.leaves) == 0 {
		return
	}
	s.submitting = true
	for i := 0; i < len(s.leaves); i++ {
		next := s.leaves[i]
		s.leaves[i] = leaf{}
		s.ch.Submit(next.at, "", next.declared, next.data)
	}
	s.leaves, s.submitting = s.leaves[:0], false
}

// restricted reports whether one of the types is a program, a disk or an archive, which no page
// should contain.
func restricted(types []unpack.Type) bool {
	return slices.ContainsFunc(types, func(t unpack.Type) bool {
		switch t.Family() {
		case "archive", "disk", "program":
			return true
		}
		return t.Executable() || t == unpack.TypeScript || t == unpack.TypeOneNote
	})
}

// data queues the content of a data: address (RFC 2397) as a file.
func (s *scanner) data(at place, raw []byte) {
	raw = bytes.TrimLeft(raw, " \t\r\n\f")
	colon := bytes.IndexByte(raw, ':')
	comma := bytes.IndexByte(raw, ',')
	if colon < 0 || comma < colon {
		return
	}
	head, body := raw[colon+1:comma], raw[comma+1:]
	media, _, _ := bytes.Cut(head, []byte(";"))
	declared := string(appendLower(nil, bytes.TrimSpace(media)))
	if isPage(declared) {
		s.note(dataLink, at, "")
	}
	var data []byte
	if bytes.Contains(appendLower(nil, head), []byte("base64")) {
		if bytes.IndexByte(body, '%') >= 0 {
			body = []byte(escaping.Unescape(string(body)))
		}
		data = escaping.FromBase64(string(body))
	} else {
		data = []byte(escaping.Unescape(string(body)))
	}
	s.hand(at, declared, data)
}

// isPage reports whether a media type is that of a page or a file, and not of an image, font or
// sound that pages embed.
func isPage(media string) bool {
	for _, harmless := range [...]string{"image/", "font/", "audio/", "video/", "application/font", "application/x-font", "text/css"} {
		if strings.HasPrefix(media, harmless) {
			return false
		}
	}
	return true
}

// script looks for addresses and files in a script. Free reports that the inner tokenizer is not in
// use.
func (p *page) script(b []byte, free bool) {
	p.strictly(b)
	p.codedAddresses(b)
	p.literals(b)
	p.escapes(b)
	p.pieces(b)
	if free && writesMarkup(b) {
		z := &p.html
		z.begin()
		z.inner.write(unescapeScript(b))
		z.inner.close()
	}
}

// writesMarkup reports whether a script has an escaped "<".
func writesMarkup(b []byte) bool {
	for i := 0; ; i++ {
		n := bytes.IndexByte(b[i:], '3')
		if n < 0 {
			return false
		}
		i += n
		if i > 0 && i+1 < len(b) && lower(b[i+1]) == 'c' && (b[i-1] == '%' || b[i-1] == 'x' || b[i-1] == '0') {
			return true
		}
	}
}

// literals submits files that a script has in base64 or hexadecimal, in one string or in several
// that are joined.
func (p *page) literals(b []byte) {
	s := p.s
	if len(b) < literalSize {
		return
	}
	for i := 0; i < len(b); {
		if escaping.Sextet[b[i]] == 0 {
			i++
			continue
		}
		s.code = s.code[:0]
		for {
			start := i
			for i < len(b) && escaping.Sextet[b[i]] > 0 {
				i++
			}
			s.code = append(s.code, b[start:i]...)
			next := joint(b, i)
			if next < 0 {
				break
			}
			i = next
		}
		if len(s.code) >= literalSize {
			s.hand(p.place(nil), "", decodeLiteral(s.code))
		}
		i++
	}
	s.code = emptied(s.code)
}

// joint returns the index at which a string continues that is interrupted at b[i], by a line end or
// by quotes with an operator between them. It returns -1 if the string does not continue.
func joint(b []byte, i int) int {
	for i < len(b) && (b[i] == '\\' || b[i] == '\n' || b[i] == '\r') {
		if b[i] == '\\' && i+1 < len(b) && (b[i+1] == 'n' || b[i+1] == 'r' || b[i+1] == '/') {
			i++
		}
		i++
		if i < len(b) && escaping.Sextet[b[i]] > 0 {
			return i
		}
	}
	if i >= len(b) || !isQuote(b[i]) {
		return -1
	}
	if next := nextString(b, i); next >= 0 && next < len(b) && escaping.Sextet[b[next]] > 0 {
		return next
	}
	return -1
}

func isQuote(c byte) bool { return c == '"' || c == '\'' || c == '`' }

// decodeLiteral decodes hexadecimal, or else base64.
func decodeLiteral(code []byte) []byte {
	for _, c := range code {
		if escaping.HexDigit[c] == 0 {
			return escaping.FromBase64(string(code))
		}
	}
	data := make([]byte, 0, len(code)/2)
	for i := 0; i+1 < len(code); i += 2 {
		data = append(data, (escaping.HexDigit[code[i]]-1)<<4|(escaping.HexDigit[code[i+1]]-1))
	}
	return data
}
