//go:build integration

package cluster

import (
	"bytes"
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"sluice/test/smtptest"
)

// startEchoPod starts a pod that answers echoCall with the body and its name.
func startEchoPod(t *testing.T, r *smtptest.Redis, c Config) *Peer {
	p := startRedisPod(t, r, c)
	p.Handle(echoCall, func(_ context.Context, body []byte) []byte { return append(body, p.name...) })
	return p
}

// awaitEchoes waits until each pod gets answers from all others, and knows no further one.
func awaitEchoes(t *testing.T, pods ...*Peer) {
	t.Helper()
	for _, p := range pods {
		smtptest.Await(t, loopTime, "answers of all other pods", func() bool {
			all := answersOf(p, echoCall, []byte("hello "))
			for _, other := range pods {
				if other != p && string(all[other.name]) != "hello "+other.name {
					return false
				}
			}
			return len(all) == len(pods)-1 && len(p.Members()) == len(pods) && p.Expected() == len(pods)
		})
	}
}

func TestRelayCalls(t *testing.T) {
	smtptest.CheckLeaks(t)
	r := smtptest.StartRedis(t)
	a := startEchoPod(t, r, Config{Version: "v1", ConfigHash: func() string { return "c1" }, SharedHash: func() string { return "s1" }})
	b := startEchoPod(t, r, Config{})
	c, stop := startStoppablePod(t, r, Config{})
	if m := c.Members(); len(m) != 3 {
		t.Fatalf("a pod is ready and knows only %v", m)
	}
	stop()
	awaitEchoes(t, a, b)
	if got, want := b.Members()[1], (Member{Name: a.name, Address: redisAddress, State: Ready, Version: "v1", Config: "c1", Shared: "s1"}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	b.Handle(2, func(context.Context, []byte) []byte { return []byte{} })
	b.Handle(3, func(context.Context, []byte) []byte { return nil })
	b.Handle(4, func(context.Context, []byte) []byte { panic("a test") })
	for kind, answers := range map[byte]bool{2: true, 3: false, 4: false, 5: false} {
		if all := answersOf(a, kind, nil, b.name, c.name); len(all) != 2 || (all[b.name] != nil) != answers || all[c.name] != nil {
			t.Errorf("kind %d: %q", kind, all)
		}
	}
	if all := answersOf(a, echoCall, make([]byte, maxBody+1)); all[b.name] != nil {
		t.Error("a call is too long, and is answered")
	}
	if got := r.Do("DBSIZE"); got != ":1" { // when Redis began to remember
		t.Errorf("keys: %s", got)
	}
}

func TestRelayLongCalls(t *testing.T) {
	smtptest.CheckLeaks(t)
	r, long := smtptest.StartRedis(t), patterned(firstPiece+2*pieceSize+1)
	a, b := startEchoPod(t, r, Config{}), startEchoPod(t, r, Config{})
	smtptest.Await(t, loopTime, "long answer", func() bool { return bytes.HasPrefix(answersOf(a, echoCall, long)[b.name], long) })
}

// Pods do not believe that they are alone while Redis is down, and learn when to catch up.
func TestRelayRedisGone(t *testing.T) {
	smtptest.Long(t)
	smtptest.CheckLeaks(t)
	r := smtptest.StartRedis(t)
	a, b := startEchoPod(t, r, Config{}), startEchoPod(t, r, Config{})
	awaitEchoes(t, a, b)
	r.Signal(syscall.SIGKILL)
	smtptest.Await(t, loopTime, "unreachable pod", func() bool { return a.Members()[1].State == Unreachable })
	c := startEchoPod(t, r, Config{})
	for p, silent := range map[*Peer]string{a: b.name, c: Unknown} {
		all := answersOf(p, echoCall, nil)
		if answer, named := all[silent]; len(all) != 1 || !named || answer != nil {
			t.Errorf("answers %q, want none from %s", all, silent)
		}
	}
	if a.Expected() != 2 || c.Expected() != 0 {
		t.Errorf("%d and %d pods are expected", a.Expected(), c.Expected())
	}
	rejoined := []<-chan struct{}{a.Rejoined(), b.Rejoined(), c.Rejoined()}
	r.Start()
	awaitEchoes(t, a, b, c)
	for i, news := range rejoined {
		select {
		case <-news:
		default:
			t.Errorf("pod %d is not told to catch up", i)
		}
	}
	r.Do("CLIENT KILL TYPE pubsub") // as for an output buffer that is full
	awaitEchoes(t, a, b, c)
}

// Installations on one server do not see each other, but pods do while their secret is changed.
func TestRelayInstallations(t *testing.T) {
	smtptest.Long(t)
	smtptest.CheckLeaks(t)
	r, log := smtptest.StartRedis(t), new(sharedLog)
	next, foreign := bytes.Repeat([]byte{'n'}, minSecret), bytes.Repeat([]byte{'f'}, minSecret)
	a := startEchoPod(t, r, Config{Secrets: [][]byte{testSecret, next}, Log: log.logger()})
	b := startEchoPod(t, r, Config{Secrets: [][]byte{next, testSecret}})
	neighbour := startEchoPod(t, r, Config{Redis: "redis://" + r.Addr + "/1"})
	if log.count("another cluster secret") != 0 {
		t.Error("a pod in another database is noticed")
	}
	stranger := startEchoPod(t, r, Config{Secrets: [][]byte{foreign}})
	awaitEchoes(t, a, b)
	awaitEchoes(t, neighbour)
	awaitEchoes(t, stranger)
	if n := log.count("another cluster secret"); n != 1 {
		t.Errorf("%d lines about the other secret", n)
	}
}

// What passes through Redis cannot be read, and does nothing when it is published again.
func TestRelayReplay(t *testing.T) {
	smtptest.Long(t)
	smtptest.CheckLeaks(t)
	r, ctx := smtptest.StartRedis(t), t.Context()
	client := redis.NewClient(&redis.Options{Addr: r.Addr, Protocol: 2})
	defer client.Close()
	tap := client.PSubscribe(ctx, "sluice:pods:0*")
	defer tap.Close()
	if _, err := tap.Receive(ctx); err != nil {
		t.Fatal(err)
	}
	a := startEchoPod(t, r, Config{})
	var calls atomic.Int32
	a.Handle(2, func(_ context.Context, body []byte) []byte { calls.Add(1); return body })
	b, stop := startStoppablePod(t, r, Config{})
	smtptest.Await(t, loopTime, "answer", func() bool { return answersOf(b, 2, []byte("ann@y.test"))[a.name] != nil })
	stop()
	before := calls.Load()

	client.Publish(ctx, "sluice:pods:0:end", "")
	var recorded []*redis.Message
	for {
		m, err := tap.ReceiveMessage(ctx)
		if err != nil || strings.Contains(m.Payload, "ann@y.test") {
			t.Fatalf("%q, %v", m, err)
		}
		if m.Channel == "sluice:pods:0:end" {
			break
		}
		recorded = append(recorded, m)
	}
	tap.Close()
	c := startEchoPod(t, r, Config{})
	for _, m := range recorded {
		for _, channel := range []string{m.Channel, "sluice:pods:0", "sluice:pods:0:" + c.name} {
			client.Publish(ctx, channel, m.Payload)
			client.Publish(ctx, channel, m.Payload[:len(m.Payload)/2])
		}
	}
	awaitEchoes(t, a, c) // each has read all that came before
	if len(recorded) < 5 || calls.Load() != before {
		t.Errorf("%d packets caused %d calls", len(recorded), calls.Load()-before)
	}
}

// documentedRights are those of docs/cluster.md#what-redis-needs, without the channels.
const documentedRights = "~sluice:* +@read +@write +@scripting +@pubsub +@connection +time -@dangerous +info"

func TestRelayWithoutChannelRights(t *testing.T) {
	smtptest.Long(t)
	smtptest.CheckLeaks(t)
	r := smtptest.StartRedis(t)
	r.Do("ACL SETUSER pod on >hunter2 resetchannels " + documentedRights)
	c := Config{Redis: "redis://pod:hunter2@" + r.Addr + "/2", RedisWait: time.Minute}
	if got := c.CheckRedis(t.Context()); got.Works || !strings.Contains(got.Problem, "&sluice:*") {
		t.Errorf("the check says: %v", got)
	}
	a, b := startEchoPod(t, r, c), startEchoPod(t, r, c)
	awaitFault(t, a, "no calls", "NOPERM", "&sluice:*")
	if _, named := answersOf(a, echoCall, nil)[Unknown]; !named {
		t.Error("the pod believes that it is alone")
	}
	suite(t, a, b) // entries work as before
	r.Do("ACL SETUSER pod &sluice:*")
	awaitEchoes(t, a, b)
	if got := c.CheckRedis(t.Context()); !got.Works {
		t.Errorf("the check says: %v", got)
	}
	for _, f := range a.RedisFaults() {
		if strings.Contains(f.Reason, "NOPERM") {
			t.Error(f)
		}
	}
}

// Pods follow a fail-over, although the former primary still runs.
func TestRelayFailOver(t *testing.T) {
	smtptest.Long(t)
	smtptest.CheckLeaks(t)
	first, second := smtptest.StartRedis(t), smtptest.StartRedis(t)
	first.Do("CONFIG SET repl-diskless-sync-delay 0")
	second.Do("REPLICAOF " + strings.Replace(first.Addr, ":", " ", 1))
	first.Do("SET replicated 1")
	smtptest.Await(t, loopTime, "replica", func() bool { return isReplicated(t, second) })
	sentinel := first.StartSentinel()
	c := Config{Redis: "redis://" + sentinel + "?master_name=sluice"}
	a, b := startEchoPod(t, first, c), startEchoPod(t, first, c)
	awaitEchoes(t, a, b)
	operator := redis.NewSentinelClient(&redis.Options{Addr: sentinel, Protocol: 2})
	defer operator.Close()
	smtptest.Await(t, loopTime, "fail-over", func() bool { return operator.Failover(t.Context(), "sluice").Err() == nil })
	primary := redis.NewClient(&redis.Options{Addr: second.Addr, Protocol: 2}) // the Sentinel closes all connections to it
	defer primary.Close()
	smtptest.Await(t, loopTime, "pods at the new primary", func() bool {
		return primary.Publish(t.Context(), "sluice:pods:0", "x").Val() == 2 && a.Save(t.Context(), 7, key(1), []byte("x"), time.Hour) == nil
	})
	awaitEchoes(t, a, b, startEchoPod(t, second, c))
}

func isReplicated(t *testing.T, r *smtptest.Redis) bool {
	client := redis.NewClient(&redis.Options{Addr: r.Addr, Protocol: 2})
	defer client.Close()
	return client.Get(t.Context(), "replicated").Val() == "1"
}

// During a hand-over, the older process still writes to Redis, and the two know each other once.
func TestRelayHandOver(t *testing.T) {
	smtptest.CheckLeaks(t)
	r := smtptest.StartRedis(t)
	older, stop := startStoppablePod(t, r, Config{})
	newer := startEchoPod(t, r, Config{})
	x, y := socketPair(t)
	var attaching sync.WaitGroup
	var errs [2]error
	for i, side := range []struct {
		*Peer
		net.Conn
	}{{older, x}, {newer, y}} {
		attaching.Go(func() { errs[i] = side.Attach(side.Conn) })
	}
	if attaching.Wait(); errors.Join(errs[:]...) != nil {
		t.Fatal(errs)
	}
	for _, step := range []func(){func() {}, stop} {
		step()
		if m := older.Members(); len(m) != 2 || m[1].Address != "" || answersOf(older, echoCall, nil)[newer.name] == nil {
			t.Errorf("members: %v", m)
		}
	}
	older.Put(7, key(1), []byte("of a session that drains"), time.Hour)
	older.Flush()
	smtptest.Await(t, loopTime, "value", func() bool { _, ok, _ := newer.Lookup(t.Context(), 7, key(1)); return ok })
}

// With Peers, pods do not use the channels.
func TestRedisBesidePeers(t *testing.T) {
	checkLeaks(t)
	r := smtptest.StartRedis(t)
	r.Do("ACL SETUSER default resetchannels")
	free := smtptest.FreeAddrs(t, 4)
	var pods []*Peer
	for _, address := range []string{free[0], free[2]} {
		p := New(Config{Redis: "redis://" + r.Addr, Secrets: [][]byte{testSecret}, Address: address, Peers: []string{free[0], free[2]}, Log: new(sharedLog).logger()})
		p.Handle(echoCall, func(_ context.Context, body []byte) []byte { return append(body, p.name...) })
		ctx, cancel := context.WithCancel(context.Background())
		ended := make(chan error, 1)
		go func() { ended <- p.Run(ctx) }()
		t.Cleanup(func() { cancel(); <-ended })
		pods = append(pods, p)
	}
	awaitEchoes(t, pods...)
	if got := pods[0].config.CheckRedis(t.Context()); !got.Works || pods[0].Members()[1].Address != free[2] {
		t.Errorf("%v; members %v", got, pods[0].Members())
	}
}
