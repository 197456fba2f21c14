//go:build integration

package cluster

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"sluice/cluster/journal"
	"sluice/test/smtptest"
)

func TestReadingChangesFromRedis(t *testing.T) {
	for _, shards := range []int{0, 3} {
		t.Run(fmt.Sprint(shards, " shards"), func(t *testing.T) {
			r := smtptest.StartRedisWith(t, smtptest.RedisSetup{Shards: shards})
			c := Config{Redis: r.URL, RedisWait: time.Minute}
			writer, p, random, reader := startRedisPod(t, r, c), startRedisPod(t, r, c), rand.New(rand.NewPCG(1, 64)), reportReader{}
			write := func(n int) {
				for range n {
					if err := writer.Save(t.Context(), reportKind, key(random.IntN(100)), fmt.Append(nil, random.Uint32())[:random.IntN(4)], time.Hour); err != nil {
						t.Fatal(err)
					}
				}
			}
			after := func(what string) {
				t.Helper()
				for round := range 5 {
					if isWhole := reader.catchUp(t, p); isWhole != (round == 0) {
						t.Fatalf("reading %d after %s is whole: %t", round, what, isWhole)
					}
					write(random.IntN(20))
				}
			}
			after("the start")

			e, k := engineOf(writer), registerKey{reportKind, key(1000)}
			if err := e.do(t.Context(), func(pipe redis.Pipeliner) { // without the journal's key, as 0.5.0 does
				tag := e.layout().tagOf(k)
				pipe.Eval(t.Context(), putScript, []string{e.layout().name(k), indexKey(tag, k.kind), changesKey + tag}, "old", 3_600_000, k.key[:], []byte{k.kind})
			}); err != nil {
				t.Fatal(err)
			}
			after("a write of 0.5.0")

			for n := range journal.Length + 1 {
				writer.Put(reportKind, key(1), fmt.Append(nil, n), time.Hour)
			}
			if err := e.awaitWrites(t.Context()); err != nil {
				t.Fatal(err)
			}
			after("more changes than a journal has")

			for _, node := range r.Nodes {
				node.Do("FLUSHALL")
			}
			write(200)
			after("a loss")
		})
	}
}

func TestFullRedisTakesReports(t *testing.T) {
	r := smtptest.StartRedisWith(t, smtptest.RedisSetup{})
	p, reader := startRedisPod(t, r, Config{Redis: r.URL, RedisWait: time.Minute}), reportReader{}
	isFull := func() bool { _, is := p.ReportRoom(); return is }
	reader.catchUp(t, p)
	r.Do("CONFIG SET maxmemory 1")
	smtptest.Await(t, loopTime, "full Redis", isFull)
	if err := p.Save(t.Context(), reportKind+1, key(1), []byte("x"), time.Hour); !errors.Is(err, ErrRedis) {
		t.Errorf("another register: %v", err)
	}
	if err := p.Save(t.Context(), reportKind, key(1), []byte("x"), time.Hour); err != nil {
		t.Errorf("a report: %v", err)
	}
	if reader.catchUp(t, p); len(reader.values) != 1 {
		t.Errorf("there are %q", reader.values)
	}
	r.Do("CONFIG SET maxmemory 0")
	smtptest.Await(t, loopTime, "Redis with room", func() bool { return !isFull() })
}
