package settings

// Hidden stands for the value of a secret record in all that Get, Of, All and Changes return.
const Hidden = "(hidden)"

// IsSecret reports whether the values of a kind are shown as Hidden.
func IsSecret(kind string) bool { return kindOf(kind).is(secret) }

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
