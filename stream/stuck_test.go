package stream

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sluice/filter"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/test/smtptest"
)

// A stalling module calls stall in Write or in Finish, with the local part of the sender.
type stalling struct {
	inWrite bool
	stall   func(sender string)
	sender  string
}

func (stalling) Name() string { return "stalling" }

func (m stalling) Open(_ *filter.Session, e *filter.Envelope, _ *filter.Channel) filter.Scanner {
	m.sender = e.From.Local()
	return m
}

func (m stalling) Write([]byte) {
	if m.inWrite {
		m.stall(m.sender)
	}
}

func (m stalling) Finish(context.Context) error {
	if !m.inWrite {
		m.stall(m.sender)
	}
	return nil
}

func (stalling) IsReady() bool { return true }
func (stalling) Close()        {}

// A stallSite is a Server in virtual time, with what it has done.
type stallSite struct {
	*Server
	open   atomic.Int32 // destinations
	errors atomic.Int32
	logged chan struct{} // closed at the first error in the log

	mu        sync.Mutex
	records   []*Record
	delivered []string
}

func (s *stallSite) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "level=ERROR") && s.errors.Add(1) == 1 {
		close(s.logged)
	}
	return len(line), nil
}

// A siteInbox is an inbox that counts as open in its site.
type siteInbox struct {
	inbox
	site     *stallSite
	received []string
	closed   bool
}

func (d *siteInbox) Close() {
	if d.closed {
		return
	}
	d.closed = true
	d.site.open.Add(-1)
	d.site.mu.Lock()
	defer d.site.mu.Unlock()
	d.site.delivered = append(d.site.delivered, d.received...)
}

func startStallSite(t *testing.T, m stalling, shadow bool) *stallSite {
	t.Helper()
	chain, err := filter.New(filter.Entry{Module: filter.Content{}}, filter.Entry{Module: m})
	if err != nil {
		t.Fatal(err)
	}
	settings := policy.Settings{}
	settings.Shadow = shadow
	snapshot, err := policy.New(settings)
	if err != nil {
		t.Fatal(err)
	}
	s := &stallSite{logged: make(chan struct{})}
	setup := Setup{Hostname: "mx.test", Policy: snapshot, Chain: chain, Local: inProcess(func() Destination {
		s.open.Add(1)
		d := &siteInbox{site: s}
		d.messages = &d.received
		return d
	})}.WithDefaults()
	s.Server = &Server{Setup: func() *Setup { return setup }, Notes: &smtptest.Notes{}, Log: slog.New(slog.NewTextHandler(s, nil))}
	s.Record = func(r *Record) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.records = append(s.records, r)
	}
	s.init()
	t.Cleanup(func() {
		if err := s.Shutdown(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return s
}

// A notedConn notes what is written to it, also after its peer has gone.
type notedConn struct {
	net.Conn
	written strings.Builder
}

func (c *notedConn) Write(p []byte) (int, error) {
	c.written.Write(p)
	return c.Conn.Write(p)
}

// send sends a message, and leaves after the reply. It returns a function that lists all replies since the message.
func (s *stallSite) send(sender string, chunked bool) (replies func() []string) {
	c, pipe := net.Pipe()
	defer c.Close()
	ours := &notedConn{Conn: pipe}
	session := s.newSession(&Listener{}, ours)
	go session.run()
	in := bufio.NewScanner(c)
	say := func(text string) {
		_, _ = io.WriteString(c, text)
		for in.Scan() && in.Text()[3] == '-' {
		}
	}
	in.Scan()
	say("EHLO x.test\r\n")
	session.offered |= wire.Chunking // no server has offered it
	say("MAIL FROM:<" + sender + "@x.test>\r\n")
	say("RCPT TO:<b@y.test>\r\n")
	message := "From: <" + sender + "@x.test>\r\n\r\nHello.\r\n"
	if chunked {
		message = fmt.Sprintf("BDAT %d LAST\r\n%s", len(message), message)
	} else {
		say("DATA\r\n")
		message += ".\r\n"
	}
	before := ours.written.Len()
	say(message)
	return func() []string {
		synctest.Wait()
		return slices.Collect(strings.Lines(ours.written.String()[before:]))
	}
}

// Even shadow mode cannot deliver such a message, and it is not delivered when the module returns.
func TestStuckMessageIsDeferred(t *testing.T) {
	for _, c := range []struct{ inWrite, chunked, shadow bool }{
		{inWrite: true}, {inWrite: true, chunked: true}, {}, {chunked: true}, {shadow: true}, {inWrite: true, shadow: true},
	} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			smtptest.Bubble(t, func(t *testing.T) {
				free := make(chan struct{})
				s := startStallSite(t, stalling{inWrite: c.inWrite, stall: func(sender string) {
					if sender == "stuck" {
						<-free
					}
				}}, c.shadow)
				listReplies := s.send("stuck", c.chunked)
				replies := listReplies()
				if len(replies) != 1 || !strings.HasPrefix(replies[0], "451 4.7.1 Could not be checked") {
					t.Errorf("the sender gets %q", replies)
				}
				if s.Sessions() != 0 || s.open.Load() != 0 || s.errors.Load() != 1 {
					t.Errorf("%d sessions, %d open destinations and %d errors", s.Sessions(), s.open.Load(), s.errors.Load())
				}
				if len(s.records) != 1 {
					t.Fatalf("%d records", len(s.records))
				}
				if r := s.records[0]; r.Verdict != Deferred || r.Rule != "limit.time" || r.Code != 451 || len(r.Recipients) != 1 || !strings.Contains(replies[0], r.ID) {
					t.Errorf("the record is %+v", r)
				}
				close(free)
				if replies := listReplies(); len(replies) != 1 {
					t.Errorf("afterwards the sender has got %q", replies)
				}
				if len(s.delivered) != 0 || len(s.records) != 1 || s.budget.used.Load() != 0 {
					t.Errorf("afterwards there are %d messages and %d records, and %d octets are held", len(s.delivered), len(s.records), s.budget.used.Load())
				}
				if replies := s.send("honest", c.chunked)(); len(replies) != 1 || !strings.HasPrefix(replies[0], "250 ") {
					t.Errorf("the next sender gets %q", replies)
				}
			})
		})
	}
}

