package scan

import (
	"cmp"
	"context"
	"slices"

	"sluice/daemon/assemble"
	"sluice/filter"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/banlist"
	"sluice/policy/tally"
	"sluice/stream"
	"sluice/stream/mime"
)

// A Result is the result for one message. Its own scanOutcome is the severest of all classes.
type Result struct {
	file string
	scanOutcome
	Parts      []*filter.Part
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
	Findings    []policy.Finding
	effects     []policy.Effect // of the findings
	lines       []tally.Item    // of the findings, and then of those that do not apply
	entry       string          // of the allow or block list that has decided
	list        policy.Mailbox  // the mailing list that has sent it
	banned      []*banlist.List // of the class
	thresholds  [3]float64      // tag, quarantine, reject
}

func (o *scanOutcome) exitCode() int {
	switch a := o.disposition.Action; {
	case a.Reroutes():
		return ExitAside
	case a.Reply() == 4:
		return ExitDeferred
	case a.Reply() == 5, a == policy.Discard:
		return ExitRefused
	}
	return 0
}

// Disposition returns the most severe decision of all classes.
func (r *Result) Disposition() policy.Disposition { return r.disposition }

// ExitCode returns the highest exit code of all classes.
func (r *Result) ExitCode() int {
	code := r.scanOutcome.exitCode()
	for i := range r.others {
		code = max(code, r.others[i].exitCode())
	}
	return code
}

