package assemble

import (
	"cmp"
	"fmt"
	"slices"

	"sluice/config"
	"sluice/console/oidc"
	"sluice/internal/pemfile"
	"sluice/policy"
)

// checkIssuers checks the settings oidc, and sets l.Issuers.
func (l *Loaded) checkIssuers() {
	l.Issuers = map[string]oidc.Source{}
	l.addIssuer("", &l.OIDC, "oidc")
	for i := range l.Tenants {
		l.addIssuer(l.Tenants[i].Name, &l.Tenants[i].OIDC, fmt.Sprintf("tenants[%d].oidc", i))
	}
	if l.Policy != nil {
		l.checkRequired()
	}
}

// FindLockOut is oidc.FindLockOut for an operator's address.
func FindLockOut(in *policy.Snapshot, operator string, required func(string) oidc.Required) (tenant string, found bool) {
	return oidc.FindLockOut(findHome(in, operator), required)
}

// findHome returns the tenant of the mailbox that gets the mail of an address.
func findHome(in *policy.Snapshot, address string) string {
	m, err := policy.ParseMailbox(address)
	if err != nil {
		return ""
	}
	if mailbox, is := in.Alias(m); is {
		m = mailbox
	}
	return in.TenantOf(m.Domain)
}

// checkRequired refuses a setting oidc.required that locks out an operator, and warns of other staff.
func (l *Loaded) checkRequired() {
	required := func(tenant string) oidc.Required { return l.Issuers[tenant].Required }
	paths := map[string]string{"": "oidc.required"}
	for i := range l.Tenants {
		if t := &l.Tenants[i]; required(t.Name).CoversStaff() {
			paths[t.Name] = fmt.Sprintf("tenants[%d].oidc.required", i)
			l.warnOfStrangers(t, paths[t.Name])
		}
	}
	const why = "the mailbox is in the tenant %q, whose identity provider gives no rights beyond it; name this person by an address outside of all tenants"
	for _, address := range l.Console.Operators {
		if tenant, found := FindLockOut(l.Policy, address, required); found {
			l.Errorf(paths[tenant], "this locks out the operator %s: "+why, address, findHome(l.Policy, address))
		}
	}
	for _, address := range slices.Concat(l.Admins, l.Helpdesk) {
		if tenant, found := FindLockOut(l.Policy, address, required); found {
			l.Warnf(paths[tenant], "%s cannot use the role in all tenants: "+why, address, findHome(l.Policy, address))
		}
	}
}

// warnOfStrangers warns of a tenant's staff whom neither its issuer nor the top level's can sign in.
func (l *Loaded) warnOfStrangers(t *config.Tenant, path string) {
	_, hasTop := l.Issuers[""]
	for _, address := range slices.Concat(t.Admins, t.Helpdesk) {
		if home := findHome(l.Policy, address); home != t.Name && (home != "" || !hasTop) {
			l.Warnf(path, "%s cannot use the role: the tenant's identity provider signs in only addresses of its domains", address)
		}
	}
}

func (l *Loaded) addIssuer(tenant string, c *config.OIDC, path string) {
	if !l.HasOIDC(path) {
		return
	}
	s := oidc.Source{Issuer: c.Issuer, ClientID: c.ClientID, ClientSecret: string(c.ClientSecret), Claim: c.Claim}
	if required := oidc.Required(c.Required); required.CoversStaff() {
		s.Required = required
	}
	if c.CA != "" {
		if pem, err := pemfile.ReadExact(c.CA); err != nil {
			l.Errorf(path+".ca", "%v", err)
		} else {
			s.CA = cmp.Or(string(pem), "\n") // an empty file must not mean the system's
		}
	}
	for _, wrong := range s.Check() {
		l.Errorf(path+"."+wrong.Key, "%q: %s", wrong.Key, wrong.Problem)
	}
	if l.Console.URL == "" && len(l.Issuers) == 0 {
		l.Warnf(path, "set console.url: the identity provider sends people back to it")
	}
	l.Issuers[tenant] = s
}
