package stream_test

import (
	"bufio"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sluice/filter"
	"sluice/filter/literal"
	"sluice/internal/testkit/smtptest"
	"sluice/policy"
)

// The ledger compares what senders were told with what servers have committed. The senders' queues
// hold letters to random recipients with different settings. The senders try again and again, from
// random networks, in random order and groups, while the servers fail in every way. After the
// faults have ended, and a few more attempts, no letter may be lost, delivered twice, or refused
// without a reason.

// recipientKinds are the recipients by name, with the expected result for a letter with a test
// signature, and for one without.
var recipientKinds = map[string]struct{ bad, good string }{
	"deliver":    {"up", "up"},
	"friend":     {"up", "up"},
	"tag":        {"up", "up"},
	"mark":       {"up", "up"},
	"shadow":     {"up", "up"},
	"quarantine": {"aside", "up"},
	"discard":    {"dropped", "up"},
	"reject":     {"bounced", "up"},
	"defer":      {"waits", "up"},
	"unknown":    {"bounced", "bounced"}, // refused at RCPT
	"full":       {"waits", "waits"},
	"gone":       {"bounced", "bounced"}, // refused at the end of data if possible
	"z":          {"aside", "aside"},     // has another route
	"zfull":      {"waits", "waits"},
}

func addressOf(who string) string {
	if strings.Contains(who, "@") {
		return who
	}
	if who[0] == 'z' {
		return who + "@z.test"
	}
	return who + "@y.test"
}

// A letter is one message in a sender's queue.
type letter struct {
	id      int
	bad     bool // has a test signature
	large   bool // is larger than the window
	late    bool // the signature follows the body
	content string
	left    []string          // recipients without a final reply
	told    map[string]string // the final replies: "250", "550"
	unheard int               // attempts whose reply the sender did not wait for
	history []string          // of transactions, to explain a failure
}

// A troubled server fails at random, until the test ends its faults.
type troubled struct {
	lmtp bool

	mu     sync.Mutex // guards the rest
	faults []smtptest.Answer
	every  int // a fault comes once in so many commands
	n      int
	to     map[int][]string // by connection, recipients of the transaction
	letter map[int]string   // by connection, its ENVID
	doubts map[string]int   // by letter and recipient: ends of data without a clear reply
}

func (s *troubled) hook(c smtptest.Command) (a smtptest.Answer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	who := ""
	switch c.Verb {
	case "MAIL":
		s.to[c.Conn] = nil
		_, s.letter[c.Conn], _ = strings.Cut(c.Line, "ENVID=")
	case "RCPT":
		who, _, _ = strings.Cut(strings.TrimPrefix(c.Line, "RCPT TO:<"), "@")
	case ".":
		if s.lmtp {
			who = s.to[c.Conn][c.Recipient]
		}
	case "greeting", "EHLO", "LHLO", "QUIT":
		return a
	}
	switch {
	case c.Verb == "RCPT" && who == "unknown", !s.lmtp && who == "gone":
		a.Reply = "550 5.1.1 never"
	case !s.lmtp && who == "full", who == "zfull", c.Verb == "." && who == "full":
		a.Reply = "452 4.2.2 full"
	case c.Verb == "." && who == "gone":
		a.Reply = "550 5.2.1 never"
	default:
		if s.n++; len(s.faults) > 0 && s.n%s.every == 0 {
			a, s.faults = s.faults[0], s.faults[1:]
		}
	}
	if c.Verb == "RCPT" && a == (smtptest.Answer{}) {
		s.to[c.Conn] = append(s.to[c.Conn], who)
	}
	if c.Verb == "." && a.Reply != "452 4.2.2 full" && a != (smtptest.Answer{}) {
		from := 0
		if s.lmtp {
			from = c.Recipient // replies to earlier recipients are certain
		}
		for _, who := range s.to[c.Conn][from:] {
			s.doubts[s.letter[c.Conn]+" "+who]++
		}
	}
	return a
}

func (s *troubled) trouble(every int, faults []smtptest.Answer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.n, s.every, s.faults = 0, every, faults
}

// A house is a Sluice with its two servers.
type house struct {
	*sluice
	up, aside   *smtptest.Server
	upT, asideT *troubled
}

func startHouse(t *testing.T, lmtp bool, window int64) *house {
	h := &house{}
	start := func(lmtp bool) (*smtptest.Server, *troubled) {
		s := &troubled{lmtp: lmtp, every: 1, to: map[int][]string{}, letter: map[int]string{}, doubts: map[string]int{}}
		return startServer(t, s.hook, func(up *smtptest.Server) { up.LMTP = lmtp }), s
	}
	h.up, h.upT = start(lmtp)
	h.aside, h.asideT = start(false)
	h.sluice = startSluice(t, h.up, lookahead(window), withModules(t, filter.Entry{Module: literal.Module{}}), func(c *config) {
		if lmtp {
			c.Route.Protocol = policy.LMTP
		}
		c.more = func(all *policy.Settings) {
			all.Routes = append(all.Routes, policy.Route{
				Name: "aside", Domains: []string{"z.test"}, TLS: policy.TLSNone, Servers: []policy.Server{{Address: h.aside.Addr()}},
			})
			all.Quarantine = "aside"
			all.Mailboxes = mailboxesByKind(t)
		}
	})
	awaitServer(t, h.aside, "the probe", func() bool {
		total, open, _ := h.aside.Connections()
		return total > 0 && open == 0
	})
	return h
}

