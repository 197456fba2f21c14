package learning

import (
	"math"

	"sluice/filter"
	"sluice/policy"
)

// Points of the findings.
const (
	surePoints     = 7 // policy lets a mild finding of so many tag alone
	strangerPoints = 5
	knownPoints    = 2 // for a sender whom people have made known
	goodPoints     = -2
)

// leastSecond limits what a second opinion takes off: 4 points. A spammer can try his padding on that model.
const leastSecond = -4

// belowQuarantine is the score up to which a message gets more than strangerPoints: 9.9, as setup quarantines from 10.
// Those points are there to tag. A circular from a freemail address has nearly 5 by the rules, and the form of a scam.
const belowQuarantine = 9.9

// countPoints returns the points for a stranger's message.
func (m *model) countPoints(sum float64, c circumstances) float64 {
	if sum <= m.start {
		return 0
	}
	most := float64(strangerPoints)
	if sum >= m.sure && m.tagsAlone() {
		most = min(max(most, belowQuarantine-c.points), surePoints)
	}
	return math.Round(10*min(max(sum-m.start+max(c.second.Sum, leastSecond), 0), most)) / 10
}

// A Second is a second opinion on a message's text, by a model that knows more spam than one site gets.
type Second struct {
	Sum    float64 // the logarithm of the odds that it is spam; at most 0 if that model cannot tell
	Points float64 // that it gives to a stranger
}

// SecondOpinion has an event before the Module or Sampler judges, if a module before it gives one.
var SecondOpinion = filter.NewTopic[Second]()

// circumstances are what other modules say about a message.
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
	points := max(m.countPoints(sum, c), c.second.Points)
	return c.points+points >= tagScore && (c.points > 0 || points >= surePoints)
}
