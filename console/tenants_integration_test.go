//go:build integration

package console

import (
	"slices"
	"testing"

	"github.com/chromedp/chromedp"

	"sluice/console/backend"
	"sluice/policy"
	"sluice/policy/problem"
	"sluice/quarantine/vault"
)

// A lastingShop has a provisioned tenant that outlasts world.reset.
type lastingShop struct{ *fakeProvider }

func (lastingShop) InFile(name string) bool { return name != "shop" }

func (lastingShop) DomainsOf(string) []string { return []string{"shop.test"} }

func TestTenantPagesInChromium(t *testing.T) {
	w := newWorld(t)
	p := w.provide()
	w.site.tenants = append(w.site.tenants, backend.Tenant{Name: "shop", Domains: []string{"shop.test"}, Admins: []string{"it@shop.test"}, May: w.site.tenants[0].May})
	w.setSite(lastingShop{p})
	w.lookAt(t, []screen{
		{"tenants", "operator", "", "/tenants", ""},
		{"tenant-settings", "operator", "", "/settings/tenant:shop", ""},
		{"tenant-delete", "operator", "", "/tenants/shop", ""},
		{"domain", "user", "it@shop.test", "/domains/shop.test", ""},
		{"domain-unproven", "user", "it@shop.test", "/domains/outlet.test?tenant=shop", ".go"},
	}, func(scheme string, width int64) bool {
		return scheme == "light" && width > 500
	})
}

func TestAliasDomainsInChromium(t *testing.T) {
	w, admin := newStocked(t), visitors['a']
	domains := []string{"annex.test", "pupils.test", "school.test"}
	w.site.tenants[2].Domains = domains
	site := &judgingSite{Site: w.Site, w: w.world}
	site.file.Routes, site.file.Staff = []policy.Route{{Name: "school", Tenant: "school", Domains: domains, MX: true}}, []string{admin}
	w.setSite(site)
	w.put(vault.Held, ann, "Trip")
	w.put(vault.Copy, admin, "Minutes")
	w.afterReset = func() { w.as("operator", "").send("PATCH", "/settings/annex.test", `{"alias_of": "pupils.test"}`) }
	w.lookAt(t, []screen{
		{"domain-choice", "user", admin, "/domains/school.test", ""},
		{"domain-main", "user", admin, "/domains/pupils.test", ""},
		{"domain-alias", "user", admin, "/domains/annex.test", ""},
		{"domain-alias-ask", "user", admin, "/domains/school.test/alias?of=pupils.test", ""},
		{"domain-alias-saved", "user", admin, "/domains/school.test/alias?of=pupils.test", "main .go"},
		{"domain-alias-end", "user", admin, "/domains/annex.test/alias", ""},
	}, func(scheme string, width int64) bool { return (scheme == "light") == (width == 320) })
}

func TestTableOfTenantsInChromium(t *testing.T) {
	w := newWorld(t)
	w.ail().ofSite = []problem.Problem{{Severity: problem.Waiting, Since: noon}}
	w.lookAt(t, []screen{{"tenant-table", "operator", "", "/tenants", ""}, {"own-problem", "user", "it@school.test", "/quarantine", ""}},
		func(string, int64) bool { return true })

	ctx := browse(t)
	link, err := w.core.Sessions.SignInLink("operator", "")
	if err == nil {
		err = chromedp.Do(ctx, chromedp.EmulateViewport(1440, 900), chromedp.Navigate(link), chromedp.Navigate(w.URL+"/tenants"))
	}
	if err != nil {
		t.Fatal(err)
	}
	seen := see[[]string](t, ctx, `[...document.querySelectorAll("tbody th")].filter(c => c.getBoundingClientRect().bottom <= innerHeight).map(c => c.firstChild.innerText)`)
	if len(seen) < 15 || !slices.Equal(seen[:4], []string{"school", "shop250", "shop100", "shop200"}) {
		t.Errorf("the first screen has %v", seen)
	}
}
