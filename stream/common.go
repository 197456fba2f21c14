package stream

import (
	"slices"

	"sluice/filter"
	"sluice/policy"
)

// findCommonOutcome returns the value for o.Common. It repeats policy's last decision, at whichever stage that was,
// with the top level's settings.
func (tx *transaction) findCommonOutcome(v Verdict, o *filter.Outcome) *filter.Outcome {
	if !tx.session.isIncoming() || tx.message.isSwayed() {
		return nil
	}
	m, top := tx.message, tx.setup.Policy.Scope(policy.Mailbox{})
	if last := tx.refused; len(tx.to) == 0 && last != nil && last.d.Refuses() {
		if !last.to.hasOwnSettings(top) {
			return nil
		}
		c := tx.caseFor(policy.AtRCPT, last.to.scope)
		c.Route, c.Domain, c.Findings = last.route, last.to.To.Domain(), slices.Concat(tx.session.findings(tx.run.Early()), last.to.found)
		return tx.describeCommon(&c, tx.decideAtTop(&c, top, &last.d), o, v == Rejected)
	}
	hasOwnSettings := func(r recipient) bool { return r.hasOwnSettings(top) }
	if !m.decided || tx.setup.Local.has(tx.route) || !slices.ContainsFunc(tx.to, hasOwnSettings) {
		return nil
	}
	first := max(0, slices.IndexFunc(m.outcomes, func(o outcome) bool { return o.verdict == v }))
	to, own := &tx.to[first], &m.judgements[first].d
	followed := v == Delivered || followsPolicy(v, own)
	if to.putOff || to.spared { // the top level might not have got further
		c := tx.caseAtRCPT(to)
		if d := tx.decideAtTop(&c, top, own); d.Action == policy.Reject || d.Would == policy.Reject {
			return tx.describeCommon(&c, d, o, followed)
		}
	}
	c := tx.caseFor(m.decidedAt, to.scope)
	c.Domain, c.Route, c.Size, c.Findings, c.Released = to.To.Domain(), tx.route, m.size, m.findings, to.released
	if len(to.found) > 0 {
		c.Findings = slices.Concat(m.findings, to.found)
	}
	if top.UserRules() {
		tx.userFacts(&c)
	}
	return tx.describeCommon(&c, tx.decideAtTop(&c, top, own), o, followed)
}

func (r *recipient) hasOwnSettings(top *policy.Scope) bool {
	return r.scope != top || r.personal.Sensitivity != 0
}

// decideAtTop takes out of c what follows from its recipient's settings, which led to own, and decides again.
func (tx *transaction) decideAtTop(c *policy.Case, top *policy.Scope, own *policy.Disposition) policy.Disposition {
	isOwn := func(f policy.Finding) bool { return f.Local && !isInherited(&f, c.Scope, top) }
	if slices.ContainsFunc(c.Findings, isOwn) {
		c.Findings = slices.DeleteFunc(slices.Clone(c.Findings), isOwn)
	}
	c.Scope, c.Personal = top, policy.Personal{}
	d := tx.decideCase(c)
	// Where only tenants say what score is too much, their threshold counts, but not their scores.
	if tag, quarantine, reject := tx.setup.Policy.ThresholdsFor(c); tag+quarantine+reject == 0 && own.Threshold > 0 && d.Score >= own.Threshold {
		score := d.Score
		d = *own
		d.Score = score
	}
	return d
}

// describeCommon returns the outcome that follows from d, or nil if that is o. followed is false if something else
// than policy has ended the transaction.
func (tx *transaction) describeCommon(c *policy.Case, d policy.Disposition, o *filter.Outcome, followed bool) *filter.Outcome {
	v, tagged := predictVerdict(&d), d.Action == policy.Tag
	if string(v) == o.Verdict && tagged == o.Tagged && d.Would == o.Shadow && d.Score == o.Score && d.Rule == o.Rule && d.Threshold == o.Threshold {
		return nil
	}
	if !followed || v == Delivered && c.Stage != policy.AtEnd { // nobody knows how it would have ended
		v = Aborted
	}
	findings := slices.Concat(c.Findings, c.Added)
	tx.setup.Policy.CountFor(c, findings)
	return &filter.Outcome{Verdict: string(v), Rule: d.Rule, Score: d.Score, Threshold: d.Threshold, Tagged: tagged, Shadow: d.Would, Findings: findings}
}

// followsPolicy reports whether a message has ended as policy has decided, and not by a server or a rule of SMTP.
func followsPolicy(v Verdict, d *policy.Disposition) bool {
	return v != Deferred && v.forModules() == string(predictVerdict(d))
}

// predictVerdict returns the verdict that follows from a disposition if all servers take the message.
func predictVerdict(d *policy.Disposition) Verdict {
	switch {
	case d.Held:
		return Held
	case d.Action == policy.Defer:
		return Deferred
	case d.Action == policy.Reject:
		return Rejected
	case d.Action == policy.Discard:
		return Discarded
	case d.Action == policy.Quarantine:
		return Quarantined
	case d.Action == policy.Divert:
		return Diverted
	}
	return Delivered
}

// isInherited reports whether a local finding is known to follow from the top level's settings.
func isInherited(f *policy.Finding, own, top *policy.Scope) bool {
	switch f.Module {
	case "attachment":
		return own.Attachments() == top.Attachments()
	case "protected":
		return len(top.ProtectedNames()) > 0 && len(own.ProtectedNames()) == len(top.ProtectedNames())
	}
	return false
}
