package leak

import (
	"bytes"
	"context"
	"slices"
	"strings"

	"sluice/filter"
	"sluice/filter/internal/prepared"
	"sluice/mail/unpack"
	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/stream/mime"
)

// Rules has the rules at the index of their kind.
var Rules = catalog.Select[filter.Rules]([]string{
	card: "leak.card",
	iban: "leak.iban",
	word: "leak.word",
})

// A kind is what is looked for.
type kind int

const (
	card kind = iota
	iban
	word
	kinds
)

// keptOctets is the memory for the lists of words that stay ready for use: 16 MiB.
const keptOctets = 16 << 20

// A Module is the filter module "leak".
type Module struct {
	lists *prepared.Cache[*policy.OutgoingLimits, *WordList]
}

// New returns a Module. Its settings are those of each sender's policy.Scope.
func New() *Module {
	return &Module{prepared.NewCache[*policy.OutgoingLimits, *WordList](keptOctets)}
}

// Name implements filter.Module.
func (*Module) Name() string { return "leak" }

// Open implements filter.ContentModule. It ignores the mail of senders without such settings.
func (m *Module) Open(_ *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	if len(e.Recipients) == 0 {
		return nil
	}
	l := e.Recipients[0].Scope.Outgoing() // all have the sender's
	if l == nil || l.LeakCards+l.LeakIBANs == 0 && len(l.LeakWords) == 0 {
		return nil
	}
	s := &scanner{ch: ch, search: search{missing: [kinds]int{card: l.LeakCards, iban: l.LeakIBANs}}}
	if len(l.LeakWords) > 0 {
		s.missing[word] = 1
		s.phrases = m.lists.Get(e.Recipients[0].Scope.Tenant, l, func() (*WordList, int) {
			list := newPhrases(l.LeakWords)
			return list, list.CountOctets()
		})
	}
	return s
}

// A search has what all texts of a message have shown so far.
type search struct {
	phrases  *WordList
	incoming *WordScanner // not nil: it has the phrases, and gets the matches
	missing  [kinds]int   // how many more it takes for a finding; 0: the kind is not looked for any more
	reached  [kinds]bool
	seen     map[string]bool // numbers
}

// add counts a match, unless the message has had it before.
func (s *search) add(k kind, match []byte) {
	if s.missing[k] == 0 || s.seen[string(match)] {
		return
	}
	if s.seen == nil {
		s.seen = map[string]bool{}
	}
	s.seen[string(match)] = true
	s.missing[k]--
	s.reached[k] = s.missing[k] == 0
}

// A scanner reads one message.
type scanner struct {
	search
	ch   *filter.Channel
	open []*reader
}

// A reader reads one part. It decodes for itself, as filter.TextScanner gets only the beginning.
type reader struct {
	part    *filter.Part
	decoder mime.Text
	end     func()
}

func (*scanner) Write([]byte)                 {}
func (*scanner) IsReady() bool                { return true }
func (*scanner) Finish(context.Context) error { return nil }
func (*scanner) Close()                       {}

func (s *scanner) Field(p *filter.Part, f mime.Field) {
	if bytes.EqualFold(f.Name, []byte("Subject")) {
		t := text{search: &s.search}
		t.write(bytes.Join(bytes.Fields(mime.AppendWords(nil, f.Value)), []byte(" ")))
		t.end()
		s.publish(p, "subject")
	}
}

func (s *scanner) OpenPart(p *filter.Part) {
	if s.missing == [kinds]int{} || !isRead(p) {
		return
	}
	t := &text{search: &s.search}
	r, write := &reader{part: p, end: t.end}, t.write
	if office := isOfficeXML(p); office || p.HTML {
		m := newMarkup(t, office)
		write, r.end = m.write, m.end
	}
	charset, others := "", []string(nil)
	if p.MIME != nil {
		charset, others = p.MIME.Charset, p.MIME.Charsets
	}
	r.decoder.Reset(charset, p.HTML, write)
	r.decoder.Others, r.decoder.Next = others, r.end
	s.open = append(s.open, r)
}

func (s *scanner) find(p *filter.Part) int {
	return slices.IndexFunc(s.open, func(r *reader) bool { return r.part == p })
}

func (s *scanner) PartData(p *filter.Part, b []byte) {
	if i := s.find(p); i >= 0 && s.missing != [kinds]int{} {
		s.open[i].decoder.Write(b)
	}
}

func (s *scanner) ClosePart(p *filter.Part) {
	i := s.find(p)
	if i < 0 {
		return
	}
	s.open[i].decoder.Close() // filter.Content reports the defects
	s.open[i].end()
	s.open = slices.Delete(s.open, i, i+1)
	s.publish(p, "")
}

// publish publishes the findings that a part has completed. They do not name the file, as replies would
// quote that name, and it may be the word.
func (s *scanner) publish(p *filter.Part, detail string) {
	for k, reached := range s.reached {
		if reached {
			f := Rules[k].Finding(nil)
			f.Place, f.Detail = p.Path, detail
			s.ch.Publish(f)
		}
	}
	s.reached = [kinds]bool{}
}

func hasType(p *filter.Part, types ...unpack.Type) bool {
	return p != nil && slices.ContainsFunc(p.Types, func(t unpack.Type) bool { return slices.Contains(types, t) })
}

// isRead reports whether a part that opens is text. Languages that describe pages are left out: they
// are full of numbers, and their text is not in reading order.
func isRead(p *filter.Part) bool {
	if p.Kind != mime.Leaf || bytes.HasPrefix(p.Head, []byte("%PDF-")) || bytes.HasPrefix(p.Head, []byte("%!PS")) {
		return false
	}
	return p.Text || isUTF16(p.Head) || !slices.ContainsFunc(p.Head, func(c byte) bool { return c < '\t' })
}

// isUTF16 reports whether head has a byte order mark, or begins with 16 ASCII characters in UTF-16LE, as
// files from Windows do.
func isUTF16(head []byte) bool {
	if bytes.HasPrefix(head, []byte("\xff\xfe")) || bytes.HasPrefix(head, []byte("\xfe\xff")) {
		return true
	}
	n := 0
	for n+1 < len(head) && n < 32 && head[n] >= '\t' && head[n+1] == 0 {
		n += 2
	}
	return n == 32
}

// isOfficeXML reports whether a part is XML of an office program. Other XML is read as it stands,
// since it has data in its attributes too.
func isOfficeXML(p *filter.Part) bool {
	if hasType(p, unpack.TypeWord) {
		return true
	}
	if p.HTML || !hasType(p, unpack.TypeXML, unpack.TypePart) && !slices.ContainsFunc(p.Names, func(name string) bool { return strings.HasSuffix(name, ".xml") }) {
		return false
	}
	return hasType(p.Parent, unpack.TypeDocx, unpack.TypeXlsx, unpack.TypePptx, unpack.TypeOOXML, unpack.TypeODF) ||
		bytes.Contains(p.Head, []byte("://schemas.openxmlformats.org/")) || bytes.Contains(p.Head, []byte(":opendocument:xmlns:"))
}
