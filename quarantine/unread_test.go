package quarantine

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sluice/cluster"
)

// failingPods have their registers in a Redis that may be down.
type failingPods struct {
	Pods
	down *atomic.Bool
}

func (p failingPods) Lookup(ctx context.Context, kind byte, key [16]byte) ([]byte, bool, error) {
	if p.down.Load() {
		return nil, false, cluster.ErrRedis
	}
	return p.Pods.Lookup(ctx, kind, key)
}

// A register that cannot be read may say that another pod has sent the digest.
func TestDigestWaitsForRegisters(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *world) {
		var down atomic.Bool
		d := w.desk("pod-1")
		d.Pods = failingPods{d.Pods, &down}
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer cancel()
		running.Go(func() { d.Run(ctx) })
		w.hold(time.Now(), ann, "offer")
		down.Store(true)
		until(t, "1 08:05")
		time.Sleep(time.Second)
		down.Store(false)
		until(t, "1 12:00")
		w.want("Redis comes back", "1 08:06 ann")
		w.hold(time.Now(), ann, "photos")
		down.Store(true)
		until(t, "2 12:00")
		w.want("it does not", "2 08:30 ann")
	})
}
