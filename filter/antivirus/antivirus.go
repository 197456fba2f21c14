// Package antivirus scans messages with external engines. clamd and ICAP services look
// for malware. rspamd, spamd and milters are advisers: they judge the message as a whole.
// Any number of engines scan at once.
//
//	Write, PartData --> source (content.go): octets in pooled chunks, shared
//	                      |
//	Finish, Overflow -----+--> ballot, one an engine (ballot.go) --> Engine.Scan
//	                                         clamd.go, icap.go, rspamd.go, spamd.go, milter.go
//	all votes --> tally.go, and advice.go for advisers --> findings, header fields
//	              locate.go: in which file, if an engine does not say
//
// Engines see nothing before the message has ended or has outgrown its window, so slow
// senders keep no engine busy. Until then content is collected. From then on the engines
// get it as it arrives. An engine that is slower than the sender delays the sender, for no
// longer than its deadline.
//
// A vote is clean, infected, unscannable or failed. Only an engine's explicit answer makes it
// clean; an answer that is not understood counts as failed. An adviser's vote comes with its
// advice. A scan is cancelled by closing its connection: the protocols have no other way.
//
// The package writes no file. Engines may: clamd spools each stream into its temporary
// directory, which should be in memory (deploy/clamd).
//
// # Files
//
// scanner.go, leaf.go and needed.go choose what each engine gets, content.go and memory.go hold it.
// ballot.go runs the scans of one engine, tally.go and advice.go publish findings.
//
// endpoint.go handles one address of an engine: it keeps connections (connection.go), runs scans
// over them, and stops using an address while it fails. check.go tests all addresses. The files
// named after a protocol implement it; icapthreat.go reads what an ICAP service has found.
package antivirus

import (
	"cmp"
	"context"
	"errors"
	"reflect"
	"sync"
	"time"

	"sluice/filter"
	"sluice/policy"
	"sluice/policy/catalog"
)

// Names of the rules that the module publishes.
const (
	RuleInfected    = "antivirus.infected"
	RuleMinority    = "antivirus.minority"
	RuleHeuristic   = "antivirus.heuristic"
	RuleUnscannable = "antivirus.unscannable"
	RuleEngine      = "antivirus.engine"
	RuleQuorum      = "antivirus.quorum"
	RuleFailed      = "antivirus.failed" // published by the chain
)

// Rules are all rules of the module.
var Rules = catalog.Export[filter.Rules](catalog.Antivirus)

// A Module scans messages. It serves all sessions at once.
type Module struct {
	settings Settings
	*crew
}

// A crew holds a module's engines and their state. If a reload does not change the settings, the
// new module takes over the crew of the old one.
type crew struct {
	engines []*engine
	convict Conviction
	quorum  int
	memory  memory
	raw     bool // some engine gets the whole message
	hashes  bool // some engine gets every part
	needs   bool // some engine gets only the parts that it needs

	running sync.WaitGroup // scans
	service sync.WaitGroup // the background work of engines
	mu      sync.Mutex     // guards stop
	stop    context.CancelFunc
}

var (
	_ filter.ContentModule = (*Module)(nil)
	_ filter.Successor     = (*Module)(nil)
)

// errNoEngines is returned by New, because a module without engines would find every message clean.
var errNoEngines = errors.New("no engines")

// New returns a module. The error is policy.Errors if settings are invalid. The caller must call
// Succeed to start the background work.
func New(s Settings) (*Module, error) {
	if err := s.Validate(); err != nil {
		return nil, err
	}
	if len(s.Engines) == 0 {
		return nil, errNoEngines
	}
	m := &Module{s, &crew{convict: s.Convict, quorum: max(s.Quorum, 1)}}
	m.memory.limit = s.Memory
	if m.memory.limit == 0 {
		m.memory.limit = DefaultMemory
	}
	for i := range s.Engines {
		e := newEngine(&s.Engines[i])
		m.engines = append(m.engines, e)
		m.raw = m.raw || e.feed.raw()
		m.needs = m.needs || e.feed == FeedNeeded
		m.hashes = m.hashes || e.feed == FeedLeaves || e.feed == FeedBoth
	}
	return m, nil
}

// Name returns "antivirus".
func (*Module) Name() string { return "antivirus" }

// Succeed starts the engines' background work, which checks whether they work. Without it, only
// failed scans show that an engine is down. If before has the same settings, m takes over its
// engines; otherwise m retires it. before may be nil.
func (m *Module) Succeed(before filter.Module) {
	if b, ok := before.(*Module); ok {
		if reflect.DeepEqual(m.settings, b.settings) {
			m.crew = b.crew
		} else {
			defer b.Retire()
		}
	}
	m.start()
}

func (m *Module) start() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.stop != nil {
		return
	}
	ctx, stop := context.WithCancel(context.Background())
	m.stop = stop
	for _, e := range m.engines {
		if s, ok := e.Engine.(Service); ok {
			m.service.Go(func() { s.Run(ctx) })
		}
	}
}

// Retire stops the background work, waits for its end, and closes idle connections. Scans still
// work, for transactions that began with the old configuration.
func (m *Module) Retire() {
	m.mu.Lock()
	stop := m.stop
	m.stop = nil
	m.mu.Unlock()
	if stop != nil {
		stop()
	}
	m.service.Wait()
	for _, e := range m.engines {
		if c, ok := e.Engine.(interface{ closeIdle() }); ok {
			c.closeIdle()
		}
	}
}

// Wait waits until no scan is under way. Call it only when no more messages come.
func (m *Module) Wait() { m.running.Wait() }

// Margin is added to the longest deadline of the engines to get the module's deadline in the chain:
// 2 s, to end the scans and count the votes.
const Margin = 2 * time.Second

// Deadline returns the module's deadline in a chain: the longest one of its engines plus Margin.
func (m *Module) Deadline() time.Duration {
	longest := time.Duration(0)
	for _, e := range m.engines {
		longest = max(longest, e.deadline)
	}
	return longest + Margin
}

// OnFailure returns what happens to mail when the module as a whole fails: the strictest OnFailure
// of its engines, where an empty one counts as Closed.
func (m *Module) OnFailure() policy.FailurePolicy {
	strictest := policy.Open
	for _, e := range m.engines {
		if e.onFailure.Force().Over(strictest.Force()) {
			strictest = cmp.Or(e.onFailure, policy.Closed)
		}
	}
	return strictest
}

// Open returns the scanner of one message, which publishes its findings on ch.
func (m *Module) Open(s *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	return newScanner(m, Mail{s, e}, ch)
}
