package plugin

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"sync"
	"unicode/utf8"

	"sluice/filter"
	"sluice/filter/sender"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream/mime"
)

// events has what modules publish for each other.
var events = filter.NewTopic[event]()

// inquiries lets a subscriber find the scanners of its publishers. A module that has failed can publish
// nothing, so the end of its work cannot be an event.
var inquiries = filter.NewTopic[*scanner]()

const (
	// headRoom is what a frame counts towards max_size besides its content: 20 octets, for kind and length.
	headRoom = 20
	// partRoom is what a part counts besides its path and names: 200 octets, for keys, types and hash.
	partRoom = 200
	// copied is the largest content that is copied to its neighbours to save a system call: 4 KiB.
	copied = 4 << 10
)

var errEvents = fmt.Errorf("%w: the events of other modules exceed max_size", errMemory)

// A scanner collects the events of one message for one module.
type scanner struct {
	module   *module
	session  *filter.Session
	envelope *filter.Envelope
	channel  *filter.Channel

	awaited  []<-chan struct{} // closed when a publisher of identities or events has ended
	finished chan struct{}     // closed when this module has published all, or has failed
	finish   func()            // closes finished

	// Only the session's goroutine changes these, and only before Finish.
	small []byte // frames of fields and links
	texts []text
	parts []*part
	open  []*part // the parts that have not been closed
	size  int     // counted towards max_size
	cut   bool    // max_size was reached

	mu     sync.Mutex // guards what follows: other modules publish from their own goroutines
	late   []byte     // frames of identities and events
	held   int64      // our share of Host.held
	err    error      // events were lost, by no fault of the message
	sealed bool       // late has been taken
}

type text struct {
	part    *filter.Part
	reading int
	content []byte
}

type part struct {
	*filter.Part
	data []byte
}

var _ filter.FieldScanner = (*scanner)(nil)

func newScanner(m *module, session *filter.Session, e *filter.Envelope, ch *filter.Channel) *scanner {
	s := &scanner{module: m, session: session, envelope: e, channel: ch, finished: make(chan struct{})}
	s.finish = sync.OnceFunc(func() { close(s.finished) })
	if m.texts {
		filter.Shown.Subscribe(ch, s.addText)
	}
	if m.links {
		filter.Links.Subscribe(ch, s.addLink)
	}
	if m.identities {
		known := make(chan struct{})
		s.awaited = append(s.awaited, known)
		filter.Identities.Subscribe(ch, s.addIdentity)
		once := sync.OnceFunc(func() { close(known) })
		sender.Found.Subscribe(ch, func(sender.Sender) { once() }) // it follows DKIM and DMARC
	}
	if len(m.publishers) > 0 {
		events.Subscribe(ch, s.addEvent)
		inquiries.Publish(ch, s)
	}
	inquiries.Subscribe(ch, func(later *scanner) {
		if slices.Contains(later.module.publishers, m.name) {
			later.awaited = append(later.awaited, s.finished)
		}
	})
	return s
}

// reserve takes n octets of the memory that all messages share. The caller must hold mu.
func (s *scanner) reserve(n int) bool {
	if s.err != nil {
		return false
	}
	s.held += int64(n)
	if s.module.host.held.Add(int64(n)) > s.module.memory {
		s.err = errMemory
	}
	return s.err == nil
}

// fit returns how many of n octets of content may be collected, after room octets that cannot be cut. It
// returns -1 if nothing fits.
func (s *scanner) fit(room, n int) int {
	left := s.module.maxSize - s.size - room
	s.cut = s.cut || n > left
	if left < 0 {
		return -1
	}
	n = min(n, left)
	s.size += room + n
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.reserve(room + n) {
		return -1
	}
	return n
}

// addWhole adds a frame that is of no use if it is cut.
func (s *scanner) addWhole(kind string, content []byte) {
	if s.fit(headRoom+len(content), 0) >= 0 {
		s.small = appendFrame(s.small, kind, content)
	}
}

func (s *scanner) Field(p *filter.Part, f mime.Field) {
	if s.module.fields && p.Parent == nil {
		line := append(bytes.ToLower(f.Name), ": "...)
		line = append(line, bytes.Trim(mime.AppendWords(nil, f.Value), " \t")...)
		s.addWhole("field", validUTF8(line))
	}
}

func (s *scanner) addLink(l filter.Link) {
	s.addWhole("link", encode(struct {
		URL    string `json:"url"`
		Host   string `json:"host"`
		Domain string `json:"domain"`
	}{l.URL, l.Host, l.Domain}))
}

func (s *scanner) addText(t filter.ShownText) {
	last := len(s.texts) - 1
	if last < 0 || s.texts[last].part != t.Part || s.texts[last].reading != t.Part.Reading {
		if s.fit(headRoom, 0) < 0 {
			return
		}
		s.texts, last = append(s.texts, text{part: t.Part, reading: t.Part.Reading}), last+1
	}
	if n := s.fit(0, len(t.Text)); n > 0 {
		s.texts[last].content = appendDoubling(s.texts[last].content, t.Text[:n])
	}
}

// appendDoubling is append for content that comes in many pieces, which append would copy five times.
func appendDoubling(dst, b []byte) []byte {
	if len(dst)+len(b) > cap(dst) {
		dst = append(make([]byte, 0, 2*len(dst)+len(b)), dst...)
	}
	return append(dst, b...)
}

func (s *scanner) OpenPart(p *filter.Part) {
	if !s.module.parts {
		return
	}
	room := 2*headRoom + partRoom + len(p.Path)
	for _, name := range slices.Concat(p.Names, p.Declared) {
		room += len(name)
	}
	if s.fit(room, 0) >= 0 {
		p.WantHash()
		one := &part{Part: p}
		s.parts, s.open = append(s.parts, one), append(s.open, one)
	}
}

