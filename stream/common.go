package stream

import (
	"slices"

	"sluice/filter"
	"sluice/policy"
)

// findCommonOutcome returns the value for filter.Outcome.Common.
func (tx *transaction) findCommonOutcome(r *Record) *filter.Outcome {
	m := tx.message
	if !m.decided || !m.complete || !tx.session.isIncoming() || tx.setup.Local.has(tx.route) {
		return nil
	}
	first := max(0, slices.IndexFunc(m.outcomes, func(o outcome) bool { return o.verdict == r.Verdict }))
	to, own := &tx.to[first], &m.judgements[first].d
	if to.scope == nil || to.scope.Tenant == "" || to.scope.Postmaster() || to.report || to.released || !followsPolicy(r.Verdict, own) {
		return nil
	}
	top := tx.setup.Policy.Scope(policy.Mailbox{})
	c := tx.caseFor(policy.AtEnd, top)
	c.Domain, c.Route, c.Size, c.Findings = to.To.Domain(), tx.route, m.size, m.findings
	isOwn := func(f policy.Finding) bool { return f.Local && !isInherited(&f, to.scope, top) }
	if len(to.found) > 0 || slices.ContainsFunc(m.findings, isOwn) {
		c.Findings = slices.DeleteFunc(slices.Concat(m.findings, to.found), isOwn)
	}
	if tag, quarantine, reject := tx.setup.Policy.ThresholdsFor(&c); own.Threshold > 0 && tag+quarantine+reject == 0 {
		return nil // only tenants say what score is too much
	}
	if top.UserRules() {
		tx.userFacts(&c)
	}
	d := tx.decideCase(&c)
	if d.Action == own.Action && d.Would == own.Would && d.Score == own.Score && d.Rule == own.Rule && d.Threshold == own.Threshold {
		return nil
	}
	findings := slices.Concat(c.Findings, c.Added)
	tx.setup.Policy.CountFor(&c, findings)
	return &filter.Outcome{
		Verdict: string(predictVerdict(&d)), Rule: d.Rule, Score: d.Score, Threshold: d.Threshold,
		Tagged: d.Action == policy.Tag, Shadow: d.Would, Findings: findings,
	}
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
