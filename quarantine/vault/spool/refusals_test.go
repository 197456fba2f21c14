package spool

import (
	"testing"
	"time"

	"sluice/mail/wire"
	"sluice/quarantine/vault"
	"sluice/stream"
)

// refuseAll has the server come back and refuse all mail. Notices go by another route.
func (w *world) refuseAll(r wire.Reply) {
	w.up.Store(true)
	w.setAnswer(func(_ *pod, m *stream.Sending, _ string) wire.Reply {
		if m.Route != "" {
			return wire.Reply{}
		}
		return r
	})
}

func TestServerThatRefusesEverybodyIsDoubted(t *testing.T) {
	for _, reply := range []wire.Reply{{Code: 530, Enhanced: "5.7.0", Text: "Log in first"}, hasLeft} {
		t.Run(reply.Enhanced, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.fill(1, 30)
				w.refuseAll(reply)
				w.start()
				w.wait(10 * time.Minute)
				w.setAnswer(nil)
				got := w.wait(time.Hour)
				if len(got) != 30-maxRefusals || len(w.notices) != maxRefusals {
					w.Errorf("%d delivered, %d notices", len(got), len(w.notices))
				}
			})
		})
	}
}

func TestAllMailForSomebodyWhoHasLeftFailsAtOnce(t *testing.T) {
	inWorld(t, func(w *world) {
		w.fill(2*maxRefusals, 1)
		w.refuseAll(hasLeft)
		w.start()
		if w.wait(50 * time.Second); len(w.list(vault.Held)) != 2*maxRefusals {
			w.Errorf("%d are held", len(w.list(vault.Held)))
		}
	})
}

func TestDoubtedRefusalIsFinalInTheEnd(t *testing.T) {
	inWorld(t, func(w *world) {
		w.fill(maxRefusals+1, 1)
		w.refuseAll(wire.Reply{Code: 550, Enhanced: "5.7.1", Text: "No"})
		w.tick = 20 * time.Second
		w.start()
		if w.wait(2 * day); len(w.list(vault.Waiting)) != 1 {
			w.Fatalf("%d wait", len(w.list(vault.Waiting)))
		}
		w.wait(day + time.Hour)
		if e := w.list(vault.Held)["000010"]; e.Card.Rule != RuleRefused {
			w.Errorf("%+v", e)
		}
	})
}
