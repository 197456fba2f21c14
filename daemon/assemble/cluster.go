package assemble

import (
	"errors"

	"sluice/cluster"
	"sluice/policy"
)

// ClusterSettings returns the settings of package cluster.
func (c *Loaded) ClusterSettings() cluster.Config {
	s := cluster.Config{
		Address: string(c.Cluster.Address), Advertise: c.Cluster.Advertise, Peers: c.Cluster.Peers,
		Redis: string(c.Cluster.Redis), RedisWait: c.Cluster.RedisWait, Memory: int(c.Cluster.Memory),
	}
	s.RedisRoots, _ = c.Cluster.RedisRoots() // package config reports the error
	s.RedisCertificate = c.Cluster.RedisCertificate()
	for _, one := range c.Cluster.Secret {
		s.Secrets = append(s.Secrets, []byte(one))
	}
	return s
}

// checkCluster checks all but the secrets, which package config checks.
func (l *Loaded) checkCluster() {
	if e, wrong := errors.AsType[*cluster.ConfigError](l.ClusterSettings().Check()); wrong && e.Part != "secrets" {
		l.Report("cluster.", policy.Errors{{Path: e.Part, Problem: e.Err.Error()}})
	}
}
