package tracking

import "sluice/policy"

// Would returns how a delivered message would have ended without shadow mode, at worst for one of
// its recipients, and by which rule. It returns "" if the message would have ended as it did.
//
// It follows from Recipient.Weight, which ignores shadow mode, so the outcomes of all versions have it.
// It is the end after any delay (Delayed). Versions before 0.4.0 have recorded the delay instead.
func (o *Outcome) Would() (e Ending, rule string) {
	worst := policy.Deliver
	if o.Tagged {
		worst = policy.Tag
	}
	for i := range o.To {
		verdict, by := o.Verdict, o.Rule
		if to := &o.To[i]; to.Verdict != "" {
			verdict, by = to.Verdict, to.Rule
		}
		if a := o.To[i].Weight.Action; verdict == "delivered" && by != "" && a != policy.Divert && a.Over(worst) {
			worst, e, rule = a, EndingOf(a), by
		}
	}
	if o.Verdict != "delivered" {
		return "", ""
	}
	if e != "" && o.Stalled {
		e = Waiting
	}
	return e, rule
}

// forecast returns how a delivered message would have ended without shadow mode, also if that is no different.
// It returns "" for other mail.
func (o *Outcome) forecast() Ending {
	if e, _ := o.Would(); e != "" || o.Ending() != Delivered {
		return e
	}
	return Delivered
}

// isShadowed reports whether Query.Shadow finds an outcome.
func (o *Outcome) isShadowed() bool {
	e, _ := o.Would()
	return e != "" && e != Marked
}

// shown returns the ending by which Query.Shown finds an outcome.
func (o *Outcome) shown() Ending {
	if e, _ := o.Would(); e != "" {
		return e
	}
	return o.Ending()
}
