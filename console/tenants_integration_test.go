//go:build integration

package console

import (
	"slices"
	"testing"

	"github.com/chromedp/chromedp"

	"sluice/internal/problem"
)

// A lastingShop has a provisioned tenant that outlasts world.reset.
type lastingShop struct{ *fakeProvider }

func (lastingShop) InFile(name string) bool { return name != "shop" }

func (lastingShop) DomainsOf(string) []string { return []string{"shop.test"} }

func TestTenantPagesInChromium(t *testing.T) {
	w := newWorld(t)
	p := w.provide()
	w.site.tenants = append(w.site.tenants, Tenant{Name: "shop", Domains: []string{"shop.test"}, Admins: []string{"it@shop.test"}, May: w.site.tenants[0].May})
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
