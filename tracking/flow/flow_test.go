package flow

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/problem"
	"sluice/stream"
	"sluice/stream/upstream"
	"sluice/test/smtptest"
)

const (
	delivered = "250 2.0.0 Ok"
	diskFull  = "452 4.3.1 Insufficient system storage"
	denied    = "554 5.7.1 <localhost[127.0.0.1]>: Client host rejected: Access denied"
	unknown   = "550 5.1.1 <gone@t0.test>: Recipient address rejected: User unknown"
	overQuota = "452 4.2.2 Mailbox is full"
	flowing   = "Mail is flowing."
)

// A site has the tenants t0, t1 and so on, each with a route of its own.
type site struct {
	testing.TB
	*Watch // of the pod that gets the mail
	shared
	policy *policy.Snapshot
	now    time.Time
	hasDNS bool
	down   []string // addresses
	sent   int
}

// newSite gives the first own tenants a server of their own. The others share one.
func newSite(t testing.TB, tenants, own int) *site {
	s := policy.Settings{Routes: []policy.Route{{Name: "shared", Domains: []string{"operator.test"}, Servers: []policy.Server{{Address: "shared.test:25"}}}}}
	s.Relay.Routes = []policy.Route{{Name: "out", Domains: []string{"*"}, MX: true, TLS: policy.TLSAuto}}
	for i := range tenants {
		name := fmt.Sprint("t", i)
		rt := policy.Route{Name: "of-" + name, Tenant: name, Domains: []string{name + ".test"}, Servers: s.Routes[0].Servers, Template: "shared"}
		if i < own {
			rt.Servers, rt.Typed = []policy.Server{{Address: name + ".test:25"}}, []string{name + ".test:25"}
		}
		s.Routes, s.Tenants = append(s.Routes, rt), append(s.Tenants, policy.Tenant{Name: name})
	}
	p, err := policy.New(s)
	if err != nil {
		t.Fatal(err)
	}
	here := &site{TB: t, policy: p, now: time.Date(2027, 1, 4, 0, 0, 0, 0, time.UTC), hasDNS: true}
	here.shared = shared{labels: map[string]byte{}, changed: make(chan struct{})}
	here.start(0)
	return here
}

// makeRecord returns the record of a message from a new sender, which its server answers with reply.
func (s *site) makeRecord(tenant int, mailbox, reply string) *stream.Record {
	s.sent, s.now = s.sent+1, s.now.Add(time.Millisecond)
	name, parsed := fmt.Sprint("t", tenant), parseReply(reply)
	r := &stream.Record{
		ID: fmt.Sprint(s.sent), Time: s.now, Stage: "rcpt", From: wire.PathOf("s", fmt.Sprint("far", s.sent, ".test")), Route: "of-" + name, Tenant: name,
		Code: parsed.Code, Enhanced: parsed.Enhanced, Reply: reply,
		Verdict:    map[int]stream.Verdict{2: stream.Delivered, 4: stream.DeferredByServer, 5: stream.RefusedByServer}[parsed.Class()],
		Recipients: []stream.RecordRecipient{{To: wire.PathOf(mailbox, name+".test")}},
	}
	return r
}

func (s *site) send(tenant int, reply string, edits ...func(*stream.Record)) {
	r := s.makeRecord(tenant, fmt.Sprint("m", s.sent), reply)
	for _, edit := range edits {
		edit(r)
	}
	s.Record(r, s.policy)
}

// sendTo sends to one of t0's people.
func (s *site) sendTo(person int, reply string, edits ...func(*stream.Record)) {
	s.send(0, reply, append(edits, func(r *stream.Record) { r.Recipients[0].To = wire.PathOf(fmt.Sprint("p", person), "t0.test") })...)
}

// repeat calls send n times, with a pause after each.
func (s *site) repeat(n int, pause time.Duration, send func(i int)) {
	for i := range n {
		send(i)
		s.now = s.now.Add(pause)
	}
}

// problems returns what the status page has, with the servers that are down as the daemon reports them.
func (s *site) problems() []problem.Problem {
	s.Tend(s.Context(), s.now)
	return problem.Present(s.collect(nil), s.now)
}

