//go:build integration

package cluster

import (
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"sluice/internal/testkit/released"
	"sluice/internal/testkit/smtptest"
)

// While a shard is down, its triplets are found under the keys that the release gave them on other shards.
func TestReleasedSpareKeysAreFound(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	r := smtptest.StartRedisWith(t, smtptest.RedisSetup{Shards: 3})
	operator := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{r.Addr}, Protocol: 2})
	defer operator.Close()
	for _, e := range released.Fourth.Entries(t, "redis-spare.txt") {
		if err := operator.Set(t.Context(), e.Key, e.Values[0], e.Life).Err(); err != nil {
			t.Fatal(err)
		}
	}
	p := startRedisPod(t, r, Config{Redis: r.URL, RedisWait: time.Minute, Secrets: [][]byte{[]byte(released.ClusterSecret)}})
	r.Nodes[2].Signal(syscall.SIGKILL)
	awaitFault(t, p, "A shard of Redis")
	for n := range 12 {
		if age, known := p.FirstSeen(t.Context(), triplet(n)); !known || age >= greylistLife {
			t.Errorf("triplet %d is known: %t, for %v", n, known, age)
		}
	}
}
