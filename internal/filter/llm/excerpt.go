package llm

import (
	"bytes"
	"context"
	"encoding/json"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"sluice/filter"
	"sluice/filter/sites"
	"sluice/internal/filter/sender"
	"sluice/internal/filter/visible"
	"sluice/policy"
	"sluice/stream/mime"
)

// The limits of an excerpt. With them a request has some 500 tokens.
const (
	textLength    = 700 // characters
	subjectLength = 200
	nameLength    = 100 // of a person, an address, a host or a file
	mostHosts     = 5
	mostFiles     = 3
	mostFields    = 2    // of one name: mail programs show the first or the second
	fieldSize     = 4096 // octets that are read of each
)

// A Module collects what a model may read of each message. It needs sender.Module in the chain, and filter/links after it.
type Module struct {
	Model *Model // required
	// Exempt are the site's own networks. Mail that begins there is not sent.
	Exempt []netip.Prefix
	Known  *sender.Known // nil: nobody is known
	Sites  *sites.List   // has the shared providers; nil: sites.Default
	// Skips reports whether a message is never sent. It may be nil.
	Skips func(*filter.Session, *filter.Envelope) bool
}

var (
	_ filter.ContentModule = (*Module)(nil)
	_ filter.Successor     = (*Module)(nil)
	_ filter.FieldScanner  = (*Message)(nil)
	_ filter.Ready         = (*Message)(nil)
)

func (*Module) Name() string { return Name }

// Entry returns the module's entry in a chain. Its failures do not hold up mail.
func (m *Module) Entry() filter.Entry { return filter.Entry{Module: m, OnFailure: policy.Open} }

// Succeed keeps the day's counts. With the same settings it also keeps the answers and what is known of the server.
func (m *Module) Succeed(before filter.Module) {
	old, is := before.(*Module)
	switch {
	case !is:
	case old.Model.isSame(m.Model):
		m.Model = old.Model
	default:
		m.Model.budget = old.Model.budget
		old.Retire()
	}
}

func (m *Module) Retire() { m.Model.Close() }

var opened = filter.NewKeptTopic[*Message]()

// OfRun returns what was collected of a run's message, or nil. It is valid until the run is closed.
func OfRun(r *filter.Run) *Message {
	m, _ := opened.LastOfRun(r)
	return m
}

func (m *Module) Open(s *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	if m.Skips != nil && m.Skips(s, e) {
		return nil
	}
	x := messages.Get().(*Message)
	x.module, x.envelope = m, e
	// A bounce quotes our own mail. Stored messages have no envelope.
	if x.readsBody = !m.Model.settings.HeaderOnly && (!e.From.IsNull() || len(e.Recipients) == 0); x.readsBody {
		x.body = visible.Body{Plain: &x.plain, Page: &x.page, Strict: true}
		x.body.Follow(ch)
		visible.Links.Subscribe(ch, x.addLink)
	}
	visible.WantEarly(ch)
	opened.Publish(ch, x)
	return x
}

// A Message is what a model may read of one message. It belongs to the session's goroutine.
type Message struct {
	module   *Module
	envelope *filter.Envelope

	from, replyTo, subjects [][]byte
	listed, readsBody       bool
	hosts, files            []string
	body                    visible.Body
	plain, page             text
}

var messages = sync.Pool{New: func() any { return new(Message) }}

func (x *Message) Field(p *filter.Part, f mime.Field) {
	is := func(name string) bool { return len(f.Name) == len(name) && bytes.EqualFold(f.Name, []byte(name)) }
	keep := func(values *[][]byte) {
		if len(*values) < mostFields {
			*values = append(*values, bytes.Clone(f.Value[:min(len(f.Value), fieldSize)]))
		}
	}
	switch {
	case p.Parent != nil:
	case is("From"):
		keep(&x.from)
	case is("Reply-To"):
		keep(&x.replyTo)
	case is("Subject"):
		keep(&x.subjects)
	case is("List-Unsubscribe"), is("List-Post"):
		x.listed = x.listed || filter.CanLeave(f)
	}
}

// OpenPart notes the names of the message's own attachments, but not those of the pictures in its page.
func (x *Message) OpenPart(p *filter.Part) {
	if len(p.Names) == 0 || len(x.files) == mostFiles || p.MIME == nil || p.Made || !x.readsBody {
		return
	}
	if (p.MIME.Attached || !strings.HasPrefix(p.MIME.Type, "image/")) && (p.Parent == nil || visible.IsInBody(p.Parent)) {
		x.files = append(x.files, p.Names[0])
	}
}