func (s *site) collect(before []problem.Problem) []problem.Problem {
	routes, isCut := s.Routes(s.policy), map[string]bool{}
	var states []upstream.ServerState
	for _, address := range s.down { // of many routes, one is named
		i := slices.IndexFunc(s.policy.Routes(), func(rt *policy.Route) bool { return rt.Servers[0].Address == address })
		states = append(states, upstream.ServerState{Route: s.policy.Routes()[i].Name, Address: address, Since: s.now})
	}
	var parts []problem.Problem
	for _, server := range routes.ListServers(states) {
		parts = append(parts, routes.HoldUp(problem.Problem{Code: problem.ServerDown, Subject: server.Address, What: server.Address + " is down"}, server.Cut, "Down"))
		for _, name := range server.Cut {
			isCut[name] = true
		}
	}
	all := problem.Merge(s.Complete(parts, isCut, routes, s.now))
	problem.Date(all, before, s.now)
	return all
}

// want checks the problems: each text is a part of one's severity, code and words.
func (s *site) want(texts ...string) {
	s.Helper()
	all := s.problems()
	if !slices.EqualFunc(all, texts, func(p problem.Problem, text string) bool {
		return strings.Contains(fmt.Sprint(p.Severity, " ", p.Code, " ", p.What), text)
	}) {
		s.Errorf("got %+v, want %q", all, texts)
	}
}

// wantTold checks which of the first tenants are told of an outage.
func (s *site) wantTold(want ...bool) {
	s.Helper()
	for i, isTold := range want {
		own := problem.OfTenant(s.problems(), s.policy, fmt.Sprint("t", i))
		if (len(own) > 0) != isTold || isTold && (own[0].Severity != problem.Waiting || strings.Contains(own[0].What, ".test")) {
			s.Errorf("t%d reads %+v", i, own)
		}
	}
}

func TestTroubleBeginsAndEnds(t *testing.T) {
	for reply, want := range map[string]string{
		diskFull:  `waiting mail_deferred Mail for t0.test at shared.test:25 is deferred: 16 of the last 16 messages have failed, most with "452 4.3.1 Insufficient system storage"`,
		denied:    `waiting mail_refused Mail for t0.test at shared.test:25 is rejected: 16 of the last 16 messages have failed, most with "554 5.7.1 Client host rejected: Access denied"`,
		overQuota: "452 4.2.2",
	} {
		s := newSite(t, 1, 0)
		s.repeat(100, time.Second, func(i int) { s.sendTo(i, delivered) })
		s.now = s.now.Add(time.Minute)
		s.repeat(15, 2*time.Second, func(i int) { s.sendTo(i, reply) })
		s.want() // a restart takes as long
		s.now = s.now.Add(20 * time.Second)
		s.want() // it may have ended
		s.sendTo(0, reply)
		s.want(want)
		s.now = s.now.Add(time.Hour)
		s.want(want)
		s.send(0, delivered)
		s.want(reply[:9]) // that mailbox had not failed
		s.sendTo(3, delivered)
		s.want()
	}
}

