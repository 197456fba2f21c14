package config

import (
	"fmt"
	"slices"

	"sluice/policy"
)

// inheritMay gives tenants the top level's value for each key of may that they do not set.
func (l *File) inheritMay() {
	for i := range l.Tenants {
		may, path := &l.Tenants[i].May, itemPath("tenants", i)+".may."
		if !l.isSet(path + "users") {
			may.Users = l.May.Users
		}
		if !l.isSet(path + "admins") {
			may.Admins = l.May.Admins
		}
	}
}

// listStaff returns the addresses of all operators, admins and helpdesk, as they are written.
func (l *File) listStaff() []string {
	all := slices.Concat(l.Console.Operators, l.Admins, l.Helpdesk)
	for i := range l.Tenants {
		all = append(append(all, l.Tenants[i].Admins...), l.Tenants[i].Helpdesk...)
	}
	return all
}

// checkStaff warns of operators, admins and helpdesk who cannot sign in. It needs the policy.
func (l *File) checkStaff() {
	check := func(path string, addresses []string) {
		for i, address := range addresses {
			m, err := policy.ParseMailbox(address)
			if err != nil {
				continue // reported already
			}
			switch to, _ := l.Policy.Alias(m); {
			case l.Policy.Route(to.Domain) != nil:
			case l.Policy.RelayRoute("", to.Domain) != nil:
				if near := l.misspelt(to.Domain); near != "" {
					l.Warnf(fmt.Sprintf("%s[%d]", path, i), "sign-in links leave by the relay for %s%s, so whoever has this domain can sign in", to.Domain, near)
				}
			default:
				l.Warnf(fmt.Sprintf("%s[%d]", path, i), `no route takes mail for %s%s, so this address gets no sign-in link; name a mailbox here, or use "sluice console"`,
					to.Domain, l.misspelt(to.Domain))
			}
		}
	}
	check("console.operators", l.Console.Operators)
	check("admins", l.Admins)
	check("helpdesk", l.Helpdesk)
	for i := range l.Tenants {
		path := itemPath("tenants", i)
		check(path+".admins", l.Tenants[i].Admins)
		check(path+".helpdesk", l.Tenants[i].Helpdesk)
	}
}

// WideRights names everybody, apart from operators, who has rights in tenants because of a setting
// at the top level. These are no faults, but they are easy to overlook. Without tenants there are
// none.
func (l *File) WideRights() (notes Problems) {
	if len(l.Tenants) == 0 && !slices.ContainsFunc(l.Routes, func(r Route) bool { return r.Tenant != "" }) {
		return nil
	}
	const sees = "sees and releases the mail of all tenants"
	does := map[string]string{"helpdesk": sees, "admin": sees + ", and changes their settings"}
	for i, address := range l.Admins {
		notes.warnf(l.at(fmt.Sprintf("admins[%d]", i)), "%s %s; for one tenant, write the address below it", address, does["admin"])
	}
	for i, address := range l.Helpdesk {
		notes.warnf(l.at(fmt.Sprintf("helpdesk[%d]", i)), "%s %s; for one tenant, write the address below it", address, does["helpdesk"])
	}
	for i, t := range l.Console.Tokens {
		if t.Tenant == "" && does[t.Role] != "" {
			notes.warnf(l.at(fmt.Sprintf("console.tokens[%d]", i)), "the token %q %s; for one tenant, set its tenant", t.Name, does[t.Role])
		}
	}
	for i := range l.Tenants { // the one right that admins do not have by default
		if t := &l.Tenants[i]; slices.Contains(t.May.Admins, "servers") && !l.isSet(fmt.Sprintf("tenants[%d].may.admins", i)) {
			notes.warnf(l.at("may.admins"), "the admins of the tenant %q may choose its mail servers; it can have a may of its own", t.Name)
		}
	}
	return notes
}
