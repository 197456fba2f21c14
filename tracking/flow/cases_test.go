package flow

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/problem"
	"sluice/stream"
	"sluice/test/smtptest"
)

const (
	noRelay   = "554 5.7.1 Relay access denied"
	closed    = "554 5.7.1 <a@t0.test>: Recipient address rejected: Access denied"
	connector = "550 5.7.51 TenantInboundAttribution; Recipient has a restricted partner connector"
	filtered  = "554 5.7.1 Spam message rejected"
	second    = "second.test:25"
)

var rates = []time.Duration{time.Second, time.Minute}

// newFirm has one route with two domains and two servers. Each of so many people has had mail.
func newFirm(t *testing.T, people int) *site {
	s := newSite(t, 1, 0)
	var err error
	if s.policy, err = policy.New(policy.Settings{Tenants: []policy.Tenant{{Name: "t0"}}, Routes: []policy.Route{{
		Name: "of-t0", Tenant: "t0", Domains: []string{"t0.test", "shop.test"}, Servers: []policy.Server{{Address: "shared.test:25"}, {Address: second}},
	}}}); err != nil {
		t.Fatal(err)
	}
	s.repeat(2*people, time.Second, func(i int) { s.sendTo(i%people, delivered) })
	return s
}

func atSecond(r *stream.Record) { r.Host = second }

// findSeverity returns that of the worst problem, or "".
func (s *site) findSeverity() problem.Severity {
	return append(s.problems(), problem.Problem{})[0].Severity
}

func failIf(fails bool, reply string) string {
	return map[bool]string{true: reply, false: delivered}[fails]
}

