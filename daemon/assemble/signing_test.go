package assemble_test

import (
	"fmt"
	"strings"
	"testing"

	"sluice/config"
)

func TestSourcesOfATenant(t *testing.T) {
	text := strings.Replace(fmt.Sprintf(smartHostConfig, "127.0.0.1:53", "127.0.0.1:25", ""), `routes: [{domains: ["*"], `, `routes: [
    {domains: ["*"], mx: true}, {domains: ["*"], mx: true, tenant: x, ehlo_name: x.mx.test},
    {domains: [bank.test], mx: true, ehlo_name: bank.mx.test}, {domains: [z.test], `, 1)
	l := mustLoad(t, config.Source{File: "-", Stdin: strings.NewReader(text)})
	for tenant, want := range map[string]string{"x": "x.mx.test bank.mx.test ", "y": "mx.test bank.mx.test "} {
		got := ""
		for _, s := range l.FindSources(tenant) {
			got += s.Name + " "
		}
		if got != want {
			t.Errorf("%s sends as %q, want %q", tenant, got, want)
		}
	}
}

func TestSourcesOfAllHosts(t *testing.T) {
	for _, c := range []struct{ route, mx, want string }{
		{"mx: true", "[]", "mx.test "},
		{"mx: true", "[mx2.test, MX.test]", "mx.test mx2.test "},
		{"mx: true", "[balancer.test]", "mx.test "},
		{"mx: true, ehlo_name: out.test", "[mx.test, mx2.test]", "out.test "},
		{`servers: [{address: "smart.test:25"}]`, "[mx.test, mx2.test]", ""},
	} {
		text := strings.Replace(fmt.Sprintf(smartHostConfig, "127.0.0.1:53", "127.0.0.1:25", "\nprovision: {mx: "+c.mx+"}"),
			`["*"], servers: [{address: "127.0.0.1:25"}], tls: none`, `["*"], `+c.route, 1)
		got := ""
		for _, s := range mustLoad(t, config.Source{File: "-", Stdin: strings.NewReader(text)}).FindSourcesOfAllHosts("x") {
			got += s.Name + " "
		}
		if got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
