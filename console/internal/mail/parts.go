package mail

import (
	"slices"

	"sluice/tracking"
)

// Parts returns incoming mail once for each result that it has, with the recipients who have that. It returns nil if
// the message's own result is true for all. It goes by To, as a row may have the recipients of several attempts.
func (m Message) Parts() (parts []Message) {
	places := map[*tracking.Outcome]int{}
	for _, to := range m.To {
		i, isKnown := places[to.part]
		if !isKnown {
			own := MessageOf(to.part)
			own.To = nil
			i = slices.IndexFunc(parts, func(p Message) bool { return p.Verdict == own.Verdict && p.Reason == own.Reason })
			if i < 0 {
				i, parts = len(parts), append(parts, own)
			}
			places[to.part] = i
		}
		parts[i].To = append(parts[i].To, to)
	}
	if m.Outgoing != nil || len(parts) == 1 && parts[0].Verdict == m.Verdict {
		return nil
	}
	return parts
}

// TellParts returns a story for each of Parts.
func (s *story) TellParts() (all []*story) {
	for _, m := range s.Parts() {
		all = append(all, &story{Message: m, Outcome: m.outcome, Findings: s.Findings, course: s.course.narrowTo(m.outcome.To)})
	}
	return all
}

// HasEnding reports whether an ending is the last word for any recipient.
func (s *story) HasEnding(e tracking.Ending) bool {
	if parts := s.TellParts(); parts != nil {
		return slices.ContainsFunc(parts, func(part *story) bool { return part.HasEnding(e) })
	}
	return findToldEnding(s.Outcome) == e && s.RetryPath() == ""
}

// hasArrived reports whether any recipient's server has taken the message.
func (s *story) hasArrived() bool {
	return s.HasEnding(tracking.Delivered) || s.HasEnding(tracking.Marked)
}

// findToldEnding returns the ending of a part as its sender knows it. A refusal is not told while all have to come again.
func findToldEnding(o *tracking.Outcome) tracking.Ending {
	if o.Ending() == tracking.Refused && o.Code/100 == 4 && len(o.To) > 0 && o.To[0].Code/100 == 2 {
		return tracking.Waiting
	}
	return o.Ending()
}

// Results returns a row for each of Parts, or else the row itself.
func (r *tableRow) Results() (all []*tableRow) {
	for _, m := range r.Parts() {
		all = append(all, &tableRow{Message: m})
	}
	if all == nil {
		return []*tableRow{r}
	}
	return all
}
