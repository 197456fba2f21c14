package sender

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/mail/wire"
	"sluice/policy"
)

// A prover stands for the module that authenticates.
type prover struct {
	Sender
	channel *filter.Channel
}

func (prover) Name() string { return "prover" }
func (prover) Write([]byte) {}
func (prover) Close()       {}

func (p prover) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	return prover{p.Sender, ch}
}

func (p prover) Finish(context.Context) error {
	Found.Publish(p.channel, p.Sender)
	return nil
}

var partner = Sender{Author: "pat@x.test", Name: "x.test", Outside: true}

// pass returns the warnings about a message to a mailbox of each domain, and ends it with o.
func pass(t testing.TB, k *Known, from Sender, o filter.Outcome, domains ...string) string {
	chain, err := filter.New(Module{Known: k}.Entry(), filter.Entry{Module: prover{Sender: from}})
	if err != nil {
		t.Fatal(err)
	}
	visit := chain.Visit()
	defer visit.Close()
	run := visit.Begin(t.Context(), filter.Envelope{})
	defer run.Close()
	var to []filter.Recipient
	for _, d := range domains {
		to = append(to, filter.Recipient{To: wire.PathOf("ann", d)})
	}
	run.Open(to)
	rules := filtertest.Rules(run.Finish(t.Context()))
	for i, found := range run.AboutRecipients() {
		rules = append(rules, found[0].Rule+" for "+domains[i])
	}
	run.Ended(o)
	return strings.Join(rules, ", ")
}

func TestWhoIsNew(t *testing.T) {
	own := []policy.Finding{{Rule: RuleFirst, Score: 7}}
	outcomes := map[string]filter.Outcome{
		"clean":    {Verdict: "delivered"},
		"doubtful": {Verdict: "delivered", Score: 4},
		"tagged":   {Verdict: "delivered", Tagged: true, Rule: "encrypted.archive"},
		"deferred": {Verdict: "deferred"},
		"shadowed": {Verdict: "delivered", Shadow: policy.Reject, Rule: "antivirus.infected"},
		"for-new":  {Verdict: "delivered", Tagged: true, Rule: RuleFirst, Score: 7, Threshold: 6, Findings: own},
		"by-rule":  {Verdict: "delivered", Tagged: true, Rule: "user.stranger"},
		"released": {Verdict: "delivered", Recipients: []filter.RecipientOutcome{{To: wire.PathOf("ann", "a.test"), Verdict: "delivered", Released: true}}},
	}
	for steps, isNew := range map[string]bool{
		"": true, "clean day day clean": true, "clean day day day": false,
		"clean month clean month": false, "clean month month": true,
		"doubtful month": true, "tagged month": true, "deferred month": true, "shadowed month": true, "forged month": true,
		// The tenant's own rule about new senders must not keep them new.
		"for-new month": false, "by-rule month": false,
		"released month": true, "written": false, "filed": false, "operator": true,
		"clean month tagged": false,
	} {
		at := time.Now()
		k := &Known{Memory: cluster.New(cluster.Config{Now: func() time.Time { return at }}), After: 72 * time.Hour, Relays: true}
		for step := range strings.FieldsSeq(steps) {
			switch step {
			case "day":
				at = at.Add(24 * time.Hour)
			case "month":
				at = at.Add(30 * 24 * time.Hour)
			case "written":
				k.WrittenTo("a.test", "x.test")
			case "operator":
				k.set("", "x.test", vouched)
				k.File(t.Context(), "", []string{"x.test"})
			case "filed":
				k.File(t.Context(), "a.test", []string{"x.test"})
			case "forged":
				pass(t, k, Sender{Author: "pat@x.test", Other: "x.test", Outside: true}, outcomes["clean"], "a.test")
			default:
				pass(t, k, partner, outcomes[step], "a.test")
			}
			at = at.Add(time.Minute)
		}
		want := map[bool]string{true: RuleFirst, false: RuleFirst + " for b.test"}[isNew] // he stays new to others
		if got := pass(t, k, partner, filter.Outcome{}, "a.test", "b.test"); got != want {
			t.Errorf("%q: %q, want %q", steps, got, want)
		}
	}
}

// unanswered is a Redis that is down.
type unanswered struct{ Memory }

func (unanswered) Labels(subjects ...[]byte) ([]byte, []time.Duration) {
	return make([]byte, len(subjects)), slices.Repeat([]time.Duration{-1}, len(subjects))
}

func TestWarnings(t *testing.T) {
	k, down := &Known{Memory: cluster.New(cluster.Config{})}, &Known{Memory: unanswered{}}
	for _, c := range []struct {
		known *Known
		from  Sender
		want  string
	}{
		{k, partner, RuleFirst},
		{k, Sender{Other: "bulk.test", Outside: true}, RuleUnproven},
		{k, Sender{Name: "x.test"}, ""},
		{k, Sender{}, ""},
		{down, partner, ""},
		{down, Sender{Outside: true}, RuleUnproven},
		{nil, partner, ""},
	} {
		if got := pass(t, c.known, c.from, filter.Outcome{}, "a.test"); got != c.want {
			t.Errorf("%+v: %q, want %q", c.from, got, c.want)
		}
	}
}

// What one tenant does about warnings must not spoil a sender's name at the others.
func TestWarningsDoNotJudge(t *testing.T) {
	for _, o := range []filter.Outcome{
		{Verdict: "delivered", Tagged: true, Rule: RuleUnproven},
		{Verdict: "quarantined", Rule: RuleFirst},
		{Verdict: "delivered", Tagged: true, Rule: "links.mixed", Score: 7, Threshold: 6, Findings: []policy.Finding{{Rule: RuleFirst, Score: 3}}},
	} {
		if clean, bad := Judge(&o); clean || bad {
			t.Errorf("%+v: clean %t, bad %t", o, clean, bad)
		}
	}
}

func TestNewSendersMakeWay(t *testing.T) {
	k := &Known{Memory: cluster.New(cluster.Config{Memory: 1 << 20})}
	const known = 200
	for i := range known {
		k.Seen(fmt.Sprint(i, ".test"))
	}
	e := &filter.Envelope{Recipients: []filter.Recipient{{To: wire.PathOf("ann", "a.test")}}}
	for i := range 100_000 {
		Module{Known: k}.meet(fmt.Sprint(i, ".flood.test"), e)
	}
	for i := range known {
		if !k.Is("a.test", fmt.Sprint(i, ".test")) {
			t.Fatalf("known sender %d was evicted", i)
		}
	}
	if full := k.Memory.(*cluster.Peer).Fill()["label"]; full < 0.99 {
		t.Errorf("the table is only %v full", full)
	}
}
