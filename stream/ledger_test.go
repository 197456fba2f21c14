package stream_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"sluice/filter/literal"
	"sluice/stream"
	"sluice/test/smtptest"
)

// The ledger compares what senders were told with what servers have committed. The senders' queues
// hold letters to random recipients with different settings. The senders try again and again, from
// random networks, in random order and groups, while the servers fail in every way. After the
// faults have ended, and a few more attempts, no letter may be lost, delivered twice, or refused
// without a reason.

// recipientKinds are the recipients by name, with the expected result for a letter with a test
// signature, and for one without.
var recipientKinds = map[string]struct{ bad, good string }{
	"deliver":       {"up", "up"},
	"friend":        {"up", "up"},
	"tag":           {"up", "up"},
	"mark":          {"up", "up"},
	"shadow":        {"up", "up"},
	"quarantine":    {"aside", "up"},
	"discard":       {"dropped", "up"},
	"reject":        {"bounced", "up"},
	"defer":         {"waits", "up"},
	"unknown":       {"bounced", "bounced"}, // refused at RCPT
	"full":          {"waits", "waits"},
	"gone":          {"bounced", "bounced"}, // refused at the end of data if possible
	"z":             {"aside", "aside"},     // has another route
	"zfull":         {"waits", "waits"},
	"hold":          {"held", "up"}, // at the sender, until it is released
	"holdtoo":       {"held", "up"},
	"other-deliver": {"up", "up"}, // of another tenant
	"other-hold":    {"held", "up"},
	"other-defer":   {"waits", "up"},
}

// aliasPrefix makes the second name of a mailbox from its first.
const aliasPrefix = "alias-"

func addressOf(who string) string {
	if strings.Contains(who, "@") {
		return who
	}
	if strings.Contains(who, "other-") {
		return who + "@other.test"
	}
	if strings.TrimPrefix(who, aliasPrefix)[0] == 'z' {
		return who + "@z.test"
	}
	return who + "@y.test"
}

// A letter is one message in a sender's queue.
type letter struct {
	id       int
	bad      bool           // has a test signature
	large    bool           // is larger than the window
	late     bool           // the signature follows the body
	bare     bool           // has a bare LF near its end
	noID     bool           // has no Message-ID, like a program's daily report
	start    int            // the round of its first attempt
	releases map[string]int // by mailbox, after how many attempts its owner releases it
	leaves   []string       // habit.leaves, for its first attempts

	content  string
	attempts int
	isParted bool              // its sender does not name all recipients in one transaction
	took     map[string]int    // by recipient, the attempts until the final reply
	released map[string]int    // by mailbox, the attempts until the release
	left     []string          // recipients without a final reply
	told     map[string]string // the final replies: "250", "550"
	unheard  int               // attempts whose reply the sender did not wait for
	history  []string          // of transactions, to explain a failure
}

// faults are the answers of a server that fails once.
var faults = []smtptest.Answer{
	{Cut: true}, {Reset: true}, {Reply: "421 4.3.2 going", CutAfter: true}, {Reply: "451 4.3.0 later"},
	{Reply: "452 4.3.1 full"}, {Reply: "fine, thanks"},
}

// attemptsAtPeace is how many attempts a letter may need once there are no more faults: 16, some
// for each kind of recipient that cannot share a reply with others.
const attemptsAtPeace = 16

// troubledRounds is the number of rounds in which servers and senders may fail.
const troubledRounds = 4

// A scenario is one sender's queue. It writes to the same few people, in the same way each time.
type scenario struct {
	letters []*letter
	how     habit
	seed    uint64 // for the networks, and the order of recipients
	// bound is the number of attempts within which all must have their letter whose own verdict is to deliver it.
	// After a release they count anew. 0: only attemptsAtPeace applies.
	bound int
}

