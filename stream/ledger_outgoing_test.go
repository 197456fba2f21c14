package stream_test

import (
	"bytes"
	"cmp"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/seal"
	"sluice/filter/abuse"
	"sluice/policy"
	"sluice/stream"
	"sluice/test/smtptest"
)

// In the outgoing ledger, a sender at its rate limit writes to several domains. Their servers defer and reply
// late, and the two MX hosts of pairDomain also lose replies.

// farServers are named by their domains. That of strict.test refuses all content, and none has the mailbox "unknown".
var farServers = []string{"a.test", "b.test", "c.test", "strict.test", hostedDomain, firstMX, secondMX}

// pairDomain is reached by its MX records. Both hosts have one port, as all MX hosts do.
const pairDomain, firstMX, secondMX = "pair.test", "pair.test 1", "pair.test 2"

// hostedDomain is another tenant's, so its mail passes Sluice a second time.
const hostedDomain = "y.test"

var outgoingRecipients = strings.Fields("al@a.test amy@a.test bo@b.test cy@c.test sam@strict.test unknown@a.test unknown@c.test fred@y.test pat@pair.test pia@pair.test")

func isUndeliverable(to string) bool {
	return strings.HasPrefix(to, "unknown@") || strings.HasSuffix(to, "@strict.test")
}

// A farFault is what a server does during one attempt.
type farFault struct {
	defers  string // the command that gets a 451: "RCPT", "DATA" or "."; empty: none
	refuses string // the same for a 554, which only secondMX gives, like a neglected backup
	late    bool   // the reply to the end of data comes after the attempt
	loses   bool   // it hangs up in place of that reply, and keeps the message if that would have been a 250
}

// An outgoingStep is one attempt at a letter.
type outgoingStep struct {
	letter int
	room   int                 // recipients that the rate gains before it
	faults map[string]farFault // by server
	hasty  bool                // another attempt follows before the late replies
}

type outgoingScenario struct {
	to    [][]string // for each letter
	rate  int
	how   habit
	noID  bool
	steps []outgoingStep // afterwards nothing fails, and the rate grows
	seed  uint64         // for the order of recipients
}

// TestI1OutgoingLedger checks that each recipient's result is the reply of its own server.
func TestI1OutgoingLedger(t *testing.T) {
	smtptest.Long(t)
	smtptest.CheckLeaks(t)
	scenarios, random := knownOutgoingScenarios(), smtptest.Chance(t)
	for i := range 100 {
		scenarios[fmt.Sprint("generated ", i)] = drawOutgoingScenario(random)
	}
	for name, s := range scenarios {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			startOutgoingHouse(t, s.rate).play(t, s)
		})
	}
}

// knownOutgoingScenarios have servers asked in another order than the sender's. Al passes the rate on credit from
// the first letter. The recipient before him passes only when the unknown one has given back its room.
func knownOutgoingScenarios() map[string]outgoingScenario {
	overtake := func(to string, faults map[string]farFault) outgoingScenario {
		return outgoingScenario{
			to:   [][]string{{"al@a.test", "cy@c.test"}, {"unknown@c.test", to, "al@a.test"}},
			rate: 2,
			how:  habit{pipelined: true},
			steps: []outgoingStep{
				{letter: 0, faults: map[string]farFault{"c.test": {defers: "."}}},
				{letter: 1, faults: faults},
			},
		}
	}
	pair := func(first, second farFault) outgoingScenario {
		return outgoingScenario{
			to: [][]string{{"pat@pair.test", "al@a.test", "pia@pair.test"}}, rate: 4, how: habit{pipelined: true},
			steps: []outgoingStep{{faults: map[string]farFault{firstMX: first, secondMX: second}, hasty: true}},
		}
	}
	return map[string]outgoingScenario{
		"the second takes it":         pair(farFault{defers: "."}, farFault{}),
		"the second refuses":          pair(farFault{defers: "DATA"}, farFault{refuses: "."}),
		"the second loses its reply":  pair(farFault{defers: "."}, farFault{loses: true}),
		"the second is late":          pair(farFault{defers: "."}, farFault{late: true}),
		"the first loses its reply":   pair(farFault{loses: true}, farFault{}),
		"the first is late":           pair(farFault{late: true}, farFault{}),
		"overtaken and deferred":      overtake("bo@b.test", map[string]farFault{"b.test": {defers: "."}}),
		"overtaken and refused":       overtake("sam@strict.test", nil),
		"overtaken and deferred late": overtake("bo@b.test", map[string]farFault{"b.test": {defers: ".", late: true}}),
		"overtaken and both late":     overtake("bo@b.test", map[string]farFault{"a.test": {late: true}, "b.test": {defers: ".", late: true}}),
	}
}