func TestWhatIsNoTrouble(t *testing.T) {
	ours := func(verdict stream.Verdict, rule string) func(*stream.Record) {
		return func(r *stream.Record) { r.Verdict, r.Rule, r.Reply = verdict, rule, "" }
	}
	for name, c := range map[string]struct {
		reply string
		edit  func(*stream.Record)
	}{
		"unknown":            {"550 no", func(r *stream.Record) { r.Recipients[0].Unknown = true }},
		"unknown at the end": {unknown, nil},
		"unknown for now":    {"450 4.1.1 <a@b>: Recipient address rejected: unverified address", nil},
		"unknown by policy":  {"554 5.7.1 User unknown", nil},
		"separately":         {"452 4.5.3 Too many recipients", nil},
		"one full mailbox":   {overQuota, func(r *stream.Record) { r.Recipients[0].To = wire.PathOf("full", "t0.test") }},
		"rejected":           {"550 5.7.1 Refused", ours(stream.Rejected, "dnsbl.listed")},
		"greylisted":         {"451 4.7.1 Later", ours(stream.Greylisted, "greylist.new")},
		"deferred by a rule": {"451 4.7.1 Later", ours(stream.Deferred, "user.slow")},
		"a slow sender":      {"421 4.4.2 Timeout", ours(stream.Deferred, "")},
		"spam in shadow":     {denied, func(r *stream.Record) { r.Forecast.Action = policy.Quarantine }},
		"digests":            {diskFull, func(r *stream.Record) { r.Direction = policy.OwnMail }},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, 1, 0)
			s.repeat(50, 5*time.Second, func(int) {
				r := s.makeRecord(0, fmt.Sprint("m", s.sent), c.reply)
				if c.edit != nil {
					c.edit(r)
				}
				s.Record(r, s.policy)
			})
			s.want()
		})
	}
}

func TestRefusedMailboxesBesideDeliveredMail(t *testing.T) {
	s := newSite(t, 1, 0)
	for i := range 60 {
		s.repeat(5, time.Second, func(int) { s.send(0, "554 5.7.1 <x@t0.test>: Recipient address rejected: Access denied") })
		if s.want(); i%5 == 0 {
			s.send(0, delivered)
		}
	}
}

func TestOneMessageThatIsTriedAllNight(t *testing.T) {
	s := newSite(t, 1, 0)
	s.repeat(50, 5*time.Minute, func(int) {
		s.send(0, diskFull, func(r *stream.Record) {
			r.From, r.Recipients[0].To = wire.PathOf("a", "far.test"), wire.PathOf("b", "t0.test")
		})
	})
	s.want()
}

func TestOwnFaults(t *testing.T) {
	s := newSite(t, 3, 1)
	fail := func(i int) {
		s.send(i%3, "451 4.7.1 Later", func(r *stream.Record) { r.Verdict, r.Rule, r.Reply = stream.Deferred, "mine.failed", "" })
	}
	s.repeat(5, time.Second, fail)
	s.now = s.now.Add(time.Minute)
	s.want() // the scanner may be back
	s.repeat(3, time.Second, fail)
	s.want("waiting mail_deferred t0, t1, t2: Messages cannot be scanned or stored, and are deferred by mine.failed")

	engine := []problem.Problem{{Code: problem.EngineDown, Severity: problem.Waiting}}
	if got := s.Complete(engine, nil, s.Routes(s.policy), s.now); len(got) != 1 {
		t.Errorf("one outage is %+v", got)
	}
	s.want() // the engine is back, and no message has come since
}

func TestReach(t *testing.T) {
	t.Run("a customer's own server", func(t *testing.T) {
		s := newSite(t, 300, 2)
		s.repeat(60, 2*time.Second, func(i int) { s.send(0, diskFull); s.send(1+i, delivered) })
		s.want(`warning mail_deferred t0: Mail for t0.test at t0.test:25 is deferred`)
		s.wantTold(true, false, false)
		if got := problem.Headline(s.problems(), s.now); got != "Mail arrives, except for 1 of 300 tenants." {
			t.Error(got)
		}
		s.repeat(60, 2*time.Second, func(int) { s.send(0, diskFull) })
		s.want("waiting mail_deferred") // it is most of the mail now
		s.wantTold(true, false, false)
	})
	t.Run("one domain that the shared server refuses", func(t *testing.T) {
		s := newSite(t, 300, 0)
		s.repeat(60, 2*time.Second, func(i int) { s.send(0, "554 5.7.1 Relay access denied"); s.send(1+i, delivered); s.send(1, delivered) })
		s.want(`denied" (1 of 300 tenants)`)
		s.wantTold(true, false)
	})
	t.Run("the shared server, with one message for each", func(t *testing.T) {
		s := newSite(t, 300, 1)
		s.repeat(30, 2*time.Second, func(i int) { s.send(5+i, diskFull) })
		s.want(`storage" (299 of 300 tenants)`)
		s.wantTold(false, true, true)
	})
	t.Run("servers that are down", func(t *testing.T) {
		s := newSite(t, 600, 3)
		s.down = []string{"t0.test:25"}
		s.want("warning server_down t0: t0.test:25 is down (1 of 600 tenants)")
		s.repeat(30, 2*time.Second, func(int) { s.send(0, "451 4.4.1 Not reachable", func(r *stream.Record) { r.Reply = "" }) })
		s.want("waiting server_down")
		s.down = []string{"shared.test:25"}
		s.want("waiting server_down shared.test:25 is down (597 of 600 tenants)")
		s.wantTold(false, false, false, true)
		s.down = nil
		s.want()
	})
	t.Run("most customers' own servers", func(t *testing.T) {
		s := newSite(t, 100, 100)
		s.repeat(60, time.Second, func(i int) { s.send(1+i, diskFull) })
		s.want("waiting mail_deferred Mail for several servers is deferred")
		s.wantTold(false, true)
	})
}

