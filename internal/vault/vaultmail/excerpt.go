package vaultmail

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"sluice/filter"
	"sluice/internal/filter/catalog"
	"sluice/internal/parse/byteset"
	"sluice/internal/vault"
	"sluice/policy"
	"sluice/stream/mime"
	"sluice/stream/wire"
)

// Rules of the Module.
var Rules = catalog.Export[filter.Rules](catalog.Vault)

// A Module collects for the cards what a reader sees of a message. It needs filter.Content and the module links in the
// chain. It reads only mail that may be held or copied.
type Module struct {
	// Also reports whether a recipient's mail may get into the vault for another reason. Nil: it may not.
	Also func(to wire.Path) bool
}

func (Module) Name() string { return "vault" }

// Entry returns the module's entry in a chain. Its failures do not hold up mail.
func (m Module) Entry() filter.Entry { return filter.Entry{Module: m, OnFailure: policy.Open} }

func (m Module) Open(_ *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	if !slices.ContainsFunc(e.Recipients, func(r filter.Recipient) bool { return r.Scope.MayUseVault() || m.Also != nil && m.Also(r.To) }) {
		return nil
	}
	return newExcerpt(ch)
}

func newExcerpt(ch *filter.Channel) *excerpt {
	x := &excerpt{channel: ch, text: texts.Get().(*text)}
	filter.Shown.Subscribe(ch, x.addText)
	return x
}

// excerpts has one event for each message that the Module has read.
var excerpts = filter.NewKeptTopic[*excerpt]()

// Limits of an excerpt, in characters and names: what file systems and cards take.
const (
	mostName  = 255
	mostFiles = 200
)

// An excerpt is the beginning of a message's text, and the names of its files.
type excerpt struct {
	channel   *filter.Channel
	text      *text // nil after Close
	files     []string
	messageID string

	part    *filter.Part // whose text came last
	shown   bool         // it is shown with the message
	reading int          // its first charset
	// Of the forms in a multipart/alternative, mail programs show the last. So each replaces the one before it.
	form  *filter.Part // the form that the text ends with
	forms int          // where in the text it begins
}

func (x *excerpt) addText(t filter.ShownText) {
	if t.Part != x.part {
		if len(bytes.TrimSpace(t.Text)) == 0 { // an empty form replaces nothing
			return
		}
		x.part, x.shown, x.reading = t.Part, isShown(t.Part), t.Part.Reading
		if x.shown {
			x.beginPart(t.Part)
		}
	}
	if x.shown && t.Part.Reading == x.reading {
		x.text.add(t.Text)
	}
}

// beginPart prepares the text for that of another part.
func (x *excerpt) beginPart(p *filter.Part) {
	form := p
	for form.Parent != nil && !slices.Contains(form.Parent.Declared, "multipart/alternative") {
		form = form.Parent
	}
	switch {
	case form == x.form:
	case x.form != nil && form.Parent != nil && form.Parent == x.form.Parent:
		x.text.octets = x.text.octets[:x.forms]
	default:
		x.forms = len(x.text.octets)
	}
	x.form, x.text.breaks = form, 2
}

// isShown reports whether mail programs show a part's text with the message: it is neither a file, nor a part of an
// attached message, nor an invitation or the like.
func isShown(p *filter.Part) bool {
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

func (x *excerpt) OpenPart(p *filter.Part) {
	if p.MIME == nil || p.Made || len(p.Names) == 0 || len(x.files) == mostFiles {
		return
	}
	if name := wire.OneLine(p.Names[0], mostName); name != "" && !slices.Contains(x.files, name) {
		x.files = append(x.files, name)
	}
}

func (x *excerpt) Field(p *filter.Part, f mime.Field) {
	if p.Parent == nil && x.messageID == "" && bytes.EqualFold(f.Name, []byte("Message-ID")) {
		x.messageID = wire.OneLine(string(f.Value), mostName)
	}
}

func (x *excerpt) Finish(context.Context) error {
	excerpts.Publish(x.channel, x)
	return nil
}

func (*excerpt) IsReady() bool                 { return true }
func (*excerpt) Write([]byte)                  {}
func (*excerpt) PartData(*filter.Part, []byte) {}
func (*excerpt) ClosePart(*filter.Part)        {}

func (x *excerpt) Close() {
	*x.text = text{octets: x.text.octets[:0]}
	texts.Put(x.text)
	x.text = nil
}

// texts are reused, as most mail that may be held is not.
var texts = sync.Pool{New: func() any { return new(text) }}

// A text has the first vault.MaxText octets of what is added. Runs of blanks are one space and at most one line is
// empty, as the layout of a page would otherwise leave no room for its words.
type text struct {
	octets []byte
	breaks int  // line ends since the last word
	blank  bool // other white space since then
}

// add adds UTF-8, which may end inside a character.
func (t *text) add(p []byte) {
	for len(p) > 0 && len(t.octets) < vault.MaxText {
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
			n += measurePlain(p[n:max(n, min(len(p), vault.MaxText-len(t.octets)))])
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

func (t *text) String() string {
	s := string(t.octets[:min(len(t.octets), vault.MaxText)])
	if utf8.ValidString(s) { // much faster
		return s
	}
	return strings.ToValidUTF8(s, "")
}
