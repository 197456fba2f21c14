package stream

import (
	"strings"

	"sluice/policy"
	"sluice/stream/wire"
)

// A refusal is final only if we knew all that could have prevented it. A pod that lacks people's
// changes (policy.Snapshot.Incomplete) may not know an alias, an allow list, a release or a domain's
// new server. So it defers what it would refuse or discard, and also what the recipient's server
// refuses. Commands and messages that break the protocol are refused as always.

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
// something we could not find out: people's changes, or the client's host name.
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
	byUserRules := strings.HasPrefix(d.Rule, "user.") || d.Threshold > 0
	if tx.setup.Policy.Incomplete() || tx.session.nameFailed && byUserRules && c.Scope.UsesHostName() {
		d.Action, d.Soft, d.Text = policy.Defer, tx.setup.Policy.Incomplete(), ""
	}
	return d
}

// teaches reports whether modules may learn from a transaction. Without people's changes they learn
// only from mail that was delivered as it is: the sender of other mail may be on an allow list.
func (tx *transaction) teaches(r *Record) bool {
	return !tx.setup.Policy.Incomplete() || tx.session.relay != nil || r.Verdict == Delivered && !r.Tagged && r.Shadow == policy.Deliver
}
