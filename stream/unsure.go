package stream

import (
	"slices"
	"time"

	"sluice/filter"
	"sluice/filter/correspondents"
	"sluice/filter/sender"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/catalog"
)

// A refusal is final only if we knew all that could have prevented it. A pod that lacks people's
// changes (policy.Snapshot.Incomplete) may not know an alias, an allow list, a release or a domain's
// new server. So it defers what it would refuse or discard, and also what the recipient's server
// refuses. Commands and messages that break the protocol are refused as always.
//
// If other shared state is unread, only those rejections are deferred that it could have prevented.

// ruleIncomplete is the rule that the log names for wire.ReplyIncomplete.
const ruleIncomplete = "smtp.settings_missing"

// isDoubtful reports whether r is a 5xx that people's missing changes could have prevented.
func (tx *transaction) isDoubtful(r wire.Reply) bool {
	return r.Class() == 5 && tx.setup.Policy.Incomplete() &&
		r != wire.ReplyBareNewline && r != wire.ReplyNULDot && r != wire.ReplyTooBig(tx.setup.Limits.MaxMessage)
}

// deferDoubtfulAsks replaces the doubtful replies to a group of RCPTs.
func (tx *transaction) deferDoubtfulAsks(asks []ask) {
	for i := range asks {
		// Without a scope, the command was malformed.
		if a := &asks[i]; a.scope != nil && tx.isDoubtful(a.reply) {
			a.reply, a.byServer = wire.ReplyIncomplete, false
		}
	}
}

// deferDoubtfulOutcomes replaces the destinations' doubtful replies to the message.
func (tx *transaction) deferDoubtfulOutcomes() {
	for i, o := range tx.message.outcomes {
		if tx.isDoubtful(o.reply) {
			tx.message.outcomes[i] = outcome{reply: wire.ReplyIncomplete, verdict: Deferred, rule: ruleIncomplete}
		}
	}
}

// decideCase returns what policy decides, but defers instead of a final decision that may be due to
// something we could not find out: people's changes, the client's host name, or shared state.
func (tx *transaction) decideCase(c *policy.Case) policy.Disposition {
	own := tx.session.listen.sending
	c.Findings = own.heeded(c.Findings)
	d := tx.setup.Policy.Decide(c)
	if own != nil {
		d = own.deliverOrRefuse(d)
	}
	if d.Action != policy.Reject && d.Action != policy.Discard {
		return d
	}
	byUserRules := catalog.Find(d.Rule).IsIn(catalog.User) || d.Threshold > 0
	if tx.setup.Policy.Incomplete() || tx.session.nameFailed && byUserRules && c.Scope.UsesHostName() {
		d.Action, d.Soft, d.Text = policy.Defer, tx.setup.Policy.Incomplete(), ""
	} else if tx.restsOnUnread(c) {
		d.Action, d.Soft, d.Text, d.Rule = policy.Defer, true, "", ruleIncomplete
	}
	return d
}

// restsOnUnread reports whether a rejected message would not be, if all unread state were in its favour.
func (tx *transaction) restsOnUnread(c *policy.Case) bool {
	mayAllow, missed := tx.setup.Policy.MayAllow(c), tx.missedFindings()
	if !mayAllow && missed == nil {
		return false
	}
	best := *c
	best.Findings = slices.Concat(c.Findings, missed)
	if mayAllow {
		best.Personal.Listing = policy.Allowed
	}
	// Reports are kept with the lists, and one may dispute a campaign. An unread standing may show that a copy is only to be tagged.
	if mayAllow || !sender.IsImposed(tx.run) {
		best.Findings = slices.DeleteFunc(best.Findings, func(f policy.Finding) bool { return f.Module == "fuzzy" })
	}
	action := tx.setup.Policy.Decide(&best).Action
	return action != policy.Reject && action != policy.Discard
}

// missedFindings returns the best that the sender's past could have added, if a look-up has failed during this
// session. Only an authenticated sender gains by its past.
func (tx *transaction) missedFindings() []policy.Finding {
	if !tx.hasMissedLookUp() || !tx.session.isIncoming() || sender.OfRun(tx.run).Name == "" {
		return nil
	}
	return append(correspondents.BestFindings(), sender.BestFinding())
}

// hasMissedLookUp reports whether shared state could not be read during this session.
func (tx *transaction) hasMissedLookUp() bool {
	notes, is := tx.session.server.Notes.(interface{ MissedSince(time.Time) bool })
	return is && notes.MissedSince(tx.session.began)
}

// excuse keeps an outcome from counting against its sender, if unread state may have led to it.
func (tx *transaction) excuse(o *filter.Outcome) {
	if o.Threshold > 0 && tx.missedFindings() != nil || o.Rule != "" && tx.session.isIncoming() && tx.setup.Policy.MayAllow(&policy.Case{}) {
		o.Rule, o.Common = ruleIncomplete, nil
	}
}

// teaches reports whether modules may learn from a transaction. Without people's changes they learn
// only from mail that was delivered as it is: the sender of other mail may be on an allow list.
func (tx *transaction) teaches(r *Record) bool {
	return !tx.setup.Policy.Incomplete() || tx.session.relay != nil || r.Verdict == Delivered && !r.Tagged && r.Shadow == policy.Deliver
}
