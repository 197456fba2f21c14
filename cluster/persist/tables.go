package persist

import (
	"context"
	"fmt"
	"iter"
	"log/slog"
	"sync/atomic"
	"time"

	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/internal/pace"
	"sluice/policy/problem"
)

// A Dumper has the tables that pods share. *cluster.Peer implements it.
type Dumper interface {
	Dump(except ...byte) iter.Seq[[]byte]
	Restore(records []byte, age time.Duration) error
	Changes(except ...byte) uint64
}

const (
	// snapshotEvery is the time between two snapshots of all pods together: about 5 minutes.
	snapshotEvery = 5 * time.Minute
	// lookEvery is how often a pod with changes looks whether another has written one: every 30 s.
	lookEvery = 30 * time.Second
)

// Tables keeps snapshots of the tables in stores. The first group of fields is required.
type Tables struct {
	Stores store.Set // at least one
	Keys   seal.Keys
	Pod    Dumper
	Log    *slog.Logger

	// Except has the kinds of registers that are left out.
	Except []byte
	// Inherited says that the pod got entries from other pods, which no snapshot may have.
	Inherited bool
	// Now is the time by which snapshots age. Nil means time.Now.
	Now func() time.Time

	tried    atomic.Bool
	restored atomic.Bool                     // a store has answered, so a new snapshot has all that the last one had
	damage   atomic.Pointer[problem.Problem] // found at the start

	// Only Run uses these, and Stop after it.
	merged map[string]bool // by store: its latest snapshot was merged
	done   map[string]bool // snapshots that were merged or written here; false: one was damaged
	latest string          // the latest snapshot that this pod knows of
	saved  uint64          // Pod.Changes at the last snapshot that was written here
}

// Run restores the latest snapshot, and then writes new ones until ctx ends. Call Stop afterwards.
//
// There is no leader. A pod writes a snapshot if the tables have changed and it has seen no new one
// for some minutes. It needs no clock for that, and pods of older versions may be among the others.
func (t *Tables) Run(ctx context.Context) {
	t.merged, t.done = map[string]bool{}, map[string]bool{}
	for t.restore(ctx); !t.restored.Load(); t.restore(ctx) {
		if !pace.Sleep(ctx, pace.Jitter(retryEvery)) {
			return
		}
	}
	if t.Inherited && t.latest == "" { // the store was just added, so a kill would lose more than the last minutes
		_ = t.write(ctx) // or when the next one is due
	}
	due := time.Now().Add(pace.Jitter(snapshotEvery))
	var covered, before uint64 // Pod.Changes: as far as a snapshot has them, and at the last look
	for pace.Sleep(ctx, pace.Jitter(lookEvery)) {
		t.restore(ctx) // from stores that were down
		changes := t.Pod.Changes(t.Except...)
		if changes == covered && !t.Inherited {
			before = changes
			continue
		}
		if t.findNew(ctx) {
			covered, due = max(covered, before), time.Now().Add(pace.Jitter(snapshotEvery))
		} else if !time.Now().Before(due) {
			if t.write(ctx) == nil {
				covered = changes
				t.prune(ctx)
			}
			due = time.Now().Add(pace.Jitter(snapshotEvery))
		}
		before = changes
	}
}

// Stop writes a last snapshot if the tables have changed. It writes none if no store could be read:
// that would hide the last snapshot, which has more.
func (t *Tables) Stop(ctx context.Context) error {
	if t.Pod.Changes(t.Except...) == t.saved && !t.Inherited || t.merged == nil {
		return nil
	}
	if !t.restored.Load() {
		if err := t.restore(ctx); !t.restored.Load() {
			return err
		}
	}
	if err := t.write(ctx); err != nil {
		return err
	}
	t.prune(ctx)
	return nil
}

func (t *Tables) now() time.Time {
	if t.Now == nil {
		return time.Now()
	}
	return t.Now()
}

// Tried reports whether the stores have been asked for a snapshot, and that is merged if one has it.
func (t *Tables) Tried() bool { return t.tried.Load() }

// Problems returns what an operator has to know. That a store fails is not among it.
func (t *Tables) Problems() (all []problem.Problem) {
	if t.tried.Load() && !t.restored.Load() {
		all = append(all, problem.Problem{
			Code: problem.StateUnread, Subject: "senders",
			What:   "What was known of senders before this pod started may be missing (greylisting, reputation): no store has answered yet.",
			Remedy: "It comes back by itself when a store works again.",
		})
	}
	if p := t.damage.Load(); p != nil {
		all = append(all, *p)
	}
	return all
}

func (t *Tables) reportDamage(name string, err error) {
	t.Log.Warn("a snapshot of the tables cannot be read; the one before it is used", "object", name, "reason", err.Error())
	t.damage.CompareAndSwap(nil, &problem.Problem{
		Code: problem.StoreDamaged, Subject: "snapshot",
		What:   fmt.Sprintf("The snapshot %s could not be read at the start, so senders may be greylisted once more: %s.", name, err),
		Remedy: "If you have changed console.secret, list the old secret after the new one and restart. Otherwise the next snapshot replaces it.",
	})
}
