package assemble_test

import (
	"strings"
	"testing"

	"sluice/daemon/assemble"
)

func TestVaultConfiguration(t *testing.T) {
	folder := func(name string) string { return "{name: " + name + ", url: \"file://" + t.TempDir() + "\"}" }
	key, disk := "vault: {key: "+vaultKeyFile(t)+"}\n", storeSecret+"stores: ["+folder("a")+"]\n"
	const cluster = "cluster: {secret: 0123456789abcdef0123456789abcdef, "
	for _, c := range []struct{ extra, fault, warning string }{
		{extra: key + disk + "quarantine: vault\ncopies: true\nmailboxes: {a@y.test: {copies: false}}\nrules: {literal.gtube: {action: quarantine, route: vault}}\n"},
		{extra: "  - {name: vault, servers: [{address: \"127.0.0.1:10\"}]}\nquarantine: vault\ncopies: false\n"},
		{extra: "  - {name: vault, servers: [{address: \"127.0.0.1:10\"}]}\n" + key + disk, fault: "give this route another name"},
		{extra: "quarantine: vault\n", fault: `"quarantine": vault needs a vault`},
		{extra: "domain_settings: {y.test: {copies: true}}\n", fault: `"copies" needs a vault`},
		{extra: "tenants: [{name: a, domains: [y.test], seal_to: [age1x]}]\n", fault: `"seal_to" needs a vault`},
		{extra: key + disk + "tenants: [{name: a, domains: [y.test], seal_to: [age1x]}]\n", fault: "age"},
		{extra: disk + "vault: {key: canary}\n", fault: "sluice vault key"},
		{extra: key, fault: "needs stores"},
		{extra: key + disk + cluster + "redis: \"redis://127.0.0.1:9\"}\n", fault: "do not share a folder"},
		{extra: key + disk + cluster + "address: \"127.0.0.1:7000\", peers: [\"127.0.0.1:7002\"]}\n", fault: "do not share a folder"},
		{extra: key + storeSecret + "stores: [" + folder("a") + ", " + folder("b") + "]\n", warning: "needs both"},
	} {
		_, found := assemble.Load(goodConfig(t, c.extra))
		errs, warnings := found.Split()
		if len(errs) != min(len(c.fault), 1) || !strings.Contains(errs.Error(), c.fault) || !strings.Contains(warnings.Error(), c.warning) || strings.Contains(errs.Error(), "canary") {
			t.Errorf("%s\nerrors %v\nwarnings %v", c.extra, errs, warnings)
		}
	}
}
