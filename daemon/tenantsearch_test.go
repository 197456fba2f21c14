package daemon

import (
	"strings"
	"testing"
)

func TestTenantsAreFoundByAnyPart(t *testing.T) {
	p := openShop(t).p
	want := func(part string, most int, names string) {
		t.Helper()
		if got := strings.Join(p.site.FindTenants(part, most), " "); got != names {
			t.Errorf("%q finds %q, want %q", part, got, names)
		}
	}
	ops := signIn(t, p, "operator", "")
	want("dental", 9, "")
	ops.want(200, `PUT /tenants/maple-dental {"domains": ["dental-a.test", "dental-b.test", "dental-c.test"]}`)
	ops.want(200, `PUT /tenants/smile {"domains": ["dentalz.test"]}`)
	want("dental", 2, "maple-dental smile")
	want("s.t", 9, "shop")
	want("", 1, "maple-dental")
	want("p\ns.", 9, "")
	ops.want(200, `PATCH /settings/tenant:smile?force=true {"domains": ["teeth.test"]}`)
	want("dental", 9, "maple-dental")
	want("eeth", 9, "smile")
}
