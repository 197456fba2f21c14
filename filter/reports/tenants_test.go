package reports

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sluice/cluster"
	"sluice/filter"
	"sluice/filter/fuzzy"
	"sluice/filter/links"
	"sluice/filter/reputation"
	"sluice/filter/sender"
	"sluice/fingerprint"
)

// A signer is a module that proves From, as module auth does.
type signer string

func (signer) Name() string { return "signer" }

func (s signer) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	filter.SignaturesVerified.Subscribe(ch, func(struct{}) { sender.Found.Publish(ch, sender.Sender{Author: "news@" + string(s), Name: string(s)}) })
	return testimony{witness{{Method: "dkim", Domain: string(s), Result: "pass", Authenticates: true}}, ch}
}

// A host is a pod with fingerprints and reputation, for several tenants.
type host struct {
	site
	memory  withRecords
	senders *sender.Known
}

func newHost(t *testing.T) host {
	peer := cluster.New(cluster.Config{})
	d := newRecordingPods(t, peer, 1)[0].Desk
	memory := withRecords{peer, d.records}
	h := host{site{d, t}, memory, &sender.Known{Memory: memory}}
	h.learnGood()
	return h
}

// write returns the rules that a domain's text meets for some tenants, for each in turn. Without an
// outcome, the message is delivered, and tagged for its score if it meets one of fuzzy.
func (h host) write(domain, text string, o *filter.Outcome, tenants ...string) string {
	finding := &fuzzy.Module{Catalogue: h.catalogue, Authenticates: true, Refuses: h.Refuses, Objects: h.Objects, IsLocal: h.IsLocal, Spares: h.Spares}
	chain, err := filter.New(filter.Entry{Module: filter.Content{}}, filter.Entry{Module: links.Module{}}, sender.Module{Known: h.senders}.Entry(),
		finding.Entry(), reputation.Module{Memory: h.memory, OnlyKnown: true}.Entry(), filter.Entry{Module: signer(domain)})
	if err != nil {
		h.t.Fatal(err)
	}
	visit := chain.Visit()
	defer visit.Close()
	visit.Connect(h.t.Context(), filter.Session{Peer: netip.MustParseAddrPort("192.0.2.1:1")})
	run := visit.Begin(h.t.Context(), filter.Envelope{ID: "abc.1", Size: -1, From: path(h.t, "a@"+domain)})
	defer run.Close()
	var to []filter.Recipient
	for _, tenant := range tenants {
		to = append(to, filter.Recipient{To: path(h.t, "b@"+tenant)})
	}
	run.Recipients(h.t.Context(), to)
	run.Open(to)
	run.Write([]byte("From: a@" + domain + "\r\n\r\n" + text))
	findings := run.Finish(h.t.Context())
	var each []string
	for i := range to {
		var rules []string
		for _, f := range slices.Concat(findings, run.AboutRecipients()[i]) {
			if f.Rule != "reputation.good" {
				rules = append(rules, f.Rule)
			}
		}
		slices.Sort(rules)
		each = append(each, strings.Join(rules, " "))
	}
	if o == nil {
		o = &filter.Outcome{Verdict: "delivered"}
		if strings.Contains(each[0], "fuzzy.") {
			o.Tagged, o.Score, o.Threshold, o.Findings = true, 6.5, 6, findings
		}
	}
	o.Recipients = []filter.RecipientOutcome{{To: to[0].To, Verdict: o.Verdict}}
	run.Ended(*o)
	return strings.Join(each, "; ")
}

// accuse reports a domain's text in the names of n users of a tenant.
func (h host) accuse(tenant string, n int, domain, text string) {
	for i := range n {
		h.take(Report{Sketch: h.sketch([]string{text}), User: fmt.Sprintf("u%d@%s", i, tenant), Tenant: tenant, Domain: domain, traced: true})
	}
}

