package smtptest

import (
	"os/exec"
	"testing"
)

// This file describes peers for tests that also run without them, so it has no build tag.

// A Redis is a real redis-server that a test can kill and start again. It stores nothing
// on disk.
type Redis struct {
	Addr   string   // host:port on which it listens
	Public string   // where clients reach it: Addr, unless there is TLS or a delay
	URL    string   // for cluster.redis
	Nodes  []*Redis // all servers that were started together, the primaries first

	t       testing.TB
	command *exec.Cmd
	another func(testing.TB) *Redis
	args    []string
	dir     string // empty: a new one at each start
	bus     string // of a Cluster's node
}

// Another starts further servers like those of r, until t ends. It returns nil if r is nil.
func (r *Redis) Another(t testing.TB) *Redis {
	t.Helper()
	if r == nil {
		return nil
	}
	return r.another(t)
}

// The least rights that a user of Redis needs, as docs/cluster.md#what-redis-needs gives them.
const (
	RedisRights = "~sluice:* &sluice:* +get +mget +set +del +pttl +pexpire +hset +hmget +hgetall +hincrby " +
		"+zadd +zrem +zrange +zremrangebyscore +eval +time +scan +select +publish +subscribe"
	RedisClusterRights = "+cluster|shards +cluster|slots +asking"
)

// The directory of StartSlapd, and the account that may read it.
const (
	SlapdBase     = "dc=school,dc=test"
	SlapdBind     = "cn=sluice," + SlapdBase
	SlapdPassword = "reads the directory"
)
