// Package account says why a message was stopped, and whether to warn of it. Pages, digests, the API and the commands all
// take their words from here, so that they cannot disagree.
package account

import (
	"cmp"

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
