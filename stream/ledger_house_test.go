package stream_test

import (
	"strings"
	"sync"
	"testing"

	"sluice/filter"
	"sluice/filter/literal"
	"sluice/policy"
	"sluice/stream"
	"sluice/test/smtptest"
)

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
	releases
}

// releases are the people of a house, who decide nothing but releases.
type releases struct {
	policy.NoPeople
	keys sync.Map // of the local part, a space and the key
}

func (r *releases) ReleasedDespite(to policy.Mailbox, hold, _ string) bool {
	for key := range r.keys.Range {
		if hold != "" && strings.HasPrefix(key.(string), to.Local+" "+hold) {
			return true
		}
	}
	return false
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
		c.Setup.BareNewline = stream.NormaliseBareNewline
		c.Route.Domains = append(c.Route.Domains, "other.test")
		c.more = func(all *policy.Settings) {
			all.Routes = append(all.Routes, policy.Route{
				Name: "aside", Domains: []string{"z.test"}, TLS: policy.TLSNone, Servers: []policy.Server{{Address: h.aside.Addr()}},
			})
			all.Quarantine = "aside"
			all.People = &h.releases
			other := policy.Tenant{Name: "other", Domains: []string{"other.test"}}
			all.Mailboxes, all.Aliases = mailboxesByKind(t, false)
			other.Mailboxes, other.Aliases = mailboxesByKind(t, true)
			all.Tenants = []policy.Tenant{other}
		}
	})
	awaitServer(t, h.aside, "the probe", func() bool {
		total, open, _ := h.aside.Connections()
		return total > 0 && open == 0
	})
	return h
}

// mailboxesByKind returns the mailboxes and aliases of the other tenant, or of the main organisation.
func mailboxesByKind(t *testing.T, ofOther bool) (all map[string]policy.Level, aliases map[string]string) {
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
	levels["hold"] = policy.Level{Rules: action(policy.Quarantine), Quarantine: policy.AtSender}
	levels["holdtoo"] = levels["hold"]
	all, aliases = map[string]policy.Level{}, map[string]string{}
	for name := range recipientKinds {
		kind, isOther := strings.CutPrefix(name, "other-")
		if isOther != ofOther {
			continue
		}
		level, ok := levels[kind]
		if !ok {
			level = policy.Level{Rules: action(policy.Deliver)}
		}
		all[addressOf(name)] = level
		aliases[addressOf(aliasPrefix+name)] = addressOf(name)
	}
	return all, aliases
}
