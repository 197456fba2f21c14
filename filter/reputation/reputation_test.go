package reputation_test

import (
	"context"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/maxmind/mmdbwriter"
	"github.com/maxmind/mmdbwriter/mmdbtype"

	"sluice/cluster"
	"sluice/filter"
	"sluice/filter/reputation"
	"sluice/mail/wire"
	"sluice/policy"
)

// A world has a module with a memory, and a clock.
type world struct {
	t      *testing.T
	module reputation.Module
	time   time.Time
	hidden bool // a balancer hides the clients
	named  int  // recipients so far
}

func newWorld(t *testing.T) *world {
	w := &world{t: t, time: time.Now()}
	w.module = reputation.Module{
		Memory: cluster.New(cluster.Config{Now: func() time.Time { return w.time }}),
		Exempt: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")},
	}
	return w
}

// A message is one transaction.
type message struct {
	client  string
	domain  string // the domain that authenticates it by DKIM; empty: none
	to      int    // recipients
	unknown int    // further recipients, who do not exist
	outcome filter.Outcome
}

var (
	good = filter.Outcome{Verdict: "delivered", Score: 1}
	bad  = filter.Outcome{Verdict: "rejected", Rule: "links.phishing", Score: 16, Threshold: 15}
)

// A signer is a module that publishes who signed a message.
type signer struct{ domain string }

func (signer) Name() string { return "signer" }

func (s signer) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	return &signatures{s, ch}
}

type signatures struct {
	signer
	ch *filter.Channel
}

func (*signatures) Write([]byte) {}
func (*signatures) Close()       {}

func (s *signatures) Finish(context.Context) error {
	if s.domain != "" {
		filter.Identities.Publish(s.ch, filter.Identity{Method: "dkim", Result: "pass", Domain: s.domain, Authenticates: true})
	}
	filter.SignaturesVerified.Publish(s.ch, struct{}{})
	return nil
}

// send sends a message, passes on its outcome, and returns the findings.
func (w *world) send(m message) (found []policy.Finding) {
	w.t.Helper()
	chain, err := filter.New(filter.Entry{Module: signer{m.domain}}, w.module.Entry())
	if err != nil {
		w.t.Fatal(err)
	}
	ctx := w.t.Context()
	visit := chain.Visit()
	defer visit.Close()
	s := filter.Session{Peer: netip.AddrPortFrom(netip.MustParseAddr(m.client), 25), Hidden: w.hidden}
	visit.Connect(ctx, s)
	s.Helo = "x.test"
	visit.Helo(ctx, s)
	run := visit.Begin(ctx, filter.Envelope{ID: "1"})
	defer run.Close()
	to := []filter.Recipient{{To: wire.PathOf("ann", "y.test")}}
	for _, about := range run.Recipients(ctx, to) {
		found = append(found, about...)
	}
	run.Open(to)
	found = append(found, run.Finish(ctx)...)
	for i := range m.to + m.unknown {
		w.named++
		to := wire.PathOf(strconv.Itoa(w.named), "y.test")
		m.outcome.Recipients = append(m.outcome.Recipients, filter.RecipientOutcome{To: to, Verdict: m.outcome.Verdict, Unknown: i >= m.to})
	}
	run.Ended(m.outcome)
	return found
}

// scores returns the scores for a client and a domain.
func (w *world) scores(client, domain string) (ofClient, ofDomain float64) {
	w.t.Helper()
	for _, f := range w.send(message{client: client, domain: domain}) {
		if rule := map[bool]string{true: "reputation.bad", false: "reputation.good"}[f.Score > 0]; f.Rule != rule || f.Class != policy.Sender {
			w.t.Errorf("finding %+v", f)
		}
		switch f.Detail {
		case "address":
			ofClient = f.Score
		case "domain":
			ofDomain = f.Score
		}
	}
	return ofClient, ofDomain
}

func TestScores(t *testing.T) {
	w := newWorld(t)
	for range 100 {
		w.send(message{client: "192.0.2.1", domain: "mail.bad.test", to: 1, outcome: bad})
		w.send(message{client: "198.51.100.1", domain: "good.test", to: 1, outcome: good})
		w.send(message{client: "203.0.113.1", domain: "mixed.test", to: 1, outcome: good})
		w.send(message{client: "203.0.113.1", domain: "mixed.test", to: 1, outcome: bad})
		w.send(message{client: "10.0.0.1", domain: "good.test", to: 1, outcome: bad})
	}
	for _, c := range []struct {
		client, domain     string
		ofClient, ofDomain float64
	}{
		{"192.0.2.1", "", 2.4, 0},
		{"192.0.2.2", "", 1.1, 0}, // only its neighbours are known
		{"198.51.100.1", "", -1, 0},
		{"203.0.113.1", "", 0.7, 0},
		{"192.0.9.1", "www.bad.test", 0, 2.3},
		{"192.0.9.1", "good.test", 0, 0.7}, // has signed 100 bad messages sent through a server of ours
		{"192.0.9.1", "new.test", 0, 0},
		{"10.0.0.1", "", 0, 0},
	} {
		if a, b := w.scores(c.client, c.domain); a != c.ofClient || b != c.ofDomain {
			t.Errorf("%s %s: %v and %v, want %v and %v", c.client, c.domain, a, b, c.ofClient, c.ofDomain)
		}
	}
	w.time = w.time.Add(60 * 24 * time.Hour)
	if a, _ := w.scores("192.0.2.1", ""); a > 0.5 || a <= 0 {
		t.Errorf("two months later: %v", a)
	}
	w.module.Forget("192.0.2.1")
	w.module.Forget("bad.test")
	if a, b := w.scores("192.0.2.1", "bad.test"); a != 0 || b != 0 {
		t.Errorf("forgotten: %v and %v", a, b)
	}
}

