package reports

import (
	"cmp"
	"slices"
	"strings"

	"sluice/internal/filter/reported"
	"sluice/internal/filter/sender"
	"sluice/internal/tenant/tenure"
	"sluice/policy"
)

// This file serves programs without Config.Records, and votes that earlier releases have stored.

// domainNames makes each domain a tenant of that name, whose addresses never change hands.
type domainNames struct{}

func (domainNames) TenantOf(domain string) (string, bool) { return domain, true }
func (domainNames) Mailbox(address string) string         { return address }
func (domainNames) Addresses(mailbox string) []string     { return []string{mailbox} }
func (domainNames) TenureOf(owner string) tenure.Tenure {
	return tenure.Whole(policy.DomainOf(strings.TrimPrefix(owner, policy.TenantOwner)))
}

// countForGood counts a report of spam against its sender, a user's for his tenant only. Modules of such a program cannot
// ask for records.
func (d *Desk) countForGood(r *Report) {
	switch {
	case r.Ham || r.Domain == "":
	case r.User == "":
		d.blame(r.Domain)
	default:
		d.config.Memory.Count(sender.ReportsOf(r.Tenant, r.Domain), 0, 1, 0)
	}
}

// planUnmarking returns the steps that restore the votes which an operator's vote has marked as wrong, as it did up to 0.5.0.
func (b *book) planUnmarking(ruling *vote) (steps []step) {
	for key, e := range b.votes[ruling.Campaign] {
		if v := e.vote; v.Wrong && v.Ham != ruling.Ham {
			v.Wrong = false
			steps = append(steps, step{key: key, vote: v})
		}
	}
	return steps
}

// pardonSender ends what votes without a record have done to a sender's labels, when an operator cancels them.
func (d *Desk) pardonSender(r *Report, by *ballot, p *plan) {
	if by.act == cancel && by.Source == byOperator && !by.Ham && !r.relayed && d.labels != nil &&
		slices.ContainsFunc(p.dropped, func(old *reported.Record) bool { return old.Bare }) {
		(&sender.Known{Memory: d.labels}).Pardon(cmp.Or(r.Domain, r.author))
	}
}
