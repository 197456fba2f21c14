package visible

import (
	"cmp"
	"strings"

	"sluice/filter"
	"sluice/stream/mime"
)

// A Collector keeps the beginning of a text.
type Collector interface {
	// Collect gets UTF-8 in pieces of any length, with Hidden in them. It must not keep b.
	Collect(b []byte)
	EndWord()
	IsFull() bool
}

// A Body chooses the text that the reader of a message sees: neither files, attached messages nor hidden text.
type Body struct {
	Plain, Page Collector // required; they get the plain parts and those in HTML
	Collapsed   Collector // gets such text of pages; nil: Page does
	// Strict is for text that leaves the host. It leaves out files that mail programs show in line, and the end of a
	// page in which hidden text is no longer told apart.
	Strict bool

	Quotes bool // some text is quoted, in whatever part

	alternative bool // Plain is only shown by programs that show no HTML
}

// Follow begins to collect the text of ch's message. Call it in Open.
func (b *Body) Follow(ch *filter.Channel) {
	filter.Shown.Subscribe(ch, b.addShown)
	Text.Subscribe(ch, b.addVisible)
}

// ShowsPlain reports whether the reader sees the text of Plain. hasPage reports whether Page has any.
func (b *Body) ShowsPlain(hasPage bool) bool { return !b.alternative || !hasPage }

// Shows reports whether a part is text of the message itself, and not of a file or an attached message.
func (b *Body) Shows(p *filter.Part) bool {
	if p.MIME == nil || !strings.HasPrefix(p.MIME.Type, "text/") || p.MIME.Type == "text/calendar" || p.Reading != 0 || p.Made {
		return false
	}
	if b.Strict && (IsFile(p) || p.MIME.Type != "text/plain" && p.MIME.Type != "text/html") {
		return false
	}
	return !IsMargin(p) && IsInBody(p)
}

// IsFile reports whether mail programs offer a part as a file. They show the text with which a message begins, and its
// alternatives, whatever name it has.
func IsFile(p *filter.Part) bool {
	if p.MIME == nil || p.MIME.Attached || len(p.Names) == 0 {
		return p.MIME == nil || p.MIME.Attached
	}
	path := p.Path
	if isAlternative(p) {
		path = p.Parent.Path
	}
	return p.MIME.Type != "text/plain" && p.MIME.Type != "text/html" || strings.ReplaceAll("."+cmp.Or(path, "1"), ".1", "") != ""
}

func isAlternative(p *filter.Part) bool {
	return p.Parent != nil && p.Parent.MIME != nil && p.Parent.MIME.Type == "multipart/alternative"
}

// IsMargin reports whether a part is the text before or after all parts of a multipart.
func IsMargin(p *filter.Part) bool {
	place := p.Path[strings.LastIndexByte(p.Path, '.')+1:]
	return place == "0" || place == "end"
}

// IsInBody reports whether neither a part nor one around it is a file or an attached message.
func IsInBody(p *filter.Part) bool {
	for ; p.Parent != nil; p = p.Parent {
		if p.Kind == mime.Message || p.MIME == nil || p.MIME.View != 0 || p.MIME.Attached {
			return false
		}
	}
	return true
}

func (b *Body) addShown(t filter.ShownText) {
	b.Quotes = b.Quotes || t.Quoted
	if t.Part.HTML || b.Plain.IsFull() || !b.Shows(t.Part) {
		return
	}
	b.Plain.Collect(t.Text)
	b.alternative = b.alternative || isAlternative(t.Part)
}

func (b *Body) addVisible(piece Piece) {
	if b.Page.IsFull() || !b.Shows(piece.Part) {
		return
	}
	switch {
	case piece.Collapsed && b.Collapsed != nil:
		b.Collapsed.Collect(piece.Text)
	case !piece.Unsure || !b.Strict:
		b.Page.Collect(piece.Text)
	}
	if piece.Last {
		b.Page.EndWord()
	}
}