func drawOutgoingScenario(random *rand.Rand) outgoingScenario {
	onceIn := func(n int) bool { return random.IntN(n) == 0 }
	oneOf := func(verbs ...string) string { return verbs[random.IntN(len(verbs))] }
	s := outgoingScenario{
		rate: 2 + random.IntN(3), noID: onceIn(4), seed: random.Uint64(),
		how: habit{pipelined: !onceIn(5), chunks: random.IntN(3), shuffles: onceIn(2)},
	}
	for range 2 + random.IntN(3) {
		to := slices.Clone(outgoingRecipients)
		random.Shuffle(len(to), reflect.Swapper(to))
		s.to = append(s.to, to[:3+random.IntN(len(to)-2)])
	}
	s.steps = make([]outgoingStep, 8)
	lateStep := random.IntN(len(s.steps)) // several time-outs would take a server out of use
	for i := range s.steps {
		step := outgoingStep{letter: random.IntN(len(s.to)), room: random.IntN(3), faults: map[string]farFault{}, hasty: onceIn(2)}
		for _, name := range farServers {
			fault := farFault{defers: oneOf("", "", "", ".", ".", "RCPT"), late: i == lateStep && onceIn(2)}
			switch name {
			case firstMX:
				fault.defers, fault.loses = oneOf("", "", ".", ".", "DATA", "RCPT"), onceIn(5)
			case secondMX:
				fault.refuses, fault.loses = oneOf("", "", "", "", "", "", "RCPT", "DATA", "."), onceIn(5)
			}
			step.faults[name] = fault
		}
		s.steps[i] = step
	}
	return s
}

// A farServer names itself in each reply to the end of data.
type farServer struct {
	*smtptest.Server
	name  string
	fault atomic.Pointer[farFault]
	late  <-chan struct{} // late replies wait for it
}

func (s *farServer) hook(c smtptest.Command) (a smtptest.Answer) {
	fault := cmp.Or(s.fault.Load(), &farFault{})
	switch {
	case c.Verb == "RCPT" && strings.Contains(c.Line, "<unknown@"):
		a.Reply = "550 5.1.1 no such user"
	case c.Verb == fault.defers:
		a.Reply = "451 4.3.0 later, says " + s.name
	case c.Verb == fault.refuses, c.Verb == "." && s.name == "strict.test":
		a.Reply = "554 5.7.1 never, says " + s.name
	case c.Verb == ".":
		a.Reply = "250 2.0.0 taken, says " + s.name
	}
	if c.Verb != "." {
		return a
	}
	if fault.late {
		a.Wait = s.late
	}
	a.Cut = fault.loses
	return a
}

// An outgoingHouse is a smart host with the real rate limiter, and the farServers. It plays one
// scenario, in which one step may have late replies.
type outgoingHouse struct {
	*smartHost
	servers  []*farServer
	late     chan struct{}
	timedOut *letter // that of the step with late replies
}

// quietSite has the rate limiter tell no admins.
type quietSite struct{ abuse.Site }

func (quietSite) Effect(*policy.Scope, *policy.Finding) abuse.Effect { return abuse.Off }

func startOutgoingHouse(t *testing.T, rate int) *outgoingHouse {
	h := &outgoingHouse{late: make(chan struct{})}
	var routes []policy.Route
	port := netip.MustParseAddrPort(smtptest.FreeAddr(t)).Port()
	listen := map[string]string{firstMX: fmt.Sprint("127.0.3.1:", port), secondMX: fmt.Sprint("127.0.3.2:", port)}
	for _, name := range farServers {
		s := &farServer{name: name, late: h.late}
		s.Server = startServer(t, s.hook, func(s *smtptest.Server) { s.Listen = listen[name] })
		h.servers, routes = append(h.servers, s), append(routes, routeTo(s.Addr(), name))
	}
	guard := abuse.New(abuse.Config{
		Pods: cluster.New(cluster.Config{}), Keys: seal.New([]byte("secret")), Site: quietSite{}, Log: slog.New(slog.DiscardHandler),
	})
	h.smartHost = startSmartHost(t, nil, withOutgoingModules(t, guard), func(c *config) { c.Setup.Relay.Release = guard.Release },
		withSettings(func(s *policy.Settings) {
			hosted := slices.Index(farServers, hostedDomain)
			s.Relay.Routes, s.Routes[1].Servers = routes[:hosted], routes[hosted].Servers
			s.Outgoing = &policy.OutgoingLevel{PerSender: &policy.Rate{Most: rate, Per: time.Hour}}
		}),
		withRouteByMX(t, port, pairDomain+". 60 IN MX 10 one.test.", pairDomain+". 60 IN MX 20 two.test.",
			"one.test. 60 IN A 127.0.3.1", "two.test. 60 IN A 127.0.3.2"))
	return h
}

// raiseRate stands for the time in which the rate gains room for more recipients.
func (h *outgoingHouse) raiseRate(room int) {
	h.settings.Outgoing = &policy.OutgoingLevel{PerSender: &policy.Rate{Most: h.settings.Outgoing.PerSender.Most + room, Per: time.Hour}}
	setup := *h.setup.Load()
	setup.Policy = newPolicy(h.t, h.settings)
	h.setup.Store(&setup)
}

