package daemon

import (
	"fmt"
	"time"

	"sluice/cmd/proxy/internal/site"
	"sluice/console"
	"sluice/internal/tenant/oidc"
)

// openIssuers makes the part that knows the issuers for single sign-on.
func (p *Proxy) openIssuers(site.Config) (service, error) {
	p.site.Parts.Issuers = oidc.New(oidc.Config{
		File:  func() map[string]oidc.Source { return p.site.Config().Issuers },
		Saved: p.site.Book().OIDCOf, SavedTenants: p.site.Book().TenantsWithOIDC, Now: time.Now,
	})
	return service{problems: p.issuerProblems}, nil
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
func (p *Proxy) issuerProblems() (all []console.Problem) {
	const remedy = "People can sign in with a link by mail meanwhile. This line goes when signing in works again, or an hour after the last failure."
	failures := p.site.Issuers().Failures()
	for _, f := range failures[:min(len(failures), maxIssuerProblems)] {
		all = append(all, console.Problem{What: fmt.Sprintf("The issuer %s signs nobody in: %v", NameIssuer(f.Issuer, f.Tenant), f.Err), Remedy: remedy, Soon: true})
	}
	if more := len(failures) - len(all); more > 0 {
		all = append(all, console.Problem{What: fmt.Sprintf("Further issuers that sign nobody in: %d", more), Remedy: "The log names them.", Soon: true})
	}
	return all
}
