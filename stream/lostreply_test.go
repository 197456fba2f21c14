package stream_test

import (
	"cmp"
	"context"
	"math"
	"net"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"sluice/filter"
	"sluice/filter/literal"
	"sluice/policy"
	"sluice/stream"
	"sluice/test/smtptest"
)

// leaveBeforeReply sends a message, and calls leave while the first server has yet to confirm it.
func (s *sluice) leaveBeforeReply(h *heldServer, c *smtptest.Client, content string, to []string, leave func()) {
	s.t.Helper()
	confirm := s.sendUnconfirmed(h, c, content, to...)
	leave()
	confirm()
	s.awaitSessions(0)
}

// sendUnconfirmed sends a message, to which the first server replies when confirm is called.
func (s *sluice) sendUnconfirmed(h *heldServer, c *smtptest.Client, content string, to ...string) (confirm func()) {
	s.t.Helper()
	confirmed := make(chan struct{})
	h.set(func(smtptest.Command) smtptest.Answer { return smtptest.Answer{Wait: confirmed} })
	c.Envelope("a@x.test", to...)
	c.Send("DATA")
	c.Want("354 *")
	c.Write(content + ".\r\n")
	<-h.ends
	h.set(nil)
	return func() { close(confirmed) }
}

// queuedMessage comes from a server, and shortMessage from a program.
const queuedMessage = "Received: by x.test; Mon, 4 Jan 2027 06:00:00 +0000\r\n" + shortMessage

// A balancer passes on that a server has closed, and still acknowledges the reply. Exim looks the same,
// but for its QUIT, and does read the reply. So may a program, without QUIT.
func TestI7ClosedBeforeTheReply(t *testing.T) {
	for name, sender := range map[string]struct {
		content, last string
		copies        int
	}{
		"server":                {queuedMessage, "", 1},
		"signing server":        {"DKIM-Signature: v=1\r\n" + shortMessage, "", 1},
		"server, QUIT":          {queuedMessage, "QUIT\r\n", 2},
		"server, RSET and QUIT": {queuedMessage, "RSET\r\nQUIT\r\n", 2},
		"program":               {shortMessage, "", 2},
		"program, QUIT":         {shortMessage, "QUIT\r\n", 2},
	} {
		h, up := startHeld(t)
		s := startSluice(t, up)
		c := s.dial()
		s.leaveBeforeReply(h, c, sender.content, []string{"b@y.test"}, func() {
			c.Write(sender.last)
			if err := c.Conn().(*net.TCPConn).CloseWrite(); err != nil {
				t.Fatal(err)
			}
		})
		for more := range 2 { // the second is sent on purpose
			wantReply(t, s.offer(sender.content, "b@y.test"), "250")
			if got := len(up.Messages()); got != sender.copies+more {
				t.Errorf("%s: %d copies, want %d", name, got, sender.copies+more)
			}
		}
	}
}

// A program's reset can overtake its acknowledgement of a 250 that it has read.
func TestI1ProgramGetsADeliveryForEach250(t *testing.T) {
	for _, last := range []string{"", "QUIT\r\n"} {
		s := startSluice(t, startServer(t, nil))
		const repetitions = 6
		for range repetitions {
			c := s.dial()
			c.Envelope("a@x.test", "b@y.test")
			wantReply(t, c.Do("DATA"), "354")
			c.Write(shortMessage + ".\r\n" + last)
			c.Want("250 *")
			c.Reset()
			s.awaitSessions(0)
		}
		if got := len(s.up.Messages()); got != repetitions {
			t.Errorf("with %q behind the data: %d copies, want %d", last, got, repetitions)
		}
	}
}

// On a real network, the acknowledgement of a program that has closed its side comes after the session's last read.
func TestI1HalfClosedProgramAcknowledgesLate(t *testing.T) {
	smtptest.Long(t)
	for _, last := range []string{"", "QUIT\r\n"} {
		h, up := startHeld(t)
		s := startSluice(t, up)
		c := s.dial()
		confirm := s.sendUnconfirmed(h, c, shortMessage, "b@y.test")
		c.Write(last)
		c.HalfClose()
		resume := dropPackets(t, c.Conn().(*net.TCPConn))
		confirm()
		s.records(1) // the reply has been written
		resume()
		c.Want("250 *")
		s.awaitSessions(0)
		wantReply(t, s.offer(shortMessage, "b@y.test"), "250")
		if got := len(up.Messages()); got != 2 {
			t.Errorf("with %q behind the data: %d copies, want 2", last, got)
		}
	}
}

