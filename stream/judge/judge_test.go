package judge

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/llm"
	"sluice/filter/sender"
	"sluice/mail/wire"
	"sluice/policy"
)

// A trial is one transaction from news@shop.test, as modules and the session describe it.
type trial struct {
	settings  policy.Settings
	to        string  // local parts at y.test; empty: "ann"
	early     float64 // points at RCPT
	late      float64 // points of the content
	spf       bool    // SPF authenticates the client
	proven    bool    // the content proves From
	signed    bool    // the header has a DKIM signature
	large     bool    // the message outgrows its window, before its content has points
	stored    bool    // there is no session
	isNew     bool    // greylisting does not know the sender
	released  string  // the local part of who has released the message
	direction policy.Direction
}

func (*trial) Name() string { return "trial" }

func (c *trial) CheckSender(_ context.Context, _ *filter.Session, _ *filter.Envelope, ch *filter.Channel) {
	if c.spf {
		filter.Identities.Publish(ch, filter.Identity{Method: "spf", Result: "pass", Domain: "bulk.test", Authenticates: true})
	}
	if c.early != 0 {
		ch.Publish(policy.Finding{Rule: "trial.early", Score: c.early})
	}
}

func (c *trial) Greylist(_ context.Context, _ *filter.Session, _ *filter.Envelope, _ []filter.Waiting, ch *filter.Channel) {
	if c.isNew {
		ch.Publish(policy.Finding{Rule: "trial.new", Force: policy.Defer, Class: policy.NewSender})
	}
}

func (c *trial) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	return trialScanner{c, ch}
}

type trialScanner struct {
	*trial
	channel *filter.Channel
}

func (s trialScanner) Finish(context.Context) error {
	if s.proven {
		sender.Found.Publish(s.channel, sender.Sender{Author: "news@shop.test", Name: "shop.test", Proof: "dkim"})
	}
	if s.late != 0 {
		s.channel.Publish(policy.Finding{Rule: "trial.late", Score: s.late})
	}
	return nil
}

func (trialScanner) Write([]byte) {}
func (trialScanner) Close()       {}

func (*trial) NameFailed() bool   { return false }
func (*trial) MissedLookUp() bool { return false }

func (c *trial) FindRelease(to policy.Mailbox) (string, bool) { return "key", to.Local == c.released }

func (*trial) AskModel(*llm.Message, sender.Sender) llm.Answer {
	panic("no module has read the message")
}

const trialHeader = "From: news@shop.test\r\nSubject: offer\r\n\r\n"

func (*trial) Size() int64    { return int64(len(trialHeader)) }
func (*trial) Header() []byte { return []byte(trialHeader) }

// begin returns a Judge that has decided about the recipients at RCPT. Unless the settings say otherwise, 6 points
// get a message tagged and 15 rejected.
func (c *trial) begin(t *testing.T) (j *Judge, to []*Recipient) {
	t.Helper()
	c.settings.Routes = []policy.Route{{Name: "y.test", Domains: []string{"y.test"}, Servers: []policy.Server{{Address: "127.0.0.1:25"}}}}
	c.settings.Thresholds.Tag, c.settings.Thresholds.Reject = new(6.0), new(15.0)
	snapshot, err := policy.New(c.settings)
	if err != nil {
		t.Fatal(err)
	}
	chain, err := filter.New(filter.Entry{Module: c})
	if err != nil {
		t.Fatal(err)
	}
	session := &filter.Session{Peer: netip.MustParseAddrPort("192.0.2.1:4000"), Provenance: policy.Provenance{Direction: c.direction}}
	j = &Judge{Policy: snapshot, Session: session, From: wire.PathOf("bounces", "bulk.test")}
	j.Run = chain.Visit().Begin(t.Context(), filter.Envelope{From: j.From})
	t.Cleanup(j.Run.Close)
	if !c.stored {
		j.Live = c
	}
	if c.to == "" {
		c.to = "ann"
	}
	for local := range strings.FieldsSeq(c.to) {
		r := &Recipient{Given: wire.PathOf(local, "y.test"), Route: snapshot.Route("y.test")}
		r.To = r.Given
		j.ApplySettings(r)
		to = append(to, r)
	}
	j.Run.Recipients(t.Context(), listForModules(to))
	j.DecideAtRCPT(t.Context(), to, j.Early())
	return j, to
}

