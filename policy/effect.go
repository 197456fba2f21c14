package policy

import "slices"

// An Effect is what one finding contributes to a disposition, to explain it.
type Effect struct {
	Off bool // it does nothing: the rule is off, or it is not about these recipients
	// Forgiven is the level whose allow list forgives the finding, so that it does nothing.
	// Empty: none does.
	Forgiven string
	Shadow   bool    // the rule is in shadow: the finding counts only for Disposition.Would
	Score    float64 // what it adds
	Action   Action  // what it asks for; Deliver: nothing
}

// Effect returns the effect that f, one of c's Findings or Added, has in Decide.
func (s *Snapshot) Effect(c *Case, f *Finding) Effect {
	j := s.judge(c)
	r := j.scope.rules.of(f.Rule)
	switch {
	case r.off || !j.concerns(f):
		return Effect{Off: true}
	case j.forgives(f.Rule):
		return Effect{Forgiven: j.forgivenBy(f.Rule)}
	}
	v, _ := j.begin(c.listing(j.scope))
	j.weigh(&v, f, &r)
	if f.Overlaps {
		v.score = j.surplusOf(f, c.Findings)
	}
	if f.Mild {
		if rule, n := j.countMild(c.Findings, c.Added); rule == f.Rule {
			v.score = n
		}
	}
	return Effect{Shadow: r.shadow, Score: float64(v.score) / grainsPerPoint, Action: v.action}
}

// CountFor sets the Score of each finding to the points that it adds for c's recipients: 0 if it
// does not count. It ignores Finding.Domain.
func (s *Snapshot) CountFor(c *Case, findings []Finding) {
	j := s.judge(c)
	mild, mildGrains := "", int64(0)
	if slices.ContainsFunc(findings, func(f Finding) bool { return f.Mild }) {
		mild, mildGrains = j.countMild(findings)
	}
	o := j.overlapOf(findings)
	for i := range findings {
		f := &findings[i]
		n := j.count(f)
		if f.Rule == mild {
			n = mildGrains
		} else if f.Mild {
			n = 0
		}
		if f.Overlaps {
			n, f.Overlaps = o.add(f, n), false // what is left is an ordinary score
		}
		f.Score = float64(n) / grainsPerPoint
	}
}

// ThresholdsFor returns the thresholds in force for c's recipients, in points. 0 means never.
func (s *Snapshot) ThresholdsFor(c *Case) (tag, quarantine, reject float64) {
	t := c.scope(s).thresholds.times(c.Personal.Sensitivity)
	return t.tag, t.quarantine, t.reject
}
