//go:build integration

package cluster

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"sluice/test/smtptest"
)

// Entries, calls, a change of the secret and the check work with each kind of Redis, by TLS with a
// client certificate and with the least rights.
func TestRedisKinds(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	for name, setup := range map[string]smtptest.RedisSetup{"server": {}, "sentinel": {Sentinel: true}, "cluster": {Shards: 3}, "one shard": {Shards: 1}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			setup.TLS = smtptest.TheCA()
			r := smtptest.StartRedisWith(t, setup)
			c := withTLS(Config{Redis: r.URL, RedisWait: time.Minute})
			if got := checkInTime(t, c, r.Nodes...); !got.Works || got.Problem != "" || strings.Contains(got.Found, "Cluster") != (setup.Shards > 0) {
				t.Fatalf("the check says: %v", got)
			}
			for _, node := range r.Nodes {
				if n := node.Do("DBSIZE"); n != ":0" {
					t.Errorf("the check has left keys: %s", n)
				}
			}
			a, b := startEchoPod(t, r, c), startEchoPod(t, r, c)
			suite(t, a, b)
			awaitEchoes(t, a, b)
			long := patterned(firstPiece + 2*pieceSize)
			smtptest.Await(t, loopTime, "long answer", func() bool { return len(answersOf(a, echoCall, long)[b.name]) > len(long) })
			checkNewSecret(t, r, a, c)
			checkBacklog(t, a, b)
			if faults := slices.Concat(a.RedisFaults(), b.RedisFaults()); len(faults) > 0 {
				t.Error(faults)
			}
			for _, node := range r.Nodes {
				if node.Do("DBSIZE") == ":0" {
					t.Error("a shard has no keys")
				}
			}

			stranger, anonymous := c, c
			stranger.RedisRoots, anonymous.RedisCertificate = smtptest.NewCA().Pool(), nil
			if got := checkInTime(t, stranger); got.Works || !strings.Contains(got.Problem, "redis_ca") {
				t.Errorf("with another authority: %v", got)
			}
			if got := checkInTime(t, anonymous); got.Works { // the reason may be a mere reset
				t.Errorf("without a certificate: %v", got)
			}
			r.Nodes[len(r.Nodes)-1].Do("ACL SETUSER pod -zremrangebyscore") // only a script needs it
			if got := checkInTime(t, c); got.Works || !strings.Contains(got.Problem, "cluster.md#what-redis-needs") {
				t.Errorf("without a right: %v", got)
			}
		})
	}
}

// checkInTime returns the first result of CheckRedis that is not a time-out. Its limits are in real time, which a busy
// machine can exceed. A check that was cut off may have left keys, so the given nodes are emptied then.
func checkInTime(t *testing.T, c Config, emptied ...*smtptest.Redis) (got CheckResult) {
	t.Helper()
	timeout := regexp.MustCompile(`in time|timeout|deadline exceeded`)
	smtptest.Await(t, smtptest.Patience, "check that ends in time", func() bool {
		if got = c.CheckRedis(t.Context()); !timeout.MatchString(got.Problem) {
			return true
		}
		t.Log(got)
		for _, node := range emptied {
			node.Do("FLUSHALL")
		}
		return false
	})
	return got
}

// checkNewSecret checks that labels keep their value and age under a new secret.
func checkNewSecret(t *testing.T, r *smtptest.Redis, before *Peer, c Config) {
	t.Helper()
	subjects := [][]byte{[]byte("old 1"), []byte("old 2"), []byte("old 3"), []byte("old 4")}
	for _, s := range subjects {
		before.SetLabel(s, 3)
	}
	before.Flush()
	next := []byte("another secret that only tests have")
	c.Secrets = [][]byte{next, testSecret}
	both, stop := startStoppablePod(t, r, c)
	defer stop()
	both.KeepLabel(subjects[0], 1)
	both.RenewLabel(subjects[1], 2)
	both.RemoveLabel(subjects[2])
	smtptest.Await(t, loopTime, "labels under both secrets", func() bool {
		values, _ := both.Labels(subjects...)
		return string(values) == "\x03\x02\x00\x03"
	})
}

