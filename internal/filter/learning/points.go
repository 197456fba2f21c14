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
	doubtedPoints  = 4 // for a sender who would be known, if the model did not doubt his mail
	leaningPoints  = 3
	knownPoints    = 2
	goodPoints     = -2
)

const (
	// leastForLeaning and leastForSure are the numbers of good examples that it takes to show that 3 % of good mail
	// reach the lower edge at most, and 0.5 % the upper one: 100 and 200.
	leastForLeaning = 100
	leastForSure    = 200
	// leastSure is the least sum from which a message is tagged alone: 3, odds of 20 to 1.
	leastSure = 3
	// sureSpreads is the least distance of that sum from the median of good mail: 4 times its spread.
	sureSpreads = 4
	// mostPlainLinks is the number of links that a plain letter may have, as in its signature: 2.
	mostPlainLinks = 2
	// leastDesign is the number of names in the markup of a designed page, such as a receipt or a newsletter: 30.
	leastDesign = 30
	// leastDesigned is the number of such good examples without which the further edges do not hold for such mail: 20.
	leastDesigned = 20
	// leastLetters is the number of other good examples with which a model knows letters: 200. A plain letter is then
	// spam from letterMargin above the upper edge: 1.5.
	leastLetters = 200
	letterMargin = 1.5
)

func (f *features) isDesigned() bool { return f.sizes[markupGroup] >= leastDesign }

// setProvenEdges finds the two edges that need many good examples. good has their sums, sorted.
func (m *model) setProvenEdges(good []float64, spread float64) {
	above := func(thousandths int) float64 {
		return math.Nextafter(good[len(good)-1-len(good)*thousandths/1000], math.Inf(1))
	}
	m.leaning, m.sure = m.edge, math.Inf(1)
	if len(good) >= leastForLeaning {
		m.leaning = min(m.edge, max(0, above(30)))
	}
	if len(good) >= leastForSure {
		m.sure = max(leastSure, m.edge, m.median+sureSpreads*spread, above(5))
	}
}

// tagsAlone reports whether the model may tag a stranger's mail against which no other rule has points. It must be sure
// of a tenth of its spam, or the edge is too far out to be of use.
func (m *model) tagsAlone() bool { return m.counts() && 10*m.spamSure >= m.spam }

// countPoints returns the points for a stranger's message. isPlain is the result of that function.
//
// A model takes for spam what is unlike its good mail: receipts where that is letters, and everyday letters where it is
// newsletters or all in one language. So both kinds must be proven by themselves.
func (m *model) countPoints(f *features, sum float64, isPlain bool) float64 {
	unproven := f.isDesigned() && m.designed < leastDesigned
	switch {
	case sum <= m.median:
		return goodPoints
	case sum < m.leaning, sum < m.edge && unproven:
		return 0
	case sum < m.edge, isPlain && m.good >= leastForLeaning && !m.convictsLetter(f, sum):
		return leaningPoints
	case sum < m.sure, unproven, !m.tagsAlone():
		return strangerPoints
	}
	return surePoints
}

// convictsLetter reports whether a plain letter has the very words of spam, or is far beyond the upper edge of a model
// that knows many good letters. Everyday letters in languages that only a site's spam had reached 2.2 by their words, and
// 3.7 in all; 5.6 where the good mail was newsletters.
func (m *model) convictsLetter(f *features, sum float64) bool {
	return m.good-m.designed >= leastLetters && sum >= m.sure+letterMargin || m.weights.sumText(f) >= leastSure
}

// isPlain reports whether a message is a plain letter: it has few links, and no other module has points against it.
func (s *scanner) isPlain() bool { return s.links <= mostPlainLinks && !hasPoints(s.channel) }

func hasPoints(ch *filter.Channel) (has bool) {
	ch.EachFinding(func(f policy.Finding) { has = has || !f.Mild && f.Score >= 1 })
	return has
}
