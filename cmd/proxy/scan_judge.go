package main

import (
	"cmp"
	"context"
	"slices"

	"sluice/cmd/proxy/internal/assemble"
	"sluice/filter"
	"sluice/policy"
	"sluice/stream"
	"sluice/stream/wire"
)

// A scanResult is the result for one message. Its own scanOutcome is the severest of all classes.
type scanResult struct {
	file string
	scanOutcome
	parts      []*filter.Part
	online     bool // the DNS was asked
	identities []filter.Identity
	others     []scanOutcome // for the other classes
	octets     int64
	rules      assemble.Rules // for their meaning
}

// A scanOutcome is the outcome of a message for one class.
type scanOutcome struct {
	class       *scanClass
	disposition policy.Disposition
	atRCPT      bool // the recipient is refused
	findings    []policy.Finding
	effects     []policy.Effect // of the findings
	thresholds  [3]float64      // tag, quarantine, reject
}

func (o *scanOutcome) exitCode() int {
	switch a := o.disposition.Action; {
	case a.Reroutes():
		return exitAside
	case a.Reply() == 4:
		return exitDeferred
	case a.Reply() == 5, a == policy.Discard:
		return exitRefused
	}
	return exitDone
}

// exitCode returns the highest exit code of all classes.
func (r *scanResult) exitCode() int {
	code := r.scanOutcome.exitCode()
	for i := range r.others {
		code = max(code, r.others[i].exitCode())
	}
	return code
}

// scan judges one message.
func (s *mailScanner) scan(name string, content []byte) *scanResult {
	result := &scanResult{file: name, octets: int64(len(content)), online: s.online, rules: s.rules}
	for i, c := range s.classes {
		o := s.judge(c, content)
		switch {
		case i == 0:
			result.scanOutcome = o
			result.parts, result.identities = s.parts.take()
		case o.disposition.Action.Over(result.disposition.Action):
			o, result.scanOutcome = result.scanOutcome, o
			fallthrough
		default:
			result.others = append(result.others, o)
		}
	}
	return result
}

// judge runs one transaction like package stream: policy decides at RCPT, and again at the end of data.
func (s *mailScanner) judge(c *scanClass, content []byte) scanOutcome {
	ctx := s.ctx
	if limit := s.setup.Timeouts.Scan; limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	visit := s.visit(ctx)
	defer visit.Close()
	run := visit.Begin(ctx, filter.Envelope{ID: "scan", From: s.from, Size: -1})
	defer run.Close()
	var to []filter.Recipient
	for _, path := range c.paths {
		to = append(to, filter.Recipient{To: path, Scope: c.scope, RouteTenant: c.tenant()})
	}
	own := slices.Concat(run.Recipients(ctx, to)...)
	early := slices.Concat(run.Early(), own)
	before := s.decide(c, policy.AtRCPT, policy.Origin{}, early, nil)
	awaited := policy.Origin{Author: policy.Author{Proof: policy.Awaited}}
	putOff := before.disposition.Refuses() && stream.AwaitsAuthor(run) && !s.decide(c, policy.AtRCPT, awaited, early, nil).disposition.Refuses()
	run.Open(to)
	var liner wire.Liner
	liner.Scan(content, true)
	if liner.Faults.Bare() {
		content = s.setup.AsDelivered(content)
	}
	run.Write(content)
	findings := slices.Concat(run.Finish(ctx), own, s.setup.HeaderFindings(content))
	about := run.AboutRecipients()
	for i := range to {
		findings = append(findings, about[i]...)
	}
	var from policy.Origin
	if from.Author, from.Coauthors = stream.AuthorOf(run, content); putOff {
		before = s.decide(c, policy.AtRCPT, from, early, nil)
	}
	o := s.decide(c, policy.AtEnd, from, stream.WireFindings(findings, liner.Faults), content)
	if rule := s.setup.WireRefusal(content, liner.Faults); rule != "" {
		o.disposition = policy.Disposition{Action: policy.Reject, Rule: rule, Score: o.disposition.Score}
	}
	o.disposition.Greylist = cmp.Or(o.disposition.Greylist, before.disposition.Greylist)
	if before.disposition.Refuses() {
		before.disposition.Score = o.disposition.Score
		o.disposition, o.atRCPT = before.disposition, !putOff
	}
	return o
}

// visit starts a Visit of the modules, passes the session to it, and returns it.
func (s *mailScanner) visit(ctx context.Context) *filter.Visit {
	visit, session := s.chain.Visit(), s.session
	session.Helo = ""
	visit.Connect(ctx, session)
	if s.session.Helo != "" {
		visit.Helo(ctx, s.session)
	}
	return visit
}

// decide returns policy's decision. from has what is known of From. Before the end of data content is nil.
func (s *mailScanner) decide(class *scanClass, stage policy.Stage, from policy.Origin, findings []policy.Finding, content []byte) scanOutcome {
	c := policy.Case{
		Stage: stage, Route: class.route, Scope: class.scope, Domain: class.domain,
		Sender: mailboxOf(s.from), Peer: s.session.Peer.Addr(), Helo: s.session.Helo,
		Size: int64(len(content)), Findings: findings, Author: from.Author, Coauthors: from.Coauthors,
	}
	var first policy.Mailbox // all of the class have one Scope, and so one sensitivity
	if len(class.paths) > 0 {
		first = mailboxOf(class.paths[0])
	}
	c.Personal = s.policy.PersonalFor(first, c.Origin())
	if stage == policy.AtEnd {
		c.Header = func(name string) []string { return stream.HeaderValues(content, name) }
		for _, to := range class.paths {
			c.Recipients = append(c.Recipients, mailboxOf(to))
		}
	}
	o := scanOutcome{class: class, disposition: s.policy.Decide(&c)}
	o.findings = slices.Concat(c.Findings, c.Added)
	for i := range o.findings {
		o.effects = append(o.effects, s.policy.Effect(&c, &o.findings[i]))
	}
	o.thresholds[0], o.thresholds[1], o.thresholds[2] = s.policy.ThresholdsFor(&c)
	return o
}

// partsModule collects the parts of a message and the domains that authenticate it. It is for one message
// at a time.
type partsModule struct {
	parts      []*filter.Part
	identities []filter.Identity
}

// take returns what was collected, and forgets it.
func (m *partsModule) take() ([]*filter.Part, []filter.Identity) {
	parts, identities := m.parts, m.identities
	m.parts, m.identities = nil, nil
	return parts, identities
}

func (*partsModule) Name() string { return "parts" }

func (m *partsModule) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	m.parts, m.identities = nil, nil
	filter.Identities.Subscribe(ch, func(i filter.Identity) { m.identities = append(m.identities, i) })
	return m
}

// OpenPart adds a part. Some of its fields are set only when it is closed.
func (m *partsModule) OpenPart(p *filter.Part) {
	p.WantHash()
	m.parts = append(m.parts, p)
}

func (*partsModule) PartData(*filter.Part, []byte) {}
func (*partsModule) ClosePart(*filter.Part)        {}
func (*partsModule) Write([]byte)                  {}
func (*partsModule) IsReady() bool                 { return true }
func (*partsModule) Finish(context.Context) error  { return nil }
func (*partsModule) Close()                        {}