// Scan judges one message.
func (s *Scanner) Scan(name string, content []byte) *Result {
	result := &Result{file: name, octets: int64(len(content)), online: s.Online, rules: s.rules}
	for i, c := range s.classes {
		o := s.judge(c, content)
		switch {
		case i == 0:
			result.scanOutcome = o
			result.Parts, result.identities = s.Parts.Take()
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
func (s *Scanner) judge(c *scanClass, content []byte) scanOutcome {
	ctx := s.Ctx
	if limit := s.Setup.Timeouts.Scan; limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	visit := s.Visit(ctx)
	defer visit.Close()
	run := visit.Begin(ctx, filter.Envelope{ID: "scan", From: s.From, Size: -1})
	defer run.Close()
	var to []filter.Recipient
	for _, path := range c.paths {
		to = append(to, filter.Recipient{To: path, Scope: c.scope, RouteTenant: c.tenant()})
	}
	own := slices.Concat(run.Recipients(ctx, to)...)
	early := slices.Concat(run.Early(), own)
	before := s.decide(c, policy.AtRCPT, policy.Origin{}, early, nil)
	awaited := policy.Origin{Author: policy.Author{Proof: policy.Awaited, Unvouched: !stream.AwaitsAuthor(run)}}
	putOff := before.disposition.Refuses() && !s.decide(c, policy.AtRCPT, awaited, early, nil).disposition.Refuses()
	var liner wire.Liner
	liner.Scan(content, true)
	if liner.Faults.Bare() {
		content = s.Setup.AsDelivered(content)
	}
	stuck := run.Supervise(func() {
		run.Open(to)
		run.Write(content)
		run.Finish(ctx)
		if s.Finished != nil {
			s.Finished(run)
		}
	})
	if stuck != nil {
		s.Parts.Take() // a reader may still change them
	}
	findings := slices.Concat(run.Findings(), own, s.Setup.HeaderFindings(content))
	about := run.AboutRecipients()
	for i := range to {
		findings = append(findings, about[i]...)
	}
	var from policy.Origin
	from.Author, from.Coauthors = stream.AuthorOf(run, s.From, content)
	if putOff {
		before = s.decide(c, policy.AtRCPT, from, early, nil)
	}
	o := s.decide(c, policy.AtEnd, from, stream.WireFindings(findings, liner.Faults), content)
	for _, f := range run.Excused() {
		o.lines = append(o.lines, f.Note.Itemize(f.Rule, 0))
	}
	if rule := s.Setup.WireRefusal(content, liner.Faults); rule != "" {
		o.disposition = policy.Disposition{Action: policy.Reject, Rule: rule, Score: o.disposition.Score}
	}
	o.disposition.Greylist = cmp.Or(o.disposition.Greylist, before.disposition.Greylist)
	if before.disposition.Refuses() {
		before.disposition.Score = o.disposition.Score
		o.disposition, o.atRCPT = before.disposition, !putOff
	}
	return o
}

// Visit starts a Visit of the modules, passes the session to it, and returns it.
func (s *Scanner) Visit(ctx context.Context) *filter.Visit {
	visit, session := s.chain.Visit(), s.Session
	session.Helo = ""
	visit.Connect(ctx, session)
	if s.Session.Helo != "" {
		visit.Helo(ctx, s.Session)
	}
	return visit
}

// decide returns policy's decision. from has what is known of From. Before the end of data content is nil.
func (s *Scanner) decide(class *scanClass, stage policy.Stage, from policy.Origin, findings []policy.Finding, content []byte) scanOutcome {
	c := policy.Case{
		Stage: stage, Route: class.route, Scope: class.scope, Domain: class.domain,
		Sender: mailboxOf(s.From), Peer: s.Session.Peer.Addr(), Helo: s.Session.Helo, TLS: s.Session.TLS != "",
		Size: int64(len(content)), Findings: findings, Author: from.Author, Coauthors: from.Coauthors,
	}
	var first policy.Mailbox // all of the class have one Scope, and so one sensitivity
	if len(class.paths) > 0 {
		first = mailboxOf(class.paths[0])
	}
	c.Personal = s.Policy.Personal(first, c.Origin())
	if stage == policy.AtEnd {
		c.Header = func(name string) []string { return mime.HeaderValues(content, name) }
		for _, to := range class.paths {
			c.Recipients = append(c.Recipients, mailboxOf(to))
		}
	}
	o := scanOutcome{class: class, disposition: s.Policy.Decide(&c), banned: cmp.Or(class.scope, s.Policy.Scope(policy.Mailbox{})).Banned()}
	o.Findings = slices.Concat(c.Findings, c.Added)
	counted := slices.Clone(o.Findings)
	s.Policy.CountFor(&c, counted)
	for i := range o.Findings {
		f := &o.Findings[i]
		o.effects = append(o.effects, s.Policy.Effect(&c, f))
		o.lines = append(o.lines, counted[i].Note.Itemize(f.Rule, o.effects[i].Score))
		if isListing(f) {
			o.entry = s.Policy.FindEntry(first, c.Origin(), f.Rule, f.Detail)
		}
	}
	o.list = from.Author.List
	o.thresholds[0], o.thresholds[1], o.thresholds[2] = s.Policy.ThresholdsFor(&c)
	return o
}

func isListing(f *policy.Finding) bool {
	return f.Rule == policy.RuleAllow || f.Rule == policy.RuleBlock
}

// PartsModule collects the parts of a message and the domains that authenticate it. It is for one message
// at a time.
type PartsModule struct {
	parts      []*filter.Part
	identities []filter.Identity
}

// Take returns what was collected, and forgets it.
func (m *PartsModule) Take() ([]*filter.Part, []filter.Identity) {
	parts, identities := m.parts, m.identities
	m.parts, m.identities = nil, nil
	return parts, identities
}

func (*PartsModule) Name() string { return "parts" }

func (m *PartsModule) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	m.parts, m.identities = nil, nil
	filter.Identities.Subscribe(ch, func(i filter.Identity) { m.identities = append(m.identities, i) })
	return m
}

// OpenPart adds a part. Some of its fields are set only when it is closed.
func (m *PartsModule) OpenPart(p *filter.Part) {
	p.WantHash()
	m.parts = append(m.parts, p)
}

func (*PartsModule) PartData(*filter.Part, []byte) {}
func (*PartsModule) ClosePart(*filter.Part)        {}
func (*PartsModule) Write([]byte)                  {}
func (*PartsModule) IsReady() bool                 { return true }
func (*PartsModule) Finish(context.Context) error  { return nil }
func (*PartsModule) Close()                        {}
