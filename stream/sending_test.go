package stream_test

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"sluice/filter"
	"sluice/filter/literal"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream"
	"sluice/test/smtptest"
)

// sendingTo returns a message from a@x.test to mailboxes of y.test.
func sendingTo(content io.Reader, names ...string) stream.Sending {
	m := stream.Sending{Mail: wire.Mail{From: wire.PathOf("a", "x.test"), Size: -1}, Content: content}
	for _, name := range names {
		m.To = append(m.To, wire.Rcpt{To: wire.PathOf(name, "y.test")})
	}
	return m
}

func codesOf(replies []wire.Reply) (codes []int) {
	for _, r := range replies {
		codes = append(codes, r.Code)
	}
	return codes
}

// Send passes on parameters and content, and returns what the server says about each recipient.
func TestSend(t *testing.T) {
	smtptest.CheckLeaks(t)
	up := startServer(t, func(c smtptest.Command) smtptest.Answer {
		switch {
		case strings.Contains(c.Line, "nobody@"):
			return smtptest.Answer{Reply: "550 5.1.1 no such user"}
		case c.Verb == "." && c.Recipient == 1:
			return smtptest.Answer{Reply: "552 5.2.2 full"}
		}
		return smtptest.Answer{}
	}, func(s *smtptest.Server) { s.LMTP = true })
	s := startSluice(t, up, func(c *config) { c.Route.Protocol, c.Setup.AuthresForged = policy.LMTP, stream.RejectAuthres })
	content := "Authentication-Results: mx.test; spf=pass\r\n\r\n.dot\r\n" + strings.Repeat(".123456789\r\n", 50_000)
	m := sendingTo(strings.NewReader(content), "ann", "nobody", "full")
	m.Mail.EnvID, m.To[0].Notify = "first", "NEVER"
	if replies, err := s.server.Send(t.Context(), m); err != nil || !slices.Equal(codesOf(replies), []int{250, 550, 552}) {
		t.Fatalf("got %v, %v", replies, err)
	}
	got := s.messages(1)[0]
	if string(got.Content) != content || got.BDAT || !strings.HasSuffix(got.Mail, " ENVID=first") || !strings.HasSuffix(got.Rcpt[0], " NOTIFY=NEVER") {
		t.Errorf("came with %q, %q and %d octets", got.Mail, got.Rcpt, len(got.Content))
	}
	for i, content := range []string{"Subject: bare\r\n\r\na\nb\r.\r\nno end", "\r\n" + strings.Repeat("x", 128<<10-2)} {
		m = sendingTo(strings.NewReader(content), "ann")
		m.Counted = true
		if replies, _ := s.server.Send(t.Context(), m); replies[0].Code != 250 || string(s.messages(2 + i)[1+i].Content) != content {
			t.Errorf("counted content %d: got %v, or it has changed", i, replies)
		}
	}
}

// Stored mail has had its 250. If its server no longer takes BDAT, its line ends are repaired whatever bare_newline says.
func TestSendRejectsNoLineEnd(t *testing.T) {
	smtptest.CheckLeaks(t)
	up := startServer(t, nil, func(s *smtptest.Server) { s.Extensions = nil })
	s := startSluice(t, up, func(c *config) { c.Setup.BareNewline = stream.RejectBareNewline })
	m := sendingTo(strings.NewReader("Subject: bare\r\n\r\na\n..b\rc\r\n"), "ann")
	m.Counted = true
	if replies, _ := s.server.Send(t.Context(), m); replies[0].Code != 250 {
		t.Fatalf("got %v", replies)
	}
	if got := string(s.messages(1)[0].Content); got != "Subject: bare\r\n\r\na\r\n..b c\r\n" {
		t.Errorf("came as %q", got)
	}
}

func TestI2SendWithholdsTheEndAfterAReadError(t *testing.T) {
	smtptest.CheckLeaks(t)
	s := startSluice(t, startServer(t, nil))
	n := 0
	for _, lines := range []int{0, 10, 100_000} {
		for _, counted := range []bool{false, true} {
			whole := strings.NewReader("Subject: cut\r\n\r\n" + strings.Repeat("0123456789\r\n", lines))
			m := sendingTo(io.MultiReader(whole, iotest.ErrReader(io.ErrUnexpectedEOF)), "ann")
			m.Counted = counted
			if replies, err := s.server.Send(t.Context(), m); !errors.Is(err, io.ErrUnexpectedEOF) || replies[0].Class() != 4 {
				t.Errorf("%d lines, counted %t: got %v, %v", lines, counted, replies, err)
			}
			n++
		}
	}
	s.records(n)
	s.messages(0)
}

