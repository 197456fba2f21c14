package policy

// A mild finding (Finding.Mild) is a guess. Its points count only as far as they neither get a message
// refused, nor stop one against which nothing else has points. Only a sure one may tag alone.

// sureScore is the score from which a mild finding is sure: 7. Its module must have shown how seldom that is wrong.
const sureScore = 7

// mildMargin is how far a mild finding leaves the score below a threshold: 0.1 points, in grains.
const mildMargin = grainsPerPoint / 10

// limitMild returns how many of a mild finding's grains count beside those of all other findings. If the
// operator has set the rule's score, he may mean it to stop mail alone.
func (j judge) limitMild(f *Finding, others int64) int64 {
	r := j.scope.rules.of(f.Rule)
	n := f.grains(&r)
	stayBelow := func(threshold float64) {
		if threshold > 0 {
			n = min(n, max(0, thresholdGrains(threshold)-mildMargin-others))
		}
	}
	stayBelow(j.thresholds.reject)
	if others <= 0 && !r.scored {
		if f.Score < sureScore {
			stayBelow(j.thresholds.tag)
		}
		stayBelow(j.thresholds.quarantine)
	}
	return n
}

// addMild adds the points of a verdict's mild finding. Call it when all others are weighed.
func (j judge) addMild(v *verdict) {
	if v.mild == nil {
		return
	}
	n := j.limitMild(v.mild, v.score)
	if v.score += n; n > v.top {
		v.top, v.topped = n, v.mild
	}
}

// countMild returns the grains that f, a mild finding that counts, adds to those of c.
func (j judge) countMild(f *Finding, findings ...[]Finding) int64 {
	var o overlap
	others := int64(0)
	for _, list := range findings {
		for i := range list {
			if e := &list[i]; !e.Mild && !j.scope.rules.of(e.Rule).shadow {
				others += o.add(e, j.count(e))
			}
		}
	}
	return j.limitMild(f, others)
}
