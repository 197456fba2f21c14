package llm

import (
	"context"
	"slices"
	"strings"

	"sluice/filter"
	"sluice/internal/filter/catalog"
	"sluice/internal/filter/sender"
	"sluice/policy"
)

// IsOff reports whether the recipients of c have turned the model off. Then nothing of their mail is sent.
func IsOff(p *policy.Snapshot, c *policy.Case) bool {
	spam, fraud := Spam.Finding(), Fraud.Finding()
	return p.Effect(c, &spam).Off && p.Effect(c, &fraud).Off
}

// IsOffAnywhere reports whether any level of p turns off a rule that IsOff asks about.
func IsOffAnywhere(p *policy.Snapshot) bool {
	for owner := range p.Owners() {
		if own, _ := p.Own(owner); own != nil && slices.ContainsFunc(catalog.AdverseAnswers, func(rule string) bool {
			return own.Rules[rule].Off != nil && *own.Rules[rule].Off
		}) {
			return true
		}
	}
	return false
}

// Decide returns policy's decision about c with a model's word, which counts for nobody whom the score spares: allowed
// senders, postmasters, and recipients who have released the message. Policy must have decided about c before.
// The word's finding is then among c.Added.
func Decide(c *policy.Case, without policy.Disposition, w Word, decide func(*policy.Case) policy.Disposition) policy.Disposition {
	if w == "" || c.Weight.Exempt {
		return without
	}
	f := w.Finding()
	c.Findings = append(slices.Clip(c.Findings), f)
	d := decide(c)
	c.Added = append(c.Added, f)
	return d
}

// Matters reports whether any answer changes what becomes of a message, or would without shadow mode.
func Matters(p *policy.Snapshot, c policy.Case) bool {
	without := p.Decide(&c)
	return slices.ContainsFunc(Words, func(w Word) bool {
		with := c
		d := Decide(&with, without, w, p.Decide)
		return d.Action != without.Action || d.Route != without.Route || with.Forecast.Action != c.Forecast.Action
	})
}

// IsFromStranger reports whether the message's sender is neither known nor the site itself. If the DNS has failed for the
// domain in From, as identities show, the message is taken at its word.
func (x *Message) IsFromStranger(p *policy.Snapshot, from sender.Placing, identities []filter.Identity) bool {
	domain := from.Author[strings.LastIndexByte(from.Author, '@')+1:]
	if from.Name == "" && domain != "" && slices.ContainsFunc(identities, func(i filter.Identity) bool {
		return i.Result == "temperror" && filter.RegisteredDomain(i.Domain) == filter.RegisteredDomain(domain)
	}) {
		from.Name = sender.NameOf(from.Author, x.module.Sites)
		from.Standing = x.module.Known.Standing(x.envelope.Recipients[0].Tenant(), from.Name)
	}
	switch {
	case from.Standing == sender.Familiar, from.Doubted, !from.Outside && filter.Within(x.module.Exempt, from.Client):
		return false
	case from.Name == "":
		return true
	}
	_, holdsName := p.HolderOf(from.Name)
	_, holdsAuthor := p.HolderOf(domain)
	return !holdsName && !holdsAuthor && !slices.ContainsFunc(x.envelope.Recipients, func(r filter.Recipient) bool {
		return strings.EqualFold(r.To.Domain(), from.Name) // its route may be "*"
	})
}

// Ask returns the model's answer about the message. It sets q.Excerpt and q.Sender.
func (x *Message) Ask(ctx context.Context, from sender.Sender, q Question) Answer {
	if q.Excerpt = x.Excerpt(from.Name != ""); q.Excerpt == "" {
		return Answer{}
	}
	if q.Sender = from.Proven(); q.Sender == "" {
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
