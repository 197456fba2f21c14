package notice

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/seal"
	"sluice/policy/problem"
	"sluice/test/smtptest"
)

// A site is pods with a Redis and a mail server, in virtual time.
type site struct {
	*testing.T
	now                       time.Time
	pods                      []*pod // in the order of their ranks
	registers                 map[[16]byte][]byte
	isRedisDown, isServerDown bool
	mails                     []string
	problems                  []problem.Problem
}

type pod struct {
	*site
	name     string
	notifier *Notifier // nil: it is dead, or of 0.4.0
	last     []problem.Problem
	isSound  bool // it has no problems of its own
}

func newSite(t *testing.T) *site {
	s := &site{T: t, now: time.Date(2026, 6, 1, 12, 0, 0, 123456789, time.FixedZone("CET", 3600)), registers: map[[16]byte][]byte{}}
	for _, name := range []string{"a", "b", "c"} {
		s.pods = append(s.pods, (&pod{site: s, name: name}).start())
	}
	s.pods = slices.SortedFunc(slices.Values(s.pods), func(a, b *pod) int { return len(listBefore(a.Members())) - len(listBefore(b.Members())) })
	return s
}

func (p *pod) start() *pod {
	p.last, p.notifier = nil, &Notifier{
		Way: ByMail, Pods: p, Keys: seal.New([]byte("secret")), Look: func(context.Context) []problem.Problem { return p.find() },
		Knock: func(context.Context) bool { return !p.isServerDown },
		Send: func(_ context.Context, n Notice) bool {
			if !p.isServerDown {
				p.mails = append(p.mails, n.Subject()+"\n"+n.Text(""))
			}
			return !p.isServerDown
		},
	}
	return p
}

func (p *pod) Members() []cluster.Member {
	all := []cluster.Member{{Name: p.name, State: cluster.Ready}}
	for _, o := range p.pods {
		if o != p && !p.isRedisDown {
			all = append(all, cluster.Member{Name: o.name, State: cluster.Ready})
		}
	}
	return all
}

func (p *pod) RedisFaults() []cluster.Fault {
	if p.isRedisDown {
		return []cluster.Fault{{}}
	}
	return nil
}

func (p *pod) Call(ctx context.Context, _ byte, body []byte, to ...string) iter.Seq2[cluster.Member, []byte] {
	return func(yield func(cluster.Member, []byte) bool) {
		for _, o := range p.pods {
			if o != p && o.notifier != nil && !p.isRedisDown && (to == nil || slices.Contains(to, o.name)) {
				yield(cluster.Member{}, o.notifier.Answer(ctx, body))
			}
		}
	}
}

func (p *pod) Get(_ byte, key [16]byte) ([]byte, bool) { return p.registers[key], true }

func (p *pod) Put(_ byte, key [16]byte, value []byte, _ time.Duration) {
	if !p.isRedisDown {
		p.registers[key] = value
	}
}

func (p *pod) find() []problem.Problem {
	if p.isSound {
		return nil
	}
	return problem.Merge(p.problems)
}

// pass lets time go by while the pods have these problems.
func (s *site) pass(d time.Duration, problems ...problem.Problem) *site {
	s.problems = problems
	for range d / Interval {
		s.now = s.now.Add(Interval)
		for _, p := range s.pods {
			found := p.find()
			problem.Date(found, p.last, s.now)
			if p.last = found; p.notifier != nil {
				p.notifier.Round(s.Context(), found, s.now)
			}
		}
	}
	return s
}

// want checks how the mails since its last call begin.
func (s *site) want(begins ...string) {
	s.Helper()
	if !slices.EqualFunc(s.mails, begins, strings.HasPrefix) {
		s.Fatalf("want %q, got %q", begins, s.mails)
	}
	s.mails = nil
}

var (
	clamd = problem.Problem{Code: problem.EngineDown, Severity: problem.Waiting, What: "clamd is down: refused"}
	redis = problem.Problem{Code: problem.RedisFailing, What: "Redis is down"}
)

func TestFaultsInTurn(t *testing.T) {
	smtptest.Slow(t)
	s := newSite(t)
	s.pass(2*time.Minute, clamd).want("Mail is waiting: clamd is down\nMail is waiting, since 12:00 CET.")
	s.pass(2*day, clamd).want("Still open", "Still open")
	s.pass(5 * time.Minute).want("Resolved: clamd is down\nMail is flowing.")
	for _, code := range []problem.Code{problem.ResolverDown, problem.RedisFailing, problem.StoreFailing, problem.CertificateExpires, problem.ACMEFailing} {
		p := problem.Problem{Code: code, What: string(code)}
		s.isRedisDown = code == problem.RedisFailing
		s.pass(p.Wait(), p).want()
		s.pass(50*time.Minute, p).want("Problem: " + p.What)
		s.isRedisDown = false
		s.pass(time.Hour).want("Resolved: " + p.What)
	}
	s.isServerDown = true
	s.pass(time.Hour, problem.Problem{Code: problem.ServerDown, Severity: problem.Waiting, What: "mx is down"}).want()
	s.isServerDown = false
	s.pass(2 * day).want("Resolved: mx is down")
}

func TestProblemsThatComeTogether(t *testing.T) {
	s, list := newSite(t), problem.Problem{Code: problem.DNSListOff}
	late := problem.Problem{Code: problem.VaultMaintenance}
	s.pass(time.Hour, clamd, list, late).want("Mail is waiting: clamd is down (and 1 more)")
	s.pass(time.Minute, list, late).pass(30*time.Minute, late).pass(time.Hour).want("Resolved: clamd is down (and 1 more)")
}

