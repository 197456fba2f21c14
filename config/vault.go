package config

import (
	"fmt"
	"time"
)

// Vault has the settings of the sealed mail in the stores.
type Vault struct {
	Key    []Secret      `key:"key" single:"yes" restart:"on" doc:"Keys from files, as age-keygen or \"sluice vault key\" writes them. The first seals, all open. Without the key no stored message can be read. Unset: there is no vault."`
	Held   time.Duration `key:"held" default:"15d" min:"1h" doc:"How long mail stays quarantined with quarantine: vault."`
	Copies time.Duration `key:"copies" default:"14d" min:"1h" doc:"How long the copies of delivered mail are kept."`
}

// HasVault reports whether the configuration has a vault.
func (c *Config) HasVault() bool { return len(c.Vault.Key) > 0 }

// needsVault ends the error for a setting that has no effect without a vault.
const needsVault = `needs a vault: set "vault.key" to a file that "sluice vault key" has written`

// checkVault reports the settings that need a vault if there is none. The program checks the keys and the stores.
func (l *File) checkVault() {
	if l.HasVault() || l.faulty["vault.key"] {
		return
	}
	for i := range l.Tenants {
		if len(l.Tenants[i].SealTo) > 0 {
			l.Errorf(fmt.Sprintf("tenants[%d].seal_to", i), `"seal_to" %s`, needsVault)
		}
	}
}

// copies checks the key copies of the level at path, and returns it.
func (l *File) copies(c *Level, path string) *bool {
	if c.Copies != nil && *c.Copies && !l.HasVault() && !l.faulty["vault.key"] {
		l.Errorf(join(path, "copies"), `"copies" %s`, needsVault)
	}
	return c.Copies
}
