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
	"sluice/filter/sender"
	"sluice/filter/sites"
	"sluice/filter/visible"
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
	// Outdated reports whether the settings in force may lack somebody's off switch. It may be nil.
	Outdated func() bool
	// ReadsRegulars is set if senders whom only time has made known are asked about.
	ReadsRegulars bool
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
	x.isNull = e.From.IsNull() && len(e.Recipients) > 0 // stored messages have no envelope
	x.body = visible.Body{Plain: &x.plain, Page: &x.page, Strict: true}
	x.body.Follow(ch) // also if only the header is sent: the text shows whether the subject is ours
	visible.Links.Subscribe(ch, x.addLink)
	visible.WantEarly(ch)
	opened.Publish(ch, x)
	return x
}

// A Message is what a model may read of one message. It belongs to the session's goroutine.
type Message struct {
	module   *Module
	envelope *filter.Envelope

	from, replyTo, subjects [][]byte
	header                  sender.Header
	listed, isNull          bool
	hasParent, hasThread    bool // by In-Reply-To, and by References
	isNotice                bool // a delivery report, a read receipt or an absence notice
	hosts, files            []string
	mayBeFile               bool // the text is that of a part with a name, and further parts may follow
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
	begins := func(word string) bool { return bytes.HasPrefix(bytes.ToLower(bytes.TrimSpace(f.Value)), []byte(word)) }
	if p.Parent != nil {
		return
	}
	switch x.header.Take(f, nil); {
	case is("In-Reply-To"):
		x.hasParent = x.hasParent || len(bytes.TrimSpace(f.Value)) > 0
	case is("References"):
		x.hasThread = true
	case is("Auto-Submitted") && begins("auto-replied"), is("Content-Type") && begins("multipart/report"):
		x.isNotice = true
	case is("Return-Path") && len(x.envelope.Recipients) == 0:
		x.isNull = x.isNull || begins("<>")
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
// The text of a part with a name is kept only if no other follows.
func (x *Message) OpenPart(p *filter.Part) {
	if p.MIME != nil && p.MIME.View == 0 && !p.Made && !visible.IsMargin(p) {
		if x.mayBeFile {
			x.plain.reset()
			x.page.reset()
			x.hosts = nil
		}
		x.mayBeFile = len(p.Names) > 0 && x.body.Shows(p) && p.Parent != nil && p.Parent.Kind == mime.Multipart
	}
	if len(p.Names) == 0 || len(x.files) == mostFiles || p.MIME == nil || p.Made {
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

func (*Message) Write([]byte)                   {}
func (*Message) PartData(*filter.Part, []byte)  {}
func (*Message) ClosePart(*filter.Part)         {}
func (*Message) IsReady() bool                  { return true }
func (x *Message) Finish(context.Context) error { x.mayBeFile = false; return nil }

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
	e.ReplyTo = m.describePeople(x.replyTo)
	if e.ReplyTo == e.From {
		e.ReplyTo = ""
	}
	var subject []byte
	for _, value := range x.subjects {
		subject = append(mime.AppendWords(subject, value), ' ')
	}
	e.Subject = m.hide(clean(subject), subjectLength)
	// One sign of a bounce is enough to keep back what it may quote.
	if !x.module.Model.settings.HeaderOnly && !x.mayBeFile && !x.isNull && !x.header.IsBounce(sender.ReadFrom(x.from), true) {
		e.Text = m.hide(x.readShown(), textLength)
		for _, host := range x.hosts {
			e.Hosts = append(e.Hosts, hideNumber(defuse(keepEnd(host, nameLength))))
		}
		for _, name := range x.files {
			e.Files = append(e.Files, m.hideInName(name))
		}
	}
	if e.Subject+e.Text == "" {
		return ""
	}
	var out strings.Builder
	w := json.NewEncoder(&out)
	w.SetEscapeHTML(false) // "&" costs one token, and its escape five
	_ = w.Encode(e)        // a Builder does not fail
	return strings.TrimSpace(out.String())
}

// readShown returns the beginning of the text that a reader sees.
func (x *Message) readShown() string {
	if x.body.ShowsPlain(len(x.page.collected) > 0) {
		return string(x.plain.collected) + " " + string(x.page.collected)
	}
	return string(x.page.collected)
}

// hideInName masks a file's name. Its extension stays, although the rest may look like a token.
func (m mask) hideInName(name string) string {
	name = clean([]byte(name))
	if !strings.Contains(name, "@") {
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
	return keepEnd(hideNumber(address), nameLength)
}
