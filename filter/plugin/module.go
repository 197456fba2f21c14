package plugin

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"sluice/filter"
	"sluice/policy"
	"sluice/policy/catalog"
)

// The rules that every module has.
const (
	ruleFailed = "failed"
	ruleSize   = "size"
)

// kinds are the events that a module can subscribe to, besides the topics of other modules. It always gets the first two.
var kinds = []string{"envelope", "end", "field", "text", "link", "identity", "part", "data"}

// A module is one entry of the configuration as a filter.Module.
type module struct {
	host      *Host
	pool      *pool
	name      string
	deadline  time.Duration
	onFailure policy.FailurePolicy
	maxSize   int
	memory    int64 // limit of host.held

	fields, texts, links, identities, parts, data bool // what it subscribes to
	publishers                                    []string
	unknown                                       []string
	// waitForPublishers is added to the deadline if a publisher may take all of it. Otherwise a publisher that
	// hangs would make its subscribers fail as well.
	waitForPublishers time.Duration
}

var (
	_ filter.ContentModule      = (*module)(nil)
	_ filter.TransactionCounter = (*module)(nil)
)

// newModule returns the module for started workers. earlier has the modules before it in the list.
func (h *Host) newModule(s *Settings, p *pool, earlier *Set, memory int64) (*module, error) {
	wants := p.hello.wants
	m := &module{
		host: h, pool: p, name: s.Name, deadline: s.Deadline, onFailure: s.OnFailure, maxSize: int(s.MaxSize), memory: memory,
		fields: wants("field"), texts: wants("text"), links: wants("link"), identities: wants("identity"),
		parts: wants("part") || wants("data"), data: wants("data"),
	}
	if m.identities {
		m.waitForPublishers = s.IdentityWait // the sender decides how slow its name servers are
	}
	for _, what := range p.hello.subscribe {
		name, topic, isTopic := strings.Cut(what, ".")
		if !isTopic {
			if !slices.Contains(kinds, what) {
				m.unknown = append(m.unknown, what)
			}
			continue
		}
		publisher := earlier.find(name)
		if publisher == nil || !IsName(topic) {
			return nil, fmt.Errorf("it subscribes to %.130q, which is not NAME.TOPIC of a module above it in the list", what)
		}
		if !slices.Contains(m.publishers, name) {
			m.publishers = append(m.publishers, name)
		}
		if longest := publisher.waitForPublishers + publisher.deadline; longest >= m.deadline {
			m.waitForPublishers = max(m.waitForPublishers, longest)
		}
	}
	return m, nil
}

func (m *module) Name() string { return m.name }

// BeginTransaction and EndTransaction keep the workers running for a transaction, whatever is reloaded.
func (m *module) BeginTransaction() { m.pool.acquire() }
func (m *module) EndTransaction()   { m.pool.release() }

// Open implements filter.ContentModule.
func (m *module) Open(s *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	for !m.pool.acquire() {
		// The session chose its chain just before a reload, and began its transaction just after it.
		m.pool.release()
		next := m.host.current.Load().find(m.name)
		if next == nil {
			return nil // the reload has removed the module
		}
		m = next
	}
	return newScanner(m, s, e, ch)
}

func (m *module) failedRule() filter.Rule {
	return filter.Rule{Name: m.name + "." + ruleFailed, Force: m.onFailure.Force(), Text: "The module failed (`on_failure`)."}
}

func (m *module) sizeRule() filter.Rule {
	return catalog.Get[filter.Rule](m.name + "." + ruleSize)
}