// TestI1Ledger checks the promise: a sender gets a 2xx only after a commit, and a 5xx only from
// policy or a server (I4).
func TestI1Ledger(t *testing.T) {
	smtptest.CheckLeaks(t)
	var houses []*house
	for _, lmtp := range []bool{false, true} {
		for _, window := range []int64{2000, -1} {
			houses = append(houses, startHouse(t, lmtp, window))
		}
	}
	serial := 0
	for name, s := range knownScenarios() {
		serial++
		t.Run(name, func(t *testing.T) { houses[0].play(t, t, serial, s) })
	}
	t.Run("generated", func(t *testing.T) {
		rapid.Check(t, func(rt *rapid.T) {
			serial++
			h, s := rapid.SampledFrom(houses).Draw(rt, "house"), drawScenario(rt)
			if rapid.IntRange(0, 2).Draw(rt, "trouble") > 0 {
				h.drawTrouble(rt, s)
			} else {
				s.bound = s.findBound()
			}
			h.play(t, rt, serial, s)
		})
	})
}

// knownScenarios are those that chance rarely finds.
func knownScenarios() map[string]scenario {
	to, atOnce := strings.Fields, map[string]int{"hold": 1}
	reports := func(large bool) []*letter {
		return []*letter{
			{bad: true, noID: true, large: large, left: to("hold"), releases: atOnce},
			{bad: true, noID: true, large: large, left: to("hold deliver"), start: 3, releases: map[string]int{"hold": 9}},
		}
	}
	released := func(l letter) []*letter {
		l.bad, l.large, l.left, l.releases = true, true, to("hold deliver"), atOnce
		return []*letter{&l}
	}
	bystanders := []*letter{{bad: true, left: to("hold other-hold")}}
	for start := 8; start < 16; start++ {
		bystanders = append(bystanders, &letter{left: to("hold"), start: start})
	}
	data, chunks := habit{most: 100, pipelined: true}, habit{most: 100, pipelined: true, chunks: 3}
	return map[string]scenario{
		"the next report after a release":       {letters: reports(false), how: data, bound: 2},
		"the next large report after a release": {letters: reports(true), how: habit{most: 100}, bound: 2},
		"released after chunks":                 {letters: released(letter{}), how: chunks, bound: 3},
		"released after a break":                {letters: released(letter{leaves: to("early")}), how: data, bound: 4},
		"released with a bare LF":               {letters: released(letter{bare: true}), how: data, bound: 3},
		"released with a bare LF in chunks":     {letters: released(letter{bare: true}), how: chunks, bound: 3},
		"released after a long wait": {
			letters: []*letter{{bad: true, left: to("hold other-hold"), releases: map[string]int{"hold": 14, "other-hold": 17}}}, how: data, bound: 2,
		},
		"a chunk is deferred for one tenant": {
			letters: []*letter{{bad: true, large: true, left: to("other-defer deliver")}}, how: chunks, bound: 2,
		},
		"clean mail beside a held message": {letters: bystanders, how: data, bound: 2},
		"released for two names, without pipelining": {
			letters: []*letter{{bad: true, large: true, left: to("hold alias-hold deliver"), releases: atOnce}}, how: habit{most: 100}, bound: 3,
		},
		"two names wait, without pipelining": {
			letters: []*letter{{bad: true, large: true, left: to("tag alias-tag deliver")}}, how: habit{most: 100}, bound: 3,
		},
		"a size that another letter has declared": {
			letters: []*letter{{bad: true, left: to("reject deliver")}, {bad: true, left: to("reject")}}, how: habit{most: 100, pipelined: true, sizes: "growing"},
		},
		"two names of a mailbox": {
			letters: []*letter{{bad: true, left: to("quarantine alias-quarantine deliver")}}, how: data, bound: 1,
		},
	}
}

