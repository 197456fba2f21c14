// Package mailaddr brings addresses that are text into the one form in which they are compared: that
// of policy.Mailbox, in lower case and with A-labels.
package mailaddr

import (
	"strings"

	"sluice/policy"
)

// Fold returns an address or a domain in the form in which it is compared. Text that is neither is
// returned in lower case.
func Fold(text string) string {
	if m, err := policy.ParseMailbox(text); err == nil {
		return string(m.AppendAddress(nil))
	}
	if domain, err := policy.NormalDomain(text); err == nil {
		return domain
	}
	return strings.ToLower(text)
}
