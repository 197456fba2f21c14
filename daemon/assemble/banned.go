package assemble

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sluice/filter/links/pastedlink"
	"sluice/filter/sites"
	"sluice/filter/sites/gateway"
	"sluice/mail/dnsname"
	"sluice/policy"
	"sluice/policy/banlist"
)

// DoubtLink returns why banning a host may refuse much good mail of a tenant, or "". For the entry of a page it returns why
// that may not stop the mail.
func (l *Loaded) DoubtLink(in *policy.Snapshot, tenant, host string) string {
	if _, isPage := banlist.HostOfPage(host); isPage {
		return pastedlink.DoubtPage(host)
	}
	own := in.DomainsOf(tenant)
	if tenant == "" {
		own = in.Scope(policy.Mailbox{}).TenantDomains()
	}
	isWithin := func(name, domain string) bool { return name == domain || strings.HasSuffix(name, "."+domain) }
	isOwn := func(domain string) bool {
		domain = strings.TrimPrefix(domain, ".")
		return isWithin(host, domain) || isWithin(domain, host)
	}
	switch {
	case slices.ContainsFunc(own, isOwn) || tenant == "" && in.TenantOf(host) != "":
		return banlist.OwnDomain
	case sites.IsSharedHost(cmp.Or(l.KnownSites, sites.Default()), host, dnsname.Domain(host)), gateway.IsCounter(host):
		return banlist.SharedHost
	}
	return ""
}

// maxDoubts is the largest number of warnings about the links of one level: 10.
const maxDoubts = 10

// checkBanned warns of banned links that good mail has. It needs l.KnownSites.
func (l *Loaded) checkBanned() {
	if l.Policy == nil {
		return
	}
	check := func(path, tenant string, hosts []string) {
		n := 0
		for _, host := range hosts {
			if doubt := l.DoubtLink(l.Policy, tenant, host); doubt != "" && n < maxDoubts {
				l.Warnf(path+"banned.links", "%s: %s", host, doubt)
				n++
			}
		}
	}
	checkAll := func(path, tenant string, level *policy.Level, domains, mailboxes map[string]policy.Level) {
		check(path, tenant, level.Banned.Links)
		for i := range level.Groups {
			check(fmt.Sprintf("%sgroups[%d].", path, i), tenant, level.Groups[i].Level.Banned.Links)
		}
		for i, levels := range [...]map[string]policy.Level{domains, mailboxes} {
			for _, key := range slices.Sorted(maps.Keys(levels)) {
				if hosts := levels[key].Banned.Links; len(hosts) > 0 {
					check(fmt.Sprintf("%s%s[%s].", path, [...]string{"domain_settings", "mailboxes"}[i], key), tenant, hosts)
				}
			}
		}
	}
	checkAll("", "", &l.Settings.Level, l.Settings.DomainLevels, l.Settings.Mailboxes)
	for i := range l.Settings.Tenants {
		if t := &l.Settings.Tenants[i]; len(t.Banned.Links)+len(t.Groups)+len(t.DomainLevels)+len(t.Mailboxes) > 0 {
			checkAll(fmt.Sprintf("tenants[%d].", i), t.Name, &t.Level, t.DomainLevels, t.Mailboxes)
		}
	}
}
