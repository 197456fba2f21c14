package filter

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/VictoriaMetrics/metrics"
)

// DefaultDeadline is the deadline of entries that set none: 10 s. That is enough to ask a resolver
// or an engine twice, and well below what senders wait for at the end of data (10 min, RFC 5321
// section 4.5.3.2.6).
const DefaultDeadline = 10 * time.Second

// maxLeft is the largest number of overdue checks and scanners that a module may have: 100. A
// module that has reached it fails without being called. Otherwise a module that hangs would keep
// a goroutine and its data for every message.
const maxLeft = 100

// Errors of New.
var (
	ErrName   = errors.New("module name is empty or has other than a-z, 0-9, - and _")
	ErrTwice  = errors.New("two modules have this name")
	ErrUnable = errors.New("module implements no check, reads no content and observes nothing")
	ErrEntry  = errors.New("entry without a module, or with a negative deadline")
)

// A Chain is an ordered list of modules, which every message passes. It does not change. The nil
// Chain has no modules.
type Chain struct {
	entries []*entry
	running sync.WaitGroup // checks and scanners

	// The entries whose modules implement each interface.
	sessionCheckers, senderCheckers, recipientCheckers, greylisters, observers, counters []*entry

	lister *entry // nil: no look-up is postponed
}

// An entry is an Entry with its state while the chain runs.
type entry struct {
	Entry
	name    string
	chain   *Chain
	content ContentModule // the module, if it reads content

	left      atomic.Int32 // checks and scanners that still run after their deadline
	unscanned *metrics.Counter
	errors    [failures]*metrics.Counter
}

// New returns a chain that calls the modules in the given order, or one of the errors above.
func New(entries ...Entry) (*Chain, error) {
	c := &Chain{}
	for i, given := range entries {
		e, err := c.newEntry(given)
		if err != nil {
			return nil, fmt.Errorf("chain entry %d: %w", i, err)
		}
		c.entries = append(c.entries, e)
	}
	c.sessionCheckers = implementing[SessionChecker](c.entries)
	c.senderCheckers = implementing[SenderChecker](c.entries)
	c.recipientCheckers = implementing[RecipientChecker](c.entries)
	c.greylisters = implementing[Greylister](c.entries)
	c.observers = implementing[OutcomeObserver](c.entries)
	c.counters = implementing[TransactionCounter](c.entries)
	c.lister = c.findLister()
	return c, nil
}

func (c *Chain) newEntry(given Entry) (*entry, error) {
	if given.Module == nil || given.Deadline < 0 {
		return nil, ErrEntry
	}
	if given.Deadline == 0 {
		given.Deadline = DefaultDeadline
	}
	e := &entry{Entry: given, name: given.Module.Name(), chain: c}
	e.content, _ = given.Module.(ContentModule)
	switch given.Module.(type) {
	case SessionChecker, SenderChecker, RecipientChecker, Greylister, ContentModule, OutcomeObserver:
	default:
		return nil, fmt.Errorf("%s: %w", e.name, ErrUnable)
	}
	if e.name == "" || strings.Trim(e.name, "abcdefghijklmnopqrstuvwxyz0123456789-_") != "" {
		return nil, ErrName
	}
	if c.module(e.name) != nil {
		return nil, fmt.Errorf("%s: %w", e.name, ErrTwice)
	}
	e.makeCounters()
	return e, nil
}

// implementing returns the entries whose modules implement T.
func implementing[T any](entries []*entry) (some []*entry) {
	for _, e := range entries {
		if _, is := e.Module.(T); is {
			some = append(some, e)
		}
	}
	return some
}

// module returns the module of that name, or nil.
func (c *Chain) module(name string) Module {
	if c != nil {
		for _, e := range c.entries {
			if e.name == name {
				return e.Module
			}
		}
	}
	return nil
}

// Succeed makes c the successor of before, which may be nil. Call it before any session uses c.
// Modules of c take over from those of the same name in before; the others in before are retired.
func (c *Chain) Succeed(before *Chain) {
	followed := make(map[string]bool)
	if c != nil {
		for _, e := range c.entries {
			if next, ok := e.Module.(Successor); ok {
				followed[e.name] = true
				e.contain(func() { next.Succeed(before.module(e.name)) })
			}
		}
	}
	if before != nil {
		for _, e := range before.entries {
			if last, ok := e.Module.(Successor); ok && !followed[e.name] {
				e.contain(last.Retire)
			}
		}
	}
}

// Retire retires all modules. Call it if no other chain replaces c.
func (c *Chain) Retire() { (*Chain)(nil).Succeed(c) }

// Wait waits until no check or scanner is running, not even an overdue one. If ctx ends first, it
// returns the reason. Call it after the last Visit of the chain has been closed.
func (c *Chain) Wait(ctx context.Context) error {
	if c == nil {
		return nil
	}
	idle := make(chan struct{})
	go func() {
		c.running.Wait()
		close(idle)
	}()
	select {
	case <-idle:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
