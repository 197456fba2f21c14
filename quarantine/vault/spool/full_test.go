package spool

import (
	"context"
	"strings"
	"testing"
	"time"

	"sluice/mail/wire"
	"sluice/quarantine/vault"
	"sluice/stream"
	"sluice/test/storetest"
)

func (w *world) setFault(f storetest.Fault) {
	for _, s := range w.stores {
		s.Set(f)
	}
}

// After helpAfter each pod tries all mailboxes, and no claim keeps them apart.
func TestTwoPodsDeliverOnceFromFullStores(t *testing.T) {
	inWorld(t, func(w *world) {
		w.fill(3, 6)
		w.setFault(func(ctx context.Context, op, name string) error {
			if op == "delete" {
				return storetest.ErrDown
			}
			return storetest.Full(ctx, op, name)
		})
		w.start()
		w.start()
		w.up.Store(true)
		if got := w.wait(4 * helpAfter); len(got) != 18 {
			w.Errorf("%d deliveries while deletions fail, want 18", len(got))
		}
		w.setFault(storetest.Full)
		w.wantOnce(w.wait(time.Minute), 18)
	})
}

func TestPodsThatCannotReachEachOtherDeliverOnceFromFullStores(t *testing.T) {
	inWorld(t, func(w *world) {
		w.fill(3, 6)
		w.setFault(storetest.Full)
		w.start().isCutOff.Store(true)
		w.start().isCutOff.Store(true)
		w.up.Store(true)
		w.wantOnce(w.wait(4*helpAfter), 18)
	})
}

func TestRefusedMailHoldsUpNoOtherWhileStoresAreFull(t *testing.T) {
	inWorld(t, func(w *world) {
		w.fill(2, 3)
		w.setAnswer(func(_ *pod, m *stream.Sending, content string) wire.Reply {
			if m.Route != "" || !strings.Contains(content, "000000") {
				return wire.ReplyOK
			}
			return map[string]wire.Reply{"box1": {Code: 452}, "box2": {Code: 550}}[m.To[0].To.Local()]
		})
		w.setFault(storetest.Full)
		w.up.Store(true)
		w.start()
		if got := w.wait(30 * time.Second); len(got) != 4 {
			w.Errorf("delivered while the stores are full: %v, want 4", got)
		}
		w.setFault(nil)
		w.wait(5 * time.Minute)
		if waiting, held := w.list(vault.Waiting)["000000"], w.list(vault.Held)["000000"]; waiting.Card.Mailbox != "box1@y.test" || held.Card.Mailbox != "box2@y.test" {
			w.Errorf("mail waits for %q, and is held for %q", waiting.Card.Mailbox, held.Card.Mailbox)
		}
	})
}
