package policy

import "sluice/policy/tally"

// A Weight holds what Under needs, besides the score, to return the action that other thresholds
// would have led to. Shadow mode, soft mode and a missing quarantine do not change its actions.
type Weight struct {
	Action Action // what the thresholds in force led to
	Least  Action // what findings asked for, whatever the score
	// Exempt: the score asks for nothing, as the sender is on an allow list, the recipient is a
	// postmaster, or a person has released the message.
	Exempt bool
	// Sensitivity is the one in Case.Personal.
	Sensitivity float64
	// Withheld is how many more points the score would have without the caps of Finding.Mild, Leeway and Withheld.
	// Sure means that only these caps keep it below the threshold for rejection. Rules in shadow mode count for neither.
	Withheld float64
	Sure     bool
}

// Under returns the action that score leads to with the thresholds t, of which nil ones are never
// reached. Greylisting is left out, as it is not known any more whether the sender was new.
func (w Weight) Under(t Thresholds, score float64) Action {
	value := func(p *float64) float64 {
		if p == nil {
			return 0
		}
		return *p
	}
	all := thresholds{tag: value(t.Tag), quarantine: value(t.Quarantine), reject: value(t.Reject)}
	return w.under(all.times(w.Sensitivity), tally.ToGrains(score))
}

func (w Weight) under(t thresholds, score tally.Grains) Action {
	if asked, _ := t.reached(score); asked.Over(w.Least) && !w.Exempt {
		return asked
	}
	return w.Least
}

// weight returns the Weight for the two verdicts of judge.begin.
func (j judge) weight(would, real *verdict, sensitivity float64) Weight {
	w := Weight{Least: would.least, Exempt: would.trusted || j.released, Sensitivity: sensitivity, Withheld: real.total.Withheld.Points()}
	w.Action = w.under(j.thresholds, would.total.Score)
	reject := thresholdGrains(j.thresholds.reject)
	w.Sure = !w.Exempt && real.total.Score < reject && real.total.Score+real.total.Withheld >= reject && reject > 0
	return w
}