func TestOneServerIsNeverSeveral(t *testing.T) {
	s := newSite(t, 8, 1)
	s.repeat(400, time.Second, func(int) { s.send(1, delivered) })
	s.repeat(12, 20*time.Second, func(int) {
		s.send(0, denied)
		if all := s.problems(); len(all) > 0 && all[0].Subject != "t0.test:25" {
			t.Errorf("%+v", all)
		}
	})
	s.want("waiting mail_refused")

	s = newSite(t, 8, 1)
	s.down = []string{"t0.test:25"}
	s.repeat(12, 20*time.Second, func(int) { s.send(0, "421 4.4.1 Gone") })
	s.want("waiting server_down")
	down := problem.Problem{Code: problem.ServerDown, Reach: new(problem.Reach)}
	parts := []problem.Problem{down, {Code: problem.Spooling, Reach: down.Reach, Cause: down.Key()}}
	if all := s.Complete(parts, map[string]bool{"of-t0": true}, s.Routes(s.policy), s.now); len(all) != 2 || all[0].Severity != problem.Waiting {
		t.Errorf("with a spool: %+v", all)
	}
}

func TestFullDiskAfterAnOutage(t *testing.T) {
	s := newSite(t, 1, 0)
	s.down = []string{"shared.test:25"}
	s.repeat(10, time.Second, func(int) { s.send(0, "451 4.4.1 Not reachable", func(r *stream.Record) { r.Reply = "" }) })
	s.want("server_down")
	s.down, s.now = nil, s.now.Add(time.Hour)
	s.repeat(5, time.Second, func(int) { s.send(0, delivered) })
	s.want()
	s.repeat(10, 5*time.Second, func(int) { s.send(0, diskFull) })
	s.want("452 4.3.1")
}

func TestAnotherServerEndsTheTrouble(t *testing.T) {
	s := newSite(t, 1, 1)
	s.repeat(30, 2*time.Second, func(int) { s.send(0, diskFull) })
	s.want("t0.test:25")
	s.policy = newSite(t, 1, 0).policy
	s.want()
}

func TestOutgoingMail(t *testing.T) {
	to := func(domain string) func(*stream.Record) {
		return func(r *stream.Record) {
			r.Direction, r.Relay, r.Route = policy.Outgoing, "client", policy.OutgoingRoute
			r.Recipients[0].To, r.Recipients[0].Reply, r.Reply = wire.PathOf("x", domain), r.Reply, ""
		}
	}
	const noLookup = "451 4.4.3 Recipient's server not found in the DNS at present"
	s := newSite(t, 1, 0)
	s.repeat(30, 3*time.Second, func(int) { s.send(0, noLookup, to("dead.test")); s.send(0, delivered) })
	s.want()
	s.hasDNS = false
	s.repeat(30, 3*time.Second, func(int) { s.send(0, noLookup, to("dead.test")); s.send(0, delivered) })
	s.want("waiting mail_deferred Outgoing mail is deferred")
	resolver := []problem.Problem{{Code: problem.ResolverDown, Severity: problem.Critical}}
	if got := problem.Present(problem.Merge(s.Complete(resolver, nil, s.Routes(s.policy), s.now)), s.now); len(got) != 2 || got[1].Cause != resolver[0].Key() {
		t.Errorf("a dead resolver is %+v", got)
	}

	s = newSite(t, 1, 0)
	s.repeat(10, 10*time.Second, func(i int) { s.send(0, "550 5.7.1 Your network is blocked", to(fmt.Sprint(i, ".test"))) })
	s.want("waiting mail_refused Outgoing mail is rejected")
}