func (s *scanner) PartData(p *filter.Part, b []byte) {
	if !s.module.data {
		return
	}
	for _, one := range slices.Backward(s.open) {
		if one.Part == p {
			one.data = appendDoubling(one.data, b[:max(s.fit(0, len(b)), 0)])
			return
		}
	}
}

func (s *scanner) ClosePart(p *filter.Part) {
	s.open = slices.DeleteFunc(s.open, func(one *part) bool { return one.Part == p })
}

func (*scanner) Write([]byte) {}

func (s *scanner) addIdentity(i filter.Identity) {
	s.addLate("identity", struct {
		Method        string `json:"method"`
		Result        string `json:"result"`
		Domain        string `json:"domain"`
		Authenticates bool   `json:"authenticates"`
	}{i.Method, i.Result, i.Domain, i.Authenticates})
}

func (s *scanner) addEvent(e event) {
	if s.module.pool.hello.wants(e.Topic) {
		s.addLate("event", e)
	}
}

// addLate adds a frame that does not come from the message. Too many of them are a failure, not NAME.size:
// a module that floods must not get mail refused.
func (s *scanner) addLate(kind string, v any) {
	content := encode(v)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.sealed:
	case len(s.late)+len(content) > s.module.maxSize:
		s.err = errEvents
	case s.reserve(headRoom + len(content)):
		s.late = appendFrame(s.late, kind, content)
	}
}

// Finish sends the events to a worker, and publishes its answer if that is complete.
func (s *scanner) Finish(ctx context.Context) error {
	defer s.finish()
	defer context.AfterFunc(ctx, s.finish)() // subscribers need not wait for an overdue worker
	for _, publisher := range s.awaited {
		select {
		case <-publisher:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	s.mu.Lock()
	late, err := s.late, s.err
	s.sealed = true
	s.mu.Unlock()
	m := s.module
	if err != nil {
		m.pool.noteFault(err)
		return err
	}
	a, err := m.pool.ask(ctx, s.tenant(), s.frames(late), m.deadline)
	if err := cmp.Or(err, ctx.Err()); err != nil {
		return err
	}
	if s.cut {
		rule := m.sizeRule()
		s.channel.Publish(rule.Finding(nil))
	}
	for _, i := range a.rules {
		s.channel.Publish(m.pool.hello.rules[i].Finding(nil))
	}
	for _, e := range a.events {
		events.Publish(s.channel, e)
	}
	return nil
}

// tenant returns whose mail this is. A transaction has only one tenant.
func (s *scanner) tenant() string {
	if from := s.session.Provenance; from.Direction == policy.Outgoing || len(s.envelope.Recipients) == 0 {
		return from.Tenant
	}
	to := s.envelope.Recipients[0]
	if to.Scope != nil && to.Scope.Tenant != "" {
		return to.Scope.Tenant
	}
	return to.RouteTenant
}

// frames returns all frames of the message, in pieces.
func (s *scanner) frames(late []byte) (pieces [][]byte) {
	b := append(appendFrame(nil, "envelope", s.encodeEnvelope()), s.small...)
	add := func(kind string, content []byte) {
		b = appendHead(b, kind, len(content))
		if len(content) <= copied {
			b = append(b, content...)
		} else {
			pieces, b = append(pieces, b, content), nil
		}
	}
	for _, t := range s.texts {
		add("text", validUTF8(t.content))
	}
	for _, p := range s.parts {
		add("part", encodePart(p.Part))
		if len(p.data) > 0 {
			add("data", p.data)
		}
	}
	return append(pieces, appendHead(append(b, late...), "end", 0))
}

func (s *scanner) encodeEnvelope() []byte {
	to, ip := []string{}, ""
	for _, r := range s.envelope.Recipients {
		to = append(to, address(r.To))
	}
	if a := s.session.Address(); a.IsValid() {
		ip = a.String()
	}
	return encode(struct {
		ID     string   `json:"id"`
		Tenant string   `json:"tenant"`
		From   string   `json:"from"`
		To     []string `json:"to"`
		IP     string   `json:"ip"`
		PTR    string   `json:"ptr"`
		Helo   string   `json:"helo"`
		TLS    string   `json:"tls"`
	}{s.envelope.ID, s.tenant(), address(s.envelope.From), to, ip, s.session.PTR, s.session.Helo, s.session.TLS})
}

func address(p wire.Path) string {
	if p.Domain() == "" {
		return p.Local() // the null path, or postmaster
	}
	return p.Local() + "@" + p.Domain()
}

func encodePart(p *filter.Part) []byte {
	types := append([]string{}, p.Declared...)
	for _, t := range p.Types {
		if !slices.Contains(types, string(t)) {
			types = append(types, string(t))
		}
	}
	sum := ""
	if p.SHA256 != [len(p.SHA256)]byte{} {
		sum = hex.EncodeToString(p.SHA256[:])
	}
	return encode(struct {
		Path   string   `json:"path"`
		Names  []string `json:"names"`
		Types  []string `json:"types"`
		Size   int64    `json:"size"`
		SHA256 string   `json:"sha256"`
	}{p.Path, append([]string{}, p.Names...), types, p.Size, sum})
}

// validUTF8 returns b without octets that are not UTF-8, such as those of a character that max_size has cut.
func validUTF8(b []byte) []byte {
	if utf8.Valid(b) {
		return b
	}
	return bytes.ToValidUTF8(b, nil)
}

func (s *scanner) Close() {
	s.finish()
	s.module.host.held.Add(-s.held)
	s.module.pool.release()
}