func listForModules(to []*Recipient) (all []filter.Recipient) {
	for _, r := range to {
		all = append(all, filter.Recipient{To: r.To, Scope: r.Scope})
	}
	return all
}

// run goes through the stages as a session does, until all recipients are refused. It returns the decisions of each stage.
func (c *trial) run(t *testing.T) (j *Judge, to []*Recipient, stages []string) {
	t.Helper()
	j, to = c.begin(t)
	goesOn := func() bool {
		stages = append(stages, describe(to))
		return slices.ContainsFunc(to, func(r *Recipient) bool { return !r.Disposition.Refuses() })
	}
	if !goesOn() {
		return j, to, stages
	}
	j.Open(c)
	for _, r := range to {
		j.Add(r)
	}
	j.Run.Open(listForModules(to))
	j.SetHeader(c.Header(), c.signed)
	if c.large {
		j.Decide(t.Context(), policy.AtWindow, j.Run.Findings())
		if !goesOn() {
			return j, to, stages
		}
	}
	j.Decide(t.Context(), policy.AtEnd, j.Run.Finish(t.Context()))
	goesOn()
	return j, to, stages
}

// describe returns the action and the score of each recipient, with what else is special.
func describe(to []*Recipient) string {
	var each []string
	for _, r := range to {
		d := r.Disposition
		text := fmt.Sprint(d.Action, " ", d.Score)
		switch {
		case d.Held:
			text += " held"
		case d.Released:
			text += " released"
		case IsGreylisted(d):
			text += " greylisted"
		case r.Forecast.Action != policy.Deliver:
			text += " would " + r.Forecast.Action.String()
		}
		each = append(each, text)
	}
	return strings.Join(each, ", ")
}

func listOf(t *testing.T, entry string) *policy.List {
	t.Helper()
	var l policy.List
	if err := l.Add(entry); err != nil {
		t.Fatal(err)
	}
	return &l
}