func TestRepairWithoutMail(t *testing.T) {
	for name, c := range map[string]struct {
		replies []string
		asked   int
		want    []string
	}{
		"repaired":                    {[]string{diskFull, diskFull, delivered}, 3, nil},
		"repaired, and no postmaster": {[]string{diskFull, unknown}, 2, nil},
		"still broken":                {[]string{diskFull}, 4, []string{"mail_deferred"}},
		"it fails only after DATA":    {[]string{delivered}, 1, []string{"mail_deferred"}},
	} {
		t.Run(name, func(t *testing.T) {
			s, asked := newSite(t, 3, 0), 0
			s.repeat(30, 2*time.Second, func(i int) { s.send(i%3, diskFull) })
			s.repeat(12, Interval, func(int) {
				s.Probe(s.policy, s.now, func(_ *policy.Route, to policy.Mailbox) wire.Reply {
					if asked++; to.Domain != "t0.test" {
						t.Errorf("asked for %s", to.Domain)
					}
					return parseReply(c.replies[min(asked, len(c.replies))-1])
				})
			})
			if s.want(c.want...); asked != c.asked {
				t.Errorf("asked %d times", asked)
			}
		})
	}
}

func TestProbeTellsABlinkFromAnOutage(t *testing.T) {
	for reply, want := range map[string][]string{delivered: nil, diskFull: {"mail_deferred"}} {
		s := newSite(t, 1, 0)
		s.repeat(5, time.Second, func(int) { s.send(0, diskFull) })
		s.repeat(9, Interval, func(int) {
			s.Probe(s.policy, s.now, func(*policy.Route, policy.Mailbox) wire.Reply { return parseReply(reply) })
		})
		s.want(want...)
	}
}

func TestProbeEndsNoOutageAfterTheData(t *testing.T) {
	s := newSite(t, 1, 0)
	s.repeat(30, 2*time.Second, func(int) { s.send(0, diskFull, afterData) })
	s.repeat(2, time.Minute, func(i int) {
		s.Probe(s.policy, s.now, func(*policy.Route, policy.Mailbox) wire.Reply { return parseReply([]string{diskFull, delivered}[i]) })
		s.want("mail_deferred")
	})
}

// fail2ban may ban at the sixth such refusal in a week, whether the trouble lasts or comes back.
func TestProbesEarnNoBan(t *testing.T) {
	for _, reply := range []string{"454 4.7.1 Relay access denied", "554 5.7.1 Client host rejected: Access denied", unknown} {
		s := newSite(t, 3, 0)
		var asked []time.Time
		probe := func(int) {
			s.Probe(s.policy, s.now, func(*policy.Route, policy.Mailbox) wire.Reply {
				asked = append(asked, s.now)
				return parseReply(reply)
			})
		}
		for range 20 {
			s.repeat(30, 2*time.Second, func(i int) { s.send(i%3, diskFull) })
			s.repeat(66, 10*time.Minute, probe)
			s.repeat(3, time.Minute, func(i int) { s.send(i, delivered); probe(i) })
		}
		if len(asked) < 4 || asked[3].Sub(asked[2]) < 7*24*time.Hour {
			t.Errorf("%s: asked %d times, first at %v", reply, len(asked), asked[:min(len(asked), 4)])
		}
	}
}

