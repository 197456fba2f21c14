package daemon

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

func TestStatusNamesStaffWhoSignInByMail(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, fmt.Sprintf(`  - {domains: [school.test], servers: [{address: "127.0.0.1:9"}]}
  - {name: customers, servers: [{address: "127.0.0.1:9"}]}
provision: {route: customers}
tenants: [{name: school, domains: [school.test]}]
console: {secret: 0123456789abcdef0123456789abcdef, operators: [ops@abroad.test]}
stores: [{name: a, url: "file://%s"}]
vault: {key: %s}
`, t.TempDir(), vaultKeyFile(t))))
	startServices(t, p)
	ops := signIn(t, p, "operator", "")
	const required = `{"oidc": {"issuer": "https://id.test", "client_id": "a", "client_secret": "b", "required": "staff"}}`
	for _, step := range [][2]string{
		{"GET /status", "Staff can"},
		{"PATCH /settings/tenant: " + required, ""},
		{`POST /mailboxes/tenant:school {"add": [{"address": "it@school.test", "role": "helpdesk"}]}`, "Staff of school can"},
		{"PATCH /settings/tenant:school " + required, ""},
	} {
		ops.want(http.StatusOK, step[0])
		if l := describeSecondFactor(p.site)[0]; l.On != (step[1] == "") || !strings.HasPrefix(l.How, step[1]) {
			t.Errorf("after %s: %+v", step[0], l)
		}
	}
	ops.want(http.StatusOK, `PUT /tenants/abroad {"domains": ["abroad.test"]}`)
	if page := string(ops.want(http.StatusOK, "GET /status")); !strings.Contains(page, "ops@abroad.test cannot sign in") || !strings.Contains(page, "second_factor") {
		t.Errorf("with the operator's domain in a tenant: %s", page)
	}
}
