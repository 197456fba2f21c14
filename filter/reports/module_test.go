package reports

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"sluice/cluster"
	"sluice/filter"
	"sluice/filter/fuzzy"
	"sluice/filter/links"
	"sluice/filter/sender"
	"sluice/fingerprint"
	"sluice/policy"
)

// A witness is a module that publishes these identities as those of the sender.
type witness []filter.Identity

func (witness) Name() string { return "witness" }

func (w witness) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	return testimony{w, ch}
}

type testimony struct {
	witness
	channel *filter.Channel
}

func (testimony) Write([]byte) {}
func (testimony) Close()       {}

func (t testimony) Finish(context.Context) error {
	for _, i := range t.witness {
		filter.Identities.Publish(t.channel, i)
	}
	filter.SignaturesVerified.Publish(t.channel, struct{}{})
	return nil
}

// A passage is a message, with its envelope and its outcome.
type passage struct {
	client, from, text string
	author             string // in From; empty: a@x.test
	identities         witness
	to                 []string
	outcome            filter.Outcome
}

// A result is what the modules have added to a message.
type result struct {
	findings []policy.Finding
	about    map[int][]policy.Finding // single recipients
	fields   []string                 // of the header
}

// pass sends a message through a chain, as stream does.
func pass(t *testing.T, d *Desk, traps []string, p passage) (r result) {
	t.Helper()
	learning := &Module{Desk: d, Receipts: true, Authenticates: true, Traps: traps}
	finding := &fuzzy.Module{Catalogue: d.config.Catalogue, Authenticates: true, Sketched: learning.Sketched, Refuses: d.Refuses, Objects: d.Objects}
	chain, err := filter.New(filter.Entry{Module: filter.Content{}}, filter.Entry{Module: links.Module{}},
		finding.Entry(), learning.Entry(), filter.Entry{Module: p.identities})
	if err != nil {
		t.Fatal(err)
	}
	visit := chain.Visit()
	defer visit.Close()
	visit.Connect(t.Context(), filter.Session{Peer: netip.AddrPortFrom(netip.MustParseAddr(p.client), 1)})
	e := filter.Envelope{ID: "abc.1", Size: -1}
	if p.from != "" {
		e.From = path(t, p.from)
	}
	run := visit.Begin(t.Context(), e)
	defer run.Close()
	var to []filter.Recipient
	for _, address := range p.to {
		to = append(to, filter.Recipient{To: path(t, address)})
		p.outcome.Recipients = append(p.outcome.Recipients, filter.RecipientOutcome{To: path(t, address), Verdict: p.outcome.Verdict})
	}
	run.Recipients(t.Context(), to)
	run.Open(to)
	run.Write([]byte("From: " + cmp.Or(p.author, "a@x.test") + "\r\nSubject: x\r\n\r\n" + p.text))
	r.findings = run.Finish(t.Context())
	r.about, r.fields = run.AboutRecipients(), run.Fields()
	run.Ended(p.outcome)
	for len(d.queue) > 0 {
		d.learn(<-d.queue)
	}
	return r
}

// textOf returns a text of 80 words, a different one for each number.
func textOf(n int) string {
	var b strings.Builder
	for i := range 80 {
		fmt.Fprintf(&b, "word%c%c%s ", 'a'+i%26, 'a'+i/26, strings.Repeat("x", n))
	}
	return b.String() + "\r\n"
}

