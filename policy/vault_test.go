package policy

import (
	"strings"
	"testing"
)

func TestVaultByName(t *testing.T) {
	quarantine, divert := Quarantine, Divert
	main, named := relay("main", "y.test"), relay("vault")
	for name, c := range map[string]struct {
		settings Settings
		uses     bool
		problem  string
	}{
		"the vault":        {settings: Settings{Vault: true, Routes: []Route{main}, Level: Level{Quarantine: InVault}}, uses: true},
		"by a rule":        {settings: Settings{Vault: true, Level: Level{Rules: map[string]RuleSetting{"a.b": {Action: &quarantine, Route: InVault}}}}, uses: true},
		"copies":           {settings: Settings{Vault: true, Level: Level{Copies: new(true)}}, uses: true},
		"no copies for me": {settings: Settings{Vault: true, Level: Level{Copies: new(true)}, Mailboxes: map[string]Level{"a@y.test": {Copies: new(false)}}}},
		"a route":          {settings: Settings{Routes: []Route{main, named}, Level: Level{Quarantine: InVault}}},
		"neither":          {settings: Settings{Level: Level{Quarantine: InVault}}, problem: "there is no vault"},
		"both":             {settings: Settings{Vault: true, Routes: []Route{named}}, problem: "another name"},
		"divert":           {settings: Settings{Vault: true, Level: Level{Rules: map[string]RuleSetting{"a.b": {Action: &divert, Route: InVault}}}}, problem: "only quarantined"},
	} {
		s, err := New(c.settings)
		if (err != nil) != (c.problem != "") || err != nil && !strings.Contains(err.Error(), c.problem) {
			t.Errorf("%s: got %v, want %q", name, err, c.problem)
		}
		if err == nil && (s.Scope(Mailbox{"a", "y.test"}).MayUseVault() != c.uses || s.RouteNamed(InVault).IsVault() != c.settings.Vault) {
			t.Errorf("%s: the vault is not used as it should be", name)
		}
	}
}
