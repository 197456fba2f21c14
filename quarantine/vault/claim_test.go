package vault

import (
	"context"
	"errors"
	"io"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sluice/cluster/store"
	"sluice/test/smtptest"
	"sluice/test/storetest"
)

func TestThreePodsDeliverEachEntryOnce(t *testing.T) {
	smtptest.SlowRaced(t)
	inWorld(t, func(t *testing.T, w *world) {
		entries := make([]Entry, 600)
		for i := range entries {
			entries[i] = w.put(Waiting, ann, strconv.Itoa(i))
		}
		chance := smtptest.Chance(t)
		// Requests overtake each other, and one store fails now and then.
		for _, s := range w.all {
			s.Set(func(context.Context, string, string) error {
				time.Sleep(time.Duration(chance.IntN(30_000)) * time.Microsecond)
				if s == w.c && chance.IntN(10) == 0 {
					return storetest.ErrDown
				}
				return nil
			})
		}
		counts := make([]atomic.Int32, len(entries))
		var pods sync.WaitGroup
		for _, v := range []*Vault{w.Vault, w.addPod(Settings{}), w.addPod(Settings{})} {
			pods.Go(func() {
				for i, e := range entries {
					time.Sleep(10 * time.Millisecond)
					pods.Go(func() {
						for err := ErrClaimed; errors.Is(err, ErrClaimed); time.Sleep(5 * time.Minute) {
							err = v.DeliverOnce(w.ctx, e, func(ctx context.Context, r io.Reader) error {
								counts[i].Add(1)
								return discard(ctx, r)
							})
						}
					})
				}
			})
		}
		pods.Wait()
		for i := range counts {
			w.want("deliveries", counts[i].Load(), 1)
		}
		w.wantList(Waiting, OfAll())
	})
}

func TestTapsAtOnceEndWithOneDelivery(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		e, other := w.put(Held, ann, "s"), w.addPod(Settings{})
		for _, s := range w.all {
			s.Set(storetest.Slow(10 * time.Millisecond))
		}
		results := make(chan error, 4)
		for _, v := range []*Vault{w.Vault, w.Vault, other, other} {
			go func() { results <- v.DeliverOnce(w.ctx, e, discard) }()
		}
		counts := map[error]int{}
		for range 4 {
			counts[<-results]++
		}
		w.want("delivered, told so", []int{counts[nil], counts[ErrSent]}, []int{1, 3})
		got := must(w.Get(w.ctx, e.ID))
		w.want("unsent, claimed", []bool{got.Sent.IsZero(), got.Claimed}, []bool{false, false})
		w.wantContent(e, letter("s"))
	})
}

// lateLists is a store whose lists take a second to arrive, and are out of date by then.
type lateLists struct{ *storetest.Faulty }

func (s lateLists) ListPage(ctx context.Context, prefix, after string, limit int) ([]string, error) {
	defer time.Sleep(time.Second)
	return s.Faulty.ListPage(ctx, prefix, after, limit)
}

// The second tap at a pod lists the first one's claim. That delivery ends before the list arrives.
func TestTapDuringADeliveryOfTheSamePod(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		e := w.put(Held, ann, "s")
		w.set = store.NewSet(lateLists{w.a}, lateLists{w.b}, lateLists{w.c})
		v, second := w.addPod(Settings{}), make(chan error, 1)
		w.wantError(v.DeliverOnce(w.ctx, e, func(ctx context.Context, r io.Reader) error {
			go func() { second <- v.DeliverOnce(w.ctx, e, discard) }()
			time.Sleep(time.Second / 2)
			return discard(ctx, r)
		}), nil)
		w.wantError(<-second, ErrSent)
	})
}

func TestListsThatLagCauseNoSecondDelivery(t *testing.T) {
	for lag, want := range map[time.Duration]int32{time.Second: 1, 8 * time.Second: 1, 100 * time.Second: 1, longestLag + time.Minute: 0} {
		inWorld(t, func(t *testing.T, w *world) {
			e := w.put(Waiting, ann, "s")
			for _, s := range w.all {
				s.SetLag(lag)
			}
			var count atomic.Int32
			var pods sync.WaitGroup
			for i, v := range []*Vault{w.Vault, w.Vault, w.addPod(Settings{})} {
				pods.Go(func() {
					time.Sleep(time.Duration(i) * lag / 3)
					for range 2 {
						err := v.DeliverOnce(w.ctx, e, func(ctx context.Context, r io.Reader) error {
							count.Add(1)
							return discard(ctx, r)
						})
						if want == 0 {
							w.wantError(err, ErrTooFew)
						}
					}
				})
			}
			pods.Wait()
			w.want("deliveries with a lag of "+lag.String(), count.Load(), want)
			time.Sleep(2 * lag)
		})
	}
}

