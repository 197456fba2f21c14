package flow

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/daemon/notice"
	"sluice/mail/bounce"
	"sluice/mail/wire"
	"sluice/policy/problem"
	"sluice/stream"
	"sluice/test/smtptest"
)

func TestRule(t *testing.T) {
	unseen, read, fault := symptom{Stage: atRCPT}, symptom{Stage: atData}, symptom{IsFault: true}
	for _, c := range []struct {
		name string
		symptom
		messages, seconds, senders, mailboxes, least, takers int
		usual                                                float64
		want                                                 bool
	}{
		{"lost users", unseen, 5, 45, 3, 3, 2, 4, 0.01, true},
		{"too few messages", unseen, 4, 45, 3, 3, 2, 4, 0.001, false},
		{"a new site", unseen, 10, 45, 3, 3, 0, 0, 0.125, true},
		{"a server's restart", fault, 40, 44, 4, 4, 0, 4, 0.01, false},
		{"two blocked senders", unseen, 40, 600, 2, 4, 0, 4, 0.01, false},
		{"two leavers", unseen, 40, 600, 4, 2, 2, 4, 0.01, false},
		{"most of a tiny site", unseen, 10, 120, 4, 2, 2, 3, 0.01, true},
		{"the only mailbox is full", unseen, 40, 600, 4, 1, 2, 1, 0.01, false},
		{"the only mailbox's domain is refused", unseen, 10, 120, 4, 1, 0, 1, 0.01, true},
		{"a full disk", fault, 3, 45, 2, 1, 0, 4, 0.5, true},
		{"one message that breaks a scanner", fault, 9, 200, 1, 1, 0, 4, 0.01, false},
		{"some spam in a row", read, 9, 600, 4, 4, 0, 4, 0.01, false},
		{"a filter that rejects half", read, 29, 600, 4, 4, 0, 4, 0.5, false},
		{"that filter rejects all", read, 30, 600, 4, 4, 0, 4, 0.5, true},
		{"nobody can teach it that all is usual", read, 40, 600, 4, 4, 0, 4, 1, true},
	} {
		s := streak{symptom: c.symptom, Failed: c.messages, Excess: c.messages, Senders: make(sample, c.senders), Mailboxes: make(sample, c.mailboxes), LeastMailboxes: c.least}
		if s.Last = s.Since.Add(time.Duration(c.seconds) * time.Second); (gradeStreak(s, share{mailboxes: c.takers}, c.usual) == outage) != c.want {
			t.Errorf("%s: want %v", c.name, c.want)
		}
	}
}

func TestOneMailboxThatIsLeftHidesNoOutage(t *testing.T) {
	s := newSite(t, 1, 0)
	s.repeat(100, time.Second, func(i int) { s.sendTo(i%10, delivered) })
	s.repeat(300, time.Second, func(i int) {
		if s.sendTo(i%10, map[bool]string{true: delivered, false: unknown}[i%10 == 0]); i > 60 {
			s.want("mail_refused")
		}
	})
}

func TestNightWithMailOnlyForLeavers(t *testing.T) {
	s := newSite(t, 1, 0)
	s.repeat(100, time.Second, func(i int) { s.sendTo(i%20, delivered) })
	s.repeat(10, time.Minute, func(i int) { s.sendTo(i%5, "554 No"); s.sendTo(9, delivered) })
	s.repeat(100, time.Minute, func(i int) { s.sendTo(i%5, "554 No") })
	s.want()
}

func TestServerThatGreylistsEverybody(t *testing.T) {
	s := newSite(t, 1, 0)
	s.repeat(300, time.Minute, func(i int) {
		if s.sendTo(i%8, "451 4.7.1 Service unavailable - try again later"); i >= 5 {
			s.sendTo((i-5)%8, delivered)
		}
		s.want()
	})
}

func TestMillionGuessedAddresses(t *testing.T) {
	smtptest.Slow(t)
	s := newSite(t, 1, 0)
	s.repeat(30, time.Second, func(i int) { s.sendTo(i%8, delivered) })
	measure := func() [4]int { return [...]int{s.mailboxes.Len(), s.deferred.Len(), len(s.labels), len(s.places)} }
	before := measure()
	for _, reply := range []string{unknown, "554 No", "450 4.7.1 Later", "550 5.7.1 Denied"} {
		r := s.makeRecord(0, "", reply)
		s.repeat(250_000, time.Millisecond, func(i int) {
			name := fmt.Sprint("g", r.Code, r.Enhanced, i)
			r.Time, r.From, r.Recipients[0].To = s.now, wire.PathOf("a", name), wire.PathOf(name, "t0.test")
			s.Record(r, s.policy)
		})
		if s.want(); measure() != before {
			t.Fatalf("%s: the memory has grown from %v to %v", reply, before, measure())
		}
	}
	s.repeat(2*mostMailboxes, 0, func(int) { s.send(0, delivered) }) // a domain that accepts every address
	if got := measure(); got[0] > mostMailboxes || got[2] > mostMailboxes {
		t.Errorf("the memory has grown to %v", got)
	}
}

var sites = flag.Int("sites", 12, "how many sites TestNoticesFollowWhatSendersGot tries")

// A simulation is a site with one to three pods, whose server has leavers, a blocked sender and perhaps a filter.
type simulation struct {
	*site
	*rand.Rand
	size     int
	filtered float64
	round    time.Time
}

