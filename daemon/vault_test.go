package daemon

import (
	"errors"
	"regexp"
	"strings"
	"testing"
	"time"

	"sluice/policy"
	"sluice/quarantine/vault"
)

// A reload changes the keys, the times and who gets copies, but cannot take the vault away.
func TestVaultFollowsReloads(t *testing.T) {
	disk, old := storeSecret+"stores: [{name: a, url: \"file://"+t.TempDir()+"\"}]\n", vaultKeyFile(t)
	source := goodConfig(t, disk+"vault: {key: "+old+"}\n")
	p := newTestProgram(t, source)
	defer p.stopServices()
	writeFile(t, source.File, baseConfig+disk+"copies: true\nvault: {key: ["+vaultKeyFile(t)+", "+old+"], held: 3d}\n")
	if _, err := p.reload(); err != nil {
		t.Fatal(err)
	}
	p.site.Renew()
	setup := p.site.State().Setup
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
		"Maintenance of the vault has failed: no answer":                                {CareError: errors.New("no answer")},
		"The vault has had no complete maintenance since 22 December 12:00 UTC":         {LastCare: now.Add(-72 * time.Hour)},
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
