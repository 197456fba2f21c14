package stream_test

import (
	"context"
	"strings"
	"sync"
	"testing"

	"sluice/filter"
	"sluice/filter/literal"
	"sluice/policy"
	"sluice/stream"
	"sluice/test/smtptest"
)

// deciders are mailboxes, by local part, whose decisions the test can change.
type deciders struct {
	policy.NoPeople
	mu       sync.Mutex // guards the rest
	personal map[string]policy.Personal
	released map[string]string // the key of a message
}

func (p *deciders) Of(to policy.Mailbox, _ policy.Origin) policy.Personal {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.personal[to.Local]
}

func (p *deciders) ReleasedDespite(to policy.Mailbox, hold, _ string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return hold != "" && strings.HasPrefix(p.released[to.Local], hold)
}

func (p *deciders) decide(local string, decision policy.Personal) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.personal[local] = decision
}

func (p *deciders) release(local, hold string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.released[local] = hold
}

// startHolding starts a Sluice in front of the server up. It holds messages with a score of 5, and
// refuses those with 10.
func startHolding(t testing.TB, up *smtptest.Server, people *deciders, change ...func(*config)) *sluice {
	t.Helper()
	if people.released == nil {
		people.released = map[string]string{}
	}
	return startSluice(t, up, append([]func(*config){withModules(t, filter.Entry{Module: literal.Module{}}), func(c *config) {
		c.more = func(all *policy.Settings) { hold(all, people) }
	}}, change...)...)
}

// hold changes settings to those of startHolding.
func hold(all *policy.Settings, people *deciders) {
	deliver := policy.Deliver
	all.Thresholds = policy.Thresholds{Tag: new(3.0), Quarantine: new(5.0), Reject: new(10.0)}
	all.Quarantine = policy.AtSender
	all.Rules = map[string]policy.RuleSetting{literal.RuleGTUBE: {Action: &deliver, Score: new(6.0)}}
	all.People, all.ReleaseWord = people, func(string) string { return "our-word" }
}

// doubtful returns a message that startHolding holds.
func doubtful(id string) string {
	return "From: =?utf-8?q?Caf=C3=A9?= <info@x.test>\r\nSubject: Offer\u202e for\r\n\tspring\r\nMessage-ID: <" + id + "@x.test>\r\n\r\n" + literal.GTUBE() + "\r\n"
}

// offer sends a message from a@x.test. It returns the reply to the end of data, or to the last
// recipient if none is accepted.
func (s *sluice) offer(content string, to ...string) string {
	s.t.Helper()
	c := s.dial()
	defer c.Quit()
	lines := []string{"MAIL FROM:<a@x.test>"}
	for _, r := range to {
		lines = append(lines, "RCPT TO:<"+r+">")
	}
	c.Send(lines...)
	accepted, reply := false, c.Reply()
	for range to {
		reply = c.Reply()
		accepted = accepted || strings.HasPrefix(reply, "250")
	}
	if accepted {
		return c.Data(content)
	}
	return reply
}

func wantReply(t testing.TB, got, prefix string) {
	t.Helper()
	if !strings.HasPrefix(got, prefix) {
		t.Errorf("got %q, want %q", got, prefix)
	}
}

// A held message is accepted at the first attempt after its release, and at all later ones, as the
// sender may not have got the 250. Other messages of the same sender are still held.
func TestI1HeldUntilReleased(t *testing.T) {
	smtptest.CheckLeaks(t)
	people := &deciders{}
	s := startHolding(t, startServer(t, nil), people)
	for range 2 {
		wantReply(t, s.offer(doubtful("1"), "ann@y.test"), "451 4.7.1 [literal.gtube] Possible spam")
	}
	if n := len(s.up.Messages()); n != 0 {
		t.Fatalf("the server has %d messages", n)
	}
	r := s.records(2)[1]
	if r.Verdict != stream.Held || r.HeaderFrom != "Café <info@x.test>" || r.Subject != "Offer for spring" || r.Recipients[0].Score != 6 || r.Recipients[0].Weight.Action != policy.Quarantine {
		t.Errorf("%s %q %q, score %v, %+v", r.Verdict, r.HeaderFrom, r.Subject, r.Recipients[0].Score, r.Recipients[0].Weight)
	}
	if first := s.records(2)[0].Hold; first != r.Hold || len(r.Hold) != 98 {
		t.Errorf("two attempts of one message have the keys %q and %q", first, r.Hold)
	}
	people.release("ann", r.Hold)
	wantReply(t, s.offer(doubtful("1"), "ann@y.test"), "250")
	wantReply(t, s.offer(doubtful("1"), "ann@y.test"), "250")
	wantReply(t, s.offer(doubtful("2"), "ann@y.test"), "451")
	wantReply(t, s.offer(doubtful("1"), "bob@y.test"), "451")
	for _, m := range s.messages(2) {
		if content := string(m.Content); !strings.Contains(content, "\r\nX-Sluice-Released: our-word\r\n") || strings.Contains(content, "X-Spam") {
			t.Errorf("delivered as\n%s", content)
		}
	}
	if got := s.records(3)[2]; got.Verdict != stream.Delivered || !got.Recipients[0].Released || got.Hold != r.Hold {
		t.Errorf("%s, with the key %q, by which its row would not find it", got.Verdict, got.Hold)
	}
}

