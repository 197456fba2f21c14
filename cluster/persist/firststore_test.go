package persist

import (
	"testing"
	"time"

	"sluice/cluster/numbering"
	"sluice/test/smtptest"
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

func TestFirstStoreGetsChangesOfAPodWithoutIt(t *testing.T) {
	for _, gap := range []time.Duration{time.Second, 40 * time.Second, time.Hour} {
		smtptest.Bubble(t, func(t *testing.T) {
			s, m := newShaky("one"), newMemory()
			write := func(name, value string) {
				StampEntry(m, keyOf(name), []byte(value))
				m.Put(testKind, keyOf(name), []byte(value), day)
			}
			for _, name := range []string{"removed", "changed", "again"} {
				write(name, "1")
			}
			first := startPod(t, m, s)
			time.Sleep(gap)
			write("removed", "")
			write("changed", "2")
			write("again", "")
			// The register misses this write, and its earlier removal must not win.
			if err := first.Save(t.Context(), testKind, Write{keyOf("again"), []byte("3"), day}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(gap)
			second := startPod(t, m, s)
			second.want("after the rollout", "again=3", "changed=2")
			first.kill()
			second.restart(0, s).want("after a restart", "again=3", "changed=2")
		})
	}
}