func TestSilence(t *testing.T) {
	s := newSite(t, 3, 0)
	s.repeat(26*6, 10*time.Minute, func(i int) {
		s.send(0, delivered)
		s.send(1, delivered)
		if i/6 != 10 { // t2 has a quiet hour
			s.send(2, delivered)
		}
	})
	s.repeat(5, 10*time.Minute, func(int) { s.want(); s.send(1, delivered) })
	s.want("warning mail_silent No mail has been delivered for t0 since 01:50 UTC")
	s.now = s.now.Add(time.Hour)
	s.want("No mail has been delivered since 02:40 UTC")
	if got := problem.Headline(s.problems(), s.now); got != "No mail has arrived since 02:40 UTC." {
		t.Error(got)
	}
	s.send(0, delivered)
	s.send(1, delivered)
	s.want()
}

func TestNeverFlowingWhileMostMailFails(t *testing.T) {
	smtptest.Slow(t)
	texts := []string{"Try later", "Access denied", "Message looks like spam", "Over quota", "<a@b.test>: Recipient address rejected: No", ""}
	checked := 0
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 67))
		tenants := 1 + r.IntN(40)
		s := newSite(t, tenants, r.IntN(tenants+1))
		class := 4 + r.IntN(2)
		reply := fmt.Sprintf("%d5%d %d.%d.%d %s", class, r.IntN(5), class, []int{0, 2, 3, 4, 6, 7}[r.IntN(6)], []int{0, 2, 5}[r.IntN(3)], texts[r.IntN(len(texts))])
		share, isBroken := r.Float64(), map[string]bool{}
		for _, rt := range s.policy.Routes() {
			isBroken[NameServer(rt)] = r.Float64() < share
		}
		to := func(i int) func(*stream.Record) {
			return func(r *stream.Record) {
				r.Recipients[0].To = wire.PathOf(fmt.Sprint("p", i), r.Recipients[0].To.Domain())
			}
		}
		s.repeat(20*tenants, 0, func(i int) { s.send(i/20, delivered, to(i%20)) })
		s.repeat(r.IntN(500), time.Second, func(int) { s.send(r.IntN(tenants), delivered) })
		s.now = s.now.Add(calm)
		pause := time.Duration(1+r.IntN(5)) * time.Second
		window := int(2 * time.Minute / pause)
		var failed []bool
		s.repeat(3*window, pause, func(i int) {
			tenant := r.IntN(tenants)
			fails := isBroken[NameServer(s.policy.RouteNamed(fmt.Sprint("of-t", tenant)))]
			s.send(tenant, map[bool]string{true: reply, false: delivered}[fails], to(r.IntN(20)))
			if failed = append(failed, fails); i < window {
				return
			}
			for _, minute := range [][]bool{failed[i+1-window : i+1-window/2], failed[i+1-window/2:]} {
				if 2*len(slices.DeleteFunc(slices.Clone(minute), func(b bool) bool { return !b })) <= len(minute) {
					return
				}
			}
			if checked++; problem.Headline(s.collect(nil), s.now) == flowing && problem.Headline(s.problems(), s.now) == flowing {
				t.Fatalf("seed %d, message %d: mail is flowing, with %q", seed, i, reply)
			}
		})
	}
	if checked < 10000 {
		t.Errorf("only %d moments had most mail failing", checked)
	}
}

func TestHealthyWeek(t *testing.T) {
	smtptest.Slow(t)
	for seed := range uint64(6) {
		r, s := rand.New(rand.NewPCG(seed, 7)), newSite(t, 5, 2)
		perMinute := []float64{0.02, 0.3, 3}[seed%3]
		for minute := range 7 * 24 * 60 {
			rate := perMinute
			if hour := s.now.Hour(); hour < 6 || hour >= 20 || s.now.Weekday()%6 == 0 {
				rate /= 30
			}
			for wait := r.ExpFloat64(); wait < rate; wait += r.ExpFloat64() {
				tenant, reply := r.IntN(5), delivered
				if r.IntN(10) == 0 {
					reply = "554 5.7.1 Spam message rejected" // by the server's own filter
				}
				s.send(tenant, reply)
			}
			if minute%7 == 0 { // senders retry to two full mailboxes, and each day another fills
				for _, mailbox := range []string{"full", "packed", fmt.Sprint("day", minute/1440)}[:2+min(minute/1440, 1)] {
					s.Record(s.makeRecord(0, mailbox, overQuota), s.policy)
				}
			}
			if r.IntN(600) == 0 {
				s.repeat(500, time.Millisecond, func(int) { s.send(r.IntN(5), unknown) })
			}
			s.now = s.now.Add(time.Minute).Truncate(time.Minute)
			if s.want(); t.Failed() {
				t.Fatalf("seed %d, at %s", seed, s.now)
			}
		}
	}
}

