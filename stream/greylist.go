package stream

import (
	"slices"

	"sluice/filter"
	"sluice/mail/dedup"
	"sluice/policy"
)

// Policy decides which mail is greylisted, as it knows the score. For that mail a module
// finds out whether the sender is new (filter.Greylister), and then policy is asked again:
// at RCPT if the envelope is enough for it, else when the message is judged.

// isGreylisted reports whether mail is deferred because its sender is new.
func isGreylisted(d policy.Disposition) bool {
	return d.Action == policy.Defer && d.Class == policy.NewSender
}

// greylistAsks looks up whether the sender is new, for the recipients of a group whose mail is
// greylisted in that case, and asks policy about them again.
func (tx *transaction) greylistAsks(asks []ask, early []policy.Finding) {
	if !tx.findNewSender(len(asks), func(i int) (*recipient, policy.GreylistMode) { return &asks[i].recipient, asks[i].d.Greylist }) {
		return
	}
	for i := range asks {
		if a := &asks[i]; a.open() && a.d.Greylist != "" {
			a.d = tx.decideFor(a, early)
		}
	}
}

// greylist looks up whether the sender is new, for recipients whose mail is greylisted in that
// case. It reports whether there are new findings, so that policy has to decide again.
func (tx *transaction) greylist() bool {
	m, greylists := tx.message, func(j judgement) bool { return j.d.Greylist != "" }
	if !m.complete && m.facts.signed && slices.ContainsFunc(m.judgements, greylists) && tx.findOrigin().proof != dedup.Named {
		// Only its signature can show that this sender has tried from another network, and that is
		// verified at the end. The message flows until then.
		return false
	}
	return tx.findNewSender(len(tx.to), func(i int) (*recipient, policy.GreylistMode) {
		return &tx.to[i], tx.message.judgements[i].d.Greylist
	})
}

// findNewSender asks the modules whether the sender is new, unless that is known, and adds their
// findings to the recipients. It reports whether there were any. For each i below n, at returns a
// recipient, and why its mail is greylisted, or "".
func (tx *transaction) findNewSender(n int, at func(i int) (*recipient, policy.GreylistMode)) (news bool) {
	var to []filter.Waiting
	var asked []*recipient
	for i := range n {
		r, why := at(i)
		known := slices.ContainsFunc(r.found, func(f policy.Finding) bool { return f.Class == policy.NewSender })
		if why != "" && !known {
			to = append(to, filter.Waiting{Recipient: filter.Recipient{To: r.To, Scope: r.scope}, Why: why})
			asked = append(asked, r)
		}
	}
	if len(to) == 0 {
		return false
	}
	for k, found := range tx.run.Greylist(tx.session.server.ctx, to) {
		if len(found) > 0 {
			asked[k].found = slices.Concat(asked[k].found, found)
			news = true
		}
	}
	return news
}
