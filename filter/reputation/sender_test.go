package reputation_test

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"sluice/filter"
	"sluice/filter/sender"
	"sluice/mail/wire"
	"sluice/test/released"
)

// A site is a world with the modules that say who sent a message, and whether he is known.
type site struct {
	*world
	known *sender.Known
}

func newSite(t *testing.T) site {
	w := newWorld(t)
	w.module.OnlyKnown = true
	return site{w, &sender.Known{Memory: w.module.Memory.(sender.Memory), After: 72 * time.Hour}}
}

// A letter is a message that SPF authenticates.
type letter struct {
	client, from string
	path         string // the reverse-path; empty: from
	behind       string // the client of the relay that client is
	to           string // recipients; those that begin with "gone" do not exist. Empty: ann@y.test
	outcome      filter.Outcome
	released     bool
}

// A prover publishes a letter's sender, as filter/auth does.
type prover struct {
	letter
	envelope *filter.Envelope
	ch       *filter.Channel
}

func (prover) Name() string { return "prover" }
func (prover) Write([]byte) {}
func (prover) Close()       {}

func (p prover) Open(_ *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	return prover{p.letter, e, ch}
}

func (p prover) Finish(context.Context) error {
	spf := filter.Identity{Method: "spf", Result: "pass", Domain: p.envelope.From.Domain(), Authenticates: true}
	filter.Identities.Publish(p.ch, spf)
	sender.Found.Publish(p.ch, sender.Identify(sender.Facts{
		From: [][]byte{[]byte(p.from)}, Envelope: p.envelope, Identities: []filter.Identity{spf}, Client: netip.MustParseAddr(cmp.Or(p.behind, p.client)),
	}))
	return nil
}

func pathOf(address string) wire.Path {
	local, domain, _ := strings.Cut(address, "@")
	return wire.PathOf(local, domain)
}

// write sends a letter n times, and returns the findings about the last.
func (s site) write(n int, l letter) (found string) {
	s.t.Helper()
	chain, err := filter.New(sender.Module{Known: s.known}.Entry(), filter.Entry{Module: prover{letter: l}}, s.module.Entry())
	if err != nil {
		s.t.Fatal(err)
	}
	var to []filter.Recipient
	for _, address := range strings.Fields(cmp.Or(l.to, "ann@y.test")) {
		to = append(to, filter.Recipient{To: pathOf(address)})
		l.outcome.Recipients = append(l.outcome.Recipients, filter.RecipientOutcome{
			To: pathOf(address), Verdict: l.outcome.Verdict, Unknown: strings.HasPrefix(address, "gone"), Released: l.released,
		})
	}
	ctx := s.t.Context()
	for range n {
		visit := chain.Visit()
		visit.Connect(ctx, filter.Session{Peer: netip.AddrPortFrom(netip.MustParseAddr(l.client), 25)})
		run := visit.Begin(ctx, filter.Envelope{From: pathOf(cmp.Or(l.path, l.from))})
		findings := run.Recipients(ctx, to)[0]
		run.Open(to)
		found = ""
		for _, f := range append(findings, run.Finish(ctx)...) {
			found += fmt.Sprintf(" %s %s %v", strings.TrimPrefix(f.Rule, "reputation."), f.Detail, f.Score)
		}
		run.Ended(l.outcome)
		run.Close()
		visit.Close()
	}
	return strings.TrimSpace(found)
}

// want checks the findings about a letter that is not counted.
func (s site) want(l letter, want string) {
	s.t.Helper()
	l.outcome = filter.Outcome{Verdict: "aborted"}
	if got := s.write(1, l); got != want {
		s.t.Errorf("%s from %s: %q, want %q", l.from, l.client, got, want)
	}
}

func many(format string, n int) (addresses string) {
	for i := range n {
		addresses += fmt.Sprintf(format+" ", i)
	}
	return addresses
}

func TestCustomersOfOneProvider(t *testing.T) {
	s := newSite(t)
	s.write(40, letter{client: "192.0.2.1", from: "pest@gmail.com", outcome: bad})
	s.want(letter{client: "192.0.2.1", from: "bo@gmail.com"}, "")
	s.want(letter{client: "192.0.2.1", from: "Pest+2@gmail.com"}, "bad domain 2")
	s.module.Forget("pest@gmail.com")
	s.want(letter{client: "192.0.2.1", from: "pest@gmail.com"}, "")
}

