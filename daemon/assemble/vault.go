package assemble

import (
	"fmt"
	"slices"

	"sluice/quarantine/vault"
)

// VaultSettings returns what a reload may change in the vault.
func (l *Loaded) VaultSettings() vault.Settings {
	s := vault.Settings{Held: l.Vault.Held, Copies: l.Vault.Copies, SealTo: map[string][]string{}}
	for _, key := range l.Vault.Key {
		s.Keys = append(s.Keys, string(key))
	}
	for _, t := range l.Tenants {
		if len(t.SealTo) > 0 {
			s.SealTo[t.Name] = t.SealTo
		}
	}
	return s
}

// checkVault checks the keys of the vault, and whether the stores can bear it.
func (l *Loaded) checkVault() {
	if !l.HasVault() {
		return
	}
	for i, key := range l.Vault.Key {
		if path := fmt.Sprintf("vault.key[%d]", i); !l.Faulty(path) && !l.Faulty("vault.key") {
			if err := vault.CheckKey(string(key)); err != nil {
				l.Errorf(path, `%v; "sluice vault key" writes a new one`, err)
			}
		}
	}
	for i, t := range l.Tenants {
		if len(t.SealTo) == 0 {
			continue
		}
		if err := vault.CheckSealTo(t.SealTo); err != nil {
			l.Errorf(fmt.Sprintf("tenants[%d].seal_to", i), "%v", err)
		}
	}
	switch folder := slices.IndexFunc(l.Stores, isFolder); {
	case len(l.Stores) == 0 && !l.Faulty("stores"):
		l.Errorf("vault", "the vault needs stores: name a folder or buckets there, see docs/install.md#add-a-store")
	case folder >= 0 && (len(l.Cluster.Peers) > 0 || l.Cluster.Redis != ""):
		l.Errorf(fmt.Sprintf("stores[%d].url", folder), "pods do not share a folder, so each would have a vault of its own; give several pods buckets")
	case len(l.Stores) == 2:
		l.Warnf("stores", "with two stores the vault needs both, so it fails if either does; use one or three")
	}
}
