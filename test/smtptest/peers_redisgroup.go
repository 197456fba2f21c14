//go:build integration

package smtptest

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// A RedisSetup describes the servers for StartRedisWith. Their URL names a user with the least rights.
type RedisSetup struct {
	Sentinel bool // a Sentinel with a password names the server
	Shards   int  // the number of primaries of a Cluster; 0: none

	// Of a Cluster.
	Replicas      bool          // each primary has a replica, which takes over after 3 s
	RoundTrip     time.Duration // clients reach each node through a delay
	OnlyLastIsFar bool          // only the last node has that delay

	// TLS, if not nil, signs the certificates of the servers, and must have signed those of clients.
	TLS *CA
}

// StartRedisWith runs servers until the test ends. It returns the first, which has all in Nodes.
func StartRedisWith(t testing.TB, s RedisSetup) *Redis {
	t.Helper()
	count := max(s.Shards, 1)
	if s.Replicas {
		count *= 2
	}
	var nodes []*Redis
	for i := range count {
		own := s
		if s.OnlyLastIsFar && i < count-1 {
			own.RoundTrip = 0
		}
		nodes = append(nodes, startRedisNode(t, own))
	}
	r, scheme := nodes[0], "redis"
	if s.TLS != nil {
		scheme = "rediss"
	}
	r.Nodes, r.URL = nodes, scheme+"://pod:hunter2@"+r.Public
	r.another = func(t testing.TB) *Redis { return StartRedisWith(t, s) }
	switch {
	case s.Shards > 0:
		joinRedisCluster(t, nodes[:s.Shards], nodes[s.Shards:])
	case s.Sentinel:
		r.URL = scheme + "://:sesame@" + r.startSentinel("requirepass sesame", s.TLS) + "?master_name=sluice&username=pod&password=hunter2"
	}
	return r
}

func portOf(addr string) string {
	_, port, _ := net.SplitHostPort(addr)
	return port
}

// redisTLS returns the arguments with which a server also listens by TLS at addr.
func redisTLS(t testing.TB, ca *CA, addr string) []string {
	pair, roots := KeyPairFile(t, ca.Certificate("127.0.0.1")), filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(roots, ca.PEM(), 0o600); err != nil {
		t.Fatal(err)
	}
	return []string{"--tls-port", portOf(addr), "--tls-cert-file", pair, "--tls-key-file", pair, "--tls-ca-cert-file", roots, "--tls-replication", "yes"}
}

func startRedisNode(t testing.TB, s RedisSetup) *Redis {
	t.Helper()
	free, rights := FreeAddrs(t, 3), RedisRights
	r := &Redis{Addr: free[0], Public: free[0], bus: free[1], t: t, dir: t.TempDir()}
	if s.TLS != nil {
		r.Public, r.args = free[2], redisTLS(t, s.TLS, free[2])
	}
	if s.Shards > 0 {
		rights += " " + RedisClusterRights
		timeout := "60000" // a busy machine must not look like a failure
		if s.Replicas {
			timeout = "3000"
		}
		r.args = append(r.args, "--cluster-enabled", "yes", "--cluster-port", portOf(r.bus), "--cluster-node-timeout", timeout,
			"--cluster-replica-validity-factor", "0", "--repl-diskless-sync-delay", "0")
		if s.TLS != nil {
			r.args = append(r.args, "--tls-cluster", "yes")
		}
	}
	if s.RoundTrip > 0 {
		r.Public = r.Far(s.RoundTrip)
		r.args = append(r.args, "--cluster-announce-port", portOf(r.Public), "--cluster-announce-bus-port", portOf(r.bus))
	}
	r.args = append(r.args, strings.Fields("--user pod on >hunter2 "+rights)...)
	r.Start()
	return r
}

// joinRedisCluster gives the primaries equal shares of the slots, and waits until all nodes agree.
func joinRedisCluster(t testing.TB, primaries, replicas []*Redis) {
	t.Helper()
	const slots = 16384
	all := slices.Concat(primaries, replicas)
	for i, r := range all {
		r.Do(fmt.Sprint("CLUSTER SET-CONFIG-EPOCH ", i+1))
	}
	for i, r := range primaries {
		r.Do(fmt.Sprintf("CLUSTER ADDSLOTSRANGE %d %d", i*slots/len(primaries), (i+1)*slots/len(primaries)-1))
	}
	for i, r := range all {
		for _, other := range all[:i] {
			r.Do(fmt.Sprintf("CLUSTER MEET 127.0.0.1 %s %s", portOf(other.Public), portOf(other.bus)))
		}
	}
	for i, r := range replicas {
		id := primaries[i].Do("CLUSTER MYID")
		Await(t, Patience, "primary known to its replica", func() bool { return strings.Contains(r.Do("CLUSTER NODES"), id) })
		r.Do("CLUSTER REPLICATE " + id)
	}
	for i, r := range all {
		Await(t, Patience, "Redis Cluster", func() bool {
			return strings.Contains(r.Do("CLUSTER INFO"), "cluster_state:ok") && strings.Count(r.Do("CLUSTER NODES"), "slave") == len(replicas) &&
				(i < len(primaries) || strings.Contains(r.Do("INFO replication"), "master_link_status:up"))
		})
	}
}