// The scans of many messages end just when the first is given up. In shadow mode each of the others can still be delivered.
func TestI1StuckRacesWithTheEndOfTheScan(t *testing.T) {
	chance := smtptest.Chance(t)
	seen := map[string]int{}
	for round := range 12 {
		yields := map[string]int{}
		for i := range 16 {
			yields[fmt.Sprint("s", i)] = chance.IntN(50)
		}
		smtptest.Bubble(t, func(t *testing.T) {
			var s *stallSite
			s = startStallSite(t, stalling{inWrite: round%2 == 0, stall: func(sender string) {
				<-s.logged
				for range yields[sender] {
					runtime.Gosched()
				}
			}}, true)
			var senders sync.WaitGroup
			var replies sync.Map
			for sender, n := range yields {
				senders.Go(func() {
					time.Sleep(time.Duration(n%2) * time.Minute) // half of them are far from being stuck
					replies.Store(sender, s.send(sender, round%4 < 2))
				})
			}
			senders.Wait()
			for sender := range yields {
				stored, _ := replies.Load(sender)
				got := stored.(func() []string)()
				if len(got) != 1 {
					t.Fatalf("%s gets %q", sender, got)
				}
				code := got[0][:3]
				seen[code]++
				isTheirs := func(message string) bool { return strings.Contains(message, "From: <"+sender+"@") }
				if has := slices.ContainsFunc(s.delivered, isTheirs); has != (code == "250") {
					t.Errorf("%s gets %q, and the server has the message: %v", sender, got, has)
				}
			}
			if len(s.records) != len(yields) || s.open.Load() != 0 {
				t.Errorf("%d records, and %d open destinations", len(s.records), s.open.Load())
			}
		})
	}
	if len(seen) != 2 || seen["250"] == 0 || seen["451"] == 0 {
		t.Errorf("the replies are %v", seen)
	}
}