// checkBacklog checks that more calls at once than are handled at once all get an answer.
func checkBacklog(t *testing.T, from, to *Peer) {
	t.Helper()
	const slowCall, calls = 9, 5 * maxHandled
	to.Handle(slowCall, func(_ context.Context, body []byte) []byte { time.Sleep(10 * time.Millisecond); return []byte{} })
	smtptest.Await(t, loopTime, "answers to all calls", func() bool { return countAnswers(from, slowCall, calls, to.name) == calls })
}

// Nothing is lost while a slot with registers moves to another shard.
func TestRedisClusterResharding(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	r := smtptest.StartRedisWith(t, smtptest.RedisSetup{Shards: 2})
	from, to, ctx := r.Nodes[0], r.Nodes[1], t.Context()
	for i, tag := range clusterTags {
		if slot, _ := strconv.Atoi(from.Do("CLUSTER KEYSLOT " + tag)[1:]); slot/1024 != i {
			t.Errorf("%s has slot %d", tag, slot)
		}
	}
	p := startRedisPod(t, r, Config{Redis: r.URL, RedisWait: time.Minute})
	const before = 200
	for n := range before {
		p.Put(7, key(n), []byte("x"), time.Hour)
	}
	wantValues := func(want int) {
		t.Helper()
		n := 0
		if err := p.ReadAll(ctx, 7, func([16]byte, []byte, time.Duration) { n++ }); n != want || err != nil {
			t.Fatalf("%d values, want %d; %v", n, want, err)
		}
	}
	wantValues(before)

	slot, target := from.Do("CLUSTER KEYSLOT " + clusterTags[0])[1:], to.Do("CLUSTER MYID")
	to.Do("CLUSTER SETSLOT " + slot + " IMPORTING " + from.Do("CLUSTER MYID"))
	from.Do("CLUSTER SETSLOT " + slot + " MIGRATING " + target)
	operator := redis.NewClient(&redis.Options{Addr: from.Addr, Protocol: 2})
	defer operator.Close()
	move := func(count int) {
		number, _ := strconv.Atoi(slot)
		host, port, _ := strings.Cut(to.Addr, ":")
		for _, name := range operator.ClusterGetKeysInSlot(ctx, number, count).Val() {
			if err := operator.Migrate(ctx, host, port, name, 0, loopTime).Err(); err != nil {
				t.Fatal(err)
			}
		}
	}
	move(5)
	wantValues(before)
	fresh := before
	for engineOf(p).layout().tagOf(registerKey{7, key(fresh)}) != clusterTags[0] {
		fresh++
	}
	saved := make(chan error, 1)
	go func() { saved <- p.Save(ctx, 7, key(fresh), []byte("x"), time.Hour) }()
	smtptest.Await(t, loopTime, "write that has to wait", func() bool {
		return strings.Contains(from.Do("INFO errorstats")+to.Do("INFO errorstats"), "TRYAGAIN")
	})
	began := time.Now()
	move(before)
	to.Do("CLUSTER SETSLOT " + slot + " NODE " + target)
	from.Do("CLUSTER SETSLOT " + slot + " NODE " + target)
	if err := <-saved; err != nil {
		if time.Since(began) < requestTime/4 { // a busy machine may take longer than a write waits
			t.Fatal(err)
		}
		p.Put(7, key(fresh), []byte("x"), time.Hour)
	}
	wantValues(before + 1)
}

