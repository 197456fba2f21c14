package cluster

import (
	"context"
	"strconv"
	"sync"

	"github.com/redis/go-redis/v9"
)

// RedisEvictions returns how many keys each primary has evicted since its start, by its run_id. It leaves out those
// that do not answer INFO, and is empty without Redis.
func (p *Peer) RedisEvictions(ctx context.Context) map[string]int64 {
	if p.engine == nil {
		return nil
	}
	client := engineOf(p).client.Load()
	if client == nil {
		return nil
	}
	var mu sync.Mutex
	all := map[string]int64{}
	_ = forEachPrimary(ctx, *client, func(ctx context.Context, primary *redis.Client) error { // RedisFaults has the errors
		facts := infoFacts(primary.Info(ctx).Val())
		if n, err := strconv.ParseInt(facts["evicted_keys"], 10, 64); err == nil {
			mu.Lock()
			defer mu.Unlock()
			all[facts["run_id"]] = n
		}
		return nil
	})
	return all
}
