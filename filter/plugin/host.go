package plugin

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"sluice/filter"
	"sluice/policy"
)

// Settings describe one module. It has either Wasm or Command. All numbers are positive.
type Settings struct {
	Name      string
	Wasm      []byte // a WASI preview 1 command
	Command   []string
	Values    map[string]string // for its hello
	Deadline  time.Duration
	OnFailure policy.FailurePolicy
	Workers   int
	Memory    int64 // of one WebAssembly instance
	MaxSize   int64 // of one message's events

	IdentityWait time.Duration // how long after the end of data identities may come
}

// key is equal for settings whose workers are interchangeable. It is empty for a command: nobody knows which
// files that reads, so each Start runs it anew.
func (s *Settings) key() string {
	if s.Wasm == nil {
		return ""
	}
	return fmt.Sprintf("%x %d %d %q", sha256.Sum256(s.Wasm), s.Workers, s.Memory, s.Values)
}

// Reports says where faults of modules are reported. Both fields may be nil.
type Reports struct {
	Log *slog.Logger
	// Stderr gets the standard error of workers and the details of faults. Both may quote mail. It is
	// written to from several goroutines.
	Stderr io.Writer
}

// A Host runs the modules of one process across reloads. The zero value is ready for use.
// Start, Use and Close must not be called at the same time.
type Host struct {
	current atomic.Pointer[Set]
	held    atomic.Int64 // octets of events that all messages have collected
	running sync.WaitGroup

	once sync.Once
	ctx  context.Context
	stop context.CancelFunc
}

// life returns the context that Close ends.
func (h *Host) life() context.Context {
	h.once.Do(func() { h.ctx, h.stop = context.WithCancel(context.Background()) })
	return h.ctx
}

// A Set has the modules of one configuration. The nil Set has none.
type Set struct{ modules []*module }

// A StartError says why a module did not start.
type StartError struct {
	Index int // in the argument of Start
	Name  string
	Err   error
}

func (e *StartError) Error() string { return fmt.Sprintf("module %s: %v", e.Name, e.Err) }

// Start starts all modules side by side, and waits for their hellos. Unchanged WebAssembly shares the workers
// of the Set in force. memory bounds the events of all messages together.
//
// The caller must pass the Set to Use, or call its Release. After an error, which is a *StartError, nothing
// that Start began is left running.
func (h *Host) Start(ctx context.Context, all []Settings, memory int64, r Reports) (*Set, error) {
	if len(all) == 0 {
		return nil, nil
	}
	pools, errs := make([]*pool, len(all)), make([]error, len(all))
	var starting sync.WaitGroup
	for i, s := range all {
		if old := h.current.Load().find(s.Name); old != nil && old.pool.key != "" && old.pool.key == s.key() {
			old.pool.acquire() // the Set in force keeps it running
			pools[i] = old.pool
			continue
		}
		starting.Go(func() { pools[i], errs[i] = h.startPool(ctx, s, r) })
	}
	starting.Wait()
	set := &Set{}
	for i := range all {
		var m *module
		if errs[i] == nil {
			m, errs[i] = h.newModule(&all[i], pools[i], set, memory)
		}
		if errs[i] != nil {
			for _, p := range pools {
				if p != nil {
					p.release()
				}
			}
			return nil, &StartError{i, all[i].Name, errs[i]}
		}
		set.modules = append(set.modules, m)
	}
	return set, nil
}

// Use puts s in force and releases the Set before it. Call it once new transactions get chains with s.
func (h *Host) Use(s *Set) { h.current.Swap(s).Release() }

// Close kills all workers, and waits until they have ended.
func (h *Host) Close() {
	h.life()
	h.stop()
	h.running.Wait()
}

// Release gives up a Set that is not in force. Its workers end when no transaction uses them.
func (s *Set) Release() {
	for _, m := range s.all() {
		m.pool.release()
	}
}

func (s *Set) all() []*module {
	if s == nil {
		return nil
	}
	return s.modules
}

func (s *Set) find(name string) *module {
	if i := slices.IndexFunc(s.all(), func(m *module) bool { return m.name == name }); i >= 0 {
		return s.modules[i]
	}
	return nil
}

// Entries returns the modules for a chain, or for several. Before them it must have filter.Content,
// links.Module for text and links, and sender.Module for identities.
func (s *Set) Entries() (entries []filter.Entry) {
	for _, m := range s.all() {
		entries = append(entries, filter.Entry{Module: m, Deadline: m.waitForPublishers + m.deadline, OnFailure: m.onFailure})
	}
	return entries
}

// Rules returns the rules of all modules, including NAME.failed and NAME.size.
func (s *Set) Rules() (rules []filter.Rule) {
	for _, m := range s.all() {
		rules = append(append(rules, m.pool.hello.rules...), m.failedRule(), m.sizeRule())
	}
	return rules
}

// Rule returns the rule with this name.
func (s *Set) Rule(name string) (filter.Rule, bool) {
	for _, r := range s.Rules() {
		if r.Name == name {
			return r, true
		}
	}
	return filter.Rule{}, false
}

// UnknownKinds returns the kinds of events to which module i subscribes, but which this version never sends.
func (s *Set) UnknownKinds(i int) []string { return s.modules[i].unknown }

// ErrNotWasm means that a file is not a WebAssembly module.
var ErrNotWasm = errors.New("not a WebAssembly module of version 1")

// CheckWasm returns ErrNotWasm unless code begins like a module. Only a worker can tell whether the rest is valid.
func CheckWasm(code []byte) error {
	const magic = "\x00asm\x01\x00\x00\x00"
	if len(code) < len(magic) || string(code[:len(magic)]) != magic {
		return ErrNotWasm
	}
	return nil
}
