package reports

import (
	"context"
	"iter"
	"math"
	"time"

	"sluice/cluster"
	"sluice/internal/cluster/journal"
	"sluice/internal/filter/origin"
	"sluice/internal/filter/sender"
)

// Memory is released and cannot grow. This file declares what a Desk needs beyond it, and the defaults
// for a Memory that lacks some of that.

var (
	_ checkedMemory = (*cluster.Peer)(nil)
	_ keyRing       = (*cluster.Peer)(nil)
	_ origin.Pods   = (*cluster.Peer)(nil)
	_ sender.Memory = (*cluster.Peer)(nil)
)

// A checkedMemory is a Memory that reports its failures, its changes and its room.
type checkedMemory interface {
	Memory
	Save(ctx context.Context, kind byte, key [16]byte, value []byte, life time.Duration) error
	ReadSince(ctx context.Context, kind byte, since journal.Position, f func(key [16]byte, value []byte, left time.Duration)) (journal.Reading, error)
	ReportRoom() (room int, isRedisFull bool)
}

// A keyRing is a Memory with several secrets.
type keyRing interface {
	// Keys returns what Key returns, and then the keys of the other secrets.
	Keys(purpose string) [][32]byte
}

// needs has what a Desk calls: each part is the Memory itself, or a default.
type needs struct {
	registers checkedMemory
	secrets   keyRing
	pods      origin.Pods
	labels    sender.Memory // nil: it has none
}

func needsOf(m Memory) needs {
	plain := plainMemory{m}
	return needs{as[checkedMemory](m, plain), as[keyRing](m, plain), as[origin.Pods](m, plain), as[sender.Memory](m, nil)}
}

// as returns m if it implements I, or else the fallback.
func as[I any](m Memory, fallback I) I {
	if i, is := m.(I); is {
		return i
	}
	return fallback
}

// A plainMemory has one secret, knows no other pod, and cannot fail, except for lack of room.
type plainMemory struct{ Memory }

func (m plainMemory) Keys(purpose string) [][32]byte { return [][32]byte{m.Key(purpose)} }

func (plainMemory) Handle(byte, func(context.Context, []byte) []byte) {}

func (plainMemory) Call(context.Context, byte, []byte, ...string) iter.Seq2[cluster.Member, []byte] {
	return func(func(cluster.Member, []byte) bool) {}
}

func (m plainMemory) Save(_ context.Context, kind byte, key [16]byte, value []byte, life time.Duration) error {
	m.Put(kind, key, value, life)
	if _, ok := m.Get(kind, key); !ok && len(value) > 0 {
		return cluster.ErrNoRoom
	}
	return nil
}

// ReadSince reads all. It does not know how long a value has left, and passes the longest life.
func (m plainMemory) ReadSince(_ context.Context, kind byte, _ journal.Position, f func([16]byte, []byte, time.Duration)) (journal.Reading, error) {
	for key, value := range m.All(kind) {
		f(key, value, voteLife)
	}
	return journal.Reading{IsWhole: true}, nil
}

// ReportRoom knows of no limit, so nothing gives way.
func (plainMemory) ReportRoom() (int, bool) { return math.MaxInt / 2, false }
