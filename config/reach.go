package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"sluice/config/ineffective"
	"sluice/mail/dnsname"
	"sluice/policy"
)

// StarInAddress is the warning for a pattern in an address.
const StarInAddress = ineffective.StarInAddress

// eachLevel calls f for every level of settings with its path and its domains, written as in routes.
func (l *File) eachLevel(f func(path string, c *Level, domains []string)) {
	below := func(path string, levels map[string]Level) {
		if len(levels) == 0 {
			return
		}
		for _, name := range slices.Sorted(maps.Keys(levels)) {
			c := levels[name]
			f(fmt.Sprintf("%s[%s]", path, name), &c, []string{policy.DomainOf(name)})
		}
	}
	withGroups := func(path string, c *Level, groups []groupSection, domains []string) {
		f(path, c, domains)
		for i := range groups {
			f(itemPath(join(path, "groups"), i), &groups[i].Level, domains)
		}
	}
	withGroups("", &l.Level, l.Groups, []string{"*"})
	below("domain_settings", l.DomainSettings)
	below("mailboxes", l.Mailboxes)
	for i := range l.Tenants {
		t, path := &l.Tenants[i], itemPath("tenants", i)
		withGroups(path, &t.Level, t.Groups, slices.Concat(t.Domains, l.index().domainsOf[t.Name]))
		below(path+".domain_settings", t.DomainSettings)
		below(path+".mailboxes", t.Mailboxes)
	}
}

// checkReach warns of settings that apply to no recipient. It needs the policy.
func (l *File) checkReach() {
	l.Reports.eachAddress(func(path, address string) {
		domain := policy.DomainOf(address)
		r := l.Policy.Route(domain)
		if !strings.HasPrefix(path, "reports.traps") && r != nil && names(r, domain) {
			l.Warnf(path, "the servers of %s deliver mail within their domain themselves, so that reports of its users do not come here; use a domain of its own, such as report.%s", domain, domain)
		}
	})
	l.eachLevel(func(path string, c *Level, domains []string) {
		switch lastKey(path) {
		case "domain_settings", "mailboxes":
			l.checkDomain(path, domains[0])
		}
		l.checkQuarantine(path, c, domains)
		for i, entry := range c.Allow {
			if problem := l.Forgeable(entry.Sender); problem != "" && len(entry.Rules) == 0 {
				l.Warnf(fmt.Sprintf("%s[%d]", join(path, "allow"), i), "%s", problem)
			}
		}
	})
	l.checkAliases("aliases", l.Aliases)
	l.checkMembers(l.Settings.Groups, "")
	for i := range l.Tenants {
		if groups := l.Settings.Tenants[i].Groups; len(groups) > 0 {
			l.checkMembers(groups, itemPath("tenants", i))
		}
		if len(l.Tenants[i].Domains)+len(l.Tenants[i].Aliases) == 0 {
			continue
		}
		path := itemPath("tenants", i)
		for j, domain := range l.Tenants[i].Domains {
			if !l.isRouted(domain) { // the console cannot add a domain that a tenant of the file has
				l.Warnf(fmt.Sprintf("%s.domains[%d]", path, j), "no route takes mail for %s%s", domain, l.misspelt(domain))
			}
		}
		l.checkAliases(path+".aliases", l.Tenants[i].Aliases)
	}
}

// names reports whether a route lists a domain itself, and not only a pattern for it.
func names(r *policy.Route, domain string) bool {
	return slices.ContainsFunc(r.Domains, func(d string) bool { return dnsname.Fold(d) == dnsname.Fold(domain) })
}

// Forgeable returns a warning if sender is in one of the recipients' own domains, or else "". To
// allow such a sender from any network lets in everybody who claims to be a colleague.
func (l *File) Forgeable(sender string) string {
	domain := dnsname.Fold(policy.DomainOf(sender))
	if !l.index().routed[domain] {
		return ""
	}
	return fmt.Sprintf(`everybody can write in the name of %s; add where it sends from: "%s 192.0.2.0/24"`, domain, domain)
}

func (l *File) isRouted(domain string) bool {
	return l.index().routed[dnsname.Fold(domain)] || len(l.routesFor(domain)) > 0
}

// checkDomain warns of a domain without a route.
func (l *File) checkDomain(path, domain string) {
	if !l.isRouted(domain) {
		l.warnOfDomain(path, "no route takes mail for", domain)
	}
}

