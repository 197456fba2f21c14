package assemble

import (
	"bytes"
	"slices"

	"sluice/cluster"
	"sluice/cluster/seal"
)

// derivedMark begins the secrets that are derived from console.secret. By it a process that takes
// over tells them from a generated one.
const derivedMark = "derived from console.secret "

// TableSecrets returns the secrets of what a pod remembers: cluster.secret, or else one for each
// console.secret. It returns none if both are unset.
func (c *Loaded) TableSecrets() [][]byte {
	if secrets := c.ClusterSettings().Secrets; len(secrets) > 0 {
		return secrets
	}
	return c.DerivedSecrets()
}

// DerivedSecrets returns a secret for each console.secret.
func (c *Loaded) DerivedSecrets() (secrets [][]byte) {
	for _, one := range c.Console.Secret {
		key := seal.New([]byte(one)).Hash("tables")
		secrets = append(secrets, append([]byte(derivedMark), key[:]...))
	}
	return secrets
}

// PodSecrets returns TableSecrets for a process that has inherited those of an older one.
//
// Without cluster.secret, a secret that the older process has generated stays in use: lost replies and
// receipts depend on it, and an older version that takes over again knows only the first. Stores get
// the keys that follow from it, so nothing in them is lost when it ends with a restart.
func (c *Loaded) PodSecrets(inherited [][]byte) [][]byte {
	own := c.TableSecrets()
	switch {
	case len(own) == 0:
		return inherited
	case len(c.Cluster.Secret) > 0:
		return own
	}
	generated := slices.DeleteFunc(slices.Clone(inherited), func(s []byte) bool { return bytes.HasPrefix(s, []byte(derivedMark)) })
	return append(generated, own...)
}

// KeyOfPseudonyms returns the key that applies without privacy.key, or that of fallback if the
// configuration has no secret. It depends on nothing inherited, so that a command can compute it.
func (c *Loaded) KeyOfPseudonyms(fallback *cluster.Peer) [32]byte {
	if secrets := c.TableSecrets(); len(secrets) > 0 || fallback == nil {
		return cluster.New(cluster.Config{Secrets: secrets}).Key(pseudonymKey)
	}
	return fallback.Key(pseudonymKey)
}

// pseudonymKey is the name of the key that is derived from the cluster's secret.
const pseudonymKey = "pseudonyms"
