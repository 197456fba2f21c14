package settings

import (
	"slices"
	"strings"
	"unicode/utf8"

	"sluice/policy"
)

// OIDC is the kind of a tenant's OpenID Connect issuer. Its settings are one line of JSON with the client's
// secret, in as many records as they need.
const OIDC = "oidc"

const oidcNumber = 35

// oidcParts are the names of those records, in their order.
var oidcParts = []string{"", "2", "3", "4"}

func checkOIDC(_, name, value string) (string, string, error) {
	if !slices.Contains(oidcParts, name) {
		return "", "", invalid("value", "must have at most 16 KiB")
	}
	return name, value, nil
}

// OIDCChanges returns the changes that set the issuer of a tenant, given as an owner, to one line of text.
func OIDCChanges(owner, text string) (all []Change) {
	for _, name := range oidcParts {
		n := min(len(text), maxText)
		for n < len(text) && n > maxText-utf8.UTFMax && !utf8.RuneStart(text[n]) {
			n--
		}
		all, text = append(all, Change{Owner: owner, Kind: OIDC, Name: name, Value: text[:n]}), text[n:]
	}
	if text != "" {
		all = append(all, Change{Owner: owner, Kind: OIDC, Name: "more"}) // Put refuses it
	}
	return all
}

// OIDCOf returns the text that OIDCChanges has set for a tenant, or "". It has a secret: see Secret.
func (b *Book) OIDCOf(tenant string) string {
	var text []byte
	now := b.now().UnixMicro()
	for _, r := range recordsFrom(&b.memory, policy.TenantOwner+tenant, oidcNumber).ofKind(oidcNumber) {
		if r.holds(now) {
			text = append(text, r.value...)
		}
	}
	return string(text)
}

// TenantsWithOIDC returns up to limit tenants to which records give an issuer, in no order.
func (b *Book) TenantsWithOIDC(limit int) (tenants []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for owner := range b.index.holders[oidcNumber] {
		if len(tenants) >= limit {
			break
		}
		if tenant := strings.TrimPrefix(owner, policy.TenantOwner); b.OIDCOf(tenant) != "" {
			tenants = append(tenants, tenant)
		}
	}
	return tenants
}
