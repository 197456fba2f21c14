package main

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"sluice/console"
	"sluice/internal/tenant/oidc"
	"sluice/policy"
)

// openIssuers makes the part that knows the issuers. Call it when there is a book.
func (p *program) openIssuers() {
	p.issuers = oidc.New(oidc.Config{
		File:  func() map[string]oidc.Source { return p.state.Load().conf.Issuers },
		Saved: p.book.OIDCOf, SavedTenants: p.book.TenantsWithOIDC, Now: time.Now,
	})
}

// Issuers returns the issuers, for the console.
func (s site) Issuers() *oidc.Issuers { return s.issuers }

// nameIssuer returns an issuer with its tenant, for people.
func nameIssuer(url, tenant string) string {
	if tenant == "" {
		return url
	}
	return url + " of " + tenant
}

// maxIssuerProblems is the number of failing issuers that a pod names on the status page: 10.
const maxIssuerProblems = 10

// issuerProblems returns the lines about issuers for the status page.
func (p *program) issuerProblems() (all []console.Problem) {
	const remedy = "People can sign in with a link by mail meanwhile. This line goes when signing in works again, or an hour after the last failure."
	failures := p.issuers.Failures()
	for _, f := range failures[:min(len(failures), maxIssuerProblems)] {
		all = append(all, console.Problem{What: fmt.Sprintf("The issuer %s signs nobody in: %v", nameIssuer(f.Issuer, f.Tenant), f.Err), Remedy: remedy, Soon: true})
	}
	if more := len(failures) - len(all); more > 0 {
		all = append(all, console.Problem{What: fmt.Sprintf("Further issuers that sign nobody in: %d", more), Remedy: "The log names them.", Soon: true})
	}
	return all
}

// An issuerResult is a line of check-config --connect.
type issuerResult struct {
	Issuer  string `json:"issuer"`
	Owner   string `json:"owner"`
	Works   bool   `json:"works"`
	Found   string `json:"found,omitempty"`
	Problem string `json:"problem,omitempty"`
}

func (r issuerResult) String() string {
	return "issuer " + nameIssuer(r.Issuer, strings.TrimPrefix(r.Owner, policy.TenantOwner)) + ": " + r.Found + r.Problem
}

// issuersAtOnce is the largest number of issuers that are tried at once: 16.
const issuersAtOnce = 16

// tryIssuers discovers all issuers of the file.
func (l *loaded) tryIssuers(ctx context.Context) []issuerResult {
	all := make([]issuerResult, len(l.Issuers))
	var running errgroup.Group
	running.SetLimit(issuersAtOnce)
	for i, tenant := range slices.Sorted(maps.Keys(l.Issuers)) {
		running.Go(func() error {
			r := &all[i]
			r.Issuer, r.Owner = l.Issuers[tenant].Issuer, policy.TenantOwner+tenant
			if err := oidc.NewIssuer(l.Issuers[tenant], time.Now).Try(ctx); err != nil {
				r.Problem = err.Error()
			} else {
				r.Works, r.Found = true, "answers; only a sign-in shows whether it knows the client, its secret and the redirect URI "+l.ConsoleURL()+oidc.SharedPath
				if tenant != "" {
					r.Found += " (also register " + l.ConsoleURL() + oidc.PathOf(tenant) + ")"
				}
			}
			return nil
		})
	}
	_ = running.Wait() // none fails
	return all
}
