package config

import (
	"strings"
	"testing"
)

func TestForeignOperatorWithARelay(t *testing.T) {
	for operator, want := range map[string]string{"ops@abroad.test": "", "ops@northfeld.test": "whoever has this domain can sign in"} {
		_, found := Load(Source{File: "-", Stdin: strings.NewReader(`hostname: mx.test
listeners: [{address: ":25"}]
routes: [{domains: [northfield.test], servers: [{address: "127.0.0.1:9"}]}]
relay: {routes: [{domains: ["*"], mx: true}]}
admins: [` + operator + "]\n")}, noModules)
		if want == "" && len(found) > 0 || want != "" && (len(found) != 1 || !strings.Contains(found[0].String(), want)) {
			t.Errorf("%s: %v", operator, found)
		}
	}
}
