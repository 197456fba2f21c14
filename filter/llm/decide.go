package llm

import (
	"context"
	"slices"

	"sluice/filter"
	"sluice/filter/sender"
	"sluice/policy"
)

// Decide returns policy's decision about c with a model's word, and whether the word has changed it, or would without
// shadow mode. The word counts for nobody whom the score spares: allowed senders, postmasters, and recipients who have
// released the message. Policy must have decided about c before. The word's finding is then among c.Added.
func Decide(c *policy.Case, without policy.Disposition, w Word, decide func(*policy.Case) policy.Disposition) (_ policy.Disposition, swayed bool) {
	if w == "" || c.Weight.Exempt {
		return without, false
	}
	f, forecast := w.Finding(), c.Forecast.Action
	c.Findings = append(slices.Clip(c.Findings), f)
	d := decide(c)
	c.Added = append(c.Added, f)
	return d, d.Action != without.Action || d.Route != without.Route || c.Forecast.Action != forecast
}

// Matters reports whether any answer that the recipient heeds sways the decision about c.
func Matters(p *policy.Snapshot, c policy.Case, heeds func(Word) bool) bool {
	without := p.Decide(&c)
	return slices.ContainsFunc(Words, func(w Word) bool {
		_, swayed := Decide(new(c), without, w, p.Decide)
		return swayed && heeds(w)
	})
}

// IsWorthAsking reports whether the recipients know too little of the sender to do without the model. CheckPrivacy says
// whether it may be asked. If the DNS has failed for the domain in From, the message is taken at its word.
func (x *Message) IsWorthAsking(from sender.Placing, identities []filter.Identity) bool {
	if from.Name == "" && hasDNSFailed(from.Sender, identities) {
		from.KnownBy = x.module.Known.By(x.envelope.Recipients[0].Tenant(), sender.NameOf(from.Author, x.module.Sites))
	}
	return from.KnownBy == sender.ByNothing || from.KnownBy == sender.ByTime && x.module.ReadsRegulars
}

// Ask returns the model's answer about the message. It sets q.Excerpt and q.Sender.
func (x *Message) Ask(ctx context.Context, from sender.Sender, q Question) Answer {
	q.Excerpt = x.Excerpt(from.Name != "")
	if q.Excerpt == "" {
		return Answer{}
	}
	q.Sender = from.Proven()
	if q.Sender == "" {
		q.Sender = filter.CustomerNet(from.Client).String()
	}
	return x.module.Model.Ask(ctx, q)
}

// The results of a vote that has no word.
const (
	resultUnanswered = "unanswered" // the server was asked
	resultUnasked    = "unasked"
)

// detailRemembered is the detail of a vote that cost no request.
const detailRemembered = "remembered"

// Vote returns the answer as the log has it, beside the votes of engines.
func (a Answer) Vote() filter.EngineVote {
	v := filter.EngineVote{Name: Name, Result: string(a.Word), Detail: string(a.Cause), Took: a.Took}
	switch {
	case a.Word != "" && a.Requests == 0:
		v.Detail = detailRemembered
	case a.Word != "":
	case a.Requests > 0:
		v.Result = resultUnanswered
	default:
		v.Result = resultUnasked
	}
	return v
}

// WasSent reports whether a vote is that of a model to which the message was sent.
func WasSent(v filter.EngineVote) bool {
	return v.Name == Name && (v.Result == resultUnanswered || slices.Contains(Words, Word(v.Result)) && v.Detail != detailRemembered)
}
