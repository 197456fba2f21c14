package tracking

import (
	"slices"

	"sluice/policy"
)

// A fate is what recipients who fared alike have in common.
type fate struct {
	verdict, rule string
	action        policy.Action // of delivered mail: its tag, or what shadow mode has prevented
}

func (o *Outcome) fateOf(to Recipient) fate {
	f := fate{verdict: o.Verdict, rule: o.Rule}
	if to.Verdict != "" {
		f.verdict, f.rule = to.Verdict, to.Rule
	}
	if f.verdict == "delivered" {
		f.action = to.Weight.Action
	}
	return f
}

// Split returns an outcome for each group of recipients who fared alike, as those recipients see it. If all fared as
// the transaction did, that is o itself. It does not change o.
func (o *Outcome) Split() (parts []*Outcome) {
	var fates []fate
	for _, to := range o.To {
		if f := o.fateOf(to); !slices.Contains(fates, f) {
			fates = append(fates, f)
		}
	}
	if len(fates) == 0 || len(fates) == 1 && fates[0].verdict == o.Verdict {
		return []*Outcome{o}
	}
	for _, f := range fates {
		part := *o
		part.To, part.Findings, part.Steps = slices.Clone(o.To), slices.Clone(o.Findings), nil
		part.hideOthers(func(to Recipient) bool { return o.fateOf(to) == f })
		if part.Verdict != o.Verdict { // the replies are about other recipients
			part.Enhanced, part.Server, part.Reply = "", "", ""
		}
		if code := part.To[0].Code; code >= 400 { // it was decided before the content came
			part.Code, part.Size = code, 0
		}
		parts = append(parts, &part)
	}
	return parts
}
