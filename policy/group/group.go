// Package group has the names of groups: mailboxes of a tenant that share settings, at a level between domain and
// mailbox. It stands below package policy, which alone finds a mailbox's group.
package group

import (
	"slices"
	"strings"
)

// Most is the largest number of groups that a tenant can have: 100. Each may cost a search in its directory.
const Most = 100

// NameRule says what IsName accepts.
const NameRule = `a name has 1 to 63 of a-z, 0-9, "_" and "-"`

// IsName reports whether a group can have this name.
func IsName(name string) bool {
	return name != "" && len(name) <= 63 && strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789_-") == ""
}

const ownerPrefix = "group:"

// Owner returns a group as an owner of settings: "group:school/finance", or "group:/finance" without a tenant.
func Owner(tenant, name string) string { return ownerPrefix + tenant + "/" + name }

// ParseOwner is the reverse of Owner.
func ParseOwner(owner string) (tenant, name string, ok bool) {
	rest, is := strings.CutPrefix(owner, ownerPrefix)
	if !is {
		return "", "", false
	}
	i := strings.LastIndexByte(rest, '/')
	if i < 0 || !IsName(rest[i+1:]) {
		return "", "", false
	}
	return rest[:i], rest[i+1:], true
}

// IsOwner reports whether an owner is a group.
func IsOwner(owner string) bool {
	_, _, is := ParseOwner(owner)
	return is
}

// kinds are those of package settings that a group can have. The others are about addresses, routes or rights.
var kinds = []string{"allow", "block", "banned", "banned_page", "threshold", "subject_mark", "digest", "language", "key", "rule", "protected_name", "exception"}

// CanHave reports whether a group can have changes of a kind.
func CanHave(kind string) bool { return slices.Contains(kinds, kind) }
