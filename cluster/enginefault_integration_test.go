//go:build integration

package cluster

import (
	"errors"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// awaitFault waits until a pod reports a fault whose text has all words.
func awaitFault(t *testing.T, p *Peer, words ...string) {
	t.Helper()
	smtptest.Await(t, loopTime, "fault with "+strings.Join(words, ", "), func() bool {
		return slices.ContainsFunc(p.RedisFaults(), func(f Fault) bool {
			return !slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(f.What+f.Reason+f.Remedy, w) })
		})
	})
}

// Whatever keeps Redis from taking a write is an error, is counted, is logged once, and ends by itself.
func TestRedisFaults(t *testing.T) {
	for _, c := range []struct {
		begin, end, reason, remedy, mended string
	}{
		{"CONFIG SET maxmemory 1", "CONFIG SET maxmemory 0", "OOM", "maxmemory", "accepts requests again"},
		{"REPLICAOF 127.0.0.1 0", "REPLICAOF NO ONE", "READONLY", "primary", "accepts requests again"},
		{"CONFIG SET min-replicas-to-write 1", "CONFIG SET min-replicas-to-write 0", "NOREPLICAS", "replicas", "accepts requests again"},
		{"ACL SETUSER pod -eval", "ACL SETUSER pod +eval", "NOPERM", "~sluice:*", "accepts requests again"},
		{"ACL DELUSER pod", "ACL SETUSER pod on >hunter2 ~* &* +@all", "WRONGPASS", "password", "answers again"},
	} {
		t.Run(c.reason, func(t *testing.T) {
			smtptest.CheckLeaks(t)
			r, log := smtptest.StartRedis(t), new(sharedLog)
			r.Do("ACL SETUSER pod on >hunter2 ~* &* +@all")
			p := startRedisPod(t, r, Config{Redis: "redis://pod:hunter2@" + r.Addr, RedisWait: time.Minute, Log: log.logger()})
			errorsBefore, lostBefore := engineErrors.Get(), engineLost.Get()
			r.Do(c.begin)
			awaitFault(t, p, c.reason, c.remedy)
			for range 3 {
				if err := p.Save(t.Context(), 7, key(1), []byte("x"), time.Hour); !errors.Is(err, ErrRedis) || !strings.Contains(err.Error(), c.reason) {
					t.Errorf("Save: %v", err)
				}
			}
			if _, known := p.FirstSeen(t.Context(), triplet(1)); !known && c.reason != "NOPERM" {
				t.Error("a sender is greylisted, though that cannot be remembered")
			}
			if engineErrors.Get() == errorsBefore || engineLost.Get() < lostBefore+3 {
				t.Error("not counted")
			}
			r.Do(c.end)
			smtptest.Await(t, loopTime, "end of the fault", func() bool { return len(p.RedisFaults()) == 0 })
			if _, ok, err := p.Lookup(t.Context(), 7, key(1)); ok || err != nil {
				t.Errorf("what was not saved is there: %t, %v", ok, err)
			}
			if n := log.count(c.reason); n < 1 || n > 2 || log.count(c.mended) != 1 || log.count("hunter2") > 0 { // calls may fail, too
				t.Errorf("the log has:\n%s", log.text.String())
			}
		})
	}
}

// "There is none" and "Redis is down" are different answers.
func TestRedisFailureIsNoEmptyAnswer(t *testing.T) {
	smtptest.CheckLeaks(t)
	r, log := smtptest.StartRedis(t), new(sharedLog)
	p := startRedisPod(t, r, Config{Log: log.logger()})
	const many = 2*listPiece + 1
	for n := range many {
		p.Put(7, key(n), []byte("x"), time.Hour)
	}
	read := func() (n int, err error) {
		err = p.ReadAll(t.Context(), 7, func(_ [16]byte, value []byte, left time.Duration) {
			if string(value) == "x" && left > 50*time.Minute && left <= time.Hour {
				n++
			}
		})
		return n, err
	}
	if n, err := read(); n != many || err != nil {
		t.Fatalf("%d values, %v", n, err)
	}

	r.Do("ACL SETUSER default -mget") // the list of keys can still be read
	changed := p.Changed(7)
	if n, err := read(); n != 0 || !errors.Is(err, ErrRedis) {
		t.Errorf("half a reading: %d values, %v", n, err)
	}
	<-changed

	r.Signal(syscall.SIGKILL)
	awaitFault(t, p, "does not answer", "Start Redis")
	if n, err := read(); n != 0 || !errors.Is(err, ErrRedis) {
		t.Errorf("without Redis: %d values, %v", n, err)
	}
	if _, _, err := p.Lookup(t.Context(), 7, key(1)); !errors.Is(err, ErrRedis) {
		t.Errorf("Lookup without Redis: %v", err)
	}
}

// A Redis that is too far away for sessions does everything else, on one connection, and says what helps.
func TestRedisFarAway(t *testing.T) {
	smtptest.Long(t)
	smtptest.CheckLeaks(t)
	r := smtptest.StartRedis(t)
	far := "redis://" + r.Far(100*time.Millisecond)
	hasty := startRedisPod(t, r, Config{Redis: far})
	patient := startRedisPod(t, r, Config{Redis: far, RedisWait: time.Minute})
	failures, late := engineFailures.Get(), engineLate.Get()
	for n := range 3 {
		if _, known := hasty.FirstSeen(t.Context(), triplet(n)); !known {
			t.Error("a session has waited for the answer")
		}
		if err := hasty.Save(t.Context(), 7, key(n), []byte("x"), time.Hour); err != nil {
			t.Error(err)
		}
		if _, ok := patient.Get(7, key(n)); !ok {
			t.Error("a session that may wait finds nothing")
		}
	}
	awaitFault(t, hasty, "too slow", "cluster.redis_wait")
	if engineFailures.Get() != failures || engineLate.Get() != late+3 || len(patient.RedisFaults()) > 0 {
		t.Errorf("%d connections lost, %d late, faults %v", engineFailures.Get()-failures, engineLate.Get()-late, patient.RedisFaults())
	}
	for wait, warns := range map[time.Duration]bool{0: true, time.Minute: false} {
		got := Config{Redis: far, RedisWait: wait}.CheckRedis(t.Context())
		if !got.Works || got.RoundTrip < 100 || !strings.Contains(got.String(), "round trip") || strings.Contains(got.Problem, "redis_wait") != warns {
			t.Errorf("with a wait of %v: %v", wait, got)
		}
	}
}
