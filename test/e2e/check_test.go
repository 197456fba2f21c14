package e2e

import (
	"bytes"
	"strings"
	"testing"

	"sluice/cmd/proxy/cli"
)

func TestCheckNamesTopLevelRights(t *testing.T) {
	src := goodConfig(t, twoTenants+`may: {users: [release], admins: [people, servers]}
helpdesk: [desk@y.test]
admins: [chief@y.test]
console: {operators: [ops@elsewhere.test], tokens: [{name: monitor, token: "0123456789abcdef0123"}]}
`)
	var out bytes.Buffer
	if code := program.Run(t.Context(), []string{"check-config", src.File}, nil, &out, &out); code != cli.ExitDone {
		t.Errorf("check-config: %d", code)
	}
	for _, want := range []string{
		"note: desk@y.test sees", "note: chief@y.test sees", `note: the token "monitor" sees`, `note: the admins of the tenant "school" may choose`,
		"warning: no route takes mail for elsewhere.test",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("check-config lacks %q:\n%s", want, &out)
		}
	}
	if notes := mustLoad(t, goodConfig(t, "helpdesk: [desk@y.test]\n")).WideRights(); len(notes) > 0 {
		t.Errorf("without tenants: %v", notes)
	}
}
