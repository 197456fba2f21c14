package persist

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/test/storetest"
)

var (
	testKeys = seal.New([]byte("a secret"))
	noLog    = slog.New(slog.DiscardHandler)
	errDown  = errors.New("it is down")
)

// A shaky store fails when a test says so.
type shaky struct {
	*storetest.Memory
	down atomic.Bool  // nothing works
	mute atomic.Bool  // it keeps objects, but does not confirm them
	room atomic.Int64 // for so many more objects; negative: no limit
	puts atomic.Int64
}

func newShaky(name string) *shaky {
	s := &shaky{Memory: storetest.NewMemory(name)}
	s.room.Store(-1)
	return s
}

func (s *shaky) Put(ctx context.Context, name string, data []byte) error {
	if s.down.Load() || s.room.Load() == 0 {
		return errDown
	}
	s.room.Add(-1)
	s.puts.Add(1)
	if err := s.Memory.Put(ctx, name, data); err != nil || !s.mute.Load() {
		return err
	}
	return errDown
}

func (s *shaky) Get(ctx context.Context, name string) ([]byte, error) {
	if s.down.Load() {
		return nil, errDown
	}
	return s.Memory.Get(ctx, name)
}

func (s *shaky) List(ctx context.Context, prefix, after string) ([]string, error) {
	if s.down.Load() {
		return nil, errDown
	}
	return s.Memory.List(ctx, prefix, after)
}

func (s *shaky) names() []string {
	names, _ := s.Memory.List(context.Background(), "", "")
	return names
}

// halve cuts an object in half.
func (s *shaky) halve(name string) {
	data, _ := s.Memory.Get(context.Background(), name)
	s.Memory.Put(context.Background(), name, data[:len(data)/2])
}

func (s *shaky) latest() string { return slices.Max(s.names()) }

func newPeer() *cluster.Peer { return cluster.New(cluster.Config{Memory: 8 << 20}) }

// A sharedMemory is what several pods share. Like Redis, it can be emptied while they run.
type sharedMemory struct{ peer atomic.Pointer[cluster.Peer] }

func newMemory() *sharedMemory {
	m := new(sharedMemory)
	m.empty()
	return m
}

func (m *sharedMemory) empty() { m.peer.Store(newPeer()) }

func (m *sharedMemory) Notify(byte) {}

func (m *sharedMemory) Put(kind byte, key [16]byte, value []byte, life time.Duration) {
	m.peer.Load().Put(kind, key, value, life)
}
func (m *sharedMemory) Get(kind byte, key [16]byte) ([]byte, bool) {
	return m.peer.Load().Get(kind, key)
}
func (m *sharedMemory) Left(kind byte, key [16]byte) time.Duration {
	return m.peer.Load().Left(kind, key)
}
func (m *sharedMemory) Save(ctx context.Context, kind byte, key [16]byte, value []byte, life time.Duration) error {
	return m.peer.Load().Save(ctx, kind, key, value, life)
}
func (m *sharedMemory) Lookup(ctx context.Context, kind byte, key [16]byte) ([]byte, bool, error) {
	return m.peer.Load().Lookup(ctx, kind, key)
}
func (m *sharedMemory) ReadAll(ctx context.Context, kind byte, f func([16]byte, []byte, time.Duration)) error {
	return m.peer.Load().ReadAll(ctx, kind, f)
}

// runUntilKilled calls run in the background, and returns the function that ends it.
func runUntilKilled(t *testing.T, run func(context.Context)) (kill func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { run(ctx) })
	kill = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(kill)
	return kill
}

func setOf(stores []*shaky) store.Set {
	var all []store.Store
	for _, s := range stores {
		all = append(all, s)
	}
	return store.NewSet(all...)
}