// A primary hangs, and it is the one in the address. Calls go on, and entries are back after the fail-over.
func TestRedisClusterPrimaryHangs(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	r := smtptest.StartRedisWith(t, smtptest.RedisSetup{Shards: 3, Replicas: true})
	c := Config{Redis: r.URL, RedisWait: time.Minute}
	a, b := startEchoPod(t, r, c), startEchoPod(t, r, c)
	awaitEchoes(t, a, b)
	r.Signal(syscall.SIGSTOP)
	defer r.Signal(syscall.SIGKILL)
	awaitFault(t, a, "does not answer")
	for n := range 50 {
		a.Put(7, key(n), []byte("written meanwhile"), time.Hour)
	}
	awaitEchoes(t, a, b)
	smtptest.Await(t, loopTime, "what was written meanwhile", func() bool {
		n := 0
		return b.ReadAll(t.Context(), 7, func([16]byte, []byte, time.Duration) { n++ }) == nil && n == 50
	})
}

// One shard of three hangs, is killed, or refuses everything. Only its keys are affected, and its writes wait for it.
func TestRedisClusterShardFails(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	signal := func(s syscall.Signal) func(*smtptest.Redis) { return func(r *smtptest.Redis) { r.Signal(s) } }
	do := func(command string) func(*smtptest.Redis) { return func(r *smtptest.Redis) { r.Do(command) } }
	for name, c := range map[string]struct{ begin, end func(*smtptest.Redis) }{
		"hangs":   {signal(syscall.SIGSTOP), signal(syscall.SIGCONT)},
		"killed":  {signal(syscall.SIGKILL), (*smtptest.Redis).Start},
		"refuses": {do("ACL SETUSER pod resetkeys"), do("ACL SETUSER pod ~sluice:*")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, ctx := smtptest.StartRedisWith(t, smtptest.RedisSetup{Shards: 3}), t.Context()
			faulty, config := r.Nodes[2], Config{Redis: r.URL, RedisWait: time.Minute}
			p := startRedisPod(t, r, config)
			var friends, strangers [][]byte
			for n := range 60 {
				friends, strangers = append(friends, triplet(n)), append(strangers, triplet(1000+n))
				p.Passed(triplet(n), netOf(n), "")
			}
			smtptest.Await(t, loopTime, "known senders", func() bool { return !slices.Contains(p.KnownEach(friends), false) })
			c.begin(faulty)
			defer faulty.Signal(syscall.SIGKILL)
			awaitFault(t, p, "A shard of Redis")
			started := startRedisPod(t, r, config)
			awaitFault(t, started, "A shard of Redis")
			for _, p := range []*Peer{p, started} {
				wantOnlyItsKeysAffected(t, p, strangers, isOnLastThird(t, r))
				if slices.Contains(p.MaybeKnownEach(friends), false) {
					t.Error("a known sender would be greylisted")
				}
			}
			for _, s := range strangers {
				_, atFirst := p.FirstSeen(ctx, s)
				if age, again := started.FirstSeen(ctx, s); atFirst || !again || age >= greylistLife {
					t.Fatalf("a new triplet is known at first: %t, and then: %t, for %v", atFirst, again, age)
				}
			}
			for n, k := range p.Spread(key(1)) {
				err := p.Save(ctx, 7, k, []byte("saved"), time.Hour)
				if name := engineOf(p).layout().name(registerKey{7, k}); errors.Is(err, ErrRedis) != isOnLastThird(t, r)(name) {
					t.Errorf("Save %d: %v", n, err)
				}
				p.Put(7, k, []byte("old"), time.Hour)
				p.Put(7, k, []byte("new"), time.Hour)
			}
			if err := p.ReadAll(ctx, 7, func([16]byte, []byte, time.Duration) {}); !errors.Is(err, ErrRedis) {
				t.Errorf("a part of the registers passes for all: %v", err)
			}
			asked := time.Now()
			if p.MissedSince(asked) {
				t.Error("a look-up is missed before it is made")
			}
			for n := range 100 {
				p.Reputation(triplet(n))
			}
			if !p.MissedSince(asked) {
				t.Error("look-ups at the faulty shard pass for answered")
			}
			c.end(faulty)
			smtptest.Await(t, loopTime, "what was written meanwhile", func() bool {
				n := 0
				err := started.ReadAll(ctx, 7, func(_ [16]byte, value []byte, _ time.Duration) { n += strings.Count(string(value), "new") })
				return err == nil && n == len(clusterTags) && len(p.RedisFaults()) == 0
			})
		})
	}
}

