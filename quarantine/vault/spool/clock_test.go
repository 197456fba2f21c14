package spool

import (
	"testing"
	"time"

	"sluice/quarantine/vault"
)

func TestMailExpiresByTheClockOfTheVault(t *testing.T) {
	inWorld(t, func(w *world) {
		w.put("waits", nil, "ann")
		time.Sleep(40 * day)
		w.jump.Store(int64(40 * day))
		p := w.start()
		if w.wait(10 * time.Minute); p.Status().Waiting != 1 || len(w.notices) > 0 {
			w.Errorf("after a jump: %+v, %d notices", p.Status(), len(w.notices))
		}
		w.jump.Store(0)
		if w.wait(10 * time.Minute); w.list(vault.Held)["waits"].Card.Rule != RuleExpired {
			w.Errorf("once the clock is believed: %+v", p.Status())
		}
	})
}
