package policy

import (
	"slices"
	"strings"
)

// MostGroups is the largest number of groups that a tenant can have: 100. Each may cost a search in its directory.
const MostGroups = 100

// GroupNameRule says what IsGroupName accepts.
const GroupNameRule = `a name has 1 to 63 of a-z, 0-9, "_" and "-"`

// IsGroupName reports whether a group can have this name.
func IsGroupName(name string) bool {
	return name != "" && len(name) <= 63 && strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789_-") == ""
}

const groupOwnerPrefix = "group:"

// GroupOwner returns a group as an owner of settings: "group:school/finance", or "group:/finance" without a tenant.
func GroupOwner(tenant, name string) string { return groupOwnerPrefix + tenant + "/" + name }

// ParseGroupOwner is the reverse of GroupOwner.
func ParseGroupOwner(owner string) (tenant, name string, ok bool) {
	rest, is := strings.CutPrefix(owner, groupOwnerPrefix)
	if !is {
		return "", "", false
	}
	i := strings.LastIndexByte(rest, '/')
	if i < 0 || !IsGroupName(rest[i+1:]) {
		return "", "", false
	}
	return rest[:i], rest[i+1:], true
}

// IsGroupOwner reports whether an owner is a group.
func IsGroupOwner(owner string) bool {
	_, _, is := ParseGroupOwner(owner)
	return is
}

// groupKinds are those of package settings that a group can have. The others are about addresses, routes or rights.
var groupKinds = []string{"allow", "block", "banned", "banned_page", "threshold", "subject_mark", "digest", "language", "key", "rule", "protected_name", "exception"}

// GroupCanHave reports whether a group can have changes of a kind.
func GroupCanHave(kind string) bool { return slices.Contains(groupKinds, kind) }
