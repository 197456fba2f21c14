package stream

import (
	"bytes"
	"context"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/filter"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/test/smtptest"
)

// An inbox is a Destination in this process that keeps committed messages.
type inbox struct {
	to       []wire.Rcpt
	octets   bytes.Buffer
	messages *[]string
	full     string // who is over quota
}

func (m *inbox) Open(ctx context.Context, to []wire.Rcpt) ([]wire.Reply, error) {
	m.to = nil
	return m.Add(ctx, to)
}

func (m *inbox) Add(_ context.Context, to []wire.Rcpt) ([]wire.Reply, error) {
	m.to = append(m.to, to...)
	return slices.Repeat([]wire.Reply{{Code: 250, Enhanced: "2.1.5", Text: "here"}}, len(to)), nil
}

func (m *inbox) Chunks() bool                      { return true }
func (m *inbox) Begin(context.Context, bool) error { m.octets.Reset(); return nil }

func (m *inbox) Write(_ context.Context, octets net.Buffers) error {
	_, err := octets.WriteTo(&m.octets)
	return err
}

func (m *inbox) Commit(ctx context.Context, octets net.Buffers, _ time.Time) (replies []wire.Reply, err error) {
	if err := m.Write(ctx, octets); err != nil {
		return nil, err
	}
	for _, r := range m.to {
		if r.To.Local() == m.full {
			replies = append(replies, wire.Reply{Code: 552, Enhanced: "5.2.2", Text: "full"})
			continue
		}
		*m.messages = append(*m.messages, r.To.Local()+": "+m.octets.String())
		replies = append(replies, wire.Reply{Code: 250, Enhanced: "2.0.0", Text: "kept"})
	}
	return replies, nil
}

func (m *inbox) Late(context.Context, int) ([]wire.Reply, error) { return nil, nil }
func (m *inbox) Close()                                          {}
func (m *inbox) Address() string                                 { return "here" }

// inProcess returns a Local that takes the mail of all recipients.
func inProcess(open func() Destination) *Local {
	return &Local{
		Route: &policy.Route{Name: "here"},
		Takes: func(policy.Mailbox) bool { return true },
		Open:  func(*filter.Session, wire.Path, *filter.Run) Destination { return open() },
	}
}

// A session works the same with a Destination in this process.
func TestDestinationInTheProcess(t *testing.T) {
	p, err := policy.New(policy.Settings{Routes: []policy.Route{{Domains: []string{"y.test"}, Servers: []policy.Server{{Address: "127.0.0.1:1"}}}}})
	if err != nil {
		t.Fatal(err)
	}
	var kept []string
	local := inProcess(func() Destination { return &inbox{messages: &kept, full: "c"} })
	setup := Setup{Hostname: "mx.test", Policy: p, Local: local}.WithDefaults()
	records := make(chan *Record, 2)
	s := &Server{Setup: func() *Setup { return setup }, Notes: &smtptest.Notes{}, Record: func(r *Record) { records <- r }}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	served := make(chan error, 1)
	go func() { served <- s.Serve(&Listener{Listener: l}) }()
	c := smtptest.Dial(t, l.Addr().String())
	c.Hello()
	c.Envelope("a@x.test", "b@y.test", "d@y.test")
	if got := c.Data("Subject: 1\r\n\r\n"); !strings.HasPrefix(got, "250 2.0.0 kept") {
		t.Errorf("got %q", got)
	}
	c.Envelope("a@x.test", "c@y.test")
	if got := c.Data("Subject: 2\r\n\r\n"); !strings.HasPrefix(got, "552 5.2.2 full") {
		t.Errorf("got %q", got)
	}
	c.Quit()
	if err := s.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
	if err := <-served; err != nil {
		t.Error(err)
	}
	for _, want := range []Verdict{Taken, RefusedByServer} {
		if r := <-records; r.Verdict != want || r.Route != "here" || r.Upstream != "here" {
			t.Errorf("%+v, want %s", r, want)
		}
	}
	if len(kept) != 2 || !strings.HasPrefix(kept[0], "b: Received: ") || !strings.HasSuffix(kept[1], "Subject: 1\r\n\r\n") {
		t.Errorf("%q", kept)
	}
}
