// Package bodytext joins the texts of a message's parts into one, as mail programs do.
package bodytext

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"sluice/filter"
	"sluice/internal/byteset"
	"sluice/stream/mime"
)

// Max is the length of the longest Text: 16 KiB.
const Max = 16 << 10

// IsShown reports whether mail programs show a part's text with the message: it is neither a file, nor a part of an
// attached message, nor an invitation or the like.
func IsShown(p *filter.Part) bool {
	if p.MIME == nil || p.Made || !p.HTML && len(p.Declared) > 0 && !slices.Contains(p.Declared, "text/plain") {
		return false
	}
	for m := p.MIME; m != nil; m = m.Parent {
		if m.View > 0 || m.Attached || m.Kind == mime.Message && m.Parent != nil {
			return false
		}
	}
	return true
}

// A Text has the first Max octets of what is added. Runs of blanks are one space and at most one line is
// empty, as the layout of a page would otherwise leave no room for its words.
type Text struct {
	octets []byte
	breaks int  // line ends since the last word
	blank  bool // other white space since then

	// Of the forms in a multipart/alternative, mail programs show the last. So each replaces the one before it.
	form  *filter.Part // the form that the text ends with
	forms int          // where in the text it begins
}

// Reset empties the text, and keeps its memory.
func (t *Text) Reset() { *t = Text{octets: t.octets[:0]} }

// BeginPart prepares the text for that of another part. It returns what that replaces, which is valid until Add.
func (t *Text) BeginPart(p *filter.Part) (replaced []byte) {
	form := findForm(p)
	if t.IsReplacedBy(p) {
		t.octets, replaced = t.octets[:t.forms], t.octets[t.forms:]
	} else if form != t.form {
		t.forms = len(t.octets)
	}
	t.form, t.breaks = form, 2
	return replaced
}

// IsReplacedBy reports whether a part is in another form of what the text ends with.
func (t *Text) IsReplacedBy(p *filter.Part) bool {
	form := findForm(p)
	return t.form != nil && form != t.form && form.Parent != nil && form.Parent == t.form.Parent
}

// findForm returns the nearest child of a multipart/alternative that has a part, or else the whole message.
func findForm(p *filter.Part) *filter.Part {
	for p.Parent != nil && !slices.Contains(p.Parent.Declared, "multipart/alternative") {
		p = p.Parent
	}
	return p
}

// Add adds UTF-8, which may end inside a character.
func (t *Text) Add(p []byte) {
	for len(p) > 0 && len(t.octets) < Max {
		r, n := utf8.DecodeRune(p)
		switch {
		case r == '\n':
			t.breaks++
		case r == ' ' || r == '\t':
			t.blank, n = true, noIndent.Find(p)
		case unicode.IsSpace(r):
			t.blank = true
		case unicode.IsControl(r):
		default:
			n += measurePlain(p[n:max(n, min(len(p), Max-len(t.octets)))])
			switch {
			case len(t.octets) == 0:
			case t.breaks > 0:
				t.octets = append(t.octets, "\n\n"[:min(t.breaks, 2)]...)
			case t.blank:
				t.octets = append(t.octets, ' ')
			}
			t.octets, t.breaks, t.blank = append(t.octets, p[:n]...), 0, false
		}
		p = p[n:]
	}
}

var noIndent = byteset.Where(func(c byte) bool { return c != ' ' && c != '\t' })

// measurePlain returns how many octets at the start of p stay as they are: printable ASCII with single spaces, up to
// the end of a word.
func measurePlain(p []byte) (n int) {
	before := byte('x')
	for _, c := range p {
		if c < ' ' || c > '~' || c|before == ' ' { // the last: two spaces
			break
		}
		before = c
		n++
	}
	if before == ' ' {
		n--
	}
	return n
}

func (t *Text) String() string {
	s := string(t.octets[:min(len(t.octets), Max)])
	if utf8.ValidString(s) { // much faster
		return s
	}
	return strings.ToValidUTF8(s, "")
}
