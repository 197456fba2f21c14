package settings

import (
	"context"
	"errors"
	"fmt"
	"iter"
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

// A world is some pods, each with a Book, and what is between them, in virtual time.
type world struct {
	t      *testing.T
	stores []store.Store
	keys   seal.Keys

	takesOver          bool          // for pods that are added
	joinTime, deafTime time.Duration // likewise; see pod.joins and pod.hears
	changeTime         time.Duration // likewise; see pod.slow

	mu   sync.Mutex // guards pods
	pods []*pod
}

// A pod is one process.
type pod struct {
	*Book
	world    *world
	name     string
	late     time.Duration // its clock is wrong by that
	cut      atomic.Bool   // it hears nothing, and nobody hears it
	handlers map[byte]func(context.Context, []byte) []byte
	stop     context.CancelFunc
	done     chan struct{}
	slow     time.Duration // how long it takes to put changes in force
	changed  atomic.Int32
	joins    time.Time // until then it knows no other pod
	hears    time.Time // until then none answers it
}

func newWorld(t *testing.T, stores ...store.Store) *world {
	w := &world{t: t, stores: stores, keys: seal.New([]byte("a secret"))}
	t.Cleanup(func() {
		for _, p := range w.alive() {
			p.kill()
		}
	})
	return w
}

func (w *world) alive() []*pod {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.pods)
}

// add starts a pod whose clock is wrong by late.
func (w *world) add(late time.Duration) *pod {
	w.mu.Lock()
	defer w.mu.Unlock()
	p := &pod{world: w, name: fmt.Sprint("pod", len(w.pods), time.Now().UnixNano()), late: late, done: make(chan struct{}),
		handlers: map[byte]func(context.Context, []byte) []byte{}}
	p.joins, p.hears = time.Now().Add(w.joinTime), time.Now().Add(w.deafTime)
	p.slow = w.changeTime
	p.Book = Open(Config{
		Stores: w.stores, Keys: w.keys, Pods: p, Log: slog.New(slog.DiscardHandler), TakesOver: w.takesOver,
		Now:     func() time.Time { return time.Now().Add(p.late) },
		Changed: func() { time.Sleep(p.slow); p.changed.Add(1) },
	})
	w.pods = append(w.pods, p)
	ctx, stop := context.WithCancel(context.Background())
	p.stop = stop
	go func() {
		defer close(p.done)
		p.Run(ctx)
	}()
	return p
}

// grow starts n pods and waits until they are ready.
func (w *world) grow(n int) []*pod {
	for range n {
		w.add(0)
	}
	time.Sleep(20 * time.Second)
	for _, p := range w.alive() {
		if err := p.Book.Ready(); err != nil || p.Incomplete() {
			w.t.Fatalf("after 20 s: %v, incomplete: %v", err, p.Incomplete())
		}
	}
	return w.alive()
}

// kill ends a pod.
func (p *pod) kill() {
	p.world.mu.Lock()
	p.world.pods = slices.DeleteFunc(p.world.pods, func(q *pod) bool { return p == q })
	p.world.mu.Unlock()
	p.stop()
	<-p.done
}

func (p *pod) Ready() error {
	if time.Now().Before(p.joins) {
		return errSlow
	}
	return nil
}

func (p *pod) Handle(kind byte, f func(context.Context, []byte) []byte) { p.handlers[kind] = f }

func (p *pod) Call(ctx context.Context, kind byte, body []byte, to ...string) iter.Seq2[cluster.Member, []byte] {
	return func(yield func(cluster.Member, []byte) bool) {
		for _, other := range p.world.alive() {
			if other == p || len(to) > 0 && !slices.Contains(to, other.name) {
				continue
			}
			var answer []byte
			if !other.cut.Load() && !p.cut.Load() && !time.Now().Before(p.hears) {
				time.Sleep(5 * time.Millisecond)
				answer = other.handlers[kind](ctx, slices.Clone(body))
			}
			if !yield(cluster.Member{Name: other.name}, answer) {
				return
			}
		}
	}
}

// A faulty store does what a test says.
type faulty struct {
	*storetest.Memory
	mu    sync.Mutex
	fault func(operation, name string) error // nil: none; errLie: it says yes and does nothing
}

var (
	errDown = errors.New("it is down")
	errLie  = errors.New("a lie")
	errSlow = errors.New("it does not answer")
)

func newFaulty(name string) *faulty { return &faulty{Memory: storetest.NewMemory(name)} }

func (f *faulty) set(fault func(operation, name string) error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.fault = fault
}

func (f *faulty) down() { f.set(func(string, string) error { return errDown }) }

func (f *faulty) ask(operation, name string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.fault == nil {
		return nil
	}
	return f.fault(operation, name)
}

func (f *faulty) Put(ctx context.Context, name string, data []byte) error {
	time.Sleep(20 * time.Millisecond)
	switch err := f.ask("put", name); err {
	case nil:
		return f.Memory.Put(ctx, name, data)
	case errLie:
		return nil
	case errSlow:
		<-ctx.Done()
		return ctx.Err()
	default:
		return err
	}
}

func (f *faulty) Get(ctx context.Context, name string) ([]byte, error) {
	time.Sleep(20 * time.Millisecond)
	data, err := f.Memory.Get(ctx, name)
	switch fault := f.ask("get", name); fault {
	case nil:
		return data, err
	case errLie:
		return data[:len(data)/2], err
	default:
		return nil, fault
	}
}

func (f *faulty) List(ctx context.Context, prefix, after string) ([]string, error) {
	time.Sleep(20 * time.Millisecond)
	if err := f.ask("list", prefix); err != nil {
		return nil, err
	}
	return f.Memory.List(ctx, prefix, after)
}
