package reports

import (
	"cmp"
	"slices"

	"sluice/filter/reports/reported"
	"sluice/filter/sender"
)

// This file serves votes that earlier releases have stored.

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
	if by.act == cancel && by.Source == byOperator && !by.Ham && !r.relayed &&
		slices.ContainsFunc(p.dropped, func(old *reported.Record) bool { return old.Bare }) {
		(&sender.Known{Memory: d.config.Memory}).Pardon(cmp.Or(r.Domain, r.author))
	}
}