// TestLearnedFromMail: only mail to traps is evidence. No rejection is, in shadow mode or not.
func TestLearnedFromMail(t *testing.T) {
	outcome := func(verdict string, shadow policy.Action, rules ...string) filter.Outcome {
		o := filter.Outcome{Verdict: verdict, Shadow: shadow, Rule: rules[0]}
		for _, rule := range rules {
			o.Findings = append(o.Findings, policy.Finding{Rule: rule, Score: 5})
		}
		return o
	}
	for i, c := range []struct {
		name string
		from string
		to   string
		o    filter.Outcome
		want fingerprint.State // when it has come from three networks
	}{
		{"to a trap", "a@x.test", "old@y.test", filter.Outcome{Verdict: "refused_by_server"}, fingerprint.Refuse},
		{"a bounce to a trap", "", "old@y.test", filter.Outcome{Verdict: "refused_by_server"}, fingerprint.None},
		{"delivered", "a@x.test", "b@y.test", filter.Outcome{Verdict: "delivered"}, fingerprint.None},
		{"a virus", "a@x.test", "b@y.test", outcome("rejected", policy.Deliver, "antivirus.infected"), fingerprint.None},
		{"a virus in shadow mode", "a@x.test", "b@y.test", outcome("delivered", policy.Reject, "antivirus.infected"), fingerprint.None},
		{"a forgery in shadow mode", "a@x.test", "b@y.test", outcome("delivered", policy.Reject, "auth.forged"), fingerprint.None},
		{"two lists in shadow mode", "a@x.test", "b@y.test", outcome("delivered", policy.Reject, "dnsbl.a", "dnsbl.b"), fingerprint.None},
	} {
		d := newDesk(t, cluster.New(cluster.Config{}), noon())
		d.learnGood()
		for _, client := range []string{"192.0.2.1", "198.51.100.1", "203.0.113.1"} {
			pass(t, d, []string{"old@y.test"}, passage{client: client, from: c.from, to: []string{c.to}, text: textOf(i), outcome: c.o})
		}
		state := fingerprint.None
		for _, s := range d.standings {
			state = s.state
		}
		if state != c.want {
			t.Errorf("%s: %s, want %s", c.name, state, c.want)
		}
	}
}

// TestReleased: releasing a held message is no vote.
func TestReleased(t *testing.T) {
	for _, c := range []struct {
		name     string
		verdict  string
		released bool
		want     fingerprint.State
	}{
		{"released", "delivered", true, fingerprint.Score},
		{"not held", "delivered", false, fingerprint.Score},
		{"released, and refused for a virus", "rejected", true, fingerprint.Score},
	} {
		d := newDesk(t, cluster.New(cluster.Config{}), noon())
		d.learnGood()
		mail := passage{client: "192.0.2.1", from: "a@x.test", to: []string{"b@y.test"}, text: textOf(1), outcome: filter.Outcome{Verdict: "delivered"}}
		f := readForwarded([]byte("X-Sluice-Id: abc.1\r\n" + pass(t, d, nil, mail).fields[0] + "\r\n"))
		report, _ := d.admit(f, "b@y.test")
		if _, state, _ := d.take(Report{Sketch: report.Sketch, User: "b@y.test", Tenant: "y.test"}); state != fingerprint.Score {
			t.Fatalf("one user's report: %s", state)
		}
		mail.outcome = filter.Outcome{Verdict: c.verdict, Recipients: []filter.RecipientOutcome{{To: path(t, "c@y.test"), Verdict: c.verdict, Released: c.released}}}
		pass(t, d, nil, mail)
		for _, s := range d.standings {
			if s.state != c.want {
				t.Errorf("%s: %s, want %s", c.name, s.state, c.want)
			}
		}
	}
}

// TestTenant: three users have a campaign refused for their tenant, and for nobody else.
func TestTenant(t *testing.T) {
	d := newDesk(t, cluster.New(cluster.Config{}), noon())
	d.learnGood()
	both := passage{client: "192.0.2.1", from: "a@x.test", to: []string{"b@y.test", "b@z.test"}, text: textOf(1), outcome: filter.Outcome{Verdict: "delivered"}}
	fields := pass(t, d, nil, both).fields
	if len(fields) != 1 || !strings.HasPrefix(fields[0], ReceiptField+": v1\r\n ") {
		t.Fatalf("fields %q", fields)
	}
	f := readForwarded([]byte("X-Sluice-Id: abc.1\r\n" + fields[0] + "\r\n"))
	report, err := d.admit(f, "b@y.test")
	if err != nil {
		t.Fatal(err)
	}
	for _, user := range []string{"a", "c", "d"} { // b's own report would tag b's copies
		if r := pass(t, d, nil, both); len(r.about) != 0 {
			t.Errorf("before %s's report: %v", user, r.about)
		}
		d.take(Report{Sketch: report.Sketch, User: user + "@y.test", Tenant: "y.test"})
	}
	about := pass(t, d, nil, both).about
	if len(about) != 1 || len(about[0]) != 1 || about[0][0].Rule != "fuzzy.campaign" || about[0][0].Force != policy.Reject {
		t.Errorf("%+v", about)
	}
}