// "Deliver and always allow" lets the message pass by the allow list. It is a released one all the same, or it
// would lack the field for the server's filter, and count a second time. The sender's other mail is not.
func TestReleasedAndAllowed(t *testing.T) {
	people := &deciders{personal: map[string]policy.Personal{}}
	s := startHolding(t, startServer(t, nil), people)
	wantReply(t, s.offer(doubtful("1"), "ann@y.test"), "451")
	people.release("ann", s.records(1)[0].Hold)
	people.decide("ann", policy.Personal{Listing: policy.Allowed})
	for i, id := range []string{"1", "2"} {
		wantReply(t, s.offer(doubtful(id), "ann@y.test"), "250")
		recorded, marked := s.records(i + 2)[i+1].Recipients[0].Released, strings.Contains(string(s.messages(i + 1)[i].Content), "X-Sluice-Released")
		if want := id == "1"; recorded != want || marked != want {
			t.Errorf("message %s: released in the record %t, in the header %t", id, recorded, marked)
		}
	}
}

// A message above the threshold for refusals is refused, not held. A released message is accepted
// whatever its score is, unless it has a virus.
func TestI4ReleasedAndRefused(t *testing.T) {
	smtptest.CheckLeaks(t)
	people := &deciders{personal: map[string]policy.Personal{"bob": {Sensitivity: 0.5}, "carl": {Sensitivity: 2}}}
	s := startHolding(t, startServer(t, nil), people)
	wantReply(t, s.offer(doubtful("1"), "ann@y.test"), "451")
	people.release("ann", s.records(1)[0].Hold)
	people.decide("ann", policy.Personal{Sensitivity: 0.5})
	wantReply(t, s.offer(doubtful("1"), "ann@y.test"), "250")
	wantReply(t, s.offer(doubtful("1"), "bob@y.test"), "550 5.7.1 [literal.gtube]")
	wantReply(t, s.offer(doubtful("1"), "carl@y.test"), "250") // tagged
	wantReply(t, s.offer(doubtful("1")+literal.EICAR()+"\r\n", "ann@y.test"), "550 5.7.1 [literal.eicar]")
	people.decide("ann", policy.Personal{Listing: policy.Blocked})
	wantReply(t, s.offer(doubtful("1"), "ann@y.test"), "550 5.7.1 [list.block]")
	people.decide("bob", policy.Personal{Listing: policy.Allowed})
	wantReply(t, s.offer(doubtful("1"), "bob@y.test"), "250")
	s.messages(3)
}

// After a release, the sender cannot send another message in its place: one with another author,
// subject or text is held, whether or not it outgrows the window. Other header fields may change,
// as servers may sign the message anew at each attempt.
func TestReleasedIsNotAnother(t *testing.T) {
	for size, filler := range map[string]string{"small": "", "larger than the window": strings.Repeat("0123456789\r\n", 1<<16)} {
		t.Run(size, func(t *testing.T) {
			smtptest.CheckLeaks(t)
			people := &deciders{}
			s := startHolding(t, startServer(t, nil), people)
			first := "Content-Type: text/plain\r\n" + doubtful("1") + filler
			wantReply(t, s.offer(first, "ann@y.test"), "451")
			people.release("ann", s.records(1)[0].Hold)
			for what, other := range map[string]string{
				"text":    first + "another\r\n",
				"type":    strings.Replace(first, "plain", "html", 1),
				"subject": strings.Replace(first, "Offer", "Invoice", 1),
				"author":  strings.Replace(first, "info@x.test", "bank@x.test", 1),
			} {
				if got := s.offer(other, "ann@y.test"); !strings.HasPrefix(got, "451 4.7.1 [literal.gtube]") {
					t.Errorf("with another %s: %s", what, got)
				}
			}
			if n := len(s.up.Messages()); n != 0 {
				t.Errorf("the server has %d of them", n)
			}
			wantReply(t, s.offer("Received: from b.x.test\r\n"+first, "ann@y.test"), "250")
			s.messages(1)
		})
	}
}

