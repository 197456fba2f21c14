package main

import (
	"cmp"

	"sluice/filter/sites"
	"sluice/internal/ui/backend"
	"sluice/policy"
)

var _ backend.DeskSite = site{}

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
