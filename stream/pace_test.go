package stream

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"sluice/policy"
	"sluice/test/smtptest"
)

// pipeSession connects a client to a Server over net.Pipe, in a bubble. Routes must be by MX and for
// wildcards, so that their servers are not probed.
func pipeSession(t *testing.T, setup Setup, settings policy.Settings) (net.Conn, *bufio.Reader) {
	t.Helper()
	snapshot, err := policy.New(settings)
	if err != nil {
		t.Fatal(err)
	}
	setup.Hostname, setup.Policy = "mx.test", snapshot
	setup.Local = inProcess(func() Destination { return new(inbox) })
	complete := setup.WithDefaults()
	s := &Server{Setup: func() *Setup { return complete }, Notes: &smtptest.Notes{}}
	s.init()
	sender, ours := net.Pipe()
	s.start(&Listener{}, ours)
	t.Cleanup(func() {
		sender.Close()
		if err := s.Shutdown(context.Background()); err != nil {
			t.Error(err)
		}
	})
	r := bufio.NewReader(sender)
	wantReply(t, r, "220")
	return sender, r
}

func wantReply(t *testing.T, r *bufio.Reader, code string) {
	t.Helper()
	for {
		line, err := r.ReadString('\n')
		if err != nil || !strings.HasPrefix(line, code) {
			t.Fatalf("got %q, %v, want %s", line, err, code)
		}
		if line[3] == ' ' {
			return
		}
	}
}

// Octets that trickle in do not extend the time for a command.
func TestSlowCommandIsCut(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		c, r := pipeSession(t, Setup{}, policy.Settings{})
		began := time.Now()
		var writing sync.WaitGroup
		defer writing.Wait()
		writing.Go(func() {
			for _, err := fmt.Fprint(c, "N"); err == nil; _, err = fmt.Fprint(c, "O") {
				time.Sleep(time.Minute)
			}
		})
		wantReply(t, r, "421")
		if d := time.Since(began); d != Defaults().Timeouts.SenderCommand {
			t.Errorf("cut after %v", d)
		}
	})
}

// A chunk outside a transaction is read to its end, however slowly it arrives.
func TestChunkWithoutTransaction(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		c, r := pipeSession(t, Setup{}, policy.Settings{})
		fmt.Fprint(c, "EHLO client.test\r\n")
		wantReply(t, r, "250")
		fmt.Fprint(c, "BDAT 6\r\n")
		fmt.Fprint(c, "QUIT\r\n")
		wantReply(t, r, "503")
		fmt.Fprint(c, "NOOP\r\n")
		wantReply(t, r, "250")
	})
}

// Replies about the first half of the unknown recipients come at once, later ones after a second
// each, whether the recipients are named one by one or in a group.
func TestUnknownRecipientsAreSlowed(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		for _, group := range []int{1, 3, 20} {
			s := &session{server: &Server{ctx: t.Context()}, setup: Defaults().WithDefaults()}
			most, began := s.setup.Limits.Unknown, time.Now()
			for s.unknown < most {
				s.unknown = min(s.unknown+group, most)
				s.delayUnknown()
				want := time.Duration(max(0, s.unknown-most/2)) * unknownDelay
				if waited := time.Since(began); waited != want {
					t.Errorf("groups of %d: %v after %d, want %v", group, waited, s.unknown, want)
				}
			}
		}
	})
}

// A refusal for good is delayed, except in shadow or soft mode, beside an accepted recipient, or
// when too many clients are delayed already.
func TestTarpit(t *testing.T) {
	const wait = 7 * time.Second
	reject := policy.Reject
	rule := []policy.UserRule{{Name: "x", When: "true", Action: &reject}}
	for name, tt := range map[string]struct {
		level    policy.Level
		sessions int
		to       string
		reply    string
		want     time.Duration
	}{
		"refused":       {policy.Level{UserRules: rule}, 10, "b", "550", wait},
		"soft mode":     {policy.Level{UserRules: rule, Soft: true}, 10, "b", "450", 0},
		"shadow mode":   {policy.Level{UserRules: rule, Shadow: true}, 10, "b", "250", 0},
		"taken":         {policy.Level{}, 10, "b", "250", 0},
		"one of two":    {policy.Level{UserRules: rule}, 10, "postmaster b", "550", 0},
		"no room":       {policy.Level{UserRules: rule}, 9, "b", "550", 0},
		"several times": {policy.Level{UserRules: rule}, 10, "b c d", "550", 3 * wait},
	} {
		t.Run(name, func(t *testing.T) {
			smtptest.Bubble(t, func(t *testing.T) {
				c, r := pipeSession(t, Setup{Tarpit: wait, Limits: Limits{Sessions: tt.sessions}}, policy.Settings{
					Level: tt.level, Routes: []policy.Route{{Domains: []string{".y.test"}, MX: true}},
					Mailboxes: map[string]policy.Level{"postmaster@a.y.test": {Rules: map[string]policy.RuleSetting{"user.x": {Off: new(true)}}}},
				})
				fmt.Fprint(c, "MAIL FROM:<a@x.test>\r\n")
				wantReply(t, r, "250")
				began := time.Now()
				all := strings.Fields(tt.to)
				for i, to := range all {
					fmt.Fprintf(c, "RCPT TO:<%s@a.y.test>\r\n", to)
					if i < len(all)-1 && to == "postmaster" {
						wantReply(t, r, "250")
					} else {
						wantReply(t, r, tt.reply)
					}
				}
				if waited := time.Since(began); waited != tt.want {
					t.Errorf("waited %v, want %v", waited, tt.want)
				}
			})
		})
	}
}
