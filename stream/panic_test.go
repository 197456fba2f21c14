package stream

import (
	"context"
	"net"
	"sync"
	"testing"
	"time"

	"sluice/filter"
	"sluice/filter/literal"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/test/smtptest"
)

// A brittle destination accepts everything, but panics when it is opened for the n-th time.
type brittle struct {
	mu             sync.Mutex // orders the sessions for the race detector; only the network does otherwise
	opened, panics int
	to             []wire.Rcpt
	copies         map[string]int // by local part
}

func (b *brittle) replies(n int) []wire.Reply {
	all := make([]wire.Reply, n)
	for i := range all {
		all[i] = wire.Reply{Code: 250, Enhanced: "2.0.0", Text: "ok"}
	}
	return all
}

func (b *brittle) Open(_ context.Context, to []wire.Rcpt) ([]wire.Reply, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.opened++; b.opened == b.panics {
		panic(smtptest.CanaryWord)
	}
	b.to = to
	return b.replies(len(to)), nil
}

func (b *brittle) Add(_ context.Context, to []wire.Rcpt) ([]wire.Reply, error) {
	return b.replies(len(to)), nil
}

func (b *brittle) Commit(context.Context, net.Buffers, time.Time) ([]wire.Reply, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, to := range b.to {
		b.copies[to.To.Local()]++
	}
	return b.replies(len(b.to)), nil
}

func (*brittle) Chunks() bool                                    { return true }
func (*brittle) Begin(context.Context, bool) error               { return nil }
func (*brittle) Write(context.Context, net.Buffers) error        { return nil }
func (*brittle) Late(context.Context, int) ([]wire.Reply, error) { return nil, nil }
func (*brittle) Close()                                          {}
func (*brittle) Address() string                                 { return "" }

// TestI7PanicBetweenGroups checks that a panic between two deliveries of one message does not lead
// to a second copy of the first.
func TestI7PanicBetweenGroups(t *testing.T) {
	smtptest.CheckLeaks(t)
	chain, err := filter.New(filter.Entry{Module: literal.Module{}})
	if err != nil {
		t.Fatal(err)
	}
	deliver, tag := policy.Deliver, policy.Tag
	rules := func(a *policy.Action) policy.Level {
		return policy.Level{Rules: map[string]policy.RuleSetting{literal.RuleGTUBE: {Action: a}}}
	}
	snapshot, err := policy.New(policy.Settings{
		Routes:    []policy.Route{{Domains: []string{"y.test"}, TLS: policy.TLSNone, Servers: []policy.Server{{Address: "127.0.0.1:1"}}}},
		Mailboxes: map[string]policy.Level{"a@y.test": rules(&deliver), "b@y.test": rules(&tag)},
	})
	if err != nil {
		t.Fatal(err)
	}
	// It is opened at RCPT, for the first group, and for the second.
	dest := &brittle{panics: 3, copies: map[string]int{}}
	setup := Setup{Hostname: "mx.test", Policy: snapshot, Chain: chain, Local: inProcess(func() Destination { return dest })}.WithDefaults()
	s := &Server{Setup: func() *Setup { return setup }, Notes: &smtptest.Notes{}}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	served := make(chan error, 1)
	go func() { served <- s.Serve(&Listener{Listener: l}) }()
	for _, want := range []string{"451 4.3.0 *", "250 *"} {
		c := smtptest.Dial(t, l.Addr().String())
		c.Hello()
		c.Send("MAIL FROM:<a@x.test>", "RCPT TO:<a@y.test>", "RCPT TO:<b@y.test>")
		c.Want("250 *", "250 *", "250 *")
		c.Send("DATA")
		c.Want("354 *")
		c.Write("Message-ID: <1@x.test>\r\n\r\n" + literal.GTUBE() + "\r\n.\r\n")
		c.Want(want)
		c.Close()
	}
	if err := s.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
	<-served
	if dest.copies["a"] != 1 || dest.copies["b"] != 1 {
		t.Errorf("copies: %v", dest.copies)
	}
}
