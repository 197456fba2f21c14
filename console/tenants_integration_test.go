//go:build integration

package console

import "testing"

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