// pass lets time go by, in steps that are the rounds of the pods.
func (s *simulation) pass(d, step time.Duration) {
	end := s.now.Add(d)
	for ; !s.round.After(end); s.round = s.round.Add(step) {
		s.now = later(s.now, s.round)
		for _, p := range s.pods {
			s.Watch = p.watch
			s.Tend(s.Context(), s.now)
			p.found = s.collect(p.found)
			p.notifier.Round(s.Context(), p.found, s.now)
		}
	}
	s.now, s.Watch = end, s.pods[s.IntN(len(s.pods))].watch
}

func afterData(r *stream.Record) { r.Stage = "end" }

// countGone returns how many of the first mailboxes are full or have left.
func (s *simulation) countGone() int { return 1 + s.size/50 }

func (s *simulation) sendOrdinary() {
	switch to := s.IntN(s.size); {
	case s.IntN(200) == 0:
		s.repeat(20, 3*time.Second, func(int) { s.send(0, unknown) })
	case s.IntN(200) == 0:
		s.repeat(20, 3*time.Second, func(i int) {
			s.sendTo(i%s.size, "550 5.7.1 Sender blocked", func(r *stream.Record) { r.From = wire.PathOf(fmt.Sprint("b", i), "pest.test") })
		})
	case to < s.countGone():
		s.sendTo(to, []string{unknown, overQuota}[to%2])
	case s.Float64() < s.filtered:
		s.sendTo(to, "554 5.7.1 No thanks", afterData)
	default:
		s.sendTo(to, delivered)
	}
}

// The test knows only what senders got: a healthy week, and then ten messages that fail in two minutes.
func TestNoticesFollowWhatSendersGot(t *testing.T) {
	smtptest.Slow(t)
	const unreachable = "451 4.4.1 Not reachable"
	replies := []string{unknown, unreachable, diskFull, denied, overQuota, "554 5.7.1 Recipient address rejected: Access denied", "550 Spam", "450 4.7.1 Greylisted", "451 Nein", "550 5.4.1 x", "421 4.3.2 Closing"}
	for seed := range *sites {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s := &simulation{site: newSite(t, 1, 0), Rand: rand.New(rand.NewPCG(uint64(seed), 83))}
			s.size, s.filtered, s.round = []int{3, 5, 12, 200, 5000}[seed%5], []float64{0, 0.1, 0.5}[s.IntN(3)], s.now
			s.repeat(s.size, time.Second, func(i int) { s.sendTo(i, delivered) })
			for i := range 1 + seed%3 {
				s.start(i)
			}
			for end := s.now.AddDate(0, 0, 7); s.now.Before(end); {
				pause := 3 * time.Minute
				if s.now.Hour() < 8 {
					pause = 2 * time.Hour
				}
				if s.IntN(700) == 0 {
					s.start(s.IntN(len(s.pods)))
				}
				s.pass(notice.Interval, notice.Interval)
				pause = time.Duration(s.ExpFloat64() * float64(pause))
				s.pass(pause, pause+1)
				s.round = s.now
				if s.sendOrdinary(); slices.ContainsFunc(s.collect(nil), problem.Problem.IsOfServer) {
					t.Fatalf("a healthy site has %+v", s.collect(nil))
				}
			}
			failed := s.size - 1
			repair := func() {
				s.pass(notice.Interval, notice.Interval) // all pods learn which mailboxes have failed
				s.down = nil
				s.sendTo(failed, delivered)
				s.pass(5*time.Minute, notice.Interval)
			}
			repair()
			s.notices = nil // of a silent night
			reply, edit := replies[seed%len(replies)], func(*stream.Record) {}
			if reply == unreachable {
				s.down, edit = []string{"shared.test:25"}, func(r *stream.Record) { r.Reply = "" }
			} else if s.IntN(2) == 0 && !strings.HasPrefix(reply, "554") { // that is the filter's, see TestRule
				edit = afterData
			}
			fail := func(int) {
				failed = s.countGone() + s.IntN(s.size-s.countGone())
				s.sendTo(failed, reply, edit)
				s.pass(12*time.Second, notice.Interval)
			}
			if s.size > 12 && bounce.IsNoMailbox(parseReply(reply), bounce.AtEnd) { // ten of these could be leavers
				s.repeat(mostRecent/2, 0, func(i int) { s.sendTo(s.countGone()+i, reply, edit) })
			}
			s.repeat(10, 0, fail)
			if s.pass(2*notice.Interval, notice.Interval); len(s.notices) != 1 || !strings.HasPrefix(s.notices[0], "Mail is ") {
				t.Fatalf("%d mailboxes and %d pods, after ten times %q: %q", s.size, len(s.pods), reply, s.notices)
			}
			if reply == unreachable {
				edit = func(r *stream.Record) { r.Verdict = stream.Spooled }
			}
			for i := range s.pods {
				s.start(i)
				s.pass(time.Duration(s.IntN(20))*time.Minute, notice.Interval)
				s.repeat(s.IntN(10), 0, fail)
			}
			if len(s.notices) != 1 {
				t.Fatalf("before the repair: %q", s.notices)
			}
			if repair(); len(s.notices) != 2 || !strings.HasPrefix(s.notices[1], "Resolved") {
				t.Fatalf("after the repair: %q", s.notices)
			}
		})
	}
}
