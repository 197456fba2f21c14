// Package pace makes the pauses of background work: they end with a context, and can vary so that pods which have
// started together do not stay in step.
package pace

import (
	"context"
	"math/rand/v2"
	"time"
)

// Sleep waits for d, or until ctx ends. It reports whether ctx goes on.
func Sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// Jitter returns d, plus or minus up to a quarter at random. d must not be negative.
func Jitter(d time.Duration) time.Duration { return d*3/4 + rand.N(d/2+1) }

// Rollout is how long a rollout may take to replace one pod: 2 minutes. A start takes one at most.
const Rollout = 2 * time.Minute
