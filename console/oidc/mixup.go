package oidc

import (
	"context"
	"net/url"
)

// A tenant's issuer can send a browser on to another issuer, whose code then comes back with the state of the
// first, and would be sent to the first (RFC 9700 section 4.4). So the way back must tell who has answered: by
// the parameter iss (section 4.4.2.1), or else by a redirect URI that no other issuer has (section 4.4.2.2).

// SharedPath is the way back for all issuers that send iss, and for at most one that does not.
const SharedPath = "/oidc"

// PathOf returns the way back that only a tenant's issuer has, escaped. That of the top level is SharedPath.
func PathOf(tenant string) string {
	if tenant == "" {
		return SharedPath
	}
	return SharedPath + "/" + url.PathEscape(tenant)
}

// ownsShared reports whether an answer without iss at SharedPath counts as that of a tenant's issuer.
func (all *Issuers) ownsShared(tenant string, s Source) bool {
	return tenant == "" || all.IsOnly(s.Issuer)
}

// ChoosePath returns the way back for a new attempt at a tenant's issuer.
func (all *Issuers) ChoosePath(ctx context.Context, tenant string, s Source) (string, error) {
	sendsIss, err := all.Issuer(tenant, s).SendsIss(ctx)
	switch {
	case err != nil:
		return "", err
	case sendsIss || all.ownsShared(tenant, s):
		return SharedPath, nil
	}
	return PathOf(tenant), nil
}

// CheckPath returns an error if an answer may be that of another issuer. Call it before Finish, which compares iss.
// chosen is the result of ChoosePath, and arrived the path at which the query came. What the issuer has
// promised does not count here, as it can promise something else each minute.
func (all *Issuers) CheckPath(tenant string, s Source, chosen, arrived string, query url.Values) error {
	switch {
	case arrived != chosen:
		return refuse(Invalid, "the browser comes back at the redirect URI of another identity provider")
	case arrived == SharedPath && query.Has("code") && !query.Has("iss") && !all.ownsShared(tenant, s):
		return refuse(Invalid, "the browser comes back without iss, perhaps from another identity provider")
	}
	return nil
}