// A provider's servers also send for other domains, and send the bounces of forged mail.
func TestProvidersGoodMailCountsForItsServers(t *testing.T) {
	const server = "192.0.2.1"
	s := newSite(t)
	s.write(60, letter{client: server, from: "friend@gmail.com", outcome: good})
	s.write(1, letter{client: server, from: "a@customer.test", to: many("gone%d@y.test", 22), outcome: filter.Outcome{Verdict: "refused_by_server"}})
	s.write(1, letter{client: server, from: "guess@gmail.com", to: "ann@y.test " + many("gone%d@z.test", 400), outcome: good})
	s.want(letter{client: server, from: "bo@gmail.com"}, "")
	s.write(30, letter{client: server, from: "a@spammer.test", outcome: bad})
	s.want(letter{client: server, from: "bo@gmail.com"}, "bad address 0.8")
}

func TestOneFactScoresOnce(t *testing.T) {
	s := newSite(t)
	s.write(1, letter{client: "192.0.2.1", from: "a@once.test", to: many("u%d@y.test", 50), outcome: bad})
	s.want(letter{client: "192.0.2.1", from: "a@once.test"}, "bad address 0.3")
	s.write(39, letter{client: "198.51.100.1", from: "a@once.test", outcome: bad})
	s.want(letter{client: "192.0.2.1", from: "a@once.test"}, "bad address 0.3 bad domain 1.7")
}

// Clean mail of strangers earns nothing, but lessens the weight of bad mail.
func TestCleanMailOfStrangers(t *testing.T) {
	s := newSite(t)
	l := letter{client: "192.0.2.1", from: "a@new.test", outcome: good}
	s.write(200, l)
	s.want(l, "")
	l.outcome = bad
	s.write(3, l)
	s.want(l, "")
}

func TestOnlyKnownSendersAreGood(t *testing.T) {
	s := newSite(t)
	firm := letter{client: "192.0.2.1", from: "a@firm.test", outcome: good}
	s.write(1, firm)
	s.time = s.time.Add(72 * time.Hour)
	s.want(firm, "")
	s.write(1000, firm)
	s.want(firm, "good address -1")
	s.want(letter{client: "192.0.2.1", from: "a@stranger.test"}, "")
	s.want(letter{client: "192.0.2.1", from: "a@bank.test", path: "a@firm.test"}, "")

	// Ten users of one tenant report him.
	released.DoubtSender(s.known.Memory, "y.test", "firm.test")
	s.module.Memory.Count([]byte("firm.test"), 0, 10, 0)
	s.want(firm, "bad domain 0.6")
	firm.to = "cy@z.test"
	s.want(firm, "good address -1")
}

func TestReleaseMakesNobodyKnown(t *testing.T) {
	s := newSite(t)
	l := letter{client: "192.0.2.1", from: "a@firm.test", outcome: good, released: true}
	s.write(1, l)
	s.time = s.time.Add(100 * time.Hour)
	if here, there := s.known.Is("y.test", "firm.test"), s.known.Is("z.test", "firm.test"); here || there {
		t.Errorf("known to the tenant: %v, to another: %v", here, there)
	}
}

func TestClientBehindRelay(t *testing.T) {
	s := newSite(t)
	s.write(10, letter{client: "10.0.0.1", behind: "192.0.2.1", from: "a@one.test", outcome: bad})
	s.want(letter{client: "10.0.0.1", behind: "192.0.2.1", from: "a@two.test"}, "bad address 1.6")
	s.want(letter{client: "10.0.0.1", behind: "198.51.100.1", from: "a@two.test"}, "")
}

func TestUnknownRecipientCountsOnce(t *testing.T) {
	s := newSite(t)
	refused := filter.Outcome{Verdict: "refused_by_server"}
	neighbour := letter{client: "192.0.2.77", from: "a@other.test"}
	for range 100 {
		s.write(5, letter{client: "192.0.2.1", from: "a@old.test", to: many("gone%d@y.test", 19), outcome: refused})
		s.want(neighbour, "")
		s.time = s.time.Add(24 * time.Hour)
	}
	s.write(1, letter{client: "192.0.2.1", from: "a@old.test", to: many("gone%d@y.test", 24), outcome: refused})
	s.want(neighbour, "unknown  0")

	// A stranger's old list: most of its addresses exist.
	list := letter{client: "198.51.100.1", from: "a@club.test", to: many("u%d@y.test", 50) + many("gone%d@y.test", 30), outcome: good}
	s.write(1, list)
	s.want(list, "")
}
