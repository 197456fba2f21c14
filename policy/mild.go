package policy

// A mild finding (Finding.Mild) is a guess. Its points count only as far as they neither get a message
// refused, nor stop one against which nothing else has points. Only a sure one may tag alone.

// sureScore is the score from which a mild finding is sure: 7. Its module must have shown how seldom that is wrong.
const sureScore = 7

// mildMargin is how far a mild finding leaves the score below a threshold: 0.1 points, in grains.
const mildMargin = grainsPerPoint / 10

// guesses collects what models say about a message. They read the same text, so only one of them counts.
type guesses struct {
	site, other guess // the mild findings of the site's own model, and of any other
	fromFile    int64 // grains of a model from a file, which are not mild
}

type guess struct {
	*Finding // nil: there is none
	grains   int64
	scored   bool // by the operator
}

// add notes that f counts with n grains, and returns those that count at once. scored reports that the operator has set them.
func (g *guesses) add(f *Finding, n int64, scored bool) int64 {
	switch learned := f.Module == "learned"; {
	case f.Mild && learned:
		g.site = guess{f, n, scored}
	case f.Mild:
		g.other = guess{f, n, scored}
	case learned:
		g.fromFile += n
	}
	if f.Mild {
		return 0
	}
	return n
}

// choose returns the guess that counts: the site's own if that is in the message's favour, or else the greater.
func (g *guesses) choose() guess {
	other := g.other
	switch {
	case g.site.grains < 0:
		return g.site
	case other.grains > 0 && g.fromFile < 0:
		other.grains = 0
	case other.grains > 0:
		other.grains = max(0, other.grains-g.fromFile)
	}
	if g.site.Finding == nil || other.grains > g.site.grains {
		return other
	}
	return g.site
}

// limitMild returns how many of a guess's grains count beside those of all other findings. If the
// operator has set the rule's score, he may mean it to stop mail alone.
func (j judge) limitMild(g guess, others int64) int64 {
	n := g.grains
	stayBelow := func(threshold float64) {
		if threshold > 0 {
			n = min(n, max(0, thresholdGrains(threshold)-mildMargin-others))
		}
	}
	stayBelow(j.thresholds.reject)
	if others <= 0 && !g.scored {
		if g.Score < sureScore {
			stayBelow(j.thresholds.tag)
		}
		stayBelow(j.thresholds.quarantine)
	}
	return n
}

// RuleDemoted is the rule of a finding that a message has because its sender was reported. If it has a Detail, that
// names a rule in the message's favour that was withheld, and Leeway has its points.
const RuleDemoted = "reports.demoted"

// leewayOf returns how many grains a message would have less, had nobody's report led to f.
func (j judge) leewayOf(f *Finding, r *rule) int64 {
	switch {
	case f.Rule == RuleDemoted && f.Detail != "":
		return -j.count(&Finding{Rule: f.Detail, Score: -f.Leeway})
	case r.scored: // the operator may mean it to reject
		return 0
	}
	return grains(f.Leeway)
}

// grantLeeway keeps a verdict's score below the threshold for rejection, if it needs points of Finding.Leeway to get there.
func (j judge) grantLeeway(v *verdict) {
	if reject := thresholdGrains(j.thresholds.reject); reject > 0 && v.score >= reject && v.firm < reject {
		capped := max(v.firm, reject-mildMargin)
		v.score, v.withheld = capped, v.withheld+v.score-capped
	}
}

// addMild adds the points of a verdict's mild finding. Call it when all others are weighed.
func (j judge) addMild(v *verdict) {
	g := v.guesses.choose()
	if g.Finding == nil {
		return
	}
	n := j.limitMild(g, v.score)
	v.withheld += g.grains - n
	if v.score += n; n > v.top {
		v.top, v.topped = n, g.Finding
	}
}

// countMild returns the rule of the mild finding that counts among findings, or "", and the grains that it adds.
func (j judge) countMild(findings ...[]Finding) (rule string, n int64) {
	var o overlap
	var all guesses
	others := int64(0)
	for _, list := range findings {
		for i := range list {
			f := &list[i]
			if r := j.scope.rules.of(f.Rule); j.count(f) != 0 && (f.Mild || !r.shadow) {
				others += o.add(f, all.add(f, j.count(f), r.scored))
			}
		}
	}
	g := all.choose()
	if g.Finding == nil {
		return "", 0
	}
	return g.Rule, j.limitMild(g, others)
}
