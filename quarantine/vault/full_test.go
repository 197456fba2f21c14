package vault

import (
	"context"
	"testing"
	"time"

	"sluice/test/storetest"
)

// fullAndKeeping is a full store whose deletions fail.
func fullAndKeeping(ctx context.Context, op, name string) error {
	if op == "delete" {
		return storetest.ErrDown
	}
	return storetest.Full(ctx, op, name)
}

func (w *world) setFaults(faults ...storetest.Fault) {
	for i, s := range w.all {
		s.Set(faults[i%len(faults)])
	}
}

func (w *world) putAssigned(subject string) Entry {
	e := w.put(Waiting, ann, subject)
	e.IsAssigned = true
	return e
}

func TestFullStoresLetOnlyAssignedMailGo(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		held, others, ours, claimed := w.put(Held, ann, "held"), w.put(Waiting, ann, "others"), w.putAssigned("ours"), w.putAssigned("claimed")
		must(w.addPod(Settings{}).acquire(w.ctx, claimed, false))
		w.setFaults(storetest.Down, storetest.Down, storetest.Full)
		w.wantError(w.DeliverOnce(w.ctx, ours, discard), ErrTooFew)
		w.setFaults(storetest.Full)
		w.wantError(w.DeliverOnce(w.ctx, held, discard), ErrFull)
		w.wantError(w.DeliverOnce(w.ctx, others, discard), ErrFull)
		w.wantError(w.DeliverOnce(w.ctx, claimed, discard), ErrClaimed)
		w.wantError(w.DeliverOnce(w.ctx, ours, discard), nil)
		w.Settle(w.ctx)
		w.wantList(Waiting, anns, "claimed", "others")
		w.wantError(w.DeliverOnce(w.ctx, ours, discard), ErrNone)
	})
}

func TestDeliveryIsRememberedUntilTheStoresShowIt(t *testing.T) {
	for name, c := range map[string]struct {
		during, after []storetest.Fault
	}{
		"deletions fail, and then work":  {[]storetest.Fault{fullAndKeeping}, []storetest.Fault{storetest.Full}},
		"deletions fail, and room comes": {[]storetest.Fault{fullAndKeeping}, []storetest.Fault{nil}},
		"a store misses the deletion":    {[]storetest.Fault{storetest.Down, storetest.Full, nil}, []storetest.Fault{storetest.Full}},
		"a store hangs":                  {[]storetest.Fault{storetest.Hang, storetest.Full, storetest.Full}, []storetest.Fault{nil}},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(t *testing.T, w *world) {
				e := w.putAssigned("s")
				w.setFaults(c.during...)
				w.wantError(w.DeliverOnce(w.ctx, e, discard), nil)
				time.Sleep(2 * claimTime)
				w.wantError(w.DeliverOnce(w.ctx, e, discard), ErrSent)
				_, err := w.Move(w.ctx, e, nil)
				w.wantError(err, ErrSent)

				w.setFaults(c.after...)
				w.Settle(w.ctx)
				w.wantList(Waiting, anns)
				w.want("remembered", w.claims.unrecordedCount.Load(), 0)
				if err := w.addPod(Settings{}).DeliverOnce(w.ctx, e, discard); err != ErrNone && err != ErrSent {
					t.Errorf("another pod: %v", err)
				}
			})
		})
	}
}

func TestDeliveriesStopWhenTooManyAreUnrecorded(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		first, second := w.putAssigned("first"), w.putAssigned("second")
		w.claims.unrecordedCount.Store(maxUnrecorded - 1)
		w.setFaults(fullAndKeeping)
		w.wantError(w.DeliverOnce(w.ctx, first, discard), nil)
		w.wantError(w.DeliverOnce(w.ctx, second, discard), errUnrecorded)
		w.setFaults(storetest.Full)
		w.Settle(w.ctx)
		w.wantError(w.DeliverOnce(w.ctx, second, discard), nil)
	})
}