func TestLookalikeLettersOpenNoOtherMailbox(t *testing.T) {
	w := newWorld(t)
	w.put(Held, "kim@school.test", "s")
	w.wantList(Held, OfMailbox("school", "KIM@school.test"), "s")
	w.wantList(Held, OfMailbox("school", "k\u0130m@school.test", "\u212aim@school.test"))
}

func TestFailedDeliveryWithdrawsItsClaim(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		e := w.put(Held, ann, "s")
		w.c.Set(func(_ context.Context, op, _ string) error {
			if op == "put" { // a deletion could overtake it
				time.Sleep(time.Second)
			}
			return nil
		})
		w.wantError(w.DeliverOnce(w.ctx, e, func(context.Context, io.Reader) error { return io.ErrClosedPipe }), io.ErrClosedPipe)
		w.want("objects", w.countObjects(Held), []int{1, 1, 1})
		w.wantError(w.addPod(Settings{}).DeliverOnce(w.ctx, e, discard), nil)
	})
}

func TestClaimOfKilledPodEnds(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		e := w.put(Waiting, ann, "s")
		must(w.addPod(Settings{}).acquire(w.ctx, e, false))
		w.wantError(w.DeliverOnce(w.ctx, e, discard), ErrClaimed)
		time.Sleep(claimTime - 10*time.Second)
		w.want("claimed", must(w.Get(w.ctx, e.ID)).Claimed, true)
		w.wantError(w.DeliverOnce(w.ctx, e, discard), ErrClaimed)
		time.Sleep(10 * time.Second)
		began := time.Now()
		w.wantError(w.DeliverOnce(w.ctx, e, func(ctx context.Context, _ io.Reader) error {
			<-ctx.Done()
			return ctx.Err()
		}), context.DeadlineExceeded)
		w.want("virtual time of a delivery", time.Since(began), deliveryTime)
	})
}

func TestDeliveryIsRecordedWhenStoresReturn(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		e := w.put(Waiting, ann, "s")
		w.wantError(w.DeliverOnce(w.ctx, e, func(context.Context, io.Reader) error {
			for _, s := range w.all {
				s.Set(storetest.Down)
			}
			return nil
		}), nil)
		w.wantError(w.DeliverOnce(w.ctx, e, discard), ErrSent)
		time.Sleep(10 * time.Minute)
		for _, s := range w.all {
			s.Set(nil)
		}
		time.Sleep(10 * time.Minute)
		w.wantError(w.addPod(Settings{}).DeliverOnce(w.ctx, e, discard), ErrSent)
	})
}

func TestI2HalfAMessageIsNeverSent(t *testing.T) {
	w := newWorld(t)
	e := w.putContent(Waiting, noise(3*pieceSize), cardFor(ann, "s"))[0]
	w.edit(pieceOf(e, 1), func([]byte) []byte { return nil }, w.all...)
	w.wantError(w.DeliverOnce(w.ctx, e, func(ctx context.Context, r io.Reader) error {
		_ = discard(ctx, r)
		return nil
	}), ErrDamaged)
	w.wantList(Waiting, anns, "s")
}

func TestMoveHoldsOnce(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		content := noise(2*pieceSize + 5)
		e := w.putContent(Waiting, content, cardFor(ann, "s"))[0]
		time.Sleep(20 * oneDay)
		refuse := func(c *Card) { c.Rule = "spool.refused" }

		for _, s := range w.all[1:] {
			s.Set(func(ctx context.Context, op, name string) error {
				if strings.HasPrefix(name, Held.prefix()) {
					return storetest.Full(ctx, op, name)
				}
				return nil
			})
		}
		_, err := w.Move(w.ctx, e, refuse)
		w.wantError(err, ErrTooFew)
		w.wantList(Waiting, anns, "s")
		w.b.Set(nil)

		var held Entry
		w.wantError(w.DeliverOnce(w.ctx, e, func(ctx context.Context, _ io.Reader) error {
			held = must(w.Move(ctx, e, refuse))
			return io.ErrClosedPipe
		}), io.ErrClosedPipe)
		_, err = w.addPod(Settings{}).Move(w.ctx, e, refuse)
		w.wantError(err, ErrNone)
		w.wantList(Waiting, anns)
		w.wantList(Held, anns, "s")
		w.wantContent(held, content)
		w.want("rule, received, expires", []any{held.Card.Rule, held.Card.Received, held.Expires}, []any{"spool.refused", e.Time, e.Time.Add(35 * oneDay)})
	})
}
