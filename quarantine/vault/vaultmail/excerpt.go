package vaultmail

import (
	"bytes"
	"context"
	"slices"
	"sync"

	"sluice/filter"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/quarantine/bodytext"
	"sluice/stream/mime"
)

// Rules of the Module.
var Rules = catalog.Export[filter.Rules](catalog.Vault)

// A Module collects for the cards the text by which a message is found. It needs filter.Content and the module links in the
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
	x := &excerpt{channel: ch, text: texts.Get().(*bodytext.Text)}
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
	text      *bodytext.Text // nil after Close
	files     []string
	messageID string

	part    *filter.Part // whose text came last
	shown   bool         // it is shown with the message
	reading int          // its first charset
}

func (x *excerpt) addText(t filter.ShownText) {
	if t.Part != x.part {
		if len(bytes.TrimSpace(t.Text)) == 0 { // an empty form replaces nothing
			return
		}
		x.part, x.shown, x.reading = t.Part, bodytext.IsShown(t.Part), t.Part.Reading
		if x.shown {
			x.text.BeginPart(t.Part)
		}
	}
	if x.shown && t.Part.Reading == x.reading {
		x.text.Add(t.Text)
	}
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
	x.text.Reset()
	texts.Put(x.text)
	x.text = nil
}

// texts are reused, as most mail that may be held is not.
var texts = sync.Pool{New: func() any { return new(bodytext.Text) }}
