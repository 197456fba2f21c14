package dnsbl

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"sync"

	"sluice/filter"
	"sluice/filter/sender"
	"sluice/policy"
	"sluice/policy/tally"
	"sluice/stream/mime"
)

// mostNames is the largest number of names of one kind that are looked up for a message: 100.
// Newsletters have ten, and each costs a query to every list.
const mostNames = 100

// Open returns the scanner for one message, or nil if no list is queried about content.
func (m *Module) Open(s *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	if !m.asks(From, DKIM, Links, Emails, URLs) && !m.exempts(s) {
		return nil
	}
	sc := &scanner{module: m, session: s, envelope: e, channel: ch, texts: map[*filter.Part]*text{}, signed: make(chan struct{})}
	if m.exempts(s) {
		sc.relay = new(relay)
	}
	if sc.isIncoming() {
		sc.own = findOwnSite(m.settings.Sites, e.Recipients)
	}
	filter.Links.Subscribe(ch, sc.link)
	filter.Identities.Subscribe(ch, sc.identity)
	filter.SignaturesVerified.Subscribe(ch, func(struct{}) { close(sc.signed) })
	return sc
}

var (
	_ filter.FieldScanner = (*scanner)(nil)
	_ filter.Previewer    = (*scanner)(nil)
	_ filter.TextScanner  = (*scanner)(nil)
)

// A scanner collects the subjects of one message.
type scanner struct {
	module   *Module
	session  *filter.Session
	envelope *filter.Envelope
	channel  *filter.Channel
	about    []subject
	hosts    []string               // of links, each once; Finish chooses among them
	own      string                 // the site whose links are not looked up; empty: none
	relay    *relay                 // nil: the client is not exempt
	texts    map[*filter.Part]*text // of open parts

	mu      sync.Mutex    // guards signers: auth may still publish some while Finish runs
	signers []subject     // domains
	signed  chan struct{} // closed when there are no more
}

func (s *scanner) Write([]byte)                  {}
func (s *scanner) Close()                        {}
func (s *scanner) OpenPart(*filter.Part)         {}
func (s *scanner) PartData(*filter.Part, []byte) {}

// add adds a subject once, if there is room and a list for it.
func (s *scanner) add(kind, text string) {
	one, n := subject{kind, text}, 0
	for _, known := range s.about {
		if known == one {
			return
		}
		if known.kind == kind {
			n++
		}
	}
	if n < mostNames && s.module.asks(kind) {
		s.about = append(s.about, one)
	}
}

func (s *scanner) isIncoming() bool { return s.session.Provenance.Direction == policy.Incoming }

func (s *scanner) link(l filter.Link) {
	if s.own != "" && strings.HasSuffix(l.Host, s.own) && sender.NameOf(l.Host, s.module.settings.Sites) == s.own {
		return
	}
	if s.module.asks(Links) && !slices.Contains(s.hosts, l.Host) {
		s.hosts = append(s.hosts, l.Host)
	}
	_, page, _ := strings.Cut(l.URL, "://")
	page, _, _ = strings.Cut(page, "?")
	s.add(URLs, strings.TrimSuffix(page, "/"))
}

// Field adds the addresses in From and Reply-To.
func (s *scanner) Field(p *filter.Part, f mime.Field) {
	if s.relay != nil && p.Parent == nil {
		s.relay.note(f)
	}
	isFrom := bytes.EqualFold(f.Name, []byte("From"))
	if p.Parent != nil || !isFrom && !bytes.EqualFold(f.Name, []byte("Reply-To")) {
		return
	}
	list := bytes.ReplaceAll(f.Value, []byte("\r\n"), nil)
	for range mostNames {
		if len(list) == 0 {
			return
		}
		var m mime.Mailbox
		m, list = mime.NextMailbox(list)
		if len(m.Domain) == 0 {
			continue
		}
		if isFrom {
			s.add(From, strings.ToLower(string(m.Domain)))
		}
		s.add(Emails, canonical(string(m.Local), string(m.Domain)))
	}
}

// identity adds the domain of a valid signature.
func (s *scanner) identity(i filter.Identity) {
	if i.Method == "dkim" && i.Result == "pass" {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.signers = append(s.signers, subject{DKIM, i.Domain})
	}
}

// Finish sends the queries and publishes the answers.
func (s *scanner) Finish(ctx context.Context) error {
	m := s.module
	var bySigner []question // sent while the others wait for their answers
	var signing sync.WaitGroup
	if m.asks(DKIM) {
		signing.Go(func() {
			defer m.contain()
			bySigner = s.askSigners(ctx)
		})
	}
	s.Preview(ctx)
	for _, host := range chooseHosts(s.hosts) {
		s.about = append(s.about, subject{Links, host})
	}
	limited, cancel := m.limited(ctx)
	defer cancel()
	asked := m.ask(limited, m.lists, s.about)
	signing.Wait()
	asked = append(asked, bySigner...)
	found := m.score(ctx, asked, func() []subject {
		if s.relay != nil {
			return slices.Concat(s.relay.about, pathSubjects(s.envelope))
		}
		return slices.Concat(m.session(ctx, s.session), pathSubjects(s.envelope))
	})
	for _, f := range found {
		if f.Note.Kind == tally.ListedLink && s.countsLinksInFull(limited, asked) {
			f.Note.Kind = 0
		}
		s.channel.Publish(f)
	}
	return nil
}

// countsLinksInFull reports whether the message is from a listed domain, or is outgoing: that gets no tag, so below
// rejection it would just leave.
func (s *scanner) countsLinksInFull(ctx context.Context, asked []question) bool {
	m := s.module
	return !s.isIncoming() || slices.ContainsFunc(asked, question.listsSender) ||
		slices.ContainsFunc(m.ask(ctx, m.lists, pathSubjects(s.envelope)), question.listsSender)
}

// askSigners waits until all signatures are verified, and returns the answers about their domains.
func (s *scanner) askSigners(ctx context.Context) []question {
	m := s.module
	waiting, stop := m.limited(ctx)
	defer stop()
	select {
	case <-s.signed:
	case <-waiting.Done():
	}
	s.mu.Lock()
	about := slices.Clone(s.signers)
	s.mu.Unlock()
	limited, cancel := m.limited(ctx)
	defer cancel()
	return m.ask(limited, m.lists, about)
}
