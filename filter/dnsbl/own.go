package dnsbl

import (
	"sluice/filter"
	"sluice/filter/sender"
	"sluice/filter/sites"
	"sluice/mail/dnsname"
)

// findOwnSite returns the site that is every recipient's own, or "". Each answer that quotes a signature links to it, so
// its listing would stop them all. A site is a registered domain, or a customer's name below a provider's.
func findOwnSite(known *sites.List, recipients []filter.Recipient) (own string) {
	for i := range recipients {
		site := sender.NameOf(recipients[i].To.Domain(), known)
		if i > 0 && site != own {
			return ""
		}
		own = site
	}
	if sites.IsSharedHost(known, own, dnsname.Domain(own)) {
		return ""
	}
	return own
}
