package tracking

import (
	"cmp"
	"slices"

	"sluice/policy/catalog"
)

// PhishingWarning follows the reason for a message that may be phishing.
const PhishingWarning = "This may be phishing."

// Gravest returns the rule that best explains a score: the gravest of the findings with points, and of equally grave ones
// that with the most. decided is the rule that the log names, which stands unless another is graver; it may be empty.
// isPhishing reports whether any of them points to phishing.
func Gravest(decided string, findings []Finding) (rule string, isPhishing bool) {
	toBeat := catalog.Find(decided).Gravity
	counted := slices.DeleteFunc(slices.Clone(findings), func(f Finding) bool { return f.Score <= 0 })
	isPhishing = toBeat == catalog.Phishing || slices.ContainsFunc(counted, func(f Finding) bool { return gravityOf(f) == catalog.Phishing })
	if len(counted) == 0 {
		return decided, isPhishing
	}
	top := slices.MaxFunc(counted, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(gravityOf(a), gravityOf(b)), cmp.Compare(a.Score, b.Score))
	})
	if decided != "" && gravityOf(top) <= toBeat {
		return decided, isPhishing
	}
	return top.Rule, isPhishing
}

// gravityOf returns the gravity of a finding's rule. But an ordinary one with at most a point is no better reason than a
// matter of form.
func gravityOf(f Finding) catalog.Gravity {
	g := catalog.Find(f.Rule).Gravity
	if g == catalog.Ordinary && f.Score <= 1 {
		return catalog.Slight
	}
	return g
}
