package settings

import "sluice/internal/tenant/factor"

// Hidden stands for the value of a secret record in all that Get, Of, All and Changes return.
const Hidden = "(hidden)"

// secretKinds has the kinds whose values are passwords, keys or tokens. Stores get them sealed, like
// all records.
var secretKinds = map[string]bool{Token: true, Client: true, DKIM: true, LDAP: true, OIDC: true, factor.Kind: true}

// IsSecret reports whether the values of a kind are shown as Hidden.
func IsSecret(kind string) bool { return secretKinds[kind] }

func hide(value string) string {
	if value == "" {
		return ""
	}
	return Hidden
}

// Secret returns the value in force of a secret record, or "". It is for the code that uses the
// secret, and never for a page, an export or a log.
func (b *Book) Secret(owner, kind, name string) string {
	k := kindOf(kind)
	owner, _, err := normalOwner(owner)
	if k == nil || err != nil {
		return ""
	}
	for _, r := range recordsFrom(&b.memory, b.person(owner), k.number).ofKind(k.number) {
		if string(r.name) == name && r.holds(b.now().UnixMicro()) {
			return string(r.value)
		}
	}
	return ""
}