func (h *outgoingHouse) setCommitTimeout(d time.Duration) {
	setup := *h.setup.Load()
	setup.Servers.Timeouts.Commit = d
	h.setup.Store(&setup)
}

// setFaults reports whether a server will reply late.
func (h *outgoingHouse) setFaults(faults map[string]farFault) (late bool) {
	for _, s := range h.servers {
		s.fault.Store(new(faults[s.name]))
		late = late || faults[s.name].late
	}
	return late
}

func (h *outgoingHouse) play(t *testing.T, s outgoingScenario) {
	s.how.net, s.how.most = 2, len(outgoingRecipients) // the network of schoolHost
	var letters []*letter
	for i, to := range s.to {
		letters = append(letters, (&letter{id: i, noID: s.noID, left: slices.Clone(to)}).write())
	}
	for range attemptsAtPeace {
		for i := range letters {
			s.steps = append(s.steps, outgoingStep{letter: i, room: 2})
		}
	}
	random := rand.New(rand.NewPCG(s.seed, 0))
	for _, step := range s.steps {
		l := letters[step.letter]
		if len(l.left) == 0 {
			continue
		}
		if s.how.shuffles {
			random.Shuffle(len(l.left), reflect.Swapper(l.left))
		}
		attempts := l.attempts
		before, _ := h.countCopies(l, "pat@"+pairDomain)
		h.takeStep(t, l, s.how, step)
		if after, _ := h.countCopies(l, "pat@"+pairDomain); after-before > l.attempts-attempts {
			t.Fatalf("letter %d: both MX hosts have it from one attempt\n%s", l.id, strings.Join(l.history, "\n"))
		}
		h.checkRecords(t, l) // a later attempt could make a false record true
	}
	h.stop()
	for i, l := range letters {
		h.checkRecords(t, l)
		for _, to := range s.to[i] {
			h.checkResult(t, l, to)
		}
	}
}

func (h *outgoingHouse) takeStep(t *testing.T, l *letter, how habit, step outgoingStep) {
	h.raiseRate(step.room)
	if late := h.setFaults(step.faults); !late {
		h.attempt(t, "a@x.test", l, how)
		return
	}
	h.timedOut = l
	h.setCommitTimeout(50 * time.Millisecond) // on a busy machine more replies are late, which changes no result
	h.attempt(t, "a@x.test", l, how)
	h.awaitSessions(0)
	h.setCommitTimeout(promiseGuard)
	h.setFaults(nil)
	if step.hasty {
		h.attempt(t, "a@x.test", l, how)
		h.awaitSessions(0)
	}
	close(h.late)
	h.server.AwaitLateReplies()
}

// checkResult compares what the sender was told about a recipient with what the server has.
func (h *outgoingHouse) checkResult(t *testing.T, l *letter, to string) {
	reply, least, most := "250", 1, 1
	switch {
	case isUndeliverable(to):
		reply, least, most = "5", 0, 0
	case l == h.timedOut && l.noID && strings.HasSuffix(to, hostedDomain):
		most = 2 // at its second pass, our own Received field makes the retry another message
	}
	if got, lost := h.countCopies(l, to); got-lost < least || got-lost > most || !strings.HasPrefix(l.told[to], reply) {
		t.Errorf("letter %d to %s: told %q, and has %d copies, %d with a lost reply\n%s", l.id, to, l.told[to], got, lost, strings.Join(l.history, "\n"))
	}
}

// checkRecords checks that nobody is noted as served without a copy, or with the reply of another's server.
func (h *outgoingHouse) checkRecords(t *testing.T, l *letter) {
	for _, r := range h.records(0) {
		if r.Helo != l.helo() {
			continue
		}
		for _, one := range r.Recipients {
			to := string(one.To.Bytes())
			isServed := one.Earlier || cmp.Or(one.Verdict, r.Verdict) == stream.Delivered
			if got, lost := h.countCopies(l, to); isServed && got == lost {
				t.Fatalf("letter %d: %s is noted as served, and has no confirmed copy\n%s", l.id, to, strings.Join(l.history, "\n"))
			}
			if _, speaker, isNamed := strings.Cut(one.Reply, "says "); isNamed && !strings.HasPrefix(speaker, one.To.Domain()) {
				t.Fatalf("letter %d: %s has the reply %q\n%s", l.id, to, one.Reply, strings.Join(l.history, "\n"))
			}
		}
	}
}

// countCopies returns how many copies a recipient has, and for how many of them the server has hung up without a reply.
func (h *outgoingHouse) countCopies(l *letter, to string) (n, lost int) {
	for _, s := range h.servers {
		for _, m := range s.Messages() {
			if slices.Contains(m.To, to) && bytes.HasSuffix(m.Content, []byte(l.content)) {
				n++
				if m.Unanswered {
					lost++
				}
			}
		}
	}
	return n, lost
}
