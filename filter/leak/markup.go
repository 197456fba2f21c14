package leak

import (
	"bytes"
	"html"
	"slices"
	"unicode/utf8"

	"sluice/filter/internal/charref"
	"sluice/internal/byteset"
)

// markup takes the tags out of HTML or office XML that comes in pieces. The tokenizers of encoding/xml and
// x/net/html pull their input and hold a whole token, which can be all of a message.
//
//	state     on                     next
//	inText    <  &                   inName, inEntity
//	inEntity  ; or no part of a name inText
//	inName    > , blank              inText, inTag; !-- and ![CDATA[ lead to inComment and inCDATA
//	inTag     > , a quote after =    inText, inValue
//	inValue   the same quote         inTag
//	inComment -->                    inText
//	inCDATA   ]]>                    inText
type markup struct {
	main *text
	// aside gets what stands among the runs of a document, but is not shown there: deleted text, and
	// the instructions of fields. It is nil for HTML.
	aside *text
	markupState
}

// A markupState is what begins anew with each text.
type markupState struct {
	state   state
	name    []byte // of the tag; or the entity, from its & on
	last    byte   // in a tag the last character that is no white space; in a value its quote
	run     int    // of - or ] so far
	hidden  string // the HTML element whose content is not shown
	isAside bool
	blanks  bool // white space counts here
	wrote   bool // since the last tag
}

type state uint8

const (
	inText state = iota
	inEntity
	inName
	inTag
	inValue
	inComment
	inCDATA
)

// maxName is how much of the name of a tag or an entity is kept: 40 characters, more than any has that matters.
const maxName = 40

func newMarkup(t *text, office bool) *markup {
	m := &markup{main: t}
	if office {
		m.aside = &text{search: t.search}
	}
	return m
}

func isBlank(c byte) bool { return c == ' ' || c == '\t' || c == '\r' || c == '\n' }

// write takes UTF-8, in whole characters.
func (m *markup) write(b []byte) {
	for len(b) > 0 {
		switch m.state {
		case inText:
			b = m.readText(b)
		case inEntity:
			b = m.readEntity(b)
		case inName:
			b = m.readName(b)
		case inTag:
			b = m.readTag(b)
		case inValue: // most of a page
			end := bytes.IndexByte(b, m.last)
			if end < 0 {
				return
			}
			m.state, b = inTag, b[end+1:]
		case inComment:
			b = m.readComment(b)
		case inCDATA:
			b = m.readCDATA(b)
		}
	}
}

var (
	textEnds = byteset.Of("<&")
	nameEnds = byteset.Of("> \t\r\n/")
	tagStops = byteset.Of(`>"'`)
)

func (m *markup) readText(b []byte) (rest []byte) {
	i := 0
	if !textEnds.Has(b[0]) {
		i = textEnds.Find(b)
		m.show(b[:i])
		if i == len(b) {
			return nil
		}
	}
	m.state, m.name = inName, m.name[:0]
	if b[i] == '&' {
		m.state, m.name = inEntity, append(m.name, '&')
	}
	return b[i+1:]
}

func (m *markup) readCDATA(b []byte) (rest []byte) {
	switch {
	case b[0] == ']':
		m.run++
		return b[1:]
	case b[0] == '>' && m.run >= 2:
		m.state = inText
		return b[1:]
	case m.run > 0:
		m.show([]byte("]"))
		m.run = 0
	}
	i := bytes.IndexByte(b, ']')
	if i < 0 {
		i = len(b)
	}
	m.show(b[:i])
	return b[i:]
}

func (m *markup) readEntity(b []byte) (rest []byte) {
	for i, c := range b {
		switch {
		case c == ';':
			m.name = append(m.name, c)
			m.endEntity()
			return b[i+1:]
		case len(m.name) > maxName || small[c] == 0 && c != '#':
			m.endEntity()
			return b[i:]
		}
		m.name = append(m.name, c)
	}
	return nil
}

func (m *markup) endEntity() {
	if r := charref.DecodeUsual(m.name); r != 0 {
		m.name = utf8.AppendRune(m.name[:0], r)
	} else {
		m.name = append(m.name[:0], html.UnescapeString(string(m.name))...)
	}
	m.state = inText
	m.show(m.name)
}

func (m *markup) readName(b []byte) (rest []byte) {
	if c := b[0]; len(m.name) == 0 {
		if c != '/' && (m.hidden != "" || !isLetter(c|0x20) && c != '!' && c != '?') { // as in "a < b"
			m.state = inText
			m.show([]byte("<"))
			return b
		}
		m.name, b = append(m.name, c), b[1:]
	}
	for i, c := range b {
		if nameEnds.Has(c) {
			m.state, m.last = inTag, 0
			return b[i:]
		}
		if len(m.name) < maxName {
			m.name = append(m.name, c)
		}
		switch string(m.name) {
		case "!--":
			m.state, m.run = inComment, 2
			return b[i+1:]
		case "![CDATA[":
			m.state, m.run = inCDATA, 0
			return b[i+1:]
		}
	}
	return nil
}

