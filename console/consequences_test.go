package console

import (
	"encoding/json"
	"strings"
	"testing"

	"sluice/internal/tenant/provision"
)

// readWarnings sends a request that must succeed, and returns its warnings, one on each line.
func (v *visitor) readWarnings(request string) string {
	v.w.t.Helper()
	var result provision.Result
	if err := json.Unmarshal([]byte(v.want(200, request)), &result); err != nil {
		v.w.t.Fatal(err)
	}
	return strings.Join(result.Warnings, "\n")
}

func TestStaffByTheListOfMailboxesAreNamed(t *testing.T) {
	w := newWorld(t)
	w.provide()
	ops := w.as("operator", "")
	ops.want(200, `PUT /tenants/shop {"domains": ["shop.test", "outlet.test"]}`)
	ops.want(200, `PUT /mailboxes/tenant:shop {"mailboxes": ["admin@shop.test", {"address": "pat@shop.test", "role": "admin"},
		{"address": "lou@outlet.test", "role": "admin"}, {"address": "sam@shop.test", "role": "helpdesk"}]}`)
	for _, request := range []string{
		`PUT /tenants/shop {"admins": ["it@shop.test"]}`, `PUT /tenants/shop {"admins": ["it@shop.test"]}`, `PATCH /settings/tenant:shop {"helpdesk": null}`,
	} {
		got := ops.readWarnings(request)
		if !strings.Contains(got, "admin: lou@outlet.test, pat@shop.test.") || !strings.Contains(got, "helpdesk: sam@shop.test.") {
			t.Errorf("%s warns %q", request, got)
		}
	}
	page := text(ops.get("/settings/tenant:shop?section=staff"))
	if !strings.Contains(page, "list of mailboxes: lou@outlet.test, pat@shop.test") || !strings.Contains(page, "list of mailboxes: sam@shop.test") {
		t.Errorf("the page Staff has %q", findAll(`(Also, [^<]*)`, page))
	}
	ops.want(200, "PUT /tenants/shop "+ops.want(200, `PUT /tenants/shop {"admins": ["it@shop.test"]}`, `"warnings"`))
	ops.want(200, "GET /tenants/shop", `"admins":["it@shop.test"]`)
	for _, request := range []string{`PUT /tenants/shop {"subject_mark": "[x]"}`, `PATCH /settings/tenant:school {"admins": []}`} {
		if got := ops.readWarnings(request); got != "" {
			t.Errorf("%s warns %q", request, got)
		}
	}
	if got := ops.readWarnings(`PUT /tenants/shop {"admins": [], "domains": ["shop.test"]}`); !strings.Contains(got, "admin: pat@shop.test.") {
		t.Errorf("without the domain of Lou, the warnings are %q", got)
	}
}

func TestRemovedDomainsAreNamed(t *testing.T) {
	const both = ` {"domains": ["shop.test", "outlet.test"]}`
	for request, want := range map[string][]string{
		`PUT /tenants/shop` + both:                     nil,
		`PUT /tenants/shop {"domains": ["shop.test"]}`: {"outlet.test is removed", "its addresses in the list of mailboxes (2)", "its DKIM keys (s1)"},
		`PATCH /settings/tenant:shop {"domains": null}`: {
			"outlet.test is removed", "shop.test is removed", "its addresses in the list of mailboxes (1)",
		},
	} {
		w := newWorld(t)
		w.provideAll()
		ops := w.as("operator", "")
		ops.want(200, `PUT /tenants/shop`+both)
		ops.want(200, `PUT /tenants/shop {"dkim": [{"domain": "outlet.test", "selector": "s1"}]}`)
		ops.want(200, `PUT /mailboxes/tenant:shop {"mailboxes": ["kim@outlet.test", {"address": "pat@shop.test", "addresses": ["pat@outlet.test"]}]}`)
		got := ops.readWarnings(request)
		for _, part := range want {
			if !strings.Contains(got, part) {
				t.Errorf("%s warns %q, want %q", request, got, part)
			}
		}
		if want == nil && got != "" {
			t.Errorf("%s warns %q", request, got)
		}
	}
}