func mailboxesByKind(t *testing.T) map[string]policy.Level {
	action := func(a policy.Action) map[string]policy.RuleSetting {
		return map[string]policy.RuleSetting{literal.RuleGTUBE: {Action: &a}}
	}
	var friends policy.List
	if err := friends.Add("friend.test"); err != nil {
		t.Fatal(err)
	}
	mark := "[spam]"
	levels := map[string]policy.Level{
		"friend": {Rules: action(policy.Deliver), Allow: &friends},
		"tag":    {Rules: action(policy.Tag)}, "mark": {Rules: action(policy.Tag), SubjectMark: &mark},
		"shadow": {Rules: action(policy.Reject), Shadow: true}, "quarantine": {Rules: action(policy.Quarantine)},
		"discard": {Rules: action(policy.Discard)}, "reject": {Rules: action(policy.Reject)}, "defer": {Rules: action(policy.Defer)},
	}
	all := map[string]policy.Level{}
	for name := range recipientKinds {
		level, ok := levels[name]
		if !ok {
			level = policy.Level{Rules: action(policy.Deliver)}
		}
		all[addressOf(name)] = level
	}
	return all
}

// A habit is the way in which a sender makes an attempt.
type habit struct {
	net       int
	most      int // recipients of a transaction
	bdat      bool
	pipelined bool
	sizes     string // see size
	shuffles  bool   // names the recipients in another order each time
	leaves    string // "": waits for the reply; "early": breaks off; "late": does not wait for the reply
}

// size returns the size that the sender declares. Most declare the right one, some none, and some
// add a line at each attempt.
func (h habit) size(l *letter) string {
	switch h.sizes {
	case "none":
		return ""
	case "other":
		return fmt.Sprintf(" SIZE=%d", len(l.content)+100*len(l.history))
	}
	return fmt.Sprintf(" SIZE=%d", len(l.content))
}

// attempt makes one attempt, in as many transactions as it needs. It ends early if the connection
// breaks.
func (h *house) attempt(t *testing.T, from string, l *letter, how habit) {
	d := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, byte(how.net), 1)}}
	c, err := d.DialContext(t.Context(), "tcp", h.addr)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(promiseGuard))
	s := &senderSession{c: c, in: bufio.NewReader(c)}
	s.reply()
	if s.ask("EHLO client.test"); s.failed {
		return
	}
	for to := range slices.Chunk(slices.Clone(l.left), how.most) {
		h.transaction(s, from, l, to, how)
		if s.failed || how.leaves != "" {
			return
		}
	}
	s.ask("QUIT")
}

func (h *house) transaction(s *senderSession, from string, l *letter, to []string, how habit) {
	lines := []string{fmt.Sprintf("MAIL FROM:<%s> ENVID=%d%s", from, l.id, how.size(l))}
	for _, who := range to {
		lines = append(lines, "RCPT TO:<"+addressOf(who)+">")
	}
	var replies []string
	if how.pipelined {
		s.write(strings.Join(lines, "\r\n") + "\r\n")
	}
	for _, line := range lines {
		if !how.pipelined {
			s.write(line + "\r\n")
		}
		replies = append(replies, s.reply())
	}
	history := ""
	defer func() { l.history = append(l.history, history) }()
	var accepted []string
	for i, r := range replies[1:] {
		history += to[i] + " " + r[:3] + ", "
		switch r[0] {
		case '2':
			accepted = append(accepted, to[i])
		case '5':
			l.settle(to[i], r)
		}
	}
	if s.failed || len(accepted) == 0 {
		s.ask("RSET")
		return
	}
	octets := fmt.Sprintf("BDAT %d LAST\r\n%s", len(l.content), l.content)
	if !how.bdat {
		if s.ask("DATA")[0] != '3' {
			return
		}
		octets = l.content + ".\r\n"
	}
	switch how.leaves {
	case "early":
		s.write(octets[:len(octets)/2])
		return
	case "late":
		l.unheard++
		s.write(octets)
		return
	}
	s.write(octets)
	r := s.reply()
	history += "end of data " + r[:3]
	if r[0] != '4' {
		for _, who := range accepted {
			l.settle(who, r)
		}
	}
}

func (l *letter) settle(who, reply string) {
	l.told[who] = reply
	l.left = slices.DeleteFunc(l.left, func(w string) bool { return w == who })
}

// A senderSession treats the end of the connection as a 4xx.
type senderSession struct {
	c      net.Conn
	in     *bufio.Reader
	failed bool
}

func (s *senderSession) write(octets string) { _, _ = io.WriteString(s.c, octets) }

func (s *senderSession) ask(line string) string {
	s.write(line + "\r\n")
	return s.reply()
}

