package stream

import (
	"cmp"
	"slices"

	"sluice/policy"
)

// Without shadow mode a refusal at RCPT, or when a message outgrows its window, ends the transaction. In shadow mode it
// goes on, and good signs in the rest of the message may lower its score. So the forecast keeps what earlier stages
// would have done.

// noteForecastAtRCPT keeps what policy has forecast for the recipient in the Case c.
func (r *recipient) noteForecastAtRCPT(c *policy.Case) {
	r.early.Delay = c.Forecast.Delay
	r.spared = c.Forecast.Action.Reply() != 2
	if r.spared {
		r.against = slices.Clone(c.Findings)
	}
}

// settleForecasts adds to the forecast of each judgement what earlier stages would have done, and removes from it what
// is really done.
func (tx *transaction) settleForecasts(stage policy.Stage) {
	for i := range tx.to {
		r, j := &tx.to[i], &tx.message.judgements[i]
		early := r.early
		if r.spared { // unless it would have been put off for an author who is allowed (author.go)
			if c := tx.caseAtRCPT(r); tx.decideCase(&c).Shadow && c.Forecast.Action.Reply() != 2 {
				early = c.Forecast
			}
		}
		delay := cmp.Or(early.Delay, j.forecast.Delay)
		if early.Action.Reply() != 2 {
			delay = early.Delay
			if early.Action != j.forecast.Action {
				// Without a threshold: the score that has reached it is not the one that is recorded.
				j.forecast = policy.Forecast{Action: early.Action, Rule: early.Rule}
				j.weight.Action, j.weight.Least = early.Action, early.Action
			}
		}
		if !j.forecast.Action.Over(j.d.Action) {
			j.forecast = policy.Forecast{}
		}
		j.forecast.Delay = delay
		if stage == policy.AtWindow {
			r.early = j.forecast
		}
	}
}

// recordForecast fills in the forecast for each recipient, and the worst for the transaction.
func (tx *transaction) recordForecast(r *Record) {
	if tx.setup.Local.has(tx.route) {
		return
	}
	delay := ""
	for i := range tx.to {
		f := tx.message.judgements[i].forecast
		if f != (policy.Forecast{}) {
			tx.asked[tx.to[i].asked].Forecast, delay = new(f), cmp.Or(delay, f.Delay)
		}
		if f.Action.Over(r.Forecast.Action) {
			r.Forecast = f
		}
	}
	r.Forecast.Delay = delay
}