// Outcomes that do not depend on the sender's behaviour are not counted, least of all those caused
// by its reputation.
func TestOutcomes(t *testing.T) {
	past := []policy.Finding{{Module: "reputation", Rule: "reputation.bad", Score: 2.5}}
	for name, c := range map[string]struct {
		outcome   filter.Outcome
		good, bad float32
	}{
		"good":                         {good, 1, 0},
		"bad":                          {bad, 0, 1},
		"virus":                        {filter.Outcome{Verdict: "rejected", Rule: "antivirus.found"}, 0, 1},
		"quarantined":                  {filter.Outcome{Verdict: "quarantined", Rule: "links.phishing"}, 0, 1},
		"tagged":                       {filter.Outcome{Verdict: "delivered", Tagged: true, Score: 7, Threshold: 6}, 0, 1},
		"in shadow":                    {filter.Outcome{Verdict: "delivered", Shadow: policy.Reject, Score: 17, Threshold: 15}, 0, 1},
		"doubtful":                     {filter.Outcome{Verdict: "delivered", Score: 5}, 0, 0},
		"greylisted":                   {filter.Outcome{Verdict: "greylisted", Rule: "greylist.new", Score: 5}, 0, 0},
		"not checked":                  {filter.Outcome{Verdict: "deferred", Rule: "antivirus.failed"}, 0, 0},
		"refused by its server":        {filter.Outcome{Verdict: "refused_by_server"}, 0, 0},
		"someone does not like him":    {filter.Outcome{Verdict: "rejected", Rule: "list.block"}, 0, 0},
		"too large":                    {filter.Outcome{Verdict: "rejected", Rule: "smtp.size"}, 0, 0},
		"refused for his past":         {filter.Outcome{Verdict: "rejected", Rule: "reputation.bad", Score: 15, Threshold: 15, Findings: past}, 0, 0},
		"his past made the difference": {filter.Outcome{Verdict: "rejected", Rule: "links.phishing", Score: 16, Threshold: 15, Findings: past}, 0, 0},
		"refused without it as well":   {filter.Outcome{Verdict: "rejected", Rule: "links.phishing", Score: 18, Threshold: 15, Findings: past}, 0, 1},
	} {
		w := newWorld(t)
		w.send(message{client: "192.0.2.1", to: 1, outcome: c.outcome})
		if s := w.module.Standing("192.0.2.1"); s.Good != c.good || s.Bad != c.bad {
			t.Errorf("%s: %+v", name, s)
		}
	}
}

// If a client mostly names unknown recipients, each recipient is deferred once, before the server
// is reached. A server with an old list tries again.
func TestCollectors(t *testing.T) {
	w := newWorld(t)
	deferred := func(client string) bool {
		t.Helper()
		for _, f := range w.send(message{client: client}) {
			if f.Rule == "reputation.unknown" {
				if f.Force != policy.Defer || !strings.Contains(f.Text, "192.0.2.0/24") {
					t.Errorf("finding %+v", f)
				}
				return true
			}
		}
		return false
	}
	w.send(message{client: "192.0.2.1", unknown: 19, outcome: filter.Outcome{Verdict: "refused_by_server"}})
	w.send(message{client: "198.51.100.1", to: 20, unknown: 70, outcome: good})
	if deferred("192.0.2.1") || deferred("198.51.100.1") {
		t.Error("a few unknown recipients are enough")
	}
	w.send(message{client: "192.0.2.2", unknown: 2, outcome: filter.Outcome{Verdict: "refused_by_server"}})
	again := deferred("192.0.2.3")
	if !again || !deferred("192.0.2.3") || deferred("192.0.3.1") {
		t.Error("another address of the same network is not told the same")
	}
	w.time = w.time.Add(10 * time.Minute)
	if deferred("192.0.2.4") {
		t.Error("still deferred after ten minutes")
	}
}

// An unknown address starts with a part of its provider's score.
func TestProviders(t *testing.T) {
	tree, err := mmdbwriter.New(mmdbwriter.Options{DatabaseType: "Test-ASN", IncludeReservedNetworks: true})
	if err != nil {
		t.Fatal(err)
	}
	_, provider, _ := net.ParseCIDR("192.0.0.0/16")
	if err := tree.Insert(provider, mmdbtype.Map{"autonomous_system_number": mmdbtype.Uint32(64500)}); err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(t.TempDir(), "asn.mmdb")
	f, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := tree.WriteTo(f); err != nil {
		t.Fatal(err)
	}
	f.Close()
	w := newWorld(t)
	if w.module.Providers, err = reputation.ReadProviders(name); err != nil {
		t.Fatal(err)
	}
	for range 1000 {
		w.send(message{client: "192.0.2.1", to: 1, outcome: bad})
	}
	if a, _ := w.scores("192.0.77.1", ""); a != 0.6 {
		t.Errorf("score %v", a)
	}
	if a, _ := w.scores("198.51.100.1", ""); a != 0 {
		t.Errorf("of another provider: %v", a)
	}
	if _, err := reputation.ReadProviders("reputation_test.go"); err == nil {
		t.Error("a Go file has providers")
	}
}

func TestHiddenAddresses(t *testing.T) {
	w := newWorld(t)
	w.hidden = true
	for range 100 {
		w.send(message{client: "192.0.2.1", domain: "x.test", to: 1, outcome: bad})
	}
	if a, b := w.scores("192.0.2.1", "x.test"); a != 0 || b != 2.3 {
		t.Errorf("%v and %v", a, b)
	}
}