// TestSpamOfMany: a text that several domains have sent is taken for a common one. Once an operator
// reports it as spam, changed copies are refused all the same. A common footer stays harmless.
func TestSpamOfMany(t *testing.T) {
	d := newDesk(t, cluster.New(cluster.Config{}), noon())
	footer := strings.ReplaceAll(textOf(9), "word", "foot")[:400]
	send := func(domain, text string) (rules []string) {
		by := witness{{Method: "dkim", Domain: domain, Result: "pass", Authenticates: true}}
		for _, f := range pass(t, d, nil, passage{client: "192.0.2.1", from: "a@" + domain, text: text, identities: by, outcome: filter.Outcome{Verdict: "delivered"}}).findings {
			rules = append(rules, f.Rule)
		}
		return rules
	}
	report := func(text string) {
		b := d.config.Catalogue.Builder()
		defer b.Close()
		b.Text([]byte(text), false)
		if _, state, _ := d.take(Report{Sketch: b.Finish()}); state != fingerprint.Refuse {
			t.Errorf("reported: %s", state)
		}
	}
	spam := textOf(1)
	for i := range 4 {
		send(fmt.Sprintf("x%d.test", i), spam+footer)
		send(fmt.Sprintf("list%d.test", i), textOf(20+i)+footer)
	}
	report(textOf(2) + footer)
	if rules := send("list9.test", textOf(31)+footer); len(rules) > 0 {
		t.Errorf("other mail with the footer of what was reported: %v", rules)
	}
	report(spam + footer)
	if rules := send("y.test", strings.Replace(spam, "word", "another word", 3)+footer); !slices.Equal(rules, []string{"fuzzy.campaign"}) {
		t.Errorf("a changed copy: %v", rules)
	}
	if rules := send("list9.test", textOf(30)+footer); slices.Contains(rules, "fuzzy.campaign") {
		t.Errorf("other mail with the same footer: %v", rules)
	}
}

// A site passes mail of authenticated senders through a pod, and reports it without receipts.
type site struct {
	*Desk
	t *testing.T
}

// send returns the rules that a text from a domain meets for b@y.test, and the delivered message.
func (s site) send(domain, text string) (rules string, delivered []byte) {
	r := pass(s.t, s.Desk, nil, passage{
		client: "192.0.2.1", from: "a@" + domain, author: "a@" + domain, to: []string{"b@y.test", "b@z.test"}, text: text,
		identities: witness{{Method: "dkim", Domain: domain, Result: "pass", Authenticates: true}}, outcome: filter.Outcome{Verdict: "delivered"},
	})
	if len(r.about[1]) > 0 {
		s.t.Errorf("another tenant is affected: %v", r.about)
	}
	var all []string
	for _, f := range append(r.findings, r.about[0]...) {
		all = append(all, strings.TrimPrefix(f.Rule, "fuzzy."))
	}
	return strings.Join(all, " "), []byte("X-Sluice-Id: abc.1\r\nFrom: a@" + domain + "\r\n\r\n" + text)
}

// report reports a message in the name of each user of y.test, or of an operator for "".
func (s site) report(message []byte, users ...string) {
	_, text, _ := strings.Cut(string(message), "\r\n\r\n")
	for _, user := range users {
		r := Report{Sketch: s.sketch([]string{text})}
		if user != "" {
			r.User, r.Tenant = user+"@y.test", "y.test"
		}
		s.Trace(s.t.Context(), &r, message, nil)
		if _, _, result := s.take(r); result != Counted {
			s.t.Errorf("the report by %q: %s", user, result)
		}
	}
}

