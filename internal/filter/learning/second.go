package learning

import (
	"sluice/filter"
	"sluice/internal/filter/catalog"
	"sluice/policy"
)

// A site's model takes for spam what is unlike its good mail, and most sites' folders lack whole kinds: one-time codes,
// scans, contact forms. It goes by how these are built, while their words are harmless. So a second opinion, by a
// model that knows the words of many kinds of good mail, decides how far it is believed.

// A Second is a second opinion on a message's text.
type Second struct {
	Sum    float64 // the logarithm of the odds that it is spam; at most 0 if that model cannot tell
	Points float64 // that it gives to a stranger
}

// SecondOpinion has an event before the Module or Sampler judges, if a module before it gives one.
var SecondOpinion = filter.NewTopic[Second]()

const (
	// A second opinion agrees from the sum agreeing, and contradicts below contradicting.
	agreeing      = 1.5
	contradicting = -2.5
)

// circumstances are what other modules say about a message.
type circumstances struct {
	points   float64 // of all rules
	everyday float64 // of those with catalog.Everyday, whose facts the model has seen already
	against  bool    // another rule has a point
	plain    bool    // see isPlain
	asked    bool    // there is a second opinion
	second   Second
}

// addFindings notes the points that are no model's and no tenant's own, before anybody's settings change them.
func (c *circumstances) addFindings(ch *filter.Channel) {
	ch.EachFinding(func(f policy.Finding) {
		if f.Mild || f.Local {
			return
		}
		if c.points += f.Score; f.Score > 0 && catalog.Find(f.Rule).Has(catalog.Everyday) {
			c.everyday += f.Score
		} else if f.Score >= 1 {
			c.against = true
		}
	})
}

// temper returns what is left of a stranger's points if neither the words of the site's own spam, nor the second opinion,
// nor a rule bear them out. They then tag nothing alone, and count only beyond those of everyday rules.
func (m *model) temper(points float64, f *features, c *circumstances) float64 {
	switch {
	case points <= 0, !c.asked, c.second.Sum >= agreeing, m.weights.sumText(f) >= leastSure:
		return points
	case c.second.Sum < contradicting:
		return 0
	case f.isDesigned() && m.designed < leastDesigned:
		points = min(points, leaningPoints)
	case c.against:
		return points
	}
	return max(0, min(points, strangerPoints)-c.everyday)
}

// wouldStop reports whether a stranger's message would be tagged, with the default scores and thresholds.
func (m *model) wouldStop(f *features, sum float64, c *circumstances) bool {
	points := m.temper(m.countPoints(f, sum, c.plain), f, c)
	if points >= 0 {
		points = max(points, c.second.Points)
	}
	return c.points+points >= tagScore
}
