package leak

import (
	"bytes"
	"html"
	"strings"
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
	name    []byte // of the tag or the entity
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
		case inCDATA:
			b = m.readCDATA(b)
		case inValue: // most of a page
			end := bytes.IndexByte(b, m.last)
			if end < 0 {
				return
			}
			m.state, b = inTag, b[end+1:]
		default:
			if m.step(b[0]) {
				b = b[1:]
			}
		}
	}
}

func (m *markup) readText(b []byte) (rest []byte) {
	i := indexMarkup(b)
	if i < 0 {
		m.show(b)
		return nil
	}
	m.show(b[:i])
	if m.state, m.name = inName, m.name[:0]; b[i] == '&' {
		m.state = inEntity
	}
	return b[i+1:]
}

// indexMarkup returns the index of the first "<" or "&", or -1.
func indexMarkup(b []byte) int {
	for i, c := range b {
		if c == '<' || c == '&' {
			return i
		}
	}
	return -1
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

// step takes a character of markup, and reports whether it was one.
func (m *markup) step(c byte) bool {
	switch m.state {
	case inEntity:
		if len(m.name) < maxName && (isLetter(c|0x20) || isDigit(c) || c == '#') {
			m.name = append(m.name, c)
			break
		}
		m.endEntity(c == ';')
		return c == ';'
	case inName:
		return m.stepName(c)
	case inTag:
		switch {
		case c == '>':
			m.endTag()
		case m.last == '=' && (c == '"' || c == '\''):
			m.state, m.last = inValue, c
		case !isBlank(c):
			m.last = c
		}
	case inComment:
		if c == '>' && m.run >= 2 {
			m.state = inText
		}
		if m.run++; c != '-' {
			m.run = 0
		}
	}
	return true
}

func (m *markup) endEntity(semicolon bool) {
	entity := "&" + string(m.name)
	if m.state = inText; semicolon {
		entity += ";"
	}
	m.show([]byte(html.UnescapeString(entity)))
}

func (m *markup) stepName(c byte) bool {
	switch first := len(m.name) == 0; {
	case first && c != '/' && (m.hidden != "" || !isLetter(c|0x20) && c != '!' && c != '?'): // as in "a < b"
		m.state = inText
		m.show([]byte("<"))
		return false
	case c == '>' || isBlank(c) || c == '/' && !first:
		m.state, m.last = inTag, 0
		return false
	case len(m.name) < maxName:
		m.name = append(m.name, c)
	}
	switch string(m.name) {
	case "!--":
		m.state, m.run = inComment, 2
	case "![CDATA[":
		m.state, m.run = inCDATA, 0
	}
	return true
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

// gaps returns a table of the character that each of some elements stands for.
func gaps(byGap map[byte]string) map[string]byte {
	all := map[string]byte{}
	for gap, names := range byGap {
		for _, name := range strings.Fields(names) {
			all[name] = gap
		}
	}
	return all
}

// Elements that are not in these tables join what is around them.
var (
	htmlGaps = gaps(map[byte]string{
		'\n': "br",
		cut: "address article aside blockquote body button caption center dd details div dl dt fieldset figcaption figure footer form " +
			"h1 h2 h3 h4 h5 h6 header hr img input legend li main nav ol option p pre section select summary table td text textarea th title tr ul",
	})
	officeGaps = gaps(map[byte]string{ // without their prefixes
		'\n': "br cr line-break", '\t': "tab ptab", ' ': "s", '-': "noBreakHyphen",
		cut: "p h tc c si row rPh comment table-cell note-citation footnoteReference endnoteReference Cell",
	})
)

func (m *markup) takeHTMLTag(name []byte, opens bool) {
	switch gap := htmlGaps[string(name)]; {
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
	switch gap := officeGaps[string(local)]; {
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
		m.endEntity(false)
	}
	if m.main.end(); m.aside != nil {
		m.aside.end()
	}
	m.markupState = markupState{}
}
