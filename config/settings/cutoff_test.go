package settings

import (
	"context"
	"iter"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/policy"
	"sluice/policy/problem"
	"sluice/test/smtptest"
	"sluice/test/storetest"
)

// redisPods are no other pods, behind a Redis that may be down.
type redisPods struct {
	down     atomic.Bool
	calls    atomic.Int32
	rejoined chan struct{}
}

func (p *redisPods) Ready() error                                      { return nil }
func (p *redisPods) Handle(byte, func(context.Context, []byte) []byte) {}
func (p *redisPods) Rejoined() <-chan struct{}                         { return p.rejoined }

func (p *redisPods) Call(context.Context, byte, []byte, ...string) iter.Seq2[cluster.Member, []byte] {
	return func(yield func(cluster.Member, []byte) bool) {
		if p.calls.Add(1); p.down.Load() {
			yield(cluster.Member{Name: cluster.Unknown}, nil)
		}
	}
}

// A pod that starts while Redis is down serves, but refuses nothing. Later it compares its records
// whenever it may have missed some.
func TestStartWithoutRedis(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		pods := &redisPods{rejoined: make(chan struct{})}
		pods.down.Store(true)
		b := Open(Config{Pods: pods, Log: slog.New(slog.DiscardHandler)})
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer cancel()
		running.Go(func() { b.Run(ctx) })
		for _, down := range []bool{true, false} {
			pods.down.Store(down)
			time.Sleep(3 * time.Second)
			var settings policy.Settings
			if b.soften(&settings); b.Ready() != nil || b.Incomplete() != down || settings.Soft != down {
				t.Errorf("Redis is down: %t; ready: %v, incomplete: %t, soft: %t", down, b.Ready(), b.Incomplete(), settings.Soft)
			}
			if all := b.Problems(); (len(all) == 1 && all[0].Code == problem.StateUnread) != down {
				t.Errorf("Redis is down: %t; problems: %v", down, all)
			}
		}
		before := pods.calls.Load()
		select {
		case pods.rejoined <- struct{}{}:
		case <-time.After(time.Second):
		}
		if time.Sleep(time.Second); pods.calls.Load() != before+1 {
			t.Error("records are not compared after a pod has rejoined")
		}
	})
}

func TestStartWithoutRedisAndStores(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		pods, s := new(redisPods), storetest.NewFaulty("one")
		pods.down.Store(true)
		s.Set(storetest.Down)
		b := Open(Config{Pods: pods, Stores: []store.Store{s}, Keys: seal.New([]byte("secret")), Log: slog.New(slog.DiscardHandler)})
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer cancel()
		running.Go(func() { b.Run(ctx) })
		time.Sleep(patience / 4)
		var settings policy.Settings
		if b.soften(&settings); b.Ready() != nil || !settings.Incomplete {
			t.Errorf("ready: %v, incomplete: %t", b.Ready(), settings.Incomplete)
		}
	})
}