func TestCases(t *testing.T) {
	type traffic func(s *site, i int)
	toAll := func(people int, reply string, edits ...func(*stream.Record)) traffic {
		return func(s *site, i int) { s.sendTo(i%people, reply, edits...) }
	}
	// One in so many messages is for one of three aliases, which follow the users.
	withAliases := func(users, every int, reply string) traffic {
		return func(s *site, i int) {
			if i%every == 0 {
				s.sendTo(users+i/every%3, delivered)
			} else {
				s.sendTo((i-i/every)%users, reply)
			}
		}
	}
	until := func(n int, before, after traffic) traffic {
		return func(s *site, i int) { map[bool]traffic{true: before, false: after}[i < n](s, i) }
	}
	guesses := func(reply string) traffic { return func(s *site, _ int) { s.send(0, reply) } }
	restart := func(s *site, _ int) { s.start(0) }
	const ok, warning, critical = problem.Severity(""), problem.Warning, problem.Waiting
	for _, c := range []struct {
		name   string
		people int
		send   traffic
		want   problem.Severity // at the end, and never worse
	}{
		{"a full disk", 0, toAll(4, diskFull), critical},
		{"the queue fails after the data", 4, toAll(4, "451 4.3.0 Error", afterData), critical},
		{"the server refuses Sluice", 0, toAll(4, denied), critical},
		{"the users are lost", 12, toAll(12, unknown), critical},
		{"the users of a large site are lost", 5000, toAll(5000, unknown), critical},
		{"they are lost, and most are idle", 12, toAll(5, unknown), critical},
		{"four users are lost at a restart", 4, until(1, restart, toAll(4, unknown)), critical},
		{"five mailboxes are closed", 5, toAll(5, closed), critical},
		{"a restart while all mail bounces", 4, until(60, toAll(4, denied), until(61, restart, toAll(4, denied))), critical},
		{"one domain of the route", 5, func(s *site, i int) {
			if i%3 == 0 {
				s.send(0, noRelay, func(r *stream.Record) { r.Recipients[0].To = wire.PathOf(fmt.Sprint("sales", i%5), "shop.test") })
			} else {
				s.sendTo(i%5, delivered)
			}
		}, critical},
		{"one of two servers", 12, func(s *site, i int) {
			if i%3 == 0 {
				s.sendTo(i%11, delivered)
			} else {
				s.sendTo(i%11, noRelay, atSecond)
			}
		}, critical},
		{"the users are lost, and aliases are left", 15, withAliases(12, 4, unknown), critical},
		{"six users are lost, and aliases are left", 9, withAliases(6, 6, unknown), critical},
		{"the users are refused, and aliases are left", 15, withAliases(12, 4, noRelay), warning},
		{"then all are lost", 8, until(25, withAliases(5, 3, unknown), toAll(5, unknown)), critical},
		{"then all are refused", 8, until(25, withAliases(5, 3, noRelay), toAll(5, noRelay)), critical},
		{"a restart while aliases are left", 15, until(80, withAliases(12, 4, unknown), until(81, restart, withAliases(12, 1, unknown))), critical},
		{"each message also goes to an alias that is left", 13, toAll(12, delivered, func(r *stream.Record) {
			r.Upstream, r.Stage = "192.0.2.1:25", "end"
			r.Recipients = []stream.RecordRecipient{{To: r.Recipients[0].To, Code: 550, Verdict: stream.RefusedByServer, Reply: unknown}, {To: wire.PathOf("p12", "t0.test")}}
		}), critical},
		{"a wrong connector at a new domain", 0, toAll(7, connector), critical},
		{"a wrong connector after one test message", 1, toAll(7, connector), critical},
		{"a wrong connector at a domain with mail", 7, toAll(7, connector), critical},
		{"closed mailboxes at a new domain", 0, toAll(7, closed), warning},

		{"a night of one leaver", 8, toAll(1, unknown), ok},
		{"a night of 3 leavers of 30", 30, until(6, toAll(3, unknown), func(*site, int) {}), ok},
		{"they get far more mail, and nobody else any", 30, toAll(3, unknown), warning},
		{"the same after a restart", 30, until(1, restart, toAll(3, unknown)), warning},
		{"the same with closed mailboxes", 30, toAll(3, closed), warning},
		{"a night of 30 leavers of 300", 300, toAll(30, unknown), warning},
		{"guessed addresses", 8, guesses(unknown), ok},
		{"guessed addresses at a new domain", 0, guesses("550 5.4.1 Recipient address rejected: Access denied"), ok},
		{"guessed addresses that are called closed, after a restart", 8, until(1, restart, guesses(closed)), ok},
		{"a full mailbox", 4, withAliases(1, 4, overQuota), ok},
		{"a blocked sender", 12, toAll(12, denied, func(r *stream.Record) { r.From = wire.PathOf("news", "pest.test") }), ok},
		{"the server is away for a moment", 4, until(1, func(s *site, _ int) { s.repeat(12, 0, func(i int) { s.sendTo(i%4, diskFull) }) }, func(*site, int) {}), ok},
		{"the server's filter rejects half", 9, func(s *site, i int) { s.sendTo(i%9, failIf(i%2 == 1, filtered), afterData) }, ok},
	} {
		for _, pause := range rates {
			t.Run(fmt.Sprint(c.name, "/", pause), func(t *testing.T) {
				s, got := newFirm(t, c.people), ok
				s.repeat(120, pause, func(i int) {
					c.send(s, i)
					before := got
					if got = s.findSeverity(); got.Rank() < before.Rank() || got.Rank() > c.want.Rank() {
						t.Fatalf("message %d: from %q to %+v", i, before, s.problems())
					}
				})
				if got != c.want {
					t.Errorf("got %q, want %q", got, c.want)
				}
			})
		}
	}
}

