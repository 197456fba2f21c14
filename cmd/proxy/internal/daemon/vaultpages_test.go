package daemon

import (
	"fmt"
	"strings"
	"testing"

	"github.com/VictoriaMetrics/metrics"

	"sluice/internal/filter/sender"
	"sluice/internal/vault"
	"sluice/internal/vault/vaultaccess"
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

// Also if no pod remembers the message any more.
func TestReleaseFromVaultVouchesAndReports(t *testing.T) {
	p := newVaultProgram(t, "tenants: [{name: y, domains: [y.test]}]\n")
	for domain, proof := range map[string]string{"proven.test": "proven", "claimed.test": ""} {
		w := p.shelving.vault.Begin(vault.Held)
		fmt.Fprintf(w, "From: info@%s\r\nSubject: Offer\r\n\r\n%s\r\n", domain, strings.Repeat("We would like to show you what we have made for the spring fair. ", 5))
		entries, err := w.Commit(t.Context(), vault.Card{Tenant: "y", Mailbox: "ann@y.test", Tracking: "FORGOTTEN.1", Author: "info@" + domain, Proof: proof})
		if err != nil {
			t.Fatal(err)
		}
		reported := metrics.GetOrCreateCounter(`sluice_fingerprint_reports_total{as="ham",result="unknown"}`)
		before := reported.Get()
		vaultaccess.Unwrap(p.held.Vault).Learn(t.Context(), entries[0])
		known := p.site.Config().NewKnownSenders(p.pod)
		if here, elsewhere := known.Standing("y", domain), known.Standing("other", domain); (here == sender.Familiar) != (proof != "") || elsewhere == sender.Familiar {
			t.Errorf("%s stands at %v in its recipient's tenant, and at %v in another", domain, here, elsewhere)
		}
		if reported.Get() == before {
			t.Errorf("%s: no report of ham", domain)
		}
	}
}