// Recipients for whom a message is not held do not wait for the others. A recipient who releases it
// gets it at the next attempt, although it is still held for others. Nobody gets two copies.
func TestI4HeldForOthers(t *testing.T) {
	smtptest.CheckLeaks(t)
	people := &deciders{personal: map[string]policy.Personal{"bob": {Listing: policy.Allowed}}}
	s := startHolding(t, startServer(t, nil), people)
	everybody := []string{"ann@y.test", "bob@y.test", "carl@y.test"}
	wantReply(t, s.offer(doubtful("1"), everybody...), "451 4.5.3")
	first := s.records(1)[0]
	for i, want := range []stream.Verdict{stream.Held, "", stream.Held} {
		if got := first.Recipients[i]; got.Verdict != want {
			t.Errorf("%d: the verdict for the recipient is %q, want %q", i, got.Verdict, want)
		}
	}
	if first.Subject == "" {
		t.Error("who is held beside others cannot see the subject")
	}
	wantReply(t, s.offer(doubtful("1"), everybody...), "250")
	left := []string{"ann@y.test", "carl@y.test"}
	for range 3 {
		wantReply(t, s.offer(doubtful("1"), left...), "451 4.7.1")
	}
	people.release("carl", first.Hold)
	wantReply(t, s.offer(doubtful("1"), left...), "250")
	wantReply(t, s.offer(doubtful("1"), "ann@y.test"), "451 4.7.1")
	people.release("ann", first.Hold)
	wantReply(t, s.offer(doubtful("1"), "ann@y.test"), "250")
	for i, m := range s.messages(3) {
		if to := strings.Join(m.To, " "); to != []string{"bob@y.test", "carl@y.test", "ann@y.test"}[i] {
			t.Errorf("copy %d went to %s", i, to)
		}
	}
}

// A recipient who releases a message before its second attempt gets it then, together with those
// for whom it was not held.
func TestReleasedBeforeTheSecondAttempt(t *testing.T) {
	smtptest.CheckLeaks(t)
	people := &deciders{personal: map[string]policy.Personal{"bob": {Listing: policy.Allowed}}}
	s := startHolding(t, startServer(t, nil), people)
	wantReply(t, s.offer(doubtful("1"), "ann@y.test", "bob@y.test"), "451")
	people.release("ann", s.records(1)[0].Hold)
	wantReply(t, s.offer(doubtful("1"), "ann@y.test", "bob@y.test"), "250")
	for _, m := range s.messages(2) {
		if released := strings.Contains(string(m.Content), "X-Sluice-Released"); released != (m.To[0] == "ann@y.test") || len(m.To) != 1 {
			t.Errorf("a copy for %v, marked as released: %v", m.To, released)
		}
	}
}

// A release also applies to ann+shop@ and to aliases of the mailbox.
func TestReleasedForPerson(t *testing.T) {
	smtptest.CheckLeaks(t)
	people := &deciders{}
	s := startHolding(t, startServer(t, nil), people, func(c *config) {
		c.more = func(all *policy.Settings) {
			hold(all, people)
			all.Aliases = map[string]string{"office@y.test": "ann@y.test"}
		}
	})
	wantReply(t, s.offer(doubtful("1"), "ann+shop@y.test"), "451")
	people.release("ann", s.records(1)[0].Hold)
	wantReply(t, s.offer(doubtful("1"), "ann+shop@y.test"), "250")
	wantReply(t, s.offer(doubtful("1"), "office@y.test"), "250")
	s.messages(2)
}