func (m *markup) readTag(b []byte) (rest []byte) {
	i := 0
	if b[0] != '>' {
		i = tagStops.Find(b)
	}
	for _, c := range slices.Backward(b[:i]) {
		if !isBlank(c) {
			m.last = c
			break
		}
	}
	switch {
	case i == len(b):
		return nil
	case b[i] == '>':
		m.endTag()
	case m.last == '=':
		m.state, m.last = inValue, b[i]
	default:
		m.last = b[i]
	}
	return b[i+1:]
}

func (m *markup) readComment(b []byte) (rest []byte) {
	text, rest, closed := bytes.Cut(b, []byte(">"))
	dashes := len(text) - len(bytes.TrimRight(text, "-"))
	if dashes < len(text) {
		m.run = 0
	}
	m.run += dashes
	if closed {
		if m.run >= 2 {
			m.state = inText
		}
		m.run = 0
	}
	return rest
}

// show passes on text. In HTML a row of white space is one blank. In office XML, white space between
// elements is none.
func (m *markup) show(b []byte) {
	out := m.main
	if m.isAside {
		out = m.aside
	}
	if out.incoming != nil && m.aside == nil && m.hidden == "" { // only numbers depend on the number of blanks
		out.write(b)
		return
	}
	for len(b) > 0 && m.hidden == "" {
		n := 0
		for n < len(b) && !isBlank(b[n]) {
			n++
		}
		switch {
		case n > 0:
			out.write(b[:n])
			m.blanks, m.wrote = true, true
		case m.blanks && m.aside != nil:
			out.addASCII(b[0])
		case m.blanks:
			out.addASCII(' ')
			m.blanks = false
		}
		b = b[max(n, 1):]
	}
}

func (m *markup) endTag() {
	name, closes := bytes.CutPrefix(m.name, []byte("/"))
	opens := !closes && m.last != '/'
	if m.aside != nil {
		m.takeOfficeTag(name, opens, closes)
	} else {
		for i, c := range name {
			if isLetter(c | 0x20) {
				name[i] |= 0x20
			}
		}
		m.takeHTMLTag(name, opens)
	}
	m.state, m.wrote = inText, false
}

// findHTMLGap returns the character that an element stands for, or 0 if it joins what is around it.
func findHTMLGap(name []byte) byte {
	switch string(name) {
	case "br":
		return '\n'
	case "address", "article", "aside", "blockquote", "body", "button", "caption", "center", "dd", "details", "div", "dl", "dt",
		"fieldset", "figcaption", "figure", "footer", "form", "h1", "h2", "h3", "h4", "h5", "h6", "header", "hr", "img", "input",
		"legend", "li", "main", "nav", "ol", "option", "p", "pre", "section", "select", "summary", "table", "td", "text", "textarea", "th", "title", "tr", "ul":
		return cut
	}
	return 0
}

// findOfficeGap is findHTMLGap for office XML. The name has no prefix.
func findOfficeGap(name []byte) byte {
	switch string(name) {
	case "br", "cr", "line-break":
		return '\n'
	case "tab", "ptab":
		return '\t'
	case "s":
		return ' '
	case "noBreakHyphen":
		return '-'
	case "p", "h", "tc", "c", "si", "row", "rPh", "comment", "table-cell", "note-citation", "footnoteReference", "endnoteReference", "Cell":
		return cut
	}
	return 0
}

func (m *markup) takeHTMLTag(name []byte, opens bool) {
	switch gap := findHTMLGap(name); {
	case m.hidden != "":
		if string(name) == m.hidden {
			m.hidden = ""
		}
	case opens && (string(name) == "style" || string(name) == "script"):
		m.hidden = string(name)
	case gap != 0:
		m.main.addASCII(gap)
		m.blanks = false
	}
}

func (m *markup) takeOfficeTag(name []byte, opens, closes bool) {
	local := name[bytes.IndexByte(name, ':')+1:]
	inODF := bytes.HasPrefix(name, []byte("text:"))
	m.isAside, m.blanks = false, inODF
	switch string(local) {
	case "delText", "instrText", "delInstrText":
		m.isAside, m.blanks = opens, opens
		return
	case "t":
		m.aside.addASCII(cut)
		m.blanks = opens
		return
	}
	switch gap := findOfficeGap(local); {
	case gap == cut:
		m.main.addASCII(cut)
		m.aside.addASCII(cut)
	case gap != 0 && !closes:
		m.main.addASCII(gap)
	case closes && m.wrote && !inODF: // a value by itself: a title, a formula, a position
		m.main.addASCII(cut)
	}
}

// end ends the text. Another may follow.
func (m *markup) end() {
	if m.state == inEntity {
		m.endEntity()
	}
	m.main.end()
	if m.aside != nil {
		m.aside.end()
	}
	m.markupState = markupState{}
}
