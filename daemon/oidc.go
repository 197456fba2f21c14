package daemon

import (
	"fmt"
	"time"

	"sluice/console/backend"
	"sluice/console/oidc"
	"sluice/daemon/site"
	"sluice/policy/problem"
)

// openIssuers makes the part that knows the issuers for single sign-on.
func openIssuers(here *site.Site) (*oidc.Issuers, service) {
	issuers := oidc.New(oidc.Config{
		File:  func() map[string]oidc.Source { return here.Config().Issuers },
		Saved: here.Book().OIDCOf, SavedTenants: here.Book().TenantsWithOIDC, Now: time.Now,
	})
	return issuers, service{problems: func() []problem.Problem { return issuerProblems(here) }}
}

// NameIssuer returns an issuer with its tenant, for people.
func NameIssuer(url, tenant string) string {
	if tenant == "" {
		return url
	}
	return url + " of " + tenant
}

// maxIssuerProblems is the number of failing issuers that a pod names on the status page: 10.
const maxIssuerProblems = 10

// issuerProblems returns the lines about issuers for the status page.
func issuerProblems(here *site.Site) (all []problem.Problem) {
	const goes = " This warning clears when signing in works again, or an hour after the last failure."
	failures := here.Issuers().Failures()
	for _, f := range failures[:min(len(failures), maxIssuerProblems)] {
		remedy := "People can sign in with a link by mail meanwhile."
		if here.Issuers().Required(f.Tenant).CoversStaff() {
			remedy = `Meanwhile "sluice console" on the host prints sign-in links for the people to whom oidc.required applies. Mail is not affected.`
		}
		all = append(all, problem.Problem{
			Code: problem.SignOnFailing, Subject: NameIssuer(f.Issuer, f.Tenant),
			What: fmt.Sprintf("Sign-in fails at the identity provider %s: %v", NameIssuer(f.Issuer, f.Tenant), f.Err), Remedy: remedy + goes,
		})
	}
	if more := len(failures) - len(all); more > 0 {
		all = append(all, problem.Problem{
			Code: problem.SignOnFailing,
			What: fmt.Sprintf("More identity providers where sign-in fails: %d", more), Remedy: "The log names them.",
		})
	}
	for _, address := range here.ListLockedOut() {
		all = append(all, problem.Problem{
			Code: problem.ConfigAdvice, Subject: "oidc.required " + address,
			What:   "Because of oidc.required, the operator " + address + " cannot sign in with an operator’s rights",
			Remedy: `The mailbox is in a tenant, whose identity provider gives no rights beyond it. Name the operator by an address outside of all tenants. Until then, sign in with "sluice console".`,
		})
	}
	return all
}

// describeSecondFactor returns the layer that keeps a stolen mailbox password from opening the vault, if there is one.
func describeSecondFactor(here *site.Site) []backend.Layer {
	if here.Parts.Vault == nil {
		return nil
	}
	tenant, found := here.FindStaffByMail()
	whose := "Staff"
	if tenant != "" {
		whose = "Staff of " + tenant
	}
	return []backend.Layer{{
		Name: "second_factor", Title: "Second factor for staff", On: !found,
		How:     whose + " can sign in with a link by mail, so one stolen mailbox password opens other people's mail in the vault. Require a second factor of them, or single sign-on.",
		Setting: "second_factor: required", Page: "docs/console.md#second-factor",
	}}
}
