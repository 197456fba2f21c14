package web

import (
	"cmp"
	"slices"
	"strings"

	"sluice/policy"
)

// A NavItem is a page in the navigation.
type NavItem struct {
	Path, Name string
	Here       bool
}

// A Place's rank begins with that of its group in the menu.
const (
	Messages = 100 * (iota + 1)
	Filtering
	Administration
)

// A sideMenu has the pages that the reader can open, and for staff the way to another scope.
type sideMenu struct {
	Groups [4]struct {
		Name  string
		Items []NavItem
	}
	Chooser string
	Wider   *NavItem // the same page without a scope; nil: it has none
}

// SideMenu returns the menu.
func (v *View) SideMenu() (m sideMenu) {
	var places []Place
	for _, s := range v.server.subjects {
		if s.Places != nil {
			places = append(places, s.Places(v)...)
		}
	}
	slices.SortStableFunc(places, func(a, b Place) int { return cmp.Compare(a.Rank, b.Rank) })
	q, back := v.Call, &chooserPage{Page: "/mail"}
	for _, p := range places {
		if q.Who.Highest() < p.Least || !p.On {
			continue
		}
		g, here := &m.Groups[p.Rank/100], v.Page() == p.Path || slices.Contains(p.Also, v.Page())
		g.Name = [...]string{"", "Messages", "Filtering", "Administration"}[p.Rank/100]
		g.Items = append(g.Items, NavItem{q.withScope(p.Path), p.Name, here})
		if here && p.Least < Operator || v.Page() == chooserPath && v.Asked("page") == p.Path {
			back.Page = p.Path
		}
	}
	m.Chooser = q.withScope(string(AskOwner(back.Page)))
	if q.Scope != "" {
		m.Wider = &NavItem{Path: back.Path(""), Name: v.ScopeName("")}
	}
	return m
}

// ScopeName returns what the menu calls a scope.
func (v *View) ScopeName(scope string) string {
	switch scope = cmp.Or(scope, v.server.rights.findWidest(v.Call.Who)); scope {
	case "":
		return v.menu.Text("All my domains")
	case policy.Everybody:
		return v.menu.Text("Everybody")
	}
	return v.OwnerName(scope)
}

// For returns a heading that names an owner, unless that is "" or the mailbox of a user.
func (v *View) For(heading, owner string) string {
	switch heading = v.lang.Text(heading); {
	case owner == "" || !v.Staff():
		return heading
	case owner == policy.Everybody:
		return v.lang.Text("{1} for everybody", heading)
	}
	return v.lang.Text("{1} for {2}", heading, v.OwnerName(owner))
}

// ForMail is For with the owner whose mail a list has: see Rights.OwnersIn.
func (v *View) ForMail(heading string) string {
	if policy.IsGroupOwner(v.Call.Scope) {
		return v.ForTenant(heading)
	}
	return v.For(heading, v.Call.Scope)
}

// ForTenant is For on a page that goes by Rights.TenantInScope.
func (v *View) ForTenant(heading string) string {
	switch tenant, ok := v.server.rights.TenantInScope(v.Call); {
	case v.Call.Scope == "":
		return v.lang.Text(heading)
	case !ok:
		return v.For(heading, v.server.rights.findWidest(v.Call.Who))
	case tenant == "":
		return v.For(heading, strings.Join(v.server.setup.Tenant("").Domains, ", "))
	default:
		return v.For(heading, policy.TenantOwner+tenant)
	}
}