func TestDecisions(t *testing.T) {
	author := listOf(t, "news@shop.test")
	var (
		allowing    = policy.Settings{Level: policy.Level{Allow: author}}
		blocking    = policy.Settings{Level: policy.Level{Block: author}}
		annBlocks   = policy.Settings{Mailboxes: map[string]policy.Level{"ann@y.test": {Block: author}}}
		shadow      = policy.Settings{Level: policy.Level{Shadow: true}}
		shadowAllow = policy.Settings{Level: policy.Level{Shadow: true, Allow: author}}
		incomplete  = policy.Settings{Incomplete: true}
		greylistAll = policy.Settings{Level: policy.Level{Greylist: policy.Greylist{Mode: policy.GreylistAll}}}
		inDoubt     = policy.Settings{Level: policy.Level{Greylist: policy.Greylist{Mode: policy.GreylistDoubt}, Thresholds: policy.Thresholds{Greylist: new(3.0)}}}
		holding     = policy.Settings{Level: policy.Level{Quarantine: policy.AtSender, Thresholds: policy.Thresholds{Quarantine: new(10.0)}}}
		bySubject   = policy.Settings{Level: policy.Level{UserRules: []policy.UserRule{{Name: "offer", When: `header("subject") == "offer"`, Score: new(7.0)}}}}
	)
	for name, c := range map[string]struct {
		trial
		want string // at RCPT, at the window if the message is large, and at the end
	}{
		"points of both stages add up":   {trial{early: 3, late: 4}, "deliver 3; tag 7"},
		"rejection at RCPT":              {trial{early: 15, late: -5}, "reject 15"},
		"a custom rule reads the header": {trial{settings: bySubject, large: true}, "deliver 0; tag 7; tag 7"},
		"a blocked author":               {trial{settings: blocking}, "deliver 0; reject 0"},
		"each by their own list":         {trial{settings: annBlocks, to: "bob ann cy"}, "deliver 0, deliver 0, deliver 0; deliver 0, reject 0, deliver 0"},

		"put off for an allowed author":   {trial{settings: allowing, early: 15, spf: true, proven: true}, "deliver 15; deliver 15"},
		"not put off without SPF":         {trial{settings: allowing, early: 15, proven: true}, "reject 15"},
		"good signs lift no put-off":      {trial{settings: allowing, early: 15, late: -12, spf: true}, "deliver 15; reject 15"},
		"a signature is presumed good":    {trial{settings: allowing, early: 7, signed: true, large: true}, "tag 7; deliver 7; tag 7"},
		"no signature, no presumed proof": {trial{settings: allowing, early: 7, large: true}, "tag 7; tag 7; tag 7"},

		"the forecast keeps RCPT's rejection":  {trial{settings: shadow, early: 20, late: -19}, "deliver 20; deliver 1 would reject"},
		"no forecast if it would be put off":   {trial{settings: shadowAllow, early: 20, spf: true, proven: true}, "deliver 20; deliver 20"},
		"missing settings defer a rejection":   {trial{settings: incomplete, late: 15}, "deliver 0; defer 15 would reject"},
		"but not that of a stored message":     {trial{settings: incomplete, late: 15, stored: true}, "deliver 0; reject 15"},
		"our own mail is not tagged":           {trial{direction: policy.OwnMail, late: 7}, "deliver 0; deliver 7 would tag"},
		"our own mail is rejected, never held": {trial{settings: holding, direction: policy.OwnMail, late: 11}, "deliver 0; reject 11"},

		"a new sender is greylisted at RCPT": {trial{settings: greylistAll, isNew: true}, "defer 0 greylisted"},
		"a known sender is not":              {trial{settings: greylistAll}, "deliver 0; deliver 0"},
		"nor is a stored message":            {trial{settings: greylistAll, isNew: true, stored: true}, "deliver 0; deliver 0"},
		"greylisted for its content":         {trial{settings: inDoubt, late: 4, isNew: true}, "deliver 0; defer 4 greylisted"},

		"a release is for one mailbox":    {trial{settings: holding, late: 11, to: "ann bob", released: "bob"}, "deliver 0, deliver 0; defer 11 held, deliver 11 released"},
		"a stored message has no release": {trial{settings: holding, late: 11, released: "ann", stored: true}, "deliver 0; defer 11 held"},
	} {
		t.Run(name, func(t *testing.T) {
			if _, _, stages := c.run(t); strings.Join(stages, "; ") != c.want {
				t.Errorf("got %q, want %q", strings.Join(stages, "; "), c.want)
			}
		})
	}
}

// A mailbox's strict threshold must not count against the sender elsewhere.
func TestModulesLearnTheOutcomeUnderCommonSettings(t *testing.T) {
	c := trial{late: 4, settings: policy.Settings{Mailboxes: map[string]policy.Level{"ann@y.test": {Thresholds: policy.Thresholds{Tag: new(2.0), Reject: new(3.0)}}}}}
	j, to, stages := c.run(t)
	if stages[1] != "reject 4" {
		t.Fatal(stages)
	}
	own := filter.Outcome{Verdict: "rejected", Rule: "trial.late", Score: 4, Threshold: 3}
	if o := j.ForLearning(own, to[0], false); o.Verdict != "rejected" || o.Common == nil || o.Common.Verdict != "delivered" || o.Common.Score != 4 {
		t.Errorf("got %+v, in common %+v", o, o.Common)
	}
	if o := j.ForLearning(own, to[0], true); o.Common != nil {
		t.Errorf("mail for this process has the common outcome %+v", o.Common)
	}
}
