package cluster

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"sluice/internal/pace"
)

// A Redis Cluster spreads keys over 16384 slots, and a command may name only keys of one slot. Most
// entries have one key, and are spread by it. A register is written together with the set that lists
// its kind and the count of changes. So in a Cluster registers are divided into partitions, each
// with its own sets and counts, whose keys share a hash tag:
//
//	sluice:r:{TAG}…   sluice:i:{TAG}…   sluice:changes{TAG}
//
// On a single server there is one partition, without a tag. Pods of all versions share these names.

// clusterTags are the hash tags of the partitions. Their slots are in the middle of each sixteenth of
// all slots, so that shards of equal size get equal shares. A poll reads each: more would cost more.
var clusterTags = []string{
	"{giq}", "{mws}", "{kld}", "{arf}", "{dni}", "{eoi}", "{rvn}", "{acd}",
	"{gxm}", "{eow}", "{rvp}", "{acz}", "{gio}", "{fho}", "{ceb}", "{arx}",
}

var serverTags = []string{""}

// A layout says whether Redis is a Cluster, and so how keys are named and read.
type layout struct{ sharded bool }

func layoutOf(client redis.UniversalClient) layout {
	_, is := client.(*redis.ClusterClient)
	return layout{is}
}

// layout returns that of the last connection. A request must ask when it is sent, not when it is queued.
func (e *engine) layout() layout { return layout{e.sharded.Load()} }

func (l layout) tags() []string {
	if l.sharded {
		return clusterTags
	}
	return serverTags
}

// tagOf returns the tag of a register's partition.
func (l layout) tagOf(k registerKey) string {
	sum, tags := int(k.kind), l.tags()
	for _, b := range k.key {
		sum += int(b)
	}
	return tags[sum%len(tags)]
}

// name returns a register's key in Redis.
func (l layout) name(k registerKey) string {
	return "sluice:r:" + l.tagOf(k) + string(append([]byte{k.kind}, k.key[:]...))
}

// indexKey returns the key of the set that lists the registers of a kind in a partition.
func indexKey(tag string, kind byte) string { return "sluice:i:" + tag + string([]byte{kind}) }

// Spread returns key, and variants of it that differ in the ninth octet: one for each part of the
// registers that can get lost by itself, as the shards of a Redis Cluster can. Values under all of
// them show whether any part was emptied.
func (p *Peer) Spread(key [16]byte) [][16]byte {
	keys := [][16]byte{key}
	for p.engine != nil && len(keys) < len(engineOf(p).layout().tags()) {
		key[8]++
		keys = append(keys, key)
	}
	return keys
}

// queueGets adds the commands that read keys. Once they are answered, values returns a string for each
// key, nil if it has none, or errSkipped.
func (l layout) queueGets(pipe redis.Pipeliner, keys []string) (values func() []any) {
	ctx := context.Background()
	if !l.sharded {
		all := pipe.MGet(ctx, keys...)
		return func() []any { return slices.Concat(all.Val(), make([]any, len(keys)))[:len(keys)] }
	}
	each := make([]*redis.StringCmd, len(keys))
	for i, key := range keys {
		each[i] = pipe.Get(ctx, key)
	}
	return func() []any {
		all := make([]any, len(keys))
		for i, c := range each {
			if c.Err() == nil {
				all[i] = c.Val()
			} else if c.Err() == errSkipped {
				all[i] = errSkipped
			}
		}
		return all
	}
}

// queueTime adds a command that reads the clock of the server that has key.
func (l layout) queueTime(pipe redis.Pipeliner, key string) *redis.TimeCmd {
	ctx := context.Background()
	if !l.sharded {
		return pipe.Time(ctx)
	}
	now := redis.NewTimeCmd(ctx, "eval", "return redis.call('TIME')", 1, key) // TIME itself would go to any node
	_ = pipe.Process(ctx, now)                                                // it only queues
	return now
}

// remove deletes keys, which may be in different slots.
func (e *engine) remove(keys []string) {
	e.write(func(pipe redis.Pipeliner) {
		for _, key := range keys {
			pipe.Del(context.Background(), key)
		}
	})
}

// An unrepeatable is a command that the library must not send again after a failure, as a Cluster's
// client otherwise does: it may have been carried out.
type unrepeatable struct{ *redis.Cmd }

func (unrepeatable) NoRetry() bool { return true }

// movingPause is the pause before a command is sent again whose slot is being moved: 10 ms.
const movingPause = 10 * time.Millisecond

// execute is pipe.Exec, but repeats the commands that get TRYAGAIN until they get another reply or
// ctx is about to end. That is the reply to a script whose keys are being moved to another shard.
// Meanwhile the library can also run out of attempts while it follows ASK or MOVED. A command with
// any of these replies has not been carried out.
func execute(ctx context.Context, client redis.UniversalClient, pipe redis.Pipeliner) ([]redis.Cmder, error) {
	commands, err := pipe.Exec(ctx)
	end, _ := ctx.Deadline()
	for {
		var again []redis.Cmder
		for _, c := range commands {
			if layoutOf(client).sharded && hasCode(c.Err(), "TRYAGAIN", "ASK", "MOVED") {
				again = append(again, c)
			}
		}
		if len(again) == 0 || time.Until(end) < requestTime/4 || !pace.Sleep(ctx, pace.Jitter(movingPause)) {
			return commands, err
		}
		pipe = client.Pipeline()
		for _, c := range again {
			c.SetErr(nil)
			_ = pipe.Process(ctx, c) // it only queues
		}
		_, err = pipe.Exec(ctx)
	}
}

// hasCode reports whether err is an error reply that begins with one of the codes.
func hasCode(err error, codes ...string) bool {
	if !isRefusal(err) {
		return false
	}
	code, _, _ := strings.Cut(err.Error(), " ")
	return slices.Contains(codes, code)
}

// forEachPrimary calls f for the server, or for all primaries of a Cluster at once.
func forEachPrimary(ctx context.Context, client redis.UniversalClient, f func(context.Context, *redis.Client) error) error {
	if cluster, is := client.(*redis.ClusterClient); is {
		return cluster.ForEachMaster(ctx, f)
	}
	return f(ctx, client.(*redis.Client))
}