// isOnLastThird returns what tells whether the last of three shards has a key.
func isOnLastThird(t *testing.T, r *smtptest.Redis) func(key string) bool {
	return func(key string) bool {
		operator := redis.NewClient(&redis.Options{Addr: r.Addr, Protocol: 2})
		defer operator.Close()
		slot, err := operator.ClusterKeySlot(t.Context(), key).Result()
		if err != nil {
			t.Fatal(err)
		}
		return slot >= 2*16384/3
	}
}

// wantOnlyItsKeysAffected waits until just those strangers may be known whose entry would be on the faulty shard.
func wantOnlyItsKeysAffected(t *testing.T, p *Peer, strangers [][]byte, isFaulty func(key string) bool) {
	t.Helper()
	var want []bool
	for _, s := range strangers {
		want = append(want, isFaulty(p.secrets.redisKeys(knownKind, s)[0]))
	}
	smtptest.Await(t, loopTime, "answers of the other shards", func() bool { return slices.Equal(p.MaybeKnownEach(strangers), want) })
}

// A shard that is too slow for sessions is left out of them, and still takes writes.
func TestRedisClusterShardIsSlow(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	r := smtptest.StartRedisWith(t, smtptest.RedisSetup{Shards: 3, RoundTrip: 400 * time.Millisecond, OnlyLastIsFar: true})
	p := startRedisPod(t, r, Config{Redis: r.URL, RedisWait: 300 * time.Millisecond})
	awaitFault(t, p, "A shard of Redis", "an answer of "+r.Nodes[2].Public)
	var strangers [][]byte
	for n := range 60 {
		strangers = append(strangers, triplet(n))
	}
	wantOnlyItsKeysAffected(t, p, strangers, isOnLastThird(t, r))
	smtptest.Await(t, loopTime, "record of all new triplets", func() bool {
		return !slices.Contains(p.FirstSeenEach(t.Context(), strangers), greylistLife)
	})
	smtptest.Await(t, loopTime, "writes at all shards", func() bool {
		for _, k := range p.Spread(key(1)) {
			p.Put(7, k, []byte("x"), time.Hour)
		}
		n := 0
		return p.ReadAll(t.Context(), 7, func([16]byte, []byte, time.Duration) { n++ }) == nil && n == len(clusterTags)
	})
}

// The Cluster has declared a primary failed that has no replica, and goes on without its slots.
func TestRedisClusterWithoutFullCoverage(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	r := smtptest.StartRedisWith(t, smtptest.RedisSetup{Shards: 3})
	r.Nodes[2].Signal(syscall.SIGKILL)
	for _, node := range r.Nodes[:2] {
		node.Do("CONFIG SET cluster-require-full-coverage no cluster-node-timeout 1000")
	}
	for _, node := range r.Nodes[:2] {
		smtptest.Await(t, loopTime, "failed primary", func() bool { return strings.Contains(node.Do("CLUSTER NODES"), "master,fail ") })
	}
	for _, node := range r.Nodes[:2] {
		node.Do("CONFIG SET cluster-node-timeout 60000")
	}
	p := startRedisPod(t, r, Config{Redis: r.URL, RedisWait: time.Minute})
	awaitFault(t, p, "A shard of Redis", "has no primary")
	var strangers [][]byte
	for n := range 60 {
		strangers = append(strangers, triplet(n))
	}
	wantOnlyItsKeysAffected(t, p, strangers, isOnLastThird(t, r))
}
