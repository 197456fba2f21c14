package stats

import "sluice/policy/catalog"

// KindNames has the names by which a search asks for the kinds of stopped mail.
var KindNames = map[string]Kind{"spam": Spam, "phishing": Phishing, "malware": Malware, "own_rules": OwnRules}

// KindTitles has what people call these kinds.
var KindTitles = map[Kind]string{Spam: "Spam", Phishing: "Phishing, fraud", Malware: "Malware", OwnRules: "Your own rules"}

// Classify returns the kind of a message by the gravest of the deciding rule and the findings that count against it.
// threshold is 0 unless the score has decided. The counts and the search both ask it, each with its own type of finding.
func Classify[F any](rule string, threshold float64, findings []F, read func(*F) (rule string, score float64)) Kind {
	decided := catalog.Find(rule)
	gravity := decided.Gravity
	for i := range findings {
		name, score := read(&findings[i])
		// A virus has no points, and the name of its file may have decided first.
		if found := catalog.Find(name); score > 0 || found.Has(catalog.Convicts) {
			gravity = max(gravity, found.Gravity)
		}
	}
	switch {
	case gravity == catalog.Malware:
		return Malware
	case gravity >= catalog.Fraud:
		return Phishing
	case decided.IsIn(catalog.Lists, catalog.User, catalog.Banned):
		return OwnRules
	case threshold == 0 && decided.IsIn(catalog.Content, catalog.Attachment): // a file that the site does not take
		return OwnRules
	}
	return Spam
}
