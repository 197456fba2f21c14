package tracking

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/test/storetest"
)

// A depot is a Store that counts requests, takes its time and fails as its test says.
type depot struct {
	*storetest.Memory

	faulting sync.Mutex // held while a fault runs, so that it can count requests that come at once

	mu      sync.Mutex // guards the rest
	latency time.Duration
	fault   func(method, name string) error // nil: none
	calls   []string                        // "GET name"
	octets  int                             // that were read
}

func newDepot(name string) *depot { return &depot{Memory: storetest.NewMemory(name)} }

func (d *depot) ask(ctx context.Context, method, name string) error {
	d.mu.Lock()
	d.calls = append(d.calls, method+" "+name)
	fault, latency := d.fault, d.latency
	d.mu.Unlock()
	if latency > 0 {
		select {
		case <-time.After(latency):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return d.runFault(fault, method, name)
}

func (d *depot) runFault(fault func(method, name string) error, method, name string) error {
	if fault == nil {
		return nil
	}
	d.faulting.Lock()
	defer d.faulting.Unlock()
	return fault(method, name)
}

func (d *depot) Put(ctx context.Context, name string, data []byte) error {
	if err := d.ask(ctx, "PUT", name); err != nil {
		return err
	}
	if err := d.Memory.Put(ctx, name, data); err != nil {
		return err
	}
	d.mu.Lock()
	fault := d.fault
	d.mu.Unlock()
	return d.runFault(fault, "CONFIRM", name) // the store has it, but the answer is lost
}

func (d *depot) Get(ctx context.Context, name string) ([]byte, error) {
	if err := d.ask(ctx, "GET", name); err != nil {
		return nil, err
	}
	data, err := d.Memory.Get(ctx, name)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.octets += len(data)
	return data, err
}

// List takes the latency for each 1,000 names, as S3 does.
func (d *depot) List(ctx context.Context, prefix, after string) ([]string, error) {
	names, _ := d.Memory.List(ctx, prefix, after)
	for range len(names)/1000 + 1 {
		if err := d.ask(ctx, "LIST", prefix); err != nil {
			return nil, err
		}
	}
	return names, ctx.Err()
}

func (d *depot) Delete(ctx context.Context, name string) error {
	if err := d.ask(ctx, "DELETE", name); err != nil {
		return err
	}
	return d.Memory.Delete(ctx, name)
}

// set changes how the depot behaves, and forgets what it has counted.
func (d *depot) set(latency time.Duration, fault func(method, name string) error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.latency, d.fault, d.calls, d.octets = latency, fault, nil, 0
}

// count returns the number of requests that begin with a text such as "GET held/".
func (d *depot) count(prefix string) (n int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, c := range d.calls {
		if strings.HasPrefix(c, prefix) {
			n++
		}
	}
	return n
}

func (d *depot) names(prefix string) []string {
	names, _ := d.Memory.List(context.Background(), prefix, "")
	return names
}

// failing returns a fault for all requests with one of these methods.
func failing(methods ...string) func(method, name string) error {
	return func(method, _ string) error {
		if slices.Contains(methods, method) {
			return errGone
		}
		return nil
	}
}

var testKeys = seal.New([]byte("one"))

func archiveOf(depots ...*depot) *Archive {
	a := &Archive{Keys: testKeys, Log: slog.New(slog.DiscardHandler)}
	for _, d := range depots {
		a.Stores = append(a.Stores, store.Store(d))
	}
	return a
}

// podOn returns a pod that has just started, and is alone with its stores.
func podOn(c Config, depots ...*depot) *Log { return NewLog(New(c), nil, archiveOf(depots...)) }

func atNoon() Config { return Config{Now: func() time.Time { return noon }} }

// runningFrom returns a Config whose clock shows a time now, and goes on.
func runningFrom(at time.Time) Config {
	began := time.Now()
	return Config{Now: func() time.Time { return at.Add(time.Since(began)) }}
}

// start runs a pod until the function that it returns is called, which is like kill -9.
func start(t *testing.T, l *Log) (kill func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { l.Run(ctx) })
	return func() { cancel(); running.Wait() }
}

// stored returns the ids of all that a new pod finds in some stores, the oldest first.
func stored(t testing.TB, c Config, depots ...*depot) []string {
	t.Helper()
	all := pages(t, podOn(c, depots...), Query{Owners: everybody, Limit: maxLimit})
	slices.Reverse(all)
	return all
}

// segmentOf returns a sealed segment with a serial as version 1 made them.
func segmentOf(all ...*Outcome) segment {
	var p encoder
	p.begin(startSize, newSerial()+12345)
	for _, o := range all {
		p.add(o)
	}
	return p.segment.compact()
}

// putAs stores a segment as an object of some class, and returns its name.
func (d *depot) putAs(c class, s segment) string {
	name := folder{allMail, dayOf(s.last)}.name(c, s.first, s.last, s.serial)
	_ = d.Memory.Put(context.Background(), name, testKeys.Seal("tracking", s.octets)) // fails only if its context ends
	return name
}

// silentOf returns the names of the pods and stores that did not answer.
func silentOf(pods []Pod) string {
	var names []string
	for _, p := range pods {
		if !p.OK {
			names = append(names, p.Name)
		}
	}
	return strings.Join(names, " ")
}