// TestHostileTenant: whatever one tenant reports, and whatever is then stopped there, others' mail gets no points.
func TestHostileTenant(t *testing.T) {
	h := newHost(t)
	h.accuse("bad.test", 20, "shop.test", textOf(1))
	h.accuse("bad.test", 3, "", textOf(2)) // a file from anywhere
	for range 10 {
		for i, want := range []string{"fuzzy.reported reputation.bad", "fuzzy.campaign fuzzy.similar reputation.bad"} {
			if got := h.write("shop.test", textOf(1+i), nil, "bad.test"); got != want {
				t.Fatalf("text %d for the tenant itself: %q, want %q", i, got, want)
			}
		}
		h.write("shop.test", textOf(3), &filter.Outcome{Verdict: "rejected", Rule: "headers.html_only", Score: 1, Threshold: 0.5}, "bad.test")
	}
	for i := range 3 {
		if got := h.write("shop.test", textOf(1+i), nil, "y.test"); got != "" {
			t.Errorf("text %d for another tenant: %q", i, got)
		}
	}
	if !h.senders.Is("y.test", "shop.test") {
		t.Error("the sender is not known to another tenant")
	}
	if got := h.write("new.test", textOf(2), nil, "y.test", "bad.test"); got != "; fuzzy.campaign fuzzy.similar" {
		t.Errorf("for both at once: %q", got)
	}
}

// TestAudience: when a campaign begins to count for a tenant whose users have not reported it.
func TestAudience(t *testing.T) {
	for name, c := range map[string]struct {
		then func(h host, s *fingerprint.Sketch)
		want string
	}{
		"disputed within the tenant": {func(h host, s *fingerprint.Sketch) {
			h.take(Report{Sketch: s, Ham: true, User: "v@a.test", Tenant: "a.test"})
			h.take(Report{Sketch: s, Undo: true, User: "u0@a.test", Tenant: "a.test"})
		}, ""},
		"two tenants": {func(h host, _ *fingerprint.Sketch) { h.accuse("b.test", 1, "", textOf(1)) }, ""},
		"three tenants": {func(h host, _ *fingerprint.Sketch) {
			h.accuse("b.test", 1, "", textOf(1))
			h.accuse("c.test", 1, "", textOf(1))
		}, "fuzzy.similar"},
		"a trap":      {func(h host, s *fingerprint.Sketch) { h.learn(&evidence{network: "n", sketch: s}) }, "fuzzy.similar"},
		"an operator": {func(h host, s *fingerprint.Sketch) { h.take(Report{Sketch: s}) }, "fuzzy.campaign"},
	} {
		h := newHost(t)
		h.accuse("a.test", 1, "", textOf(1))
		c.then(h, h.sketch([]string{textOf(1)}))
		if got := h.write("new.test", textOf(1), nil, "y.test"); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// TestMixedReport: a user reports spam with good mail mixed into it, before an operator reports the spam.
func TestMixedReport(t *testing.T) {
	h := newHost(t)
	h.accuse("bad.test", 1, "", textOf(1)+textOf(2))
	h.take(Report{Sketch: h.sketch([]string{textOf(1)})})
	if good, spam := h.write("shop.test", textOf(2), nil, "y.test"), h.write("new.test", textOf(1), nil, "y.test"); good != "" || spam != "fuzzy.campaign" {
		t.Errorf("the good text gets %q, the spam %q", good, spam)
	}
}

// TestForgedNoticeStaysOwned: a user's report of a copy from elsewhere does not take a text from its owner.
func TestForgedNoticeStaysOwned(t *testing.T) {
	h := newHost(t)
	for i := range 3 {
		h.learn(&evidence{network: fmt.Sprint(i), domain: "bank.test", sketch: h.sketch([]string{textOf(1)})})
	}
	h.accuse("bad.test", 1, "own.test", textOf(1))
	if got := h.write("bank.test", textOf(1), nil, "y.test"); strings.Contains(got, "fuzzy.") {
		t.Errorf("the bank's own notice: %q", got)
	}
}

// TestUndoPardons: an operator's undo takes back what users' reports did to the sender, but not later ones.
func TestUndoPardons(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHost(t)
		h.accuse("y.test", 1, "shop.test", textOf(1))
		h.accuse("z.test", 1, "shop.test", textOf(1))
		time.Sleep(time.Minute)
		undo := Report{Undo: true, Sketch: h.sketch([]string{textOf(1)})}
		h.Trace(t.Context(), &undo, []byte("From: a@shop.test\r\n\r\n"), nil)
		h.take(undo)
		for _, tenant := range []string{"y.test", "z.test"} {
			if got := h.write("shop.test", textOf(1), nil, tenant); got != "" || h.senders.Standing(tenant, "shop.test") == sender.Reported {
				t.Errorf("after the undo, for %s: %q", tenant, got)
			}
		}
		time.Sleep(time.Minute)
		if h.accuse("y.test", 1, "shop.test", textOf(2)); h.senders.Standing("y.test", "shop.test") != sender.Reported {
			t.Error("a later report has no effect")
		}
	})
}