// warnOfDomain warns of a domain that the file lacks. If there are stores, it may have been added in the console, so then
// only one that looks misspelt gets a warning.
func (l *File) warnOfDomain(path, problem, domain string) {
	if near := l.misspelt(domain); near != "" || len(l.Stores) == 0 {
		l.Warnf(path, "%s %s%s", problem, domain, near)
	}
}

// checkAliases warns of aliases whose domain is probably misspelt. The domain of an alias needs no
// route, since recipients are rewritten before they are routed.
func (l *File) checkAliases(path string, aliases map[string]string) {
	for _, from := range slices.Sorted(maps.Keys(aliases)) {
		at, domain := fmt.Sprintf("%s[%s]", path, from), policy.DomainOf(from)
		if strings.HasPrefix(from, "*@") {
			l.warnIneffective(at, StarInAddress+"; each alias needs a line")
		} else if ineffective.HasStar(from) || ineffective.HasStar(aliases[from]) {
			l.noteIneffective(at, StarInAddress+"; each alias needs a line")
		}
		if l.Policy.Route(domain) != nil {
			continue
		}
		if near := l.misspelt(domain); near != "" {
			l.Warnf(at, "no route takes mail for %s%s", domain, near)
		}
	}
}

// routesFor returns the routes for domain, which is written as in routes. ".y.test" includes y.test
// here, as somebody who configures both makes no mistake.
func (l *File) routesFor(domain string) (found []*policy.Route) {
	if !policy.IsPattern(domain) {
		if r := l.Policy.Route(domain); r != nil {
			found = append(found, r)
		}
		return found
	}
	below, of := dnsname.Fold(strings.TrimPrefix(domain, "*")), l.Policy.Route("x"+domain)
	for _, r := range l.Policy.Routes() {
		if r == of || slices.ContainsFunc(r.Domains, func(d string) bool { return strings.HasSuffix("."+dnsname.Fold(d), below) }) {
			found = append(found, r)
		}
	}
	return found
}

// misspelt returns the part of a message that names the routed domain most like domain, or "". One
// wrong letter in seven is taken for a typing error; more is another domain.
func (l *File) misspelt(domain string) string {
	if !l.maySuggest(len(l.Routes)) {
		return ""
	}
	best, least := "", len(domain)/7+1
	for _, r := range l.Policy.Routes() {
		for _, d := range r.Domains {
			if max(len(d)-len(domain), len(domain)-len(d)) >= least {
				continue // saves the comparison
			}
			if n := editDistance(strings.ToLower(domain), strings.ToLower(d)); n < least {
				best, least = d, n
			}
		}
	}
	if best == "" {
		return ""
	}
	return fmt.Sprintf("; nearest %q", best)
}

// checkQuarantine warns of quarantine routes that lead to the recipients' own server, which would
// deliver the mail to their inboxes.
func (l *File) checkQuarantine(path string, c *Level, domains []string) {
	if c.Quarantine != policy.AtSender {
		l.checkAside(join(path, "quarantine"), c.Quarantine, domains)
	}
	for _, name := range slices.Sorted(maps.Keys(c.Rules)) {
		if r := c.Rules[name]; is(r.Action, policy.Quarantine) {
			l.checkAside(fmt.Sprintf("%s[%s].route", join(path, "rules"), name), r.Route, domains)
		}
	}
	for i, u := range c.UserRules {
		if is(u.Action, policy.Quarantine) {
			l.checkAside(fmt.Sprintf("%s[%d].route", join(path, "user_rules"), i), u.Route, domains)
		}
	}
}

func (l *File) checkAside(path, name string, domains []string) {
	aside := l.Policy.RouteNamed(name)
	if aside == nil || !aside.Recipient.IsNull() {
		return
	}
	own := ""
	if aside.MX {
		own = "by MX"
	}
	for _, domain := range domains {
		for _, r := range l.routesFor(domain) {
			for _, s := range r.Servers {
				if own == "" && slices.ContainsFunc(aside.Servers, func(a policy.Server) bool { return sameServer(a, s) }) {
					own = s.Address
				}
			}
		}
	}
	if own != "" {
		l.Warnf(path, "route %q leads to the recipients' own server, %s: quarantined mail arrives in the inbox without a mark; use a route with a recipient", name, own)
	}
}

// sameServer reports whether two servers have the same address, as far as that can be seen.
func sameServer(a, b policy.Server) bool {
	plain := func(s policy.Server) string {
		return strings.Replace(strings.ToLower(s.Address), "localhost:", "127.0.0.1:", 1)
	}
	return plain(a) == plain(b)
}
