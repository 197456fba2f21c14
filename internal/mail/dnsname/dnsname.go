// Package dnsname converts international names to A-labels, by the program's one IDNA profile, and finds
// the domain under which a name is registered, by the list of public suffixes. It stands below package
// policy, which cannot import filter.RegisteredDomain.
package dnsname

import (
	"errors"

	"golang.org/x/net/publicsuffix"
)

// ErrNoData is wrapped by the error of a look-up if the name exists, but has no record of that type (RFC 2308 section 2.2).
var ErrNoData = errors.New("no such record")

// Domain returns the registered domain of a name in lower case, or the name itself if it has none.
func Domain(name string) string {
	if domain, err := publicsuffix.EffectiveTLDPlusOne(name); err == nil {
		return domain
	}
	return name
}
