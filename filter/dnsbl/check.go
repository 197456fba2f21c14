package dnsbl

import (
	"context"
	"slices"
	"sync"

	"sluice/filter"
	"sluice/filter/internal/stage"
	"sluice/internal/deadline"
)

// CheckSession queries lists about the sender's address and host name, and at HELO about the HELO
// name.
func (m *Module) CheckSession(ctx context.Context, s *filter.Session, ch *filter.Channel) {
	if m.exempts(s) || s.Helo != "" && !m.asks(Helo) {
		return
	}
	if s.Helo == "" {
		staged{m}.CheckClient(ctx, s, ch, func(bool) {})
		return
	}
	ctx, cancel := m.limited(ctx)
	defer cancel()
	asked := m.ask(ctx, m.lists, []subject{{Helo, s.Helo}})
	m.judge(ctx, ch, asked, func() []subject { return m.client(ctx, s) })
}

// CheckClient queries lists about the sender's address and host name. It does not wait for the name to call answered.
func (m staged) CheckClient(ctx context.Context, s *filter.Session, ch *filter.Channel, answered func(listed bool)) {
	ctx, cancel := m.limited(ctx)
	defer cancel()
	var named []question // sent while the others wait for their answers
	var naming sync.WaitGroup
	if m.asks(PTR) {
		naming.Go(func() {
			defer m.contain()
			named = m.ask(ctx, m.lists, m.hostName(ctx, s))
		})
	}
	asked := m.ask(ctx, m.lists, address(s))
	answered(slices.ContainsFunc(asked, func(q question) bool { return q.result == isListed && q.score >= 0 }))
	naming.Wait()
	m.judge(ctx, ch, append(asked, named...), func() []subject { return nil })
}

// CheckSender queries lists about the reverse-path.
func (m *Module) CheckSender(ctx context.Context, s *filter.Session, e *filter.Envelope, ch *filter.Channel) {
	if !m.asks(From, Emails) {
		return
	}
	ctx, cancel := m.limited(ctx)
	defer cancel()
	m.judge(ctx, ch, m.ask(ctx, m.lists, pathSubjects(e)), func() []subject { return m.session(ctx, s) })
}

// A staged is a Module that tells the chain at which stages no list is queried.
type staged struct{ *Module }

func (m staged) IsPromptAt(at stage.Stage, s *filter.Session, _ *filter.Channel) bool {
	switch {
	case at == stage.Mail:
		return !m.asks(From, Emails)
	case s.Helo != "":
		return m.exempts(s) || !m.asks(Helo)
	}
	return m.exempts(s) || !m.asks(IP, PTR)
}

// MayList reports whether a list is queried about the client's address.
func (m staged) MayList(s *filter.Session) bool {
	return s.Address().IsValid() && !m.exempts(s) && m.asks(IP)
}

// limited returns a context for the queries of one stage. The caller must cancel it.
func (m *Module) limited(ctx context.Context) (context.Context, context.CancelFunc) {
	return deadline.After(ctx, m.settings.Timeout)
}

// asks reports whether any list is queried about one of the kinds.
func (m *Module) asks(kinds ...string) bool {
	return slices.ContainsFunc(m.lists, func(l *list) bool { return slices.ContainsFunc(kinds, l.asks) })
}

// session returns the subjects that are known before MAIL.
func (m *Module) session(ctx context.Context, s *filter.Session) []subject {
	if m.exempts(s) {
		return nil
	}
	return append(m.client(ctx, s), subject{Helo, s.Helo})
}

// client returns the subjects that are known before HELO.
func (m *Module) client(ctx context.Context, s *filter.Session) []subject {
	if !m.asks(PTR) {
		return address(s)
	}
	return append(address(s), m.hostName(ctx, s)...)
}

func address(s *filter.Session) []subject {
	if a := s.Address(); a.IsValid() {
		return []subject{{IP, a.String()}}
	}
	return nil
}

// hostName returns the confirmed host name of the sender's address, for which it may wait.
func (m *Module) hostName(ctx context.Context, s *filter.Session) []subject {
	name, _ := m.settings.Resolver.HostName(ctx, s.Address())
	return []subject{{PTR, name}}
}

// pathSubjects returns the subjects of the reverse-path. The null path has none.
func pathSubjects(e *filter.Envelope) []subject {
	if e.From.Domain() == "" {
		return nil
	}
	return []subject{{From, e.From.Domain()}, {Emails, canonical(e.From.Local(), e.From.Domain())}}
}
