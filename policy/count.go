package policy

import "sluice/policy/tally"

// RuleDemoted is the rule of a finding that a message has because its sender was reported. If it has a Detail, that
// names a rule in the message's favour that was withheld, and Leeway has its points.
const RuleDemoted = "reports.demoted"

// usualFindings is the number of findings that are counted without an allocation.
const usualFindings = 16

// count appends a line for each finding to room, and has package tally count them.
func (j judge) count(room []tally.Line, findings []*Finding, withShadow bool) ([]tally.Line, tally.Total) {
	for _, f := range findings {
		l := j.makeLine(f, withShadow)
		if f.Rule == RuleDemoted && f.Detail != "" && l.Leeway != 0 { // the lost rule has settings too
			lost := j.makeLine(&Finding{Rule: f.Detail, Score: -f.Leeway}, true)
			l.Leeway = max(0, -tally.Count([]tally.Line{lost}, tally.Thresholds{}).Score)
		}
		room = append(room, l)
	}
	t := j.thresholds
	return room, tally.Count(room, tally.Thresholds{Tag: thresholdGrains(t.tag), Quarantine: thresholdGrains(t.quarantine), Reject: thresholdGrains(t.reject)})
}

// makeLine returns a finding with the settings for its rule.
func (j judge) makeLine(f *Finding, withShadow bool) tally.Line {
	r := j.scope.rules.of(f.Rule)
	l := tally.Line{
		Given: tally.ToGrains(f.Score + f.Withheld), Counted: tally.ToGrains(f.Score), Why: f.Note.Why, Source: f.findSource(), Kind: f.Note.Kind,
		Leeway: tally.ToGrains(f.Leeway), Withheld: tally.ToGrains(f.Withheld), Set: tally.ToGrains(r.score), IsSet: r.scored,
	}
	if l.Why != "" {
		l.Given = tally.ToGrains(f.Note.Given)
	}
	if tally.TagsByPoints(f.Rule) {
		l.Kind = tally.LockedFile
	}
	l.Most = l.Given
	if most := tally.FindMost(f.Rule, l.Source); most > 0 {
		l.Most = max(l.Given, tally.ToGrains(most))
	}
	switch {
	case r.off || !j.concerns(f):
		return tally.Line{Given: l.Given, Why: tally.Off}
	case j.forgives(f.Rule):
		return tally.Line{Given: l.Given, Why: tally.Forgiven}
	case r.shadow && !withShadow:
		return tally.Line{Given: l.Given, Why: tally.Shadow}
	}
	return l
}

func (f *Finding) findSource() tally.Source {
	switch {
	case f.Mild && f.Module == "learned":
		return tally.SiteModel
	case f.Mild:
		return tally.OtherModel
	case f.Module == "learned":
		return tally.FileModel
	case f.Overlaps:
		return tally.Engine
	case f.Module == "content", f.Module == "attachment", f.Module == "headers", f.Module == "links":
		return tally.ContentRule
	}
	return tally.Other
}

// pointTo appends the address of each finding to room.
func pointTo(room []*Finding, lists ...[]Finding) []*Finding {
	for _, findings := range lists {
		for i := range findings {
			room = append(room, &findings[i])
		}
	}
	return room
}