func TestProblemThatGetsWorse(t *testing.T) {
	s := newSite(t)
	s.pass(time.Hour, problem.Problem{Code: problem.EngineDown}).want("Problem")
	s.pass(2*time.Minute, clamd).want("Mail is waiting: clamd")
}

func TestFlapping(t *testing.T) {
	smtptest.Slow(t)
	checkFlapping(t, Interval, time.Minute, 3*time.Minute, 10*time.Minute, 2*time.Hour)
}

func TestFlappingEveryTenMinutes(t *testing.T) { checkFlapping(t, 10*time.Minute) }

// checkFlapping has a problem come and go for a day, at each of these paces.
func checkFlapping(t *testing.T, phases ...time.Duration) {
	for _, phase := range phases {
		s := newSite(t)
		for range day / phase / 2 {
			s.pass(phase, clamd).pass(phase)
		}
		if n := len(s.mails); n == 0 || n > 5 {
			t.Errorf("every %v: %d mails", phase, n)
		} else if s.pass(day); !strings.HasPrefix(s.mails[len(s.mails)-1], "Resolved") {
			t.Errorf("every %v: no end", phase)
		}
	}
}

func TestManyServersInTurn(t *testing.T) {
	s := newSite(t)
	for i := range 30 {
		s.pass(2*time.Minute, problem.Problem{Code: problem.ServerDown, Subject: fmt.Sprint(i), Severity: problem.Waiting})
	}
	if n := len(s.mails); n < burst || n > burst+4 {
		t.Errorf("%d mails in an hour", n)
	}
}

func TestHealthyWeek(t *testing.T) {
	s, advice := newSite(t), problem.Problem{Code: problem.ShadowMode}
	s.pods[1].notifier, s.pods[2].notifier = nil, nil // the first restart is their upgrade
	for range 7 {
		s.pass(day, advice)
		for _, p := range s.pods {
			p.notifier = nil
			s.pass(2*time.Minute, problem.Problem{Code: problem.PodMissing}, problem.Problem{Code: problem.ConfigDiffers})
			p.start().pass(2*Interval, clamd)
		}
	}
	s.pass(day).want()
}

func TestRestartsNeitherRepeatNorForget(t *testing.T) {
	s, long := newSite(t), clamd
	long.Subject, long.What = strings.Repeat("s", 100), strings.Repeat("w", 1000)
	restart := func() {
		for _, p := range s.pods {
			p.start()
		}
	}
	s.pass(time.Hour, long).want("Mail is waiting")
	restart()
	s.pass(time.Hour, long).want()
	restart()
	s.pass(time.Hour).want("Resolved: www")
	restart()
	s.pass(2 * time.Hour).want()
}

func TestAnotherPodWrites(t *testing.T) {
	s := newSite(t)
	s.pods[0].notifier, s.pods[1].isSound = nil, true
	s.pass(2*time.Minute, clamd).want("Mail is waiting")
	clear(s.registers)
	s.pods[0].start().pass(time.Hour, clamd).want()
	s.pass(time.Hour).want("Resolved")

	s.pods[0].notifier, s.pods[1].isSound, s.isRedisDown = nil, false, true // they were on one host
	s.pass(cutOffWait+time.Minute, redis).want("Problem: Redis")
}

// Whenever the server comes back, and however long its problem is still listed within a minute.
func TestEndedProblemIsNeverToldAsOpen(t *testing.T) {
	down := problem.Problem{Code: problem.ServerDown, Severity: problem.Waiting, What: "mx is down"}
	for outage := 4 * Interval; outage < 20*time.Minute; outage += Interval {
		for _, lag := range []time.Duration{0, Interval, time.Minute} {
			s := newSite(t).pass(time.Minute)
			s.pods[0].isSound, s.isServerDown = outage%time.Minute == 0, true
			s.pass(outage, down).isServerDown = false
			s.pass(lag, down).pass(time.Hour).want("Resolved: mx is down")
		}
	}
}

func TestProblemEndsBetweenItsRoundAndItsMail(t *testing.T) {
	s := newSite(t).pass(time.Minute)
	s.pods[0].isSound = true
	s.pass(4*Interval, clamd).want()
	s.pass(time.Hour).want("Resolved: clamd is down")
}

// Some problems are listed only when they have lasted for a minute.
func TestOldProblemIsToldAtTheNextRound(t *testing.T) {
	s, late := newSite(t).pass(time.Minute), clamd
	s.pods[0].isSound, late.Since = true, s.now.Add(-time.Minute)
	s.pass(2*Interval, late).want("Mail is waiting")
}

func TestRejectedMailIsNotCalledWaiting(t *testing.T) {
	newSite(t).pass(2*time.Minute, problem.Problem{Code: problem.MailRefused, What: "mx rejects mail"}).want("Mail is bouncing: mx rejects mail")
}

func TestOneOutageHasOneAlarm(t *testing.T) {
	deferred := problem.Problem{Code: problem.MailDeferred, Subject: "mx:25", What: "deferred"}
	down := problem.Problem{Code: problem.ServerDown, Subject: "shop mx:25", Severity: problem.Waiting, What: "down"}
	spooling := problem.Problem{Code: problem.Spooling, Subject: "shop", Cause: down.Key(), What: "spooled"}
	renamed := down
	renamed.Subject = "store mx:25"
	s := newSite(t)
	s.pass(time.Hour, deferred).want("Mail is waiting: deferred")
	s.pass(time.Hour, down).pass(time.Hour, down, spooling).pass(time.Hour, renamed).want()
	s.pass(day, renamed).want("Still open: down")
	s.pass(time.Hour, problem.Problem{Code: problem.MailRefused, Subject: "mx:25"}).want("Mail is bouncing")
	s.pass(time.Hour).want("Resolved")
}
