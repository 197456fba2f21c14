//go:build integration

package junk

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// xapian has the settings of a full-text index that every search must use.
const xapian = "mail_plugins = fts fts_xapian\nplugin {\nfts = xapian\nfts_xapian = partial=3 full=20\nfts_enforced = yes\n}\nservice indexer-worker {\nvsz_limit = 0\n}\n"

func TestOnlyTheCopiesMoveWithAnyIndex(t *testing.T) {
	t.Parallel()
	smtptest.NeedPeerFile(t, "/usr/lib/dovecot/modules/lib21_fts_xapian_plugin.so")
	for name, settings := range map[string]string{"none": "", "xapian": xapian} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, smtptest.StartDovecotWithUsers(t, []string{"ann"}, settings))
			s.addCopy(1, "delivered", "ann@y.test", true)
			s.addCopy(11, "delivered", "ann@y.test", true)
			for serial, subject := range map[int]string{1: "bad", 2: "good", 10: "good", 11: "bad"} {
				s.save("ann", inbox, subject, formatReceived(serial, ";")+"Received: from \"\xff\x01\\\xe2\r\n", "")
			}
			s.store.Admin("", "index", "-u", "ann", inbox)
			for _, way := range []struct{ move, undo func() }{
				{func() { s.do(s.Move, "Moved 2 ", success) }, func() { s.do(s.Undo, "Moved 2 ", success) }},
				{func() { s.paste(s.PrintMove) }, func() { s.paste(s.PrintUndo) }},
			} {
				way.move()
				s.want(inbox, "good good", "ann")
				s.want("Junk", "bad bad", "ann")
				way.undo()
				s.want(inbox, "bad bad good good", "ann")
			}
			if found := s.store.Admin("", "search", "-u", "ann", "mailbox", inbox, "subject", "bad"); strings.Count(found, "\n") != 2 {
				t.Errorf("afterwards a search finds %q", found)
			}
		})
	}
}

// measureCPU returns what this process and the programs that it has run have used.
func measureCPU() (used time.Duration) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var usage syscall.Rusage
		syscall.Getrusage(who, &usage)
		used += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	return used
}

// BenchmarkMove moves ten copies of each user, who has as many other messages.
func BenchmarkMove(b *testing.B) {
	for _, users := range []int{30, 300} {
		b.Run(fmt.Sprint("users=", users), func(b *testing.B) {
			var logins []string
			for n := range users {
				logins = append(logins, fmt.Sprintf("u%d@y.test", n))
			}
			s := newSite(b, smtptest.StartDovecotWithUsers(b, logins, ""))
			c := smtptest.Dial(b, s.store.Addr)
			c.Want("220 *")
			c.Do("LHLO client.test")
			for n := range 20 * users {
				c.Envelope("a@lure.test", logins[n%users])
				if c.Data(formatReceived(n+1, ";") + "\r\nHello.\r\n"); n < 10*users {
					s.addCopy(n+1, "delivered", logins[n%users], true)
				}
			}
			var used time.Duration
			for b.Loop() {
				before := measureCPU()
				s.do(s.Move, fmt.Sprintf("Moved %d messages", 10*users), success)
				used += measureCPU() - before
				s.do(s.Undo, success)
			}
			b.ReportMetric(used.Seconds()/float64(b.N), "cpu-s/move")
		})
	}
}
