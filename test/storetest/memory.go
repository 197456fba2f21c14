// Package storetest has stores for tests.
//
//	memory.go  the five methods of a store and no more, so that a test can embed it and replace any of them
//	faulty.go  a store with all optional methods that fails, hangs and is slow on request
package storetest

import (
	"context"
	"slices"
	"strings"
	"sync"

	"sluice/cluster/store"
)

// Memory is a store.Store in this process's memory.
type Memory struct {
	name string

	mu      sync.Mutex // guards objects
	objects map[string][]byte
}

// NewMemory returns an empty Memory.
func NewMemory(name string) *Memory {
	return &Memory{name: name, objects: map[string][]byte{}}
}

// Name implements store.Store, as the other methods do.
func (m *Memory) Name() string { return m.name }

func (m *Memory) Put(ctx context.Context, name string, data []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.objects[name] = slices.Clone(data)
	return ctx.Err()
}

func (m *Memory) Get(ctx context.Context, name string) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	data, ok := m.objects[name]
	if !ok {
		return nil, store.ErrNone
	}
	return slices.Clone(data), ctx.Err()
}

func (m *Memory) List(ctx context.Context, prefix, after string) ([]string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var names []string
	for name := range m.objects {
		if strings.HasPrefix(name, prefix) && name > after {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names, ctx.Err()
}

func (m *Memory) Delete(ctx context.Context, name string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.objects, name)
	return ctx.Err()
}
