// Package memstore has a store in this process's memory, for the demo. All in it ends with the process.
package memstore

import (
	"context"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/google/btree"

	"sluice/cluster/store"
)

// ErrFull is returned for a write beyond the store's room.
var ErrFull = &store.Error{Problem: "the store is full", Remedy: "It is in memory: a restart empties it.", IsFull: true}

// A Store is a store.Store with all optional methods.
type Store struct {
	name string

	mu      sync.Mutex // guards the rest
	room    int64
	objects *btree.BTreeG[object]
}

type object struct {
	name string
	data []byte
}

func (o object) size() int64 { return int64(len(o.name) + len(o.data)) }

// New returns an empty store with room for so many octets of names and content.
func New(name string, room int64) *Store {
	return &Store{name: name, room: room, objects: btree.NewG(32, func(a, b object) bool { return a.name < b.name })}
}

// Name implements store.Store, as the next four methods do.
func (s *Store) Name() string { return s.name }

func (s *Store) Put(ctx context.Context, name string, data []byte) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	next := object{name, slices.Clone(data)}
	s.mu.Lock()
	defer s.mu.Unlock()
	old, _ := s.objects.Get(next)
	if next.size()-old.size() > s.room {
		return ErrFull
	}
	s.room -= next.size() - old.size()
	s.objects.ReplaceOrInsert(next)
	return nil
}

func (s *Store) Get(ctx context.Context, name string) ([]byte, error) {
	return s.GetFirst(ctx, name, math.MaxInt)
}

func (s *Store) List(ctx context.Context, prefix, after string) ([]string, error) {
	return s.ListPage(ctx, prefix, after, math.MaxInt)
}

func (s *Store) Delete(ctx context.Context, name string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	old, _ := s.objects.Delete(object{name: name})
	s.room += old.size()
	return nil
}

// GetFirst implements store.FirstGetter.
func (s *Store) GetFirst(ctx context.Context, name string, n int) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	o, ok := s.objects.Get(object{name: name})
	if !ok {
		return nil, store.ErrNone
	}
	return slices.Clone(o.data[:min(len(o.data), n)]), nil
}

// ListPage implements store.PageLister.
func (s *Store) ListPage(ctx context.Context, prefix, after string, limit int) ([]string, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	var names []string
	s.objects.AscendGreaterOrEqual(object{name: max(prefix, after+"\x00")}, func(o object) bool {
		if len(names) == limit || !strings.HasPrefix(o.name, prefix) {
			return false
		}
		names = append(names, o.name)
		return true
	})
	return names, nil
}
