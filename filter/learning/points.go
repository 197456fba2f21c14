package learning

import (
	"math"

	"sluice/filter"
	"sluice/policy"
	"sluice/policy/tally"
)

// Points of the findings.
const (
	surePoints     = tally.SurePoints
	strangerPoints = tally.ModelPoints
	knownPoints    = 2 // for a sender whom people have made known
	goodPoints     = -2
)

// leastSecond limits what a second opinion takes off: 4 points. A spammer can try his padding on that model.
const leastSecond = -4

// countPoints returns the points for a stranger's message.
func (m *model) countPoints(sum float64, second Second) float64 {
	if sum <= m.start {
		return 0
	}
	most := float64(strangerPoints)
	if sum >= m.sure && m.tagsAlone() {
		most = surePoints
	}
	return math.Round(10*min(max(sum-m.start+max(second.Sum, leastSecond), 0), most)) / 10
}

// A Second is a second opinion on a message's text, by a model that knows more spam than one site gets.
type Second struct {
	Sum    float64 // the logarithm of the odds that it is spam; at most 0 if that model cannot tell
	Points float64 // that it gives to a stranger
}

// SecondOpinion has an event before the Module or Sampler judges, if a module before it gives one.
var SecondOpinion = filter.NewTopic[Second]()

// circumstances are what other modules say about a stored message.
type circumstances struct {
	points float64 // see sumRules
	second Second
}

// sumRules returns the points that are no model's and no tenant's own, before anybody's settings change them.
func sumRules(ch *filter.Channel) (points float64) {
	ch.EachFinding(func(f policy.Finding) {
		if !f.Mild && !f.Local {
			points += f.Score
		}
	})
	return points
}

// wouldStop reports whether a stranger's message would be tagged, with the default scores and thresholds.
func (m *model) wouldStop(sum float64, c circumstances) bool {
	line := func(by tally.Source, points float64) tally.Line {
		return tally.Line{Source: by, Given: tally.ToGrains(points), Counted: tally.ToGrains(points)}
	}
	lines := []tally.Line{line(tally.Other, c.points), line(tally.SiteModel, m.countPoints(sum, c.second)), line(tally.OtherModel, c.second.Points)}
	at := tally.Thresholds{Tag: tally.ToGrains(tagScore)}
	return tally.Count(lines, at).Score >= at.Tag
}
