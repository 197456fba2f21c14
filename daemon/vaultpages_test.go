package daemon

import (
	"strings"
	"testing"
)

// newVaultProgram returns a program with a vault in a folder. extra may begin with further routes.
func newVaultProgram(t *testing.T, extra string) *Proxy {
	p := newTestProgram(t, goodConfig(t, extra+storeSecret+"stores: [{name: a, url: \"file://"+t.TempDir()+"\"}]\nvault: {key: "+vaultKeyFile(t)+"}\n"))
	t.Cleanup(p.stopServices)
	return p
}

func TestWhoHasCopiesAndSpool(t *testing.T) {
	const others = "  - {domains: [a.test, b.test], servers: [{address: \"127.0.0.1:9\"}], spool: {}}\n"
	owners := []string{"tenant:", "tenant:y", "tenant:ab", "ann@y.test", "ann@a.test", "tom@a.test", "b.test"}
	for _, c := range []struct{ settings, ofAB, copies string }{
		{"", "", ""},
		{"copies: true\n", ", copies: false", "tenant: tenant:y ann@y.test"},
		{"", ", copies: true", "tenant: tenant:ab ann@a.test tom@a.test b.test"},
		{"", ", mailboxes: {ann@a.test: {copies: true}}", "tenant: tenant:ab ann@a.test"},
	} {
		s := newVaultProgram(t, others+c.settings+"tenants: [{name: y, domains: [y.test]}, {name: ab, domains: [a.test, b.test]"+c.ofAB+"}]\n").site
		among := func(is func(string) bool) string {
			var found []string
			for _, owner := range owners {
				if is(owner) {
					found = append(found, owner)
				}
			}
			return strings.Join(found, " ")
		}
		if copies, spool := among(s.KeepsCopies), among(s.Spools); copies != c.copies || spool != "tenant: tenant:ab ann@a.test tom@a.test b.test" {
			t.Errorf("%+v: copies for %q, a spool for %q", c, copies, spool)
		}
	}
}
