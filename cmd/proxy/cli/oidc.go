package cli

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"sluice/console/oidc"
	"sluice/daemon"
	"sluice/daemon/assemble"
	"sluice/policy"
)

// An issuerResult is a line of check-config --connect.
type issuerResult struct {
	Issuer  string `json:"issuer"`
	Owner   string `json:"owner"`
	Works   bool   `json:"works"`
	Found   string `json:"found,omitempty"`
	Problem string `json:"problem,omitempty"`
}

func (r issuerResult) String() string {
	return "issuer " + daemon.NameIssuer(r.Issuer, strings.TrimPrefix(r.Owner, policy.TenantOwner)) + ": " + r.Found + r.Problem
}

// issuersAtOnce is the largest number of issuers that are tried at once: 16.
const issuersAtOnce = 16

// tryIssuers discovers all issuers of the file.
func tryIssuers(ctx context.Context, l *assemble.Loaded) []issuerResult {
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
