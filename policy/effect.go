package policy

import (
	"cmp"
	"slices"

	"sluice/policy/tally"
)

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
	all := pointTo(nil, c.Findings, c.Added)
	i := slices.IndexFunc(all, func(other *Finding) bool { return *other == *f })
	if i < 0 {
		all, i = append(all, f), len(all)
	}
	lines, _ := j.count(nil, all, r.shadow || s.Shadow(j.route, j.scope))
	return Effect{Shadow: r.shadow, Score: lines[i].Counted.Points(), Action: v.action}
}

// CountFor sets the Score of each finding to the points that it adds for c's recipients, 0 if it does not count, and its
// Note to the reason. A rule in shadow mode gets the points that it would add. Without c.Domain it ignores Finding.Domain.
func (s *Snapshot) CountFor(c *Case, findings []Finding) {
	j, all := s.judge(c), pointTo(make([]*Finding, 0, usualFindings), findings)
	j.domain = cmp.Or(j.domain, anyDomain)
	lines, _ := j.count(make([]tally.Line, 0, usualFindings), all, s.Shadow(j.route, j.scope))
	var would []tally.Line
	if slices.ContainsFunc(lines, func(l tally.Line) bool { return l.Why == tally.Shadow }) {
		would, _ = j.count(nil, all, true)
	}
	for i, l := range lines {
		if l.Why == tally.Shadow {
			l.Counted = would[i].Counted
		}
		findings[i].Score, findings[i].Note, findings[i].Overlaps = l.Counted.Points(), l.Note(), false // what is left is an ordinary score
	}
}

// ThresholdsFor returns the thresholds in force for c's recipients, in points. 0 means never.
func (s *Snapshot) ThresholdsFor(c *Case) (tag, quarantine, reject float64) {
	t := c.scope(s).thresholds.times(c.Personal.Sensitivity)
	return t.tag, t.quarantine, t.reject
}
