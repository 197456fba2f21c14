package config

import (
	"fmt"
	"strings"
	"testing"
)

func routeWith(domains string) string {
	return "  - {servers: [{address: \"127.0.0.1:9\"}], tls: none, domains: [" + domains + "]}\n"
}

func TestDomainFiles(t *testing.T) {
	alone := routeWith(`"file:FILE"`)
	for _, c := range []struct{ extra, content, want string }{
		{routeWith(`"file:FILE", Z.test`), "# ours\r\nA.test.\nz.test\na.test # again\n.a.test\nbücher.test", "Z.test [Z.test a.test .a.test xn--bcher-kva.test]"},
		{routeWith(`z.test, "${file:FILE}"`), "a.test\nb.test\n", "z.test [z.test a.test b.test]"},
		// The first route names y.test itself.
		{alone, inUTF16("y.test\na.test\n"), "/file [a.test]"},
		{alone, "a.test\n*\n", `FILE:2:1: "*" would take`},
		{alone, "a.test\n*.\n", "FILE:2:1: not a"},
		{alone, "a.test\n＊\n", "FILE:2:1: not a"},
		{alone, "file:/other\n", "FILE:1:1: not a domain"},
		{alone, "a.test OK\n", "FILE:1:1: want one domain"},
		{alone, "domain\na.test\n", "FILE:1:1: warning: a name without a dot"},
		{alone, "", "FILE has no domain"},
		{alone, "# none\n\n", "FILE has no domain"},
		{routeWith(`"file:FILE.gone"`), "", "no such file"},
		{routeWith("\"file:FILE\",\n      b@c"), "a.test\nb.test\n", `sluice.yaml:10:7: "domains`},
		{alone + routeWith(`z.test, "file:FILE"`), "a.test\n", "FILE:1:1: a file of the route at "},
		{`tenants: [{name: t, domains: ["file:FILE"]}]`, "a.test\n", "only a route for incoming mail"},
	} {
		l, got, warnings := loadWith(t, c.extra, c.content)
		if got == "" {
			rt := l.Policy.Route("a.test")
			got = fmt.Sprint(warnings, rt.Name, " ", rt.Domains)
		}
		if !strings.Contains(got, c.want) || strings.Contains(got, "\n") {
			t.Errorf("%s with %q: %s, want %s", c.extra, c.content, got, c.want)
		}
	}
}

func TestDomainFileIsHashedAndNotDumped(t *testing.T) {
	name := tempFile(t, "first.test\n")
	source := goodConfig(t, routeWith(`"file:`+name+`", z.test`))
	before := mustLoad(t, source)
	var many strings.Builder
	for i := range 10_000 {
		fmt.Fprintf(&many, "d%d.test\n", i)
	}
	writeFile(t, name, many.String())
	after := mustLoad(t, source)
	if after.SharedHash == before.SharedHash || after.Policy.Route("d9999.test") == nil || after.Policy.Route("first.test") != nil {
		t.Error("the file's change has no effect")
	}
	if dump := after.Dump(false); dump != before.Dump(false) || !strings.Contains(dump, `/file", z.test]`) {
		t.Errorf("%.1000s", dump)
	}
}
