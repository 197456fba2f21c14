// Package explain says why a message was stopped, and whether to warn of it. Pages, digests, the API and the commands all
// take their words from here, so that they cannot disagree.
package explain

import (
	"cmp"
	"strings"

	"sluice/filter/reports/reported"
	"sluice/tracking"
)

// An Account is what people are told about a verdict.
type Account struct {
	Why      string // worded to follow "because"
	Phishing bool
}

// Give returns the account of a verdict for which the log names a rule. If the score has decided, that rule has only
// given the most points, and a graver finding explains more.
func Give(rule string, byScore bool, findings []tracking.Finding) Account {
	gravest, isPhishing := tracking.Gravest(rule, findings)
	if byScore {
		return Account{cmp.Or(tracking.Explain(gravest).Why, "it looks like spam"), isPhishing}
	}
	return Account{cmp.Or(tracking.Explain(rule).Why, "a rule here does not allow it"), isPhishing}
}

// Warn returns some sentences, and then the warning if there is one.
func (a Account) Warn(sentences string) string {
	if a.Phishing {
		return sentences + " " + tracking.PhishingWarning
	}
	return sentences
}

// tellReport returns the sentence about a copy of what staff have reported.
func tellReport() string { return tracking.Sentence(tracking.Explain(reported.RuleStaff).Why) }

// WarnOfReport returns the reason for a verdict with the warning that staff have reported such mail. The reason may be "".
func WarnOfReport(reason string) string {
	reason = strings.TrimSuffix(strings.TrimPrefix(reason, tellReport()), tracking.PhishingWarning)
	return Account{Phishing: true}.Warn(strings.TrimSpace(tellReport() + " " + strings.TrimSpace(reason)))
}

// WarnsOfReport reports whether a reason has that warning.
func WarnsOfReport(reason string) bool {
	return strings.HasPrefix(reason, tellReport()) && strings.HasSuffix(reason, tracking.PhishingWarning)
}