// Only the chosen modules and findings count, and nothing is held or discarded.
func TestSendWithModules(t *testing.T) {
	smtptest.CheckLeaks(t)
	chain, err := filter.New(filter.Entry{Module: literal.Module{}})
	if err != nil {
		t.Fatal(err)
	}
	for action, code := range map[policy.Action]int{policy.Deliver: 250, policy.Tag: 250, policy.Quarantine: 550, policy.Discard: 550, policy.Defer: 451} {
		s := startSluice(t, startServer(t, nil), func(c *config) {
			c.more = func(all *policy.Settings) {
				hold(all, &deciders{personal: map[string]policy.Personal{"ann": {Listing: policy.Blocked}}})
				all.SubjectMark, all.Rules[literal.RuleGTUBE] = new("[spam]"), policy.RuleSetting{Action: &action, Score: new(99.0)}
			}
		})
		m := sendingTo(strings.NewReader(doubtful("1")), "ann")
		m.Chain = chain
		if replies, _ := s.server.Send(t.Context(), m); replies[0].Code != code {
			t.Errorf("%s: got %v", action, replies)
		}
		m.Content, m.Heeds = strings.NewReader(doubtful("1")), func(policy.Finding) bool { return false }
		if replies, _ := s.server.Send(t.Context(), m); replies[0].Code != 250 {
			t.Errorf("%s, not heeded: got %v", action, replies)
		}
		for _, got := range s.up.Messages() {
			if string(got.Content) != doubtful("1") {
				t.Errorf("%s: came as %q", action, got.Content)
			}
		}
	}
}

// A standIn confirms every message with its reply, and reports what it was given.
type standIn struct {
	stream.Destination // nil, or a server that is not used
	parcel             *stream.Parcel
	reply              wire.Reply
	to                 []wire.Rcpt
	got                chan<- string
}

func (d *standIn) Open(ctx context.Context, to []wire.Rcpt) ([]wire.Reply, error) {
	d.to = nil
	return d.Add(ctx, to)
}

func (d *standIn) Add(_ context.Context, to []wire.Rcpt) ([]wire.Reply, error) {
	d.to = append(d.to, to...)
	return slices.Repeat([]wire.Reply{wire.ReplyOK}, len(to)), nil
}

func (d *standIn) Commit(_ context.Context, octets net.Buffers, _ time.Time) ([]wire.Reply, error) {
	_, subject, _ := d.parcel.Label()
	a := d.parcel.Addressee(d.to[0].To)
	d.got <- d.parcel.Route.Name + " " + a.Given.Local() + " " + a.Disposition.Rule + " " + subject + "\n" + string(slices.Concat(octets...))
	return slices.Repeat([]wire.Reply{d.reply}, len(d.to)), nil
}

func (*standIn) Begin(context.Context, bool) error { return nil }
func (*standIn) Close()                            {}
func (*standIn) Address() string                   { return "vault" }

func TestDestinationsByRouteAndWrap(t *testing.T) {
	smtptest.CheckLeaks(t)
	got := make(chan string, 1)
	s := startHolding(t, startServer(t, nil), &deciders{}, func(c *config) {
		c.more = func(all *policy.Settings) {
			hold(all, &deciders{})
			all.Vault, all.Quarantine, all.Aliases = true, policy.InVault, map[string]string{"office@y.test": "ann@y.test"}
		}
		c.Setup.Destinations = map[string]func(*stream.Parcel) stream.Destination{
			policy.InVault: func(p *stream.Parcel) stream.Destination {
				return &standIn{parcel: p, reply: wire.ReplyAccepted, got: got}
			},
		}
		c.Setup.Wrap = func(p *stream.Parcel, server stream.Destination) stream.Destination {
			return &standIn{Destination: server, parcel: p, reply: wire.ReplySpooled, got: got}
		}
	})
	wantReply(t, s.offer(doubtful("1"), "office@y.test", "hidden@y.test"), "250 2.0.0 Accepted")
	if m := <-got; !strings.HasPrefix(m, "vault office literal.gtube Offer") || strings.Contains(m, "hidden@") {
		t.Errorf("the vault got %q", m)
	}
	s.records(1)
	wantReply(t, s.offer("Subject: plain\r\n\r\n", "ann@y.test"), "250 2.0.0 Spooled")
	if m := <-got; !strings.HasPrefix(m, "y.test ann  plain\nReceived: ") {
		t.Errorf("the wrapper got %q", m)
	}
	if all := s.records(2); all[0].Verdict != stream.Quarantined || all[0].Subject != "" || all[1].Verdict != stream.Spooled {
		t.Errorf("logged as %s, with subject %q, and %s", all[0].Verdict, all[0].Subject, all[1].Verdict)
	}
	s.messages(0)
}

// Mail in the vault has had its 250, so it reaches a recipient that strangers may not name.
func TestSendToFoldedLetter(t *testing.T) {
	s := startSluice(t, startServer(t, nil))
	m := sendingTo(strings.NewReader("Subject: x\r\n\r\n"), "\u017fam")
	m.Mail.SMTPUTF8 = true
	if replies, err := s.server.Send(t.Context(), m); err != nil || !slices.Equal(codesOf(replies), []int{250}) {
		t.Errorf("got %v, %v", replies, err)
	}
}
