package sender

import (
	"context"
	"slices"

	"sluice/filter"
	"sluice/policy"
)

// The warnings are findings without a score, of which the recipient's server can tell people. A message
// has at most one of them.
const (
	RuleFirst    = "sender.first"
	RuleUnproven = "sender.unproven"
)

// IsWarning reports whether a finding is one of the warnings.
func IsWarning(f policy.Finding) bool { return f.Rule == RuleFirst || f.Rule == RuleUnproven }

// warn publishes the warning about a message, if it gets one. newTo has the tenants to whom its sender is new.
func warn(s Sender, newTo tenants, e *filter.Envelope, ch *filter.Channel) {
	if rule := warningFor(s, newTo, e); rule != "" {
		ch.Publish(Rules.Finding(rule, ""))
		return
	}
	for i := range e.Recipients {
		if s.Outside && newTo.has(e.Recipients[i]) {
			ch.PublishAbout(i, Rules.Finding(RuleFirst, ""))
		}
	}
}

// warningFor returns the warning that holds for all recipients, or "".
func warningFor(s Sender, newTo tenants, e *filter.Envelope) string {
	switch {
	case !s.Outside:
		return ""
	case s.Name == "":
		return RuleUnproven
	case len(newTo) == 0, slices.ContainsFunc(e.Recipients, func(r filter.Recipient) bool { return !newTo.has(r) }):
		return ""
	}
	return RuleFirst
}

// tenants are named as by filter.Recipient.Tenant.
type tenants []string

func (t tenants) has(r filter.Recipient) bool { return slices.Contains(t, r.Tenant()) }

// A Presumption is what holds for a message larger than its window if each signature whose key exists is good.
type Presumption struct {
	Sender
	// Findings follow from it. They are not published, as the end of the message may disprove them.
	Findings []policy.Finding
}

// Presumed has an event when such a message outgrows its window, unless nothing authenticates it.
var Presumed = filter.NewTopic[Presumption]()

var provisional = filter.NewKeptTopic[[]policy.Finding]()

// ProvisionalFindings returns the findings that count only for the decision after Run.Preview.
func ProvisionalFindings(r *filter.Run) []policy.Finding {
	found, _ := provisional.LastOfRun(r)
	return found
}

// Preview subscribes only now, so that small messages pay nothing. The module that authenticates is later in the chain.
func (s *scanner) Preview(context.Context) {
	PlacedEarly.Publish(s.channel, Placing{Sender: s.identifyByHeader()})
	Presumed.Subscribe(s.channel, func(p Presumption) {
		placing, newTo := s.place(p.Sender, nil)
		PlacedEarly.Publish(s.channel, placing)
		if rule := warningFor(p.Sender, newTo, s.envelope); rule != "" {
			f := Rules.Finding(rule, "")
			f.Module = s.module.Name()
			p.Findings = append(p.Findings, f)
		}
		provisional.Publish(s.channel, p.Findings)
	})
}
