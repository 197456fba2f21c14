package main

import (
	"cmp"

	"sluice/filter/sites"
	"sluice/policy"
	"sluice/quarantine"
)

var _ quarantine.OriginSite = site{}

// ListedFor implements quarantine.OriginSite.
func (s site) ListedFor(mailbox string, o policy.Origin) policy.Listing {
	to, err := policy.ParseMailbox(mailbox)
	if err != nil {
		return policy.Unlisted
	}
	return s.state.Load().setup.Policy.ListedFor(to, o)
}

// IsShared implements quarantine.OriginSite.
func (s site) IsShared(domain string) bool {
	return cmp.Or(s.state.Load().conf.KnownSites, sites.Default()).Of(domain)&sites.Mailbox != 0
}