// If the caller stops waiting for the server's reply, that is remembered for the next call of
// Deliver.
func TestI7DeliverOwnAgain(t *testing.T) {
	smtptest.CheckLeaks(t)
	arrived, answer := make(chan struct{}), make(chan struct{})
	first := true
	s := startHolding(t, startServer(t, func(c smtptest.Command) smtptest.Answer {
		if c.Verb == "." && first {
			first = false
			close(arrived)
			return smtptest.Answer{Wait: answer}
		}
		return smtptest.Answer{}
	}), &deciders{})
	ann, message := policy.Mailbox{Local: "ann", Domain: "y.test"}, []byte("Subject: x\r\nMessage-ID: <1@mx.test>\r\n\r\n")
	ctx, leave := context.WithCancel(t.Context())
	go func() {
		<-arrived
		leave()
	}()
	if r := s.server.Deliver(ctx, policy.Mailbox{}, ann, message); r.Class() != 4 {
		t.Errorf("who has left gets %+v", r)
	}
	close(answer)
	s.records(1)
	if r := s.server.Deliver(t.Context(), policy.Mailbox{}, ann, message); r.Code != 250 {
		t.Errorf("who comes again gets %+v", r)
	}
	if all := s.records(2); !all[1].Duplicate {
		t.Error("it was not known")
	}
	s.messages(1)
}

// Our own mail passes no module and no list, but is logged like any other.
func TestDeliverOwn(t *testing.T) {
	smtptest.CheckLeaks(t)
	up := startServer(t, func(c smtptest.Command) smtptest.Answer {
		if strings.Contains(c.Line, "nobody@") {
			return smtptest.Answer{Reply: "550 5.1.1 no such user"}
		}
		return smtptest.Answer{}
	})
	s := startHolding(t, up, &deciders{personal: map[string]policy.Personal{"ann": {Listing: policy.Blocked}}})
	message := "From: filter@y.test\r\nSubject: held for you\r\nMessage-ID: <1@mx.test>\r\n\r\n.dot\r\n" + literal.GTUBE() + literal.EICAR() + "\r\n"
	ann := policy.Mailbox{Local: "ann", Domain: "y.test"}
	if r := s.server.Deliver(t.Context(), policy.Mailbox{}, ann, []byte(message)); r.Code != 250 {
		t.Fatalf("got %+v", r)
	}
	if m := s.messages(1)[0]; string(m.Content) != message || m.From != "" || m.To[0] != "ann@y.test" {
		t.Errorf("from %q to %v came\n%s", m.From, m.To, m.Content)
	}
	if r := s.records(1)[0]; r.Verdict != stream.Delivered || r.Route != "y.test" || !r.From.IsNull() {
		t.Errorf("logged as %s on %q", r.Verdict, r.Route)
	}
	for _, c := range []struct {
		to     policy.Mailbox
		code   int
		reason string
	}{
		{policy.Mailbox{Local: "nobody", Domain: "y.test"}, 550, "the server's own refusal"},
		{policy.Mailbox{Local: "ann", Domain: "elsewhere.test"}, 550, "no route"},
		{policy.Mailbox{Local: "ann\r\nRCPT TO:<bob@y.test>", Domain: "y.test"}, 501, "no address"},
		{policy.Mailbox{}, 501, "no address"},
	} {
		if r := s.server.Deliver(t.Context(), policy.Mailbox{}, c.to, []byte(message)); r.Code != c.code {
			t.Errorf("%s: got %+v", c.reason, r)
		}
	}
	setup := *s.setup.Load()
	setup.Limits.MaxMessage = 1 << 10
	s.setup.Store(&setup)
	large := append([]byte(message), strings.Repeat("0123456789\r\n", 1<<20)...)
	if r := s.server.Deliver(t.Context(), policy.Mailbox{}, ann, large); r.Class() < 4 { // the session closes the connection before it has read everything
		t.Errorf("too large: got %+v", r)
	}
	over, cancel := context.WithCancel(t.Context())
	cancel()
	if r := s.server.Deliver(over, policy.Mailbox{}, ann, []byte(message)); r.Class() != 4 {
		t.Errorf("nobody waits any more: got %+v", r)
	}
	s.stop()
	if r := s.server.Deliver(t.Context(), policy.Mailbox{}, ann, []byte(message)); r.Class() != 4 {
		t.Errorf("after the end: got %+v", r)
	}
	if n := len(up.Messages()); n != 1 {
		t.Errorf("the server has %d messages", n)
	}
}

// A message that is rejected after its header had it held is not listed: nobody could release it.
func TestTooLargeIsNotHeld(t *testing.T) {
	s := startHolding(t, startServer(t, nil), &deciders{}, lookahead(2000), func(c *config) { c.Setup.Limits.MaxMessage = 200_000 })
	wantReply(t, s.offer(doubtful("1")+strings.Repeat("0123456789\r\n", 20_000), "ann@y.test"), "552")
	if r := s.records(1)[0]; r.Hold != "" || r.Recipients[0].Verdict != "" {
		t.Errorf("%q for the recipient, with the key %q", r.Recipients[0].Verdict, r.Hold)
	}
}