func (s *senderSession) reply() string {
	for {
		line, err := s.in.ReadString('\n')
		if err != nil || strings.HasPrefix(line, "421") {
			s.failed = true
			return "421"
		}
		if line[3] == ' ' {
			return line
		}
	}
}

// faults are the answers of a server that fails once.
var faults = []smtptest.Answer{
	{Cut: true}, {Reset: true}, {Reply: "421 4.3.2 going", CutAfter: true}, {Reply: "451 4.3.0 later"},
	{Reply: "452 4.3.1 full"}, {Reply: "fine, thanks"},
}

// attemptsAtPeace is how many attempts a letter may need once there are no more faults: 16, some
// for each kind of recipient that cannot share a reply with others.
const attemptsAtPeace = 16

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
	kinds := make([]string, 0, len(recipientKinds))
	for name := range recipientKinds {
		kinds = append(kinds, name)
	}
	slices.Sort(kinds)
	round := 0
	rapid.Check(t, func(rt *rapid.T) {
		round++
		h := rapid.SampledFrom(houses).Draw(rt, "house")
		from := fmt.Sprintf("s%d@x.test", round)
		// This sender writes to the same few people, in the same way each time.
		some := rapid.SliceOfNDistinct(rapid.SampledFrom(kinds), 1, 6, rapid.ID).Draw(rt, "people")
		var letters []*letter
		for i := range rapid.IntRange(1, 3).Draw(rt, "letters") {
			letters = append(letters, drawLetter(rt, round*10+i, some))
		}
		how := habit{
			most: rapid.SampledFrom([]int{100, 100, 100, 2, 1}).Draw(rt, "most"), shuffles: rapid.Bool().Draw(rt, "shuffles"),
			bdat: rapid.Bool().Draw(rt, "BDAT"), pipelined: rapid.Bool().Draw(rt, "pipelined"),
		}
		if len(letters) == 1 { // several messages of the same size can delay each other
			how.sizes = rapid.SampledFrom([]string{"", "none", "other"}).Draw(rt, "sizes")
		}
		attempt := func(l *letter, leaves string) {
			if how.shuffles && len(l.left) > 1 {
				l.left = rapid.Permutation(l.left).Draw(rt, "order")
			}
			how.net, how.leaves = rapid.IntRange(1, 3).Draw(rt, "net"), leaves
			h.attempt(t, from, l, how)
		}
		rare := rapid.IntRange(1, 9)
		h.upT.trouble(rare.Draw(rt, "up: every"), rapid.SliceOfN(rapid.SampledFrom(faults), 0, 6).Draw(rt, "up: faults"))
		h.asideT.trouble(rare.Draw(rt, "aside: every"), rapid.SliceOfN(rapid.SampledFrom(faults), 0, 3).Draw(rt, "aside: faults"))
		for range 4 {
			for _, l := range letters {
				attempt(l, rapid.SampledFrom([]string{"", "", "", "early", "late"}).Draw(rt, "leaves"))
			}
		}
		h.upT.trouble(1, nil)
		h.asideT.trouble(1, nil)
		for range attemptsAtPeace {
			for _, l := range letters {
				attempt(l, "")
			}
		}
		h.awaitSessions(0)
		for _, l := range letters {
			h.check(rt, l)
		}
	})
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

func drawLetter(rt *rapid.T, id int, some []string) *letter {
	l := &letter{
		id: id, bad: rapid.Bool().Draw(rt, "bad"), large: rapid.Bool().Draw(rt, "large"), late: rapid.Bool().Draw(rt, "late"),
	}
	for _, who := range some {
		if rapid.IntRange(0, 3).Draw(rt, "to "+who) > 0 {
			l.left = append(l.left, who)
		}
	}
	return l.write()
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
	l.content = fmt.Sprintf("X-Ledger: %d\r\nMessage-ID: <%d@x.test>\r\nSubject: x\r\n\r\n%s%s%s\r\n",
		l.id, l.id, signature, body, strings.Repeat("x", l.id%10)) // each with another size
	l.told = map[string]string{}
	return l
}

// check compares what the sender of a letter was told with what the servers have.
func (h *house) check(t interface{ Errorf(string, ...any) }, l *letter) {
	field := fmt.Sprintf("X-Ledger: %d\r\n", l.id)
	copiesAt := func(s *smtptest.Server, who string) (n int) {
		for _, m := range s.Messages() {
			if slices.Contains(m.To, addressOf(who)) && strings.Contains(string(m.Content[:min(len(m.Content), 4000)]), field) {
				n++
			}
		}
		return n
	}
	for _, who := range append(slices.Collect(maps.Keys(l.told)), l.left...) {
		want := recipientKinds[who].good
		if l.bad {
			want = recipientKinds[who].bad
		}
		up, aside, told := copiesAt(h.up, who), copiesAt(h.aside, who), l.told[who]
		key := fmt.Sprintf("%d %s", l.id, who)
		allowed := 1 + l.unheard + h.upT.doubts[key] + h.asideT.doubts[key]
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