func TestAnyShareOfMailboxesOrOneServerFails(t *testing.T) {
	smtptest.Slow(t)
	for seed := range 10 * *sites {
		r := rand.New(rand.NewPCG(uint64(seed), 95))
		size, pause, isOfServer := []int{3, 5, 12, 40, 200, 5000}[seed%6], rates[r.IntN(2)], r.IntN(4) == 0
		share, reply := r.Float64(), []string{unknown, noRelay, closed, connector, overQuota, diskFull}[r.IntN(6)]
		broken := 1 + int(share*float64(size))
		t.Run(fmt.Sprintf("%d/%d of %d/server %v/%v/%.9s", seed, broken, size, isOfServer, pause, reply), func(t *testing.T) {
			s, bounced, wasTold := newFirm(t, size), map[int]bool{}, false
			send := func(to int, isBroken bool) bool {
				if !isOfServer {
					s.sendTo(to, failIf(isBroken && to < broken, reply))
					return to < broken
				}
				if r.Float64() > max(share, 0.1) {
					s.sendTo(to, delivered)
					return false
				}
				s.sendTo(to, failIf(isBroken, reply), atSecond)
				return true
			}
			var bounces []time.Time // since most mailboxes have had one; at a large site, 50
			s.repeat(400, pause, func(i int) {
				if to := r.IntN(size); send(to, true) {
					if bounced[to] = true; 2*len(bounced) > min(size, 100) && (isOfServer || 2*broken > size) {
						bounces = append(bounces, s.now)
					}
				}
				isDue := len(bounces) >= several && bounces[len(bounces)-1].Sub(bounces[0]) >= 2*time.Minute
				isTold := s.findSeverity() != ""
				if !isTold && (wasTold || isDue) {
					t.Fatalf("message %d: OK after %d mailboxes have failed; told before: %v", i, len(bounced), wasTold)
				}
				wasTold = isTold
			})
			s.now = s.now.Add(calm)
			s.repeat(max(size, 200), time.Second, func(i int) { send(i%size, false) })
			s.want()
		})
	}
}

// Each day some people leave, and at night only they and guessed addresses are sent mail.
func TestLeaversAreNeverCriticalAndAgeOut(t *testing.T) {
	smtptest.Slow(t)
	for _, size := range []int{30, 200, 5000} {
		r, s := rand.New(rand.NewPCG(uint64(size), 9)), newFirm(t, size)
		const perDay = 24 * 12
		s.repeat(13*perDay, 5*time.Minute, func(i int) {
			gone := min(1+i/perDay, 7) * min(size/30, 10)
			switch to := r.IntN(size); {
			case r.IntN(5) == 0:
				s.send(0, unknown)
			case s.now.Hour() < 6 || to < gone:
				s.sendTo(r.IntN(gone), unknown)
			default:
				s.sendTo(to, failIf(r.IntN(5) == 0, filtered), afterData)
			}
			if s.findSeverity() == problem.Waiting {
				t.Fatalf("%d mailboxes: %+v", size, s.problems())
			}
		})
		s.want()
	}
}

func TestProbeAsksTheServerThatRefusedForAMailboxThatFailed(t *testing.T) {
	s := newFirm(t, 12)
	s.repeat(24, 5*time.Second, func(i int) { s.sendTo(i%12, unknown, atSecond) })
	for _, reply := range []string{unknown, delivered} {
		s.want("waiting mail_refused Mail for t0.test at " + second)
		s.Probe(s.policy, s.now, func(rt *policy.Route, to policy.Mailbox) wire.Reply {
			if len(rt.Servers) != 1 || rt.Servers[0].Address != second || !strings.HasPrefix(to.Local, "p1") {
				t.Errorf("asked %v for %s", rt.Servers, to.Local)
			}
			return parseReply(reply)
		})
		s.now = s.now.Add(strikePauses[0])
	}
	s.want()
}

func TestServerThatGetsNoMoreMailIsAWarning(t *testing.T) {
	s := newFirm(t, 12)
	s.repeat(24, 5*time.Second, func(i int) { s.sendTo(i%12, noRelay, atSecond) })
	s.want("waiting mail_refused")
	s.repeat(20, time.Minute, func(i int) { s.sendTo(i%12, delivered) })
	s.want("warning mail_refused")
	if own := problem.OfTenant(s.problems(), s.policy, "t0"); len(own) != 1 || own[0].Severity != problem.Warning {
		t.Errorf("the tenant reads %+v", own)
	}
}

