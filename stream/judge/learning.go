package judge

import (
	"slices"

	"sluice/filter"
	"sluice/policy"
)

// ForLearning returns the outcome o as modules may learn from it: they must learn nothing from a language model, from one
// recipient's settings, or from a decision that rests on unread state. r is the recipient whom o is about, or nil.
// isLocal is set if this process itself takes the message. It needs Live.
func (j *Judge) ForLearning(o filter.Outcome, r *Recipient, isLocal bool) filter.Outcome {
	if r != nil {
		j.hideAnswer(&o, r)
		if j.isIncoming() && !j.isSwayed() && !(j.decided && isLocal) {
			o.Common = j.findCommonOutcome(&o, r)
		}
	}
	if j.mayBeDueToUnread(&o) { // then it does not count against the sender
		o.Rule, o.Common = RuleIncomplete, nil
	}
	return o
}

// findCommonOutcome returns the value for o.Common. It repeats policy's last decision for r, at whichever stage that
// was, with the top level's settings.
func (j *Judge) findCommonOutcome(o *filter.Outcome, r *Recipient) *filter.Outcome {
	top, own := j.Policy.Scope(policy.Mailbox{}), &r.Disposition
	hasOwnSettings := func(r *Recipient) bool { return r.Scope != top || r.personal.Sensitivity != 0 }
	if !j.decided {
		if !own.Refuses() || !hasOwnSettings(r) {
			return nil
		}
		c := j.caseWith(policy.AtRCPT, r, j.Early())
		return j.describeCommon(&c, j.decideAtTop(&c, top, own), o, o.Verdict == policy.Reject.Verdict())
	}
	if !slices.ContainsFunc(j.to, hasOwnSettings) {
		return nil
	}
	// Otherwise a server or a rule of SMTP has ended it, and not policy.
	followed := o.Verdict == policy.Deliver.Verdict() || o.Verdict != policy.Defer.Verdict() && o.Verdict == predictVerdict(own)
	if r.putOff || r.wouldRefuse { // the top level might not have got further
		c := j.caseAtRCPT(r)
		if d := j.decideAtTop(&c, top, own); d.Action == policy.Reject || d.Would == policy.Reject {
			return j.describeCommon(&c, d, o, followed)
		}
	}
	c := j.caseUnder(r, top)
	return j.describeCommon(&c, j.decideAtTop(&c, top, own), o, followed)
}

// decideAtTop takes out of c what follows from its recipient's settings, which led to own, and decides again.
func (j *Judge) decideAtTop(c *policy.Case, top *policy.Scope, own *policy.Disposition) policy.Disposition {
	isOwn := func(f policy.Finding) bool { return f.Local && !isInherited(&f, c.Scope, top) }
	if slices.ContainsFunc(c.Findings, isOwn) {
		c.Findings = slices.DeleteFunc(slices.Clone(c.Findings), isOwn)
	}
	c.Scope, c.Personal = top, policy.Personal{}
	d := j.decideCase(c)
	// Where only tenants say what score is too much, their threshold counts, but not their scores.
	if tag, quarantine, reject := j.Policy.ThresholdsFor(c); tag+quarantine+reject == 0 && own.Threshold > 0 && d.Score >= own.Threshold {
		score := d.Score
		d = *own
		d.Score = score
	}
	return d
}

// describeCommon returns the outcome that follows from d, or nil if that is o. followed is false if something else
// than policy has ended the transaction.
func (j *Judge) describeCommon(c *policy.Case, d policy.Disposition, o *filter.Outcome, followed bool) *filter.Outcome {
	v, tagged := predictVerdict(&d), d.Action == policy.Tag
	if v == o.Verdict && tagged == o.Tagged && d.Would == o.Shadow && d.Score == o.Score && d.Rule == o.Rule && d.Threshold == o.Threshold {
		return nil
	}
	if !followed || v == policy.Deliver.Verdict() && c.Stage != policy.AtEnd { // nobody knows how it would have ended
		v = "aborted"
	}
	findings := slices.Concat(c.Findings, c.Added)
	j.Policy.CountFor(c, findings)
	return &filter.Outcome{Verdict: v, Rule: d.Rule, Score: d.Score, Threshold: d.Threshold, Tagged: tagged, Shadow: d.Would, Findings: findings}
}

// predictVerdict returns the log's word for what follows from a disposition if all servers take the message.
func predictVerdict(d *policy.Disposition) string {
	if d.Held {
		return "held"
	}
	return d.Action.Verdict()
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