func (x *Message) addLink(l visible.Link) {
	if len(x.hosts) == mostHosts || len(l.Host) == 0 || l.Part == nil || !x.body.Shows(l.Part) {
		return
	}
	if !slices.ContainsFunc(x.hosts, func(host string) bool { return host == string(l.Host) }) {
		x.hosts = append(x.hosts, string(l.Host))
	}
}

func (*Message) Write([]byte)                  {}
func (*Message) PartData(*filter.Part, []byte) {}
func (*Message) ClosePart(*filter.Part)        {}
func (*Message) IsReady() bool                 { return true }
func (*Message) Finish(context.Context) error  { return nil }

func (x *Message) Close() {
	x.plain.reset()
	x.page.reset()
	*x = Message{plain: x.plain, page: x.page}
	messages.Put(x)
}

// An excerpt is all that leaves the host of a message. The instruction explains these names.
type excerpt struct {
	From          string   `json:"from"`
	Authenticated bool     `json:"from_authenticated"`
	ReplyTo       string   `json:"reply_to,omitempty"`
	Unsubscribe   bool     `json:"list_unsubscribe"`
	Subject       string   `json:"subject"`
	Hosts         []string `json:"link_hosts,omitempty"`
	Files         []string `json:"attachments,omitempty"`
	Text          string   `json:"text,omitempty"`
}

// Excerpt returns the message as a model gets it, in JSON, or "" if it has neither subject nor text.
// authenticated reports whether From is. recipients are those of a message without an envelope.
func (x *Message) Excerpt(authenticated bool, recipients ...string) string {
	var m mask
	for _, address := range recipients {
		m.add(address)
	}
	for _, r := range x.envelope.Recipients {
		if !r.To.IsPostmaster() {
			m.add(r.To.Local() + "@" + r.To.Domain())
		}
	}
	e := excerpt{From: m.describePeople(x.from), Authenticated: authenticated, Unsubscribe: x.listed}
	if e.ReplyTo = m.describePeople(x.replyTo); e.ReplyTo == e.From {
		e.ReplyTo = ""
	}
	var subject []byte
	for _, value := range x.subjects {
		subject = append(mime.AppendWords(subject, value), ' ')
	}
	e.Subject = m.hide(clean(subject), subjectLength)
	shown := string(x.page.collected)
	if x.body.ShowsPlain(shown != "") {
		shown = string(x.plain.collected) + " " + shown
	}
	if e.Text = m.hide(shown, textLength); e.Subject+e.Text == "" {
		return ""
	}
	for _, host := range x.hosts {
		e.Hosts = append(e.Hosts, defuse(keepEnd(host, nameLength)))
	}
	for _, name := range x.files {
		e.Files = append(e.Files, m.hideInName(name))
	}
	var out strings.Builder
	w := json.NewEncoder(&out)
	w.SetEscapeHTML(false) // "&" costs one token, and its escape five
	_ = w.Encode(e)        // a Builder does not fail
	return strings.TrimSpace(out.String())
}

// hideInName masks a file's name. Its extension stays, although the rest may look like a token.
func (m mask) hideInName(name string) string {
	if name = clean([]byte(name)); !strings.Contains(name, "@") {
		name = strings.ReplaceAll(name, "_", " ")
	}
	at := strings.LastIndexByte(name, '.')
	if at < 0 || strings.Contains(name[at:], " ") {
		return m.hide(name, nameLength)
	}
	return m.hide(name[:at], nameLength) + m.hide(name[at:], longestWord)
}

// describePeople returns the first names and addresses in the values of From or Reply-To.
func (m mask) describePeople(values [][]byte) string {
	var people []string
	for _, field := range sender.ReadFrom(values).Fields {
		if len(field.Boxes) == 0 {
			people = append(people, m.hide(clean(mime.AppendWords(nil, field.Value)), nameLength))
		}
		for _, box := range field.Boxes[:min(len(field.Boxes), mostFields)] {
			name := m.hide(strings.Trim(clean(mime.AppendWords(nil, box.Name)), `"`), nameLength)
			people = append(people, strings.TrimSpace(name+" ‹"+m.hideInAddress(clean(box.Local), clean(box.Domain))+"›"))
		}
	}
	return strings.Join(people, ", ")
}

// hideInAddress masks a sender's address. Whoever has a long local part can often answer in the recipient's name.
func (m mask) hideInAddress(local, domain string) string {
	address := m.hideRecipients(defuse(local + "@" + domain))
	if at := strings.LastIndexByte(address, '@'); at > longestWord {
		address = strings.ToValidUTF8(address[:longestWord/2], "") + markToken + address[at:]
	}
	return keepEnd(address, nameLength)
}
