package correspondents

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"testing"

	"sluice/cluster"
	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/filter/sender"
	"sluice/mail/wire"
	"sluice/policy"
)

const ann, bea, fred, pat = "ann@x.test", "bea@x.test", "fred@y.test", "pat@partner.test"

// A world has the tenants school (x.test) and firm (y.test) with relay clients, and club (z.test) without one.
type world struct {
	*Book
	t testing.TB
}

func newWorld(t testing.TB) *world {
	s := policy.Settings{Tenants: []policy.Tenant{{Name: "school", Domains: []string{"x.test"}, Aliases: map[string]string{"office@x.test": ann}}}}
	for _, of := range [][2]string{{"school", "x.test"}, {"firm", "y.test"}, {"club", "z.test"}} {
		s.Routes = append(s.Routes, policy.Route{Tenant: of[0], Domains: of[1:], Servers: []policy.Server{{Address: "127.0.0.1:9"}}})
	}
	s.Relay.Clients = []policy.RelayClient{{Name: "a", Tenant: "school", Password: "a"}, {Name: "b", Tenant: "firm", Password: "b"}}
	p, err := policy.New(s)
	if err != nil {
		t.Fatal(err)
	}
	memory := cluster.New(cluster.Config{Memory: 8 << 20})
	return &world{t: t, Book: &Book{
		Memory: memory, Known: &sender.Known{Memory: memory, After: 1 << 62, Relays: true}, Quota: new(Quota),
		Policy: func() *policy.Snapshot { return p }, Keys: [][32]byte{{1}},
	}}
}

func pathOf(address string) wire.Path {
	if local, domain, ok := strings.Cut(address, "@"); ok {
		return wire.PathOf(local, domain)
	}
	return wire.Path{}
}

func (w *world) recipient(address string) filter.Recipient {
	p := pathOf(address)
	return filter.Recipient{To: p, Scope: w.Policy().Scope(policy.Mailbox{Local: p.Local(), Domain: p.Domain()})}
}

// begin starts a transaction in a chain of Content, modules before, and the module under test.
func (w *world) begin(s filter.Session, from string, entries ...filter.Entry) *filter.Run {
	chain, err := filter.New(append([]filter.Entry{{Module: filter.Content{}}}, entries...)...)
	if err != nil {
		w.t.Fatal(err)
	}
	visit := chain.Visit()
	visit.Connect(w.t.Context(), s)
	run := visit.Begin(w.t.Context(), filter.Envelope{From: pathOf(from)})
	w.t.Cleanup(func() { run.Close(); visit.Close() })
	return run
}

// write has the school's client send a message with the id <1@x.test>. Recipients called gone are refused.
func (w *world) write(from, fields string, o filter.Outcome, to ...string) {
	s := filter.Session{Provenance: w.Policy().ProvenanceOf(w.Policy().RelayClients()[0])}
	run := w.begin(s, from, sender.Module{Alone: true}.Entry(), w.Outgoing())
	run.Open(nil)
	if !strings.Contains(fields, "From:") {
		fields += "From: " + cmp.Or(from, ann) + "\r\n"
	}
	run.Write([]byte(fields + "Message-ID: <1@x.test>\r\n\r\nHello\r\n"))
	run.Finish(w.t.Context())
	for _, one := range to {
		verdict := "delivered"
		if strings.HasPrefix(one, "gone@") {
			verdict = "refused_by_server"
		}
		o.Recipients = append(o.Recipients, filter.RecipientOutcome{To: pathOf(one), Verdict: verdict})
	}
	run.Ended(o)
}

// A prover stands in for filter/auth: SPF passes for this domain.
type prover string

func (prover) Name() string { return "auth" }

func (p prover) identity() filter.Identity {
	return filter.Identity{Method: "spf", Result: "pass", Domain: string(p), Authenticates: p != ""}
}

func (p prover) CheckSender(_ context.Context, _ *filter.Session, _ *filter.Envelope, ch *filter.Channel) {
	filter.Identities.Publish(ch, p.identity())
}

func (p prover) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	s := &proving{prover: p, channel: ch}
	s.from.Follow(ch)
	return s
}

type proving struct {
	quiet
	prover  prover
	channel *filter.Channel
	from    sender.Reader
}

func (s *proving) Finish(context.Context) error {
	sender.Found.Publish(s.channel, sender.Identify(sender.Facts{Read: &s.from.From, Identities: []filter.Identity{s.prover.identity()}}))
	return nil
}

// A sparer is a Greylister that only notes what the Book expects.
type sparer struct {
	book   *Book
	spared *bool
}

func (sparer) Name() string { return "sparer" }

func (s sparer) Greylist(_ context.Context, _ *filter.Session, e *filter.Envelope, to []filter.Waiting, ch *filter.Channel) {
	*s.spared = s.book.Expects(e, to, ch)[0]
}

// receive returns the findings for one recipient without "replies.", and whether he is spared greylisting at RCPT and
// at the end of data. SPF passes for the domain proven.
func (w *world) receive(from, proven, to, content string, sizes ...int) (rules string, early, late bool) {
	run := w.begin(filter.Session{}, from, sender.Module{Known: w.Known}.Entry(), filter.Entry{Module: prover(proven), Deadline: filtertest.Deadline},
		w.Incoming(), filter.Entry{Module: sparer{w.Book, &late}, Deadline: filtertest.Deadline})
	one := []filter.Recipient{w.recipient(to)}
	run.Recipients(w.t.Context(), one)
	run.Greylist(w.t.Context(), []filter.Waiting{{Recipient: one[0]}})
	early = late
	run.Open(one)
	for _, n := range sizes {
		run.Write([]byte(content[:n]))
		content = content[n:]
	}
	run.Write([]byte(content))
	if slices.Contains(filtertest.Rules(run.Finish(w.t.Context())), "replies.failed") {
		w.t.Error("the module has failed")
	}
	run.Greylist(w.t.Context(), []filter.Waiting{{Recipient: one[0]}})
	return strings.ReplaceAll(strings.Join(filtertest.Rules(run.AboutRecipients()[0]), " "), "replies.", ""), early, late
}