// TestReportsAndSenders: what reports of one text do to its next copies.
func TestReportsAndSenders(t *testing.T) {
	operator, one, three := []string{""}, []string{"a"}, []string{"a", "c", "d"} // not the recipient
	for _, c := range []struct {
		name    string
		senders string // a letter for each message; the last is reported
		by      []string
		enough  bool
		want    map[string]string // by sender
	}{
		{"a wave, one user", "abc", one, true, map[string]string{"a": "similar", "d": "similar", "e": "similar", "f": "similar"}},
		{"a wave, three users", "abc", three, false, map[string]string{"a": "similar reported", "c": "reported", "d": "similar reported"}},
		{"a wave at a pod that knows good mail", "abc", three, true, map[string]string{"c": "reported", "d": "similar campaign"}},
		{"a wave, an operator", "abc", operator, false, map[string]string{"a": "campaign", "c": "campaign", "d": "campaign"}},
		{"a bank's letter, an operator", "aaab", operator, true, map[string]string{"a": "", "b": "campaign", "d": "campaign"}},
		{"a bank's letter, three users", "aaab", three, true, map[string]string{"a": "", "d": "similar campaign"}},
		{"one sender, one user", "aaa", one, true, map[string]string{"a": "", "d": "similar"}},
		{"one sender, three users", "aaa", three, true, map[string]string{"a": "reported"}},
		{"one sender, an operator", "aaa", operator, false, map[string]string{"a": "campaign"}},
	} {
		s := site{newDesk(t, cluster.New(cluster.Config{}), noon()), t}
		if c.enough {
			s.learnGood()
		}
		var last []byte
		for _, from := range c.senders {
			_, last = s.send(string(from)+".test", textOf(1))
		}
		s.report(last, c.by...)
		for range 3 { // delivered copies change nothing
			for from, want := range c.want {
				if got, _ := s.send(from+".test", textOf(1)); got != want {
					t.Errorf("%s, then from %s: %q, want %q", c.name, from, got, want)
				}
			}
		}
	}
}

// TestMisusedAccount: the signature below a reported line does not count against the next letter.
func TestMisusedAccount(t *testing.T) {
	s := site{newDesk(t, cluster.New(cluster.Config{}), noon()), t}
	lure, signature := "Somebody has left a voice message for you. ", textOf(1)
	s.send("partner.test", textOf(2)+signature)
	_, reported := s.send("partner.test", lure+signature)
	s.report(reported, "")
	for _, c := range [][3]string{{"partner.test", textOf(3), ""}, {"partner.test", lure, "campaign"}, {"other.test", textOf(4), "passage"}} {
		if got, _ := s.send(c[0], c[1]+signature); got != c[2] {
			t.Errorf("%.20q from %s: %q, want %q", c[1], c[0], got, c[2])
		}
	}
}

// TestTrace: only a message that was delivered puts the blame on its sender.
func TestTrace(t *testing.T) {
	s := site{newDesk(t, cluster.New(cluster.Config{}), noon()), t}
	_, delivered := s.send("shop.test", textOf(1))
	for _, c := range []struct{ name, old, new, want string }{
		{"as delivered", "", "", "shop.test"},
		{"with another From", "shop.test", "bank.test", "shop.test"},
		{"with another id", "abc.1", "abc.2", ""},
		{"with another text", "word", "term", ""},
	} {
		message := strings.Replace(string(delivered), c.old, c.new, 1)
		_, text, _ := strings.Cut(message, "\r\n\r\n")
		r := Report{Sketch: s.sketch([]string{text})}
		if s.Trace(t.Context(), &r, []byte(message), nil); r.Domain != c.want {
			t.Errorf("%s: %q, want %q", c.name, r.Domain, c.want)
		}
	}
}

// TestOpinions: a report changes what the reporter's tenant knows of the sender, an operator's what all do.
func TestOpinions(t *testing.T) {
	s := newHost(t)
	for i, c := range []struct {
		report      Report
		here, there sender.Standing
	}{
		{Report{Ham: true, User: "a@y.test", Tenant: "y.test"}, sender.Familiar, sender.Stranger},
		{Report{User: "a@y.test", Tenant: "y.test"}, sender.Reported, sender.Stranger},
		{Report{}, sender.Reported, sender.Reported},
		{Report{Ham: true}, sender.Familiar, sender.Familiar},
	} {
		name := fmt.Sprintf("shop%d.test", i)
		_, delivered := s.send(name, textOf(i))
		r := c.report
		r.Sketch = s.sketch([]string{textOf(i)})
		s.Trace(t.Context(), &r, delivered, nil)
		s.take(r)
		if here, there := s.senders.Standing("y.test", name), s.senders.Standing("z.test", name); here != c.here || there != c.there {
			t.Errorf("%+v: %d and %d", c.report, here, there)
		}
	}
}
