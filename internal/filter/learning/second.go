package learning

import (
	"math"

	"sluice/filter"
	"sluice/internal/filter/catalog"
	"sluice/policy"
)

// A site's model takes for spam what is unlike its good mail, and most sites' folders lack whole kinds: one-time codes,
// scans, contact forms. It goes by how these are built, while their words are harmless. So the words decide how far
// it is believed: by the site's own examples, and by a second opinion from a model that knows many kinds of good mail.

// A Second is a second opinion on a message's text.
type Second struct {
	Sum    float64 // the logarithm of the odds that it is spam; at most 0 if that model cannot tell
	Points float64 // that it gives to a stranger
}

// SecondOpinion has an event before the Module or Sampler judges, if a module before it gives one.
var SecondOpinion = filter.NewTopic[Second]()

// What each sum adds to the points. These were fitted to replays of public mail, and rounded.
const (
	wordsFactor = 2.0 / 3
	// The sum of all features is mostly the form. It says more about a designed page if the model knows good ones, and
	// such a page loses unprovenPoints if it does not.
	formFactor, provenFormFactor = 0.25, 0.75
	unprovenPoints               = 2
	everydayFactor               = 0.75
	// clearWords is the sum of the words from which a message can get more than countPoints gives: 1.
	clearWords = 1
)

// circumstances are what other modules say about a message.
type circumstances struct {
	points   float64 // of all rules
	everyday float64 // of those with catalog.Everyday, whose facts the model has seen already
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
		}
	})
}

// temper returns a stranger's points, as far as the words bear out those of countPoints. Text that is much like the
// site's own spam keeps them all, so that reports overrule the second opinion.
func (m *model) temper(points float64, f *features, sum float64, c *circumstances) float64 {
	if points <= 0 || !c.asked || m.weights.sumText(f) >= leastSure {
		return points
	}
	words, most := m.words.sum(f), points
	if words >= clearWords && sum >= m.edge {
		if most = strangerPoints; m.tagsAlone() {
			most = surePoints
		}
	}
	points = leaningPoints + wordsFactor*words + m.weighForm(f, sum, c.second.Sum) - everydayFactor*c.everyday
	return math.Round(10*max(0, min(points, most))) / 10
}

// weighForm returns the points for the sum of all features, beside that of the second opinion.
func (m *model) weighForm(f *features, sum, second float64) float64 {
	switch {
	case !f.isDesigned():
		return formFactor*sum + second
	case m.designed < leastDesigned:
		return formFactor*sum + second - unprovenPoints
	}
	return provenFormFactor*sum + max(second, second/2) // designed spam is often padded with harmless words
}

// wouldStop reports whether a stranger's message would be tagged, with the default scores and thresholds.
func (m *model) wouldStop(f *features, sum float64, c *circumstances) bool {
	points := m.temper(m.countPoints(f, sum, c.plain), f, sum, c)
	if points >= 0 {
		points = max(points, c.second.Points)
	}
	return c.points+points >= tagScore && (c.points > 0 || points >= surePoints)
}