func drawScenario(rt *rapid.T) scenario {
	kinds := append([]string{"hold", "deliver"}, slices.Sorted(maps.Keys(recipientKinds))...) // the first are drawn most often
	some := rapid.SliceOfNDistinct(rapid.SampledFrom(kinds), 1, 6, rapid.ID).Draw(rt, "people")
	if rapid.IntRange(0, 3).Draw(rt, "alias") == 3 {
		some = append(some, aliasPrefix+some[0])
	}
	s := scenario{seed: rapid.Uint64().Draw(rt, "seed"), how: habit{
		most: rapid.SampledFrom([]int{100, 100, 100, 2, 1}).Draw(rt, "most"), shuffles: rapid.Bool().Draw(rt, "shuffles"),
		chunks: rapid.SampledFrom([]int{0, 3, 0, 1}).Draw(rt, "chunks"), pipelined: rapid.Bool().Draw(rt, "pipelined"),
	}}
	noID := rapid.Bool().Draw(rt, "no Message-ID")
	for range rapid.IntRange(1, 3).Draw(rt, "letters") {
		s.letters = append(s.letters, drawLetter(rt, noID, some))
	}
	if len(s.letters) == 1 { // several messages of the same size can delay each other
		s.how.sizes = rapid.SampledFrom([]string{"", "none", "other"}).Draw(rt, "sizes")
	}
	return s
}

// drawTrouble lets the servers and the sender fail in the first rounds.
func (h *house) drawTrouble(rt *rapid.T, s scenario) {
	rare := rapid.IntRange(1, 9)
	h.upT.trouble(rare.Draw(rt, "up: every"), rapid.SliceOfN(rapid.SampledFrom(faults), 0, 6).Draw(rt, "up: faults"))
	h.asideT.trouble(rare.Draw(rt, "aside: every"), rapid.SliceOfN(rapid.SampledFrom(faults), 0, 3).Draw(rt, "aside: faults"))
	for _, l := range s.letters {
		n := troubledRounds - l.start
		l.leaves = rapid.SliceOfN(rapid.SampledFrom([]string{"", "", "", "early", "late"}), n, n).Draw(rt, "leaves")
	}
}

// findBound returns the bound of a scenario without faults. Each recipient may cost two attempts: one to
// part him from the others, and one for his reply. One who stays deferred costs two more, as his first
// waits are short. The note of another letter costs one.
func (s scenario) findBound() (bound int) {
	for _, l := range s.letters {
		attempts := 2 * len(l.left)
		for _, who := range l.left {
			if l.resultFor(who) == "waits" {
				attempts += 2
			}
		}
		bound = max(bound, attempts)
	}
	return bound + min(1, len(s.letters)-1)
}

// A reporter is a testing.T or a rapid.T.
type reporter interface{ Errorf(string, ...any) }

// play runs the queue of a scenario again and again, and checks each letter. No two scenarios may have one serial.
func (h *house) play(t *testing.T, report reporter, serial int, s scenario) {
	from, random := fmt.Sprintf("s%d@x.test", serial), rand.New(rand.NewPCG(s.seed, 0))
	for i, l := range s.letters {
		l.id = serial*10 + i
		l.write()
	}
	h.keys.Clear()
	before := len(h.records(0))
	for round, end := 0, troubledRounds+attemptsAtPeace; round < end; round++ {
		if round == troubledRounds {
			h.upT.trouble(1, nil)
			h.asideT.trouble(1, nil)
		}
		for _, l := range s.letters {
			if round < l.start || len(l.left) == 0 {
				continue
			}
			how := s.how
			how.net = 1 + random.IntN(3)
			if l.attempts < len(l.leaves) {
				how.leaves = l.leaves[l.attempts]
			}
			if how.shuffles {
				random.Shuffle(len(l.left), reflect.Swapper(l.left))
			}
			if h.release(l, h.records(0)[before:]) {
				end = max(end, round+attemptsAtPeace)
			}
			h.attempt(t, from, l, how)
		}
	}
	h.awaitSessions(0)
	for _, l := range s.letters {
		h.check(report, l)
		l.checkRecords(report, h.records(0)[before:])
		for who, took := range l.took {
			if took -= l.released[strings.TrimPrefix(who, aliasPrefix)]; s.bound > 0 && took > s.bound && l.resultFor(who) == "up" {
				report.Errorf("late: letter %d to %s took %d attempts, want %d\n%s", l.id, who, took, s.bound, strings.Join(l.history, "\n"))
			}
		}
	}
}

