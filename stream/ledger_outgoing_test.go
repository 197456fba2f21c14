package stream_test

import (
	"bytes"
	"cmp"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/internal/filter/abuse"
	"sluice/internal/testkit/smtptest"
	"sluice/policy"
	"sluice/store/seal"
	"sluice/stream"
)

// In the outgoing ledger, a sender at its rate limit writes to several domains. Their servers defer and reply
// late, but lose no reply.

// farDomains have a server each. That of strict.test refuses all content, and none has the mailbox "unknown".
var farDomains = []string{"a.test", "b.test", "c.test", "strict.test", hostedDomain}

// hostedDomain is another tenant's, so its mail passes Sluice a second time.
const hostedDomain = "y.test"

var outgoingRecipients = strings.Fields("al@a.test amy@a.test bo@b.test cy@c.test sam@strict.test unknown@a.test unknown@c.test fred@y.test")

func isUndeliverable(to string) bool {
	return strings.HasPrefix(to, "unknown@") || strings.HasSuffix(to, "@strict.test")
}

// A farFault is what a server does during one attempt.
type farFault struct {
	defers string // the command that gets a 451: "RCPT" or "."; empty: none
	late   bool   // the reply to the end of data comes after the attempt
}

// An outgoingStep is one attempt at a letter.
type outgoingStep struct {
	letter int
	room   int                 // recipients that the rate gains before it
	faults map[string]farFault // by domain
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
	return map[string]outgoingScenario{
		"overtaken and deferred":      overtake("bo@b.test", map[string]farFault{"b.test": {defers: "."}}),
		"overtaken and refused":       overtake("sam@strict.test", nil),
		"overtaken and deferred late": overtake("bo@b.test", map[string]farFault{"b.test": {defers: ".", late: true}}),
		"overtaken and both late":     overtake("bo@b.test", map[string]farFault{"a.test": {late: true}, "b.test": {defers: ".", late: true}}),
	}
}

func drawOutgoingScenario(random *rand.Rand) outgoingScenario {
	onceIn := func(n int) bool { return random.IntN(n) == 0 }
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
		for _, domain := range farDomains {
			defers := []string{"", "", "", ".", ".", "RCPT"}[random.IntN(6)]
			step.faults[domain] = farFault{defers: defers, late: i == lateStep && onceIn(2)}
		}
		s.steps[i] = step
	}
	return s
}

// A farServer names its domain in each reply to the end of data.
type farServer struct {
	*smtptest.Server
	domain string
	fault  atomic.Pointer[farFault]
	late   <-chan struct{} // late replies wait for it
}

func (s *farServer) hook(c smtptest.Command) (a smtptest.Answer) {
	fault := cmp.Or(s.fault.Load(), &farFault{})
	switch {
	case c.Verb == "RCPT" && strings.Contains(c.Line, "<unknown@"):
		a.Reply = "550 5.1.1 no such user"
	case c.Verb == fault.defers:
		a.Reply = "451 4.3.0 later, says " + s.domain
	case c.Verb == "." && s.domain == "strict.test":
		a.Reply = "554 5.7.1 never, says " + s.domain
	case c.Verb == ".":
		a.Reply = "250 2.0.0 taken, says " + s.domain
	}
	if c.Verb == "." && fault.late {
		a.Wait = s.late
	}
	return a
}

// An outgoingHouse is a smart host with the real rate limiter, and the servers of farDomains. It plays one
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
	for _, domain := range farDomains {
		s := &farServer{domain: domain, late: h.late}
		s.Server = startServer(t, s.hook)
		h.servers, routes = append(h.servers, s), append(routes, routeTo(s.Addr(), domain))
	}
	guard := abuse.New(abuse.Config{
		Pods: cluster.New(cluster.Config{}), Keys: seal.New([]byte("secret")), Site: quietSite{}, Log: slog.New(slog.DiscardHandler),
	})
	h.smartHost = startSmartHost(t, nil, withOutgoingModules(t, guard), func(c *config) { c.Setup.Relay.Release = guard.Release },
		withSettings(func(s *policy.Settings) {
			hosted := slices.Index(farDomains, hostedDomain)
			s.Relay.Routes, s.Routes[1].Servers = routes[:hosted], routes[hosted].Servers
			s.Outgoing = &policy.OutgoingLevel{PerSender: &policy.Rate{Most: rate, Per: time.Hour}}
		}))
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
		s.fault.Store(new(faults[s.domain]))
		late = late || faults[s.domain].late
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
		h.takeStep(t, l, s.how, step)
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
	if got := h.countCopies(l, to); got < least || got > most || !strings.HasPrefix(l.told[to], reply) {
		t.Errorf("letter %d to %s: told %q, and has %d copies\n%s", l.id, to, l.told[to], got, strings.Join(l.history, "\n"))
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
			if isServed && h.countCopies(l, to) == 0 {
				t.Fatalf("letter %d: %s is noted as served, and has no copy\n%s", l.id, to, strings.Join(l.history, "\n"))
			}
			if _, speaker, isNamed := strings.Cut(one.Reply, "says "); isNamed && !strings.HasPrefix(speaker, one.To.Domain()) {
				t.Fatalf("letter %d: %s has the reply %q\n%s", l.id, to, one.Reply, strings.Join(l.history, "\n"))
			}
		}
	}
}

func (h *outgoingHouse) countCopies(l *letter, to string) (n int) {
	for _, s := range h.servers {
		for _, m := range s.Messages() {
			if slices.Contains(m.To, to) && bytes.HasSuffix(m.Content, []byte(l.content)) {
				n++
			}
		}
	}
	return n
}