// dropPackets lets nothing reach c until resume is called. TCP then sends it again.
func dropPackets(t *testing.T, c *net.TCPConn) (resume func()) {
	raw, err := c.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	keepOctets := func(n uint32) {
		program := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: n}}
		closed := raw.Control(func(fd uintptr) {
			err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &program)
		})
		if err := cmp.Or(closed, err); err != nil {
			t.Fatal(err)
		}
	}
	keepOctets(0)
	return func() { keepOctets(math.MaxUint32) }
}

func TestI7ProgramGivesUpOnASlowServer(t *testing.T) {
	for _, last := range []string{"", "QUIT\r\n"} {
		h, up := startHeld(t)
		s := startSluice(t, up)
		c := s.dial()
		s.leaveBeforeReply(h, c, shortMessage, []string{"b@y.test"}, func() {
			c.Write(last)
			c.Close()
		})
		wantReply(t, s.offer(shortMessage, "b@y.test"), "250")
		s.messages(1)
	}
}

// The 250 is not written before the replies to the commands that are pipelined behind it.
func TestI7ProgramGivesUpWhileItsReplyIsQueued(t *testing.T) {
	asked, gone := make(chan struct{}), make(chan struct{})
	s := startSluice(t, startServer(t, func(c smtptest.Command) (a smtptest.Answer) {
		if strings.Contains(c.Line, "<slow@") {
			close(asked)
			a.Wait = gone
		}
		return a
	}))
	c := s.dial()
	c.Envelope("a@x.test", "b@y.test")
	wantReply(t, c.Do("DATA"), "354")
	c.Write(shortMessage + ".\r\nMAIL FROM:<a@x.test>\r\nRCPT TO:<slow@y.test>\r\nDATA\r\n")
	<-asked
	c.Close()
	close(gone)
	s.awaitSessions(0)
	wantReply(t, s.offer(shortMessage, "b@y.test"), "250")
	s.messages(1)
}

// Our own mail has no Received field, and its session cannot see that Send has given up.
func TestI7SendGivesUpOnASlowServer(t *testing.T) {
	h, up := startHeld(t)
	s := startSluice(t, up)
	ctx, giveUp := context.WithCancel(t.Context())
	confirm := make(chan struct{})
	h.set(func(smtptest.Command) smtptest.Answer {
		giveUp()
		return smtptest.Answer{Wait: confirm}
	})
	first, _ := s.server.Send(ctx, sendingTo(strings.NewReader(shortMessage), "b"))
	close(confirm)
	s.awaitSessions(0)
	second, _ := s.server.Send(t.Context(), sendingTo(strings.NewReader(shortMessage), "b"))
	if first[0].Class() != 4 || second[0].Class() != 2 {
		t.Errorf("got %v, and then %v", first, second)
	}
	s.messages(1)
}

// The record of a retry says where each name's copy has gone, and lists none in the quarantine again.
func TestRetryIsRecordedLikeTheFirstAttempt(t *testing.T) {
	h, up := startHeld(t)
	aside := startServer(t, nil)
	s := startSluice(t, up, withModules(t, filter.Entry{Module: literal.Module{}}), withSettings(func(all *policy.Settings) {
		all.Routes = append(all.Routes, policy.Route{
			Name: "aside", Domains: []string{"z.test"}, TLS: policy.TLSNone, Servers: []policy.Server{{Address: aside.Addr()}},
		})
		all.Quarantine = "aside"
		all.Mailboxes, all.Aliases = mailboxesByKind(t, false)
	}))
	c, to := s.dial(), []string{"deliver@y.test", "quarantine@y.test", "alias-quarantine@y.test", "discard@y.test", "tag@y.test"}
	s.leaveBeforeReply(h, c, doubtful("1"), to, c.Reset)
	wantReply(t, s.offer(doubtful("1"), to...), "250")
	for i, r := range s.records(2) {
		var got []stream.Verdict
		for _, one := range r.Recipients {
			got = append(got, cmp.Or(one.Verdict, r.Verdict))
		}
		want, isRetry := []stream.Verdict{stream.Delivered, stream.Quarantined, stream.Quarantined, stream.Discarded, stream.Delivered}, i == 1
		if !slices.Equal(got, want) || !r.Tagged || r.Duplicate != isRetry || (r.Hold == "") != isRetry {
			t.Errorf("attempt %d: %v, tagged %t, duplicate %t, key %q", i, got, r.Tagged, r.Duplicate, r.Hold)
		}
	}
}
