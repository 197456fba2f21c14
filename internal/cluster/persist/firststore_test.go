package persist

import (
	"testing"
	"time"

	"sluice/internal/cluster/numbering"
	"sluice/internal/testkit/smtptest"
)

func TestFirstStoreGetsInheritedStateAtOnce(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		p, s := newPeer(), newShaky("one")
		p.Count([]byte("a"), 1, 0, 0)
		p.Put(numbering.ListRegister, [16]byte{1}, []byte("entry"), day)
		r := NewRegisters(Config{Stores: setOf([]*shaky{s}), Keys: testKeys, Memory: p, Kinds: []byte{numbering.ListRegister}, Log: noLog})
		runUntilKilled(t, r.Run)
		if <-r.Tried(); len(s.names()) == 0 {
			t.Error("the pod is ready, and the store lacks the entry")
		}
		tables := &Tables{Stores: setOf([]*shaky{s}), Keys: testKeys, Pod: p, Log: noLog, Inherited: true}
		kill := runUntilKilled(t, tables.Run)
		time.Sleep(time.Second)
		kill()
		startHost(t, testKeys, newPeer(), s).want("after a kill", "a")
	})
}
