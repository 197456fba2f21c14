package persist

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/seal"
	"sluice/cluster/store/sealed"
	"sluice/test/smtptest"
)

// A host is one process with Tables.
type host struct {
	*Tables
	*cluster.Peer
	t    *testing.T
	kill func()
}

func startHost(t *testing.T, keys seal.Keys, p *cluster.Peer, stores ...*shaky) *host {
	h := &host{Tables: &Tables{Stores: setOf(stores), Keys: keys, Pod: p, Log: noLog}, Peer: p, t: t}
	h.kill = runUntilKilled(t, h.Tables.Run)
	for !h.Tried() {
		time.Sleep(time.Millisecond)
	}
	return h
}

func (h *host) stop() error {
	h.kill()
	return h.Stop(h.t.Context())
}

func (h *host) count(sender string) { h.Count([]byte(sender), 1, 0, 0) }

// want checks which of the senders a, b and c have a reputation.
func (h *host) want(when, want string) {
	h.t.Helper()
	got := ""
	for _, sender := range []string{"a", "b", "c"} {
		if good, _, _ := h.Reputation([]byte(sender)); good > 0 {
			got += sender
		}
	}
	if got != want {
		h.t.Errorf("%s: knows %q, want %q", when, got, want)
	}
}

func (s *shaky) snapshots() []snapshot { return groupSnapshots(s.names()) }

func TestSnapshots(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := newShaky("one")
		h := startHost(t, testKeys, newPeer(), s)
		h.count("a")
		h.FirstSeen(t.Context(), []byte("a"))
		began := time.Now()
		time.Sleep(7 * time.Minute)
		h.kill()
		time.Sleep(time.Hour)
		h = startHost(t, testKeys, newPeer(), s)
		h.want("after a kill", "a")
		puts := s.puts.Load()
		time.Sleep(time.Hour)
		if h.stop(); s.puts.Load() != puts {
			t.Errorf("%d writes without a change", s.puts.Load()-puts)
		}
		h = startHost(t, testKeys, newPeer(), s)
		if age, _ := h.FirstSeen(t.Context(), []byte("a")); (age - time.Since(began)).Abs() > time.Second {
			t.Errorf("first seen %v ago, want %v", age, time.Since(began))
		}
		h.count("b")
		h.stop()
		startHost(t, testKeys, newPeer(), s).want("after a stop", "ab")
	})
}

func TestOnePodWritesForAll(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s, p := newShaky("one"), newPeer()
		for range 5 {
			startHost(t, testKeys, p, s)
		}
		for range 600 {
			p.Count([]byte("a"), 1, 0, 0)
			time.Sleep(6 * time.Second)
		}
		if n := s.puts.Load() / 2; n < 8 || n > 17 || len(s.snapshots()) > keptSnapshots+1 {
			t.Errorf("%d snapshots in an hour, %d are left", n, len(s.snapshots()))
		}
	})
}

func TestDamagedSnapshot(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := newShaky("one")
		for _, sender := range []string{"a", "b"} {
			h := startHost(t, testKeys, newPeer(), s)
			h.count(sender)
			h.stop()
		}
		sound, damaged := s.snapshots()[1], s.snapshots()[0]
		s.halve(damaged.objects[0])
		s.Put(t.Context(), pieceName(sealed.NewName(tablesPrefix, time.Now(), s.latest()), 0), []byte("a kill cut it short"))
		h := startHost(t, testKeys, newPeer(), s)
		if h.want("from the one before", "a"); !strings.Contains(fmt.Sprint(h.Problems()), damaged.name) {
			t.Errorf("problems: %v", h.Problems())
		}
		h.count("c")
		h.stop()
		if left := s.snapshots(); len(left) != 2 || left[1].name != sound.name || len(h.Problems()) > 0 {
			t.Errorf("the store has %v; %v", left, h.Problems())
		}
	})
}

// TestSnapshotIsNotHidden has a pod that cannot read the last snapshot: it must neither replace nor delete it.
func TestSnapshotIsNotHidden(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		one, two := newShaky("one"), newShaky("two")
		h := startHost(t, testKeys, newPeer(), one)
		h.count("a")
		h.stop()
		first := one.latest()
		for range 3 {
			h = startHost(t, seal.New([]byte("a mistake")), newPeer(), one)
			h.count("c")
			h.stop()
		}
		if !slices.Contains(one.names(), first) {
			t.Error("a pod with another secret has deleted the snapshot")
		}
		one.down.Store(true)
		h = startHost(t, testKeys, newPeer(), one)
		if h.count("b"); h.stop() == nil || len(h.Problems()) != 1 {
			t.Errorf("without a store: %v", h.Problems())
		}
		h = startHost(t, testKeys, newPeer(), one, two)
		h.count("b")
		time.Sleep(20 * time.Minute)
		one.down.Store(false)
		time.Sleep(time.Minute)
		h.want("when the store is back", "ab")
		h.stop()
		startHost(t, testKeys, newPeer(), two).want("from the other store", "ab")
	})
}

// TestLargeSnapshot has several pieces, and at first a store that takes only one.
func TestLargeSnapshot(t *testing.T) {
	const n = 12_000
	s := newShaky("one")
	h := startHost(t, testKeys, cluster.New(cluster.Config{Memory: 1 << 30}), s)
	for i := range uint64(n) { // of several kinds: by chance, one kind alone may overrun its share of a bucket
		h.Put(byte(1+i%8), [16]byte(binary.BigEndian.AppendUint64(make([]byte, 8), i)), make([]byte, maxValue), day)
	}
	s.room.Store(1)
	if err := h.stop(); err == nil || len(s.names()) > 0 {
		t.Errorf("in a full store: %v, %v", err, s.names())
	}
	s.room.Store(-1)
	if err := h.stop(); err != nil || len(s.names()) != 3 {
		t.Errorf("%v, %v", err, s.names())
	}
	if got := startHost(t, testKeys, cluster.New(cluster.Config{Memory: 1 << 30}), s).Entries()["register"]; got != n {
		t.Errorf("%d of %d entries are back", got, n)
	}
}