func TestSecondServerEndsFailuresWithoutAReply(t *testing.T) {
	s := newFirm(t, 4)
	s.repeat(12, 10*time.Second, func(i int) { s.sendTo(i%4, "421 4.3.2 Closing", atSecond) })
	s.want("waiting mail_deferred")
	s.now = s.now.Add(calm)
	s.sendTo(0, delivered, atSecond)
	s.want()
}

func TestAnyPodSeesTheRepairOfAMailbox(t *testing.T) {
	s := newFirm(t, 31)
	s.repeat(30, 3*time.Second, func(i int) { s.sendTo(i, unknown) })
	s.want("waiting")
	s.start(1)
	s.want("waiting")
	for _, c := range []struct {
		person int
		want   []string
	}{{30, []string{"waiting"}}, {0, nil}} {
		s.now = s.now.Add(time.Minute)
		s.sendTo(c.person, delivered)
		for _, pod := range []int{1, 0, 1} {
			s.Watch = s.pods[pod].watch
			s.want(c.want...)
		}
	}
}

func TestOldFailuresOfAnotherKindMakeNoLeavers(t *testing.T) {
	s := newFirm(t, 5)
	s.repeat(4, 0, func(i int) { s.sendTo(i, filtered, afterData) })
	s.repeat(5, 24*time.Hour, func(int) { s.sendTo(4, delivered) })
	s.repeat(12, 10*time.Second, func(i int) { s.sendTo(i%4, unknown) })
	s.want("waiting mail_refused")
}

func TestRepairOfANewDomainUnderAPattern(t *testing.T) {
	s := newSite(t, 1, 0)
	var err error
	if s.policy, err = policy.New(policy.Settings{Routes: []policy.Route{{Name: "of-t0", Domains: []string{".test"}, Servers: []policy.Server{{Address: second}}}}}); err != nil {
		t.Fatal(err)
	}
	noTenant := func(r *stream.Record) { r.Tenant = "" }
	s.repeat(12, time.Minute, func(i int) { s.sendTo(i%4, noRelay, noTenant) })
	s.want("mail_refused")
	s.sendTo(9, delivered, noTenant)
	s.want("mail_refused")
	s.sendTo(0, delivered, noTenant)
	s.want()
}

func TestOutageEasesOnceOthersGetMail(t *testing.T) {
	s := newFirm(t, 12)
	s.repeat(7, 10*time.Second, func(int) { s.sendTo(0, diskFull) })
	s.want("waiting")
	s.repeat(60, time.Second, func(i int) {
		if s.sendTo(i%12, failIf(i%12 == 0, diskFull)); i > 12 {
			s.want("warning")
		}
	})

	s = newFirm(t, 0)
	s.repeat(35, 2*time.Second, func(int) { s.send(0, "550 5.7.1 Delivery not authorized") })
	s.want("waiting")
	s.repeat(24, time.Second, func(i int) { s.sendTo(i%12, delivered) })
	s.want()
}

func TestLostUserIsNoRepair(t *testing.T) {
	s := newFirm(t, 12)
	s.repeat(12, 10*time.Second, func(i int) { s.sendTo(i, diskFull) })
	s.repeat(2, time.Minute, func(i int) {
		s.Probe(s.policy, s.now, func(*policy.Route, policy.Mailbox) wire.Reply { return parseReply([]string{diskFull, unknown}[i]) })
		s.want("waiting")
	})
}

func TestRecipientWhoComesSeparatelyIsNoFaultOfOurs(t *testing.T) {
	s := newFirm(t, 4)
	s.repeat(12, 10*time.Second, func(i int) {
		s.sendTo(i%4, diskFull, func(r *stream.Record) {
			r.Recipients = append(r.Recipients, stream.RecordRecipient{To: wire.PathOf("a", "other.test"), Code: 452, Verdict: stream.Deferred})
		})
	})
	s.want("Insufficient system storage")
}
