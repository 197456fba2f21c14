package main

import (
	"errors"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"sluice/internal/vault"
	"sluice/policy"
)

// vaultKeyFile returns what stands in a configuration for a new key file.
func vaultKeyFile(t *testing.T) string {
	t.Helper()
	key, err := vault.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "key")
	writeFile(t, file, key)
	return `"${file:` + file + `}"`
}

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
		_, found := load(goodConfig(t, c.extra))
		errs, warnings := found.Split()
		if len(errs) != min(len(c.fault), 1) || !strings.Contains(errs.Error(), c.fault) || !strings.Contains(warnings.Error(), c.warning) || strings.Contains(errs.Error(), "canary") {
			t.Errorf("%s\nerrors %v\nwarnings %v", c.extra, errs, warnings)
		}
	}
}

// A reload changes the keys, the times and who gets copies, but cannot take the vault away.
func TestVaultFollowsReloads(t *testing.T) {
	disk, old := storeSecret+"stores: [{name: a, url: \"file://"+t.TempDir()+"\"}]\n", vaultKeyFile(t)
	source := goodConfig(t, disk+"vault: {key: "+old+"}\n")
	p := newTestProgram(t, source)
	defer p.shelving.close()
	writeFile(t, source.File, baseConfig+disk+"copies: true\nvault: {key: ["+vaultKeyFile(t)+", "+old+"], held: 3d}\n")
	if _, err := p.reload(); err != nil {
		t.Fatal(err)
	}
	p.renewPolicy()
	setup := p.state.Load().setup
	if p.shelving.vault.Keep(vault.Held) != 72*time.Hour || setup.Wrap == nil || !setup.Policy.RouteNamed("vault").IsVault() ||
		!setup.Policy.Scope(policy.Mailbox{Local: "a", Domain: "y.test"}).Copies() {
		t.Error("the new settings are not in force")
	}
	if _, err := p.shelving.vault.Care(t.Context()); err != nil {
		t.Fatal(err)
	}
	var page strings.Builder
	p.writeMetrics(&page)
	for _, m := range metricDocs {
		isLazy := m.name == "sluice_vault_undelivered_total"
		if strings.HasPrefix(m.name, "sluice_vault_") && !isLazy && !strings.Contains(page.String(), "\n"+m.name) {
			t.Errorf("%s is described but not there", m.name)
		}
	}
	for _, name := range regexp.MustCompile(`(?m)^sluice_vault_\w+`).FindAllString(page.String(), -1) {
		if docOf(name).help == "" {
			t.Errorf("%s has no line in metricDocs", name)
		}
	}
	writeFile(t, source.File, baseConfig+disk)
	if _, err := p.reload(); err == nil || !strings.Contains(err.Error(), "restart") {
		t.Errorf("without a key: %v", err)
	}
}

func TestVaultProblems(t *testing.T) {
	now := time.Date(2026, 12, 25, 12, 0, 0, 0, time.UTC)
	for want, status := range map[string]vault.Status{
		"": {LastCare: now.Add(-30 * time.Hour)},
		"The key of 1 message in the vault is missing":                                  {KeyMissing: 1},
		"2 messages were delivered without a copy, the last at 25 December 12:00 UTC":   {Uncopied: 2, LastUncopied: now},
		"1 message could not be stored in the vault, the last at 25 December 12:00 UTC": {Refused: 1, LastRefused: now},
		"3 messages could not be delivered after waiting for a server":                  {NeverExpire: 3},
		"1 object of the vault is damaged in a store":                                   {Damaged: 1},
		"A store has missed 5 writes of the vault":                                      {FailedWrites: 5},
		"Care of the vault has failed: no answer":                                       {CareError: errors.New("no answer")},
		"The vault has had no complete care since 22 December 12:00 UTC":                {LastCare: now.Add(-72 * time.Hour)},
	} {
		got := ""
		for _, p := range vaultProblems(status, now) {
			got += p.What
		}
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
