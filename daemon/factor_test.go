package daemon

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"sluice/config/settings"
	"sluice/config/tenant/factor"
	"sluice/policy"
)

func TestSecondFactorFollowsThePerson(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, fmt.Sprintf(`  - {domains: [school.test], servers: [{address: "127.0.0.1:9"}]}
  - {name: customers, servers: [{address: "127.0.0.1:9"}]}
provision: {route: customers}
tenants: [{name: school, domains: [school.test], second_factor: required}]
console: {secret: 0123456789abcdef0123456789abcdef}
stores: [{name: a, url: "file://%s"}]
`, t.TempDir())))
	startServices(t, p)
	ops, a := signIn(t, p, "operator", ""), factor.Authenticator{Version: 1, ID: "hers"}
	ops.want(http.StatusOK, `PUT /tenants/shop {"domains": ["shop.test"]}`)
	ops.want(http.StatusOK, `PUT /mailboxes/tenant:school {"mailboxes": ["ann@school.test"]}`)
	for _, mailbox := range []string{"ann@school.test", "it@shop.test"} {
		if err := p.site.Book().Put(t.Context(), settings.Author{Name: mailbox}, settings.Change{Owner: mailbox, Kind: factor.Kind, Value: a.Text()}); err != nil {
			t.Fatal(err)
		}
	}
	for _, step := range []struct {
		request, mailbox string
		has, required    bool
	}{
		{`PATCH /settings/tenant:school {"second_factor": "optional"}`, "ann@school.test", true, true},
		{`PUT /mailboxes/tenant:school {"mailboxes": [{"address": "anna@school.test", "addresses": ["ann@school.test"]}]}`, "anna@school.test", true, true},
		{`PUT /mailboxes/tenant:school {"mailboxes": ["anna@school.test", "ann@school.test"]}`, "ann@school.test", false, true},
		{`PUT /mailboxes/tenant:school {"mailboxes": [{"address": "bob@school.test", "addresses": ["anna@school.test"]}]}`, "bob@school.test", true, true},
		{`PUT /mailboxes/tenant:school {"mailboxes": ["ann@school.test"]}`, "bob@school.test", true, true},
		{`POST /mailboxes/tenant:school {"add": ["bob@school.test"]}`, "bob@school.test", true, true},
		{`PATCH /settings/tenant:shop {"second_factor": "required"}`, "it@shop.test", true, true},
		{`DELETE /tenants/shop`, "it@shop.test", false, false},
		{`PUT /tenants/other {"domains": ["shop.test"]}`, "it@shop.test", false, false},
		{`PATCH /settings/tenant: {"second_factor": "required"}`, "it@shop.test", false, true},
	} {
		ops.want(http.StatusOK, step.request)
		tenant, _ := p.site.TenantOf(policy.DomainOf(step.mailbox))
		found, _ := p.site.Factors().Find(step.mailbox)
		if (found != nil) != step.has || step.has && found.ID != a.ID || p.site.RequiresFactor(tenant) != step.required {
			t.Errorf("after %s, %s has %+v; required: %v", step.request, step.mailbox, found, p.site.RequiresFactor(tenant))
		}
	}
	if text, err := p.site.Export("", p.console.At); !strings.Contains("\n"+text, "\nsecond_factor: required") || strings.Contains(text, factor.Kind) {
		t.Errorf("the export: %v\n%s", err, text)
	}
	ops.want(http.StatusBadRequest, `PATCH /settings/tenant:other {"second_factor": "yes"}`)
}