// release lets each owner whose time has come release the first row that he has for a letter. It reports whether any did.
func (h *house) release(l *letter, records []stream.Record) (did bool) {
	for _, r := range records {
		for _, to := range r.Recipients {
			who := strings.TrimPrefix(to.To.Local(), aliasPrefix)
			isListed := r.Helo == l.helo() && r.Hold != "" && cmp.Or(to.Verdict, r.Verdict) == stream.Held
			if after := l.releases[who]; isListed && 0 < after && after <= l.attempts && l.released[who] == 0 {
				h.keys.Store(who+" "+r.Hold, true)
				l.released[who], did = l.attempts, true
			}
		}
	}
	return did
}

// checkRecords checks that a letter has one key, and is recorded as delivered only where it is.
func (l *letter) checkRecords(t reporter, records []stream.Record) {
	key := ""
	for _, r := range records {
		if r.Helo != l.helo() {
			continue
		}
		if key = cmp.Or(key, r.Hold); r.Hold != "" && r.Hold != key {
			t.Errorf("two rows: letter %d has the keys %s and %s", l.id, key, r.Hold)
			return
		}
		for _, to := range r.Recipients {
			isDue := l.resultFor(to.To.Local()) == "up" || to.To.Domain() == "z.test"
			if cmp.Or(to.Verdict, r.Verdict) == stream.Delivered && !isDue {
				t.Errorf("falsely recorded as delivered: letter %d to %s", l.id, to.To.Local())
			}
		}
	}
}

// resultFor returns what has to become of a letter for a recipient. No other recipient has a part in that.
func (l *letter) resultFor(who string) string {
	who = strings.TrimPrefix(who, aliasPrefix)
	switch kind := recipientKinds[who]; {
	case !l.bad, l.released[who] > 0:
		return kind.good
	case kind.bad == "held":
		return "waits"
	default:
		return kind.bad
	}
}

// TestI1NobodyWaitsForOthers has recipients who are deferred for days named before others, while
// several messages to the same people take turns.
func TestI1NobodyWaitsForOthers(t *testing.T) {
	smtptest.CheckLeaks(t)
	for name, to := range map[string][]string{
		"two messages":                       {"deliver reject", "deliver reject"},
		"three messages":                     {"reject deliver", "reject deliver", "reject deliver"},
		"a held one first":                   {"defer deliver", "defer"},
		"a held one first, of another route": {"defer z"},
		"a full mailbox first":               {"full z", "zfull deliver"},
		"two who are deferred first":         {"full defer deliver reject"},
	} {
		for _, lmtp := range []bool{false, true} {
			for _, pipelined := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s, LMTP %t, pipelined %t", name, lmtp, pipelined), func(t *testing.T) {
					t.Parallel()
					h := startHouse(t, lmtp, 2000)
					var letters []*letter
					for i, to := range to {
						letters = append(letters, (&letter{id: i, bad: true, left: strings.Fields(to)}).write())
					}
					for range 10 {
						for _, l := range letters {
							h.attempt(t, "a@x.test", l, habit{most: 100, pipelined: pipelined, sizes: "none"})
						}
					}
					h.awaitSessions(0)
					for _, l := range letters {
						h.check(t, l)
					}
				})
			}
		}
	}
}

// TestI5LateDiscard discards a message for one of two recipients after most of it has gone to the
// server of both.
func TestI5LateDiscard(t *testing.T) {
	smtptest.CheckLeaks(t)
	h := startHouse(t, false, 2000)
	l := (&letter{bad: true, large: true, late: true, left: []string{"deliver", "discard"}}).write()
	for range 3 {
		h.attempt(t, "a@x.test", l, habit{most: 100})
	}
	h.awaitSessions(0)
	h.check(t, l)
}

