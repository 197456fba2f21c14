package tracking

import (
	"cmp"
	"slices"
)

// When the score decides, the log names the rule with the most points. People need the gravest one: a few points for
// a forged name say more about a message than many for its style.

// A gravity ranks rules as reasons. The zero value is that of all ordinary rules.
type gravity int

const (
	fraud gravity = iota + 1
	phishing
	malware
)

var gravities = map[string]gravity{
	"antivirus.infected": malware, "antivirus.minority": malware, "html.smuggling": malware, "name.double": malware, "name.trick": malware,
	"name.rtl": malware, "office.autorun": malware, "office.dde": malware, "pdf.launch": malware,

	"links.listed": phishing, "links.mixed": phishing, "html.password": phishing, "html.hidden_password": phishing,
	"headers.from_brand": phishing, "protected.name": phishing, "protected.domain": phishing,
	"auth.forged": phishing, "auth.suspect": phishing, "auth.unproven": phishing, "text.threat": phishing, "text.callback": phishing,

	"antivirus.heuristic": fraud, "auth.own_domain": fraud, "auth.own_by_other": fraud, "headers.from_address": fraud, "svg.active": fraud,
	"text.extortion": fraud, "text.wallet": fraud, "text.scam": fraud, "text.fortune": fraud,
}

// PhishingWarning follows the reason for a message that may be phishing.
const PhishingWarning = "This may be phishing."

// Gravest returns the rule that best explains a score: the gravest of the findings with points, and of equally grave ones
// that with the most. decided is the rule that the log names, which stands unless another is graver; it may be empty.
// isPhishing reports whether any of them points to phishing.
func Gravest(decided string, findings []Finding) (rule string, isPhishing bool) {
	counted := slices.DeleteFunc(slices.Clone(findings), func(f Finding) bool { return f.Score <= 0 })
	isPhishing = gravities[decided] == phishing || slices.ContainsFunc(counted, func(f Finding) bool { return gravities[f.Rule] == phishing })
	if len(counted) == 0 {
		return decided, isPhishing
	}
	top := slices.MaxFunc(counted, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(gravities[a.Rule], gravities[b.Rule]), cmp.Compare(a.Score, b.Score))
	})
	if decided != "" && gravities[top.Rule] <= gravities[decided] {
		return decided, isPhishing
	}
	return top.Rule, isPhishing
}
