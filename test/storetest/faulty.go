package storetest

import (
	"context"
	"math"
	"sync"
	"time"

	"sluice/cluster/store"
	"sluice/cluster/store/memstore"
)

// ErrDown is the error of a store that is down.
var ErrDown = &store.Error{Problem: "the store does not answer", Remedy: "Check that it runs."}

// A Fault comes before each request. op is "put", "get", "list" or "delete", and name the object or the prefix.
// If it returns an error, the request fails with it and has no effect.
type Fault func(ctx context.Context, op, name string) error

// Down fails all requests.
func Down(context.Context, string, string) error { return ErrDown }

// Hang answers no request.
func Hang(ctx context.Context, _, _ string) error {
	<-ctx.Done()
	return ErrDown
}

// Full fails all writes.
func Full(_ context.Context, op, _ string) error {
	if op == "put" {
		return memstore.ErrFull
	}
	return nil
}

// Slow delays all requests by d.
func Slow(d time.Duration) Fault {
	return func(ctx context.Context, _, _ string) error {
		select {
		case <-time.After(d):
			return nil
		case <-ctx.Done():
			return ErrDown
		}
	}
}

// Faulty is a store in memory whose requests pass a Fault.
type Faulty struct {
	// Objects are its content. Requests to them pass no Fault and are not counted.
	Objects *memstore.Store

	mu       sync.Mutex // guards the rest
	fault    Fault
	requests map[string]int
	names    int // that lists have returned
	lag      time.Duration
	listed   *memstore.Store // what lists show
}

// NewFaulty returns an empty store that works.
func NewFaulty(name string) *Faulty {
	objects := memstore.New(name, math.MaxInt64)
	return &Faulty{Objects: objects, requests: map[string]int{}, listed: objects}
}

// SetLag makes lists show each further change only after d. Call it once.
func (f *Faulty) SetLag(d time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.lag, f.listed = d, memstore.New("", math.MaxInt64)
	for _, name := range f.Names("") {
		_ = f.listed.Put(context.Background(), name, nil) // it has room
	}
}

// showLater passes a change on to lists that lag.
func (f *Faulty) showLater(change func(listed *memstore.Store) error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if listed := f.listed; f.lag > 0 {
		f.lag++ // changes of the same virtual instant keep their order
		time.AfterFunc(f.lag, func() { _ = change(listed) })
	}
}

// Set replaces the fault for requests that begin from now on. With nil they work.
func (f *Faulty) Set(fault Fault) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.fault = fault
}

// Requests returns how many requests of a kind have begun.
func (f *Faulty) Requests(op string) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.requests[op]
}

// Listed returns how many names all lists have returned.
func (f *Faulty) Listed() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.names
}

// Names returns the names of all objects that begin with prefix.
func (f *Faulty) Names(prefix string) []string {
	names, _ := f.Objects.List(context.Background(), prefix, "") // only a context can fail it
	return names
}

// Empty removes all objects.
func (f *Faulty) Empty() {
	for _, name := range f.Names("") {
		_ = f.Objects.Delete(context.Background(), name) // likewise
	}
}

func (f *Faulty) admit(ctx context.Context, op, name string) error {
	f.mu.Lock()
	f.requests[op]++
	fault := f.fault
	f.mu.Unlock()
	if fault == nil {
		return nil
	}
	return fault(ctx, op, name)
}

// Name implements store.Store. The other methods implement it and its optional interfaces.
func (f *Faulty) Name() string { return f.Objects.Name() }

func (f *Faulty) Put(ctx context.Context, name string, data []byte) error {
	if err := f.admit(ctx, "put", name); err != nil {
		return err
	}
	f.showLater(func(listed *memstore.Store) error { return listed.Put(context.Background(), name, nil) })
	return f.Objects.Put(ctx, name, data)
}

func (f *Faulty) Get(ctx context.Context, name string) ([]byte, error) {
	return f.GetFirst(ctx, name, math.MaxInt)
}

func (f *Faulty) GetFirst(ctx context.Context, name string, n int) ([]byte, error) {
	if err := f.admit(ctx, "get", name); err != nil {
		return nil, err
	}
	return f.Objects.GetFirst(ctx, name, n)
}

func (f *Faulty) List(ctx context.Context, prefix, after string) ([]string, error) {
	return f.ListPage(ctx, prefix, after, math.MaxInt)
}

func (f *Faulty) ListPage(ctx context.Context, prefix, after string, limit int) ([]string, error) {
	if err := f.admit(ctx, "list", prefix); err != nil {
		return nil, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	names, err := f.listed.ListPage(ctx, prefix, after, limit)
	f.names += len(names)
	return names, err
}

func (f *Faulty) Delete(ctx context.Context, name string) error {
	if err := f.admit(ctx, "delete", name); err != nil {
		return err
	}
	f.showLater(func(listed *memstore.Store) error { return listed.Delete(context.Background(), name) })
	return f.Objects.Delete(ctx, name)
}