func drawLetter(rt *rapid.T, noID bool, some []string) *letter {
	l := &letter{
		bad: rapid.Bool().Draw(rt, "bad"), large: rapid.Bool().Draw(rt, "large"), late: rapid.Bool().Draw(rt, "late"),
		noID: noID, start: rapid.IntRange(0, troubledRounds-1).Draw(rt, "start"), releases: map[string]int{},
	}
	for _, who := range some {
		if rapid.IntRange(0, 3).Draw(rt, "to "+who) > 0 {
			l.left = append(l.left, who)
		}
		if recipientKinds[who].bad == "held" {
			l.releases[who] = rapid.SampledFrom([]int{1, 0, 2, 10}).Draw(rt, who+" releases")
		}
	}
	return l
}

// write creates the letter's content.
func (l *letter) write() *letter {
	signature, body := "", "body\r\n"
	if l.bad {
		signature = literal.GTUBE() + "\r\n"
	}
	if l.large {
		body = strings.Repeat("0123456789\r\n", 6000)
	}
	if l.late {
		signature, body = body, signature
	}
	if l.bare {
		body += "one\ntwo\r\n"
	}
	stamp := fmt.Sprintf("Message-ID: <%d@x.test>", l.id)
	if l.noID {
		stamp = "Date: Mon, 4 Jan 2027 06:00:00 +0000"
	}
	l.content = fmt.Sprintf("X-Ledger: %d\r\n%s\r\nSubject: x\r\n\r\n%s%s%s\r\n",
		l.id, stamp, signature, body, strings.Repeat("x", l.id%10)) // each with another size
	l.told, l.took, l.released = map[string]string{}, map[string]int{}, map[string]int{}
	return l
}

// check compares what the sender of a letter was told with what the servers have.
func (h *house) check(t reporter, l *letter) {
	field := fmt.Sprintf("X-Ledger: %d\r\n", l.id)
	copiesAt := func(s *smtptest.Server, who string) (n int) {
		for _, m := range s.Messages() {
			if slices.Contains(m.To, addressOf(who)) && strings.Contains(string(m.Content[:min(len(m.Content), 4000)]), field) {
				n++
			}
		}
		return n
	}
	everybody := append(slices.Collect(maps.Keys(l.told)), l.left...)
	for _, who := range everybody {
		want, mailbox := l.resultFor(who), strings.TrimPrefix(who, aliasPrefix)
		up, aside, told := copiesAt(h.up, mailbox), copiesAt(h.aside, mailbox), l.told[who]
		key := fmt.Sprintf("%d %s", l.id, mailbox)
		allowed := 1 + l.unheard + h.upT.doubts[key] + h.asideT.doubts[key]
		if l.isParted && slices.Contains(everybody, mailbox) && slices.Contains(everybody, aliasPrefix+mailbox) {
			allowed++ // one for each name
		}
		fail := func(class string) {
			t.Errorf("%s: letter %d to %s: told %q, %d copies at the server, %d in the quarantine\n%s",
				class, l.id, who, told, up, aside, strings.Join(l.history, "\n"))
		}
		switch {
		case want == "waits" || want == "bounced" || want == "dropped":
			if up+aside > 0 {
				fail("falsely accepted")
			}
		case want == "up" && aside > 0, want == "aside" && up > 0:
			fail("at the wrong server")
		case up+aside > allowed:
			fail("duplicated")
		case told != "" && told[0] == '2' && up+aside == 0:
			fail("lost")
		}
		switch class := (told + " ")[0]; {
		case class == '5' && want != "bounced":
			fail("falsely refused")
		case class == '2' && (want == "bounced" || want == "waits"):
			fail("told a falsehood")
		case class == ' ' && want != "waits":
			fail("still waiting")
		}
	}
}