func TestQuoteReply(t *testing.T) {
	for reply, want := range map[string]string{
		diskFull: diskFull,
		"450 4.7.25 Client host rejected: cannot find your hostname, [192.0.2.1]": "450 4.7.25 Client host rejected: cannot find your hostname, …",
		"554 5.7.0 Reject, id=12345-01 - BANNED: .exe,salary.exe":                 "554 5.7.0 Reject, … BANNED: …",
		"550 5.7.1 Subject: Ann is ill is not allowed":                            "550 5.7.1",
		`552 5.2.2 Mailbox of ann, "Ann Lee" (ann@y.test), doesn't have room`:     "552 5.2.2 Mailbox of … doesn't have room",
		"451 4.3.0 see https://x.test/?q=ann <b>it</b> =cmd *now*":                "451 4.3.0 see … it …",
		"421 mx.inner.test closing 'for Tom Lee'":                                 "421 closing …",
	} {
		if got := QuoteReply(reply, "Ann"); got != want {
			t.Errorf("%q: got %q, want %q", reply, got, want)
		}
	}
	s := newSite(t, 1, 0)
	words := strings.Fields("Merger Dismissal Diagnosis")
	s.repeat(3, 25*time.Second, func(i int) { s.send(0, "451 4.3.0 Cannot file "+words[i]) })
	s.want(`most with "451 4.3.0"`)
}

func FuzzQuoteReply(f *testing.F) {
	f.Add(denied)
	f.Add("450 a\x00\n\u202e<b")
	f.Fuzz(func(t *testing.T, reply string) {
		if got := QuoteReply(reply); strings.ContainsAny(got, "@<>\"/=&*`[\r\n") || len([]rune(got)) > longestQuote {
			t.Errorf("%q becomes %q", reply, got)
		}
	})
}

func BenchmarkRecord(b *testing.B) {
	s := newSite(b, 1000, 0)
	r := s.makeRecord(7, "ann", delivered)
	for b.Loop() {
		s.Record(r, s.policy)
	}
}

// BenchmarkProblems has three customers in trouble, and the shared server down.
func BenchmarkProblems(b *testing.B) {
	for _, tenants := range []int{1000, 10000} {
		s := newSite(b, tenants, 3)
		s.repeat(tenants, 0, func(i int) { s.send(i, delivered) })
		s.repeat(30, 2*time.Second, func(i int) { s.send(i%3, diskFull) })
		s.down = []string{"shared.test:25"}
		s.want("server_down", "t0", "t1", "t2")
		b.Run(fmt.Sprint(tenants), func(b *testing.B) {
			for b.Loop() {
				s.problems()
			}
		})
	}
}

// The first problem gives the site its state, so a warning must not stand before mail that waits.
func TestWorstProblemComesFirst(t *testing.T) {
	s := newSite(t, 1, 0)
	s.repeat(30, 3*time.Second, func(i int) {
		s.send(0, "451 4.4.3 Not found in the DNS", func(r *stream.Record) {
			r.Direction, r.Relay, r.Route = policy.Outgoing, "c", policy.OutgoingRoute
			r.Recipients[0].To = wire.PathOf("x", fmt.Sprint(i, ".test"))
		})
	})
	s.Tend(t.Context(), s.now)
	found := s.Complete([]problem.Problem{{Code: problem.ResolverDown, Severity: problem.Warning}}, nil, s.Routes(s.policy), s.now)
	if all := problem.Present(problem.Merge(found), s.now); len(all) != 2 || all[0].Code != problem.MailDeferred {
		t.Errorf("%+v", all)
	}
}
