//go:build integration

package cluster

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"sluice/internal/testkit/smtptest"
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
			if got := c.CheckRedis(t.Context()); !got.Works || got.Problem != "" || strings.Contains(got.Found, "Cluster") != (setup.Shards > 0) {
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
			if got := stranger.CheckRedis(t.Context()); got.Works || !strings.Contains(got.Problem, "redis_ca") {
				t.Errorf("with another authority: %v", got)
			}
			if got := anonymous.CheckRedis(t.Context()); got.Works { // the reason may be a mere reset
				t.Errorf("without a certificate: %v", got)
			}
			r.Nodes[len(r.Nodes)-1].Do("ACL SETUSER pod -zremrangebyscore") // only a script needs it
			if got := c.CheckRedis(t.Context()); got.Works || !strings.Contains(got.Problem, "cluster.md#what-redis-needs") {
				t.Errorf("without a right: %v", got)
			}
		})
	}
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
