package assemble

import (
	"fmt"
	"strings"
	"testing"

	"sluice/config"
)

func TestOutageAddressInTheFile(t *testing.T) {
	const file = `hostname: mx.test
listeners: [{address: "127.0.0.1:25"}]
routes: [{domains: [%q], servers: [{address: "127.0.0.1:9"}]}, {domains: [firm.test], servers: [{address: "127.0.0.1:10"}]},
  {domains: [neighbour.test], servers: [{address: "127.0.0.1:9"}]}]
tenants: [{name: school, domains: [school.test], outage_address: %q}]
`
	for _, c := range []struct{ domain, address, more, want string }{
		{"school.test", "it@far.test", "", "no route takes mail for far.test"},
		{"school.test", "it@far.test", `relay: {routes: [{domains: ["*"], mx: true}]}`, ""},
		{"school.test", "it@firm.test", "", ""},
		{"school.test", "it@school.test", "", "own servers"},
		{"school.test", "it@neighbour.test", "", "own servers"},
		{"school.test", "nobody", "", "not an address"},
		{"no domain", "it@far.test", "", "not a domain"},
	} {
		_, problems := Load(config.Source{File: "-", Stdin: strings.NewReader(fmt.Sprintf(file, c.domain, c.address) + c.more)})
		if got := fmt.Sprint(problems); !strings.Contains(got, c.want) || c.want == "" && len(problems) > 0 {
			t.Errorf("%+v: %s", c, got)
		}
	}
}
