package console

import (
	"net/http"
	"regexp"
	"slices"
	"strings"

	"sluice/internal/tenant/group"
)

// ownerOrGroup is Console.owner for lists and settings, which a group can have too.
func (c *rights) ownerOrGroup(p *person, text string) (string, error) {
	if !group.IsOwner(text) {
		return c.owner(p, text)
	}
	if c.over(p, text) == nobody {
		return "", errNotFound
	}
	return text, nil
}

// groupPath matches a path in which the slash of a group's owner is not escaped.
var groupPath = regexp.MustCompile(`^((?:` + apiPath + `)?/(?:lists|settings|rules)/group(?::|%3[Aa])[^/]*)/([^/]+(?:/advanced)?)$`)

// withGroupPaths lets people write /settings/group:school/finance, as they read it everywhere else.
func withGroupPaths(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if m := groupPath.FindStringSubmatch(r.URL.EscapedPath()); m != nil && !strings.Contains(strings.ToUpper(m[1]), "%2F") {
			r.URL.RawPath = m[1] + "%2F" + m[2]
		}
		next.ServeHTTP(w, r)
	})
}

// choicesWithGroups is choices with the first groups of the tenant whose lists or settings a page shows.
func (c *rights) choicesWithGroups(p *person, here string) []choice {
	all := c.choices(p, here)
	tenant, _ := c.setup.tenantOf(here)
	all = slices.DeleteFunc(all, func(o choice) bool { return group.IsOwner(o.Owner) })
	for i, name := range c.site.GroupNames(tenant) {
		if owner := group.Owner(tenant, name); (i < maxChoices || owner == here) && c.over(p, owner) != nobody {
			all = append(all, choice{owner, name, owner == here})
		}
	}
	return all
}
