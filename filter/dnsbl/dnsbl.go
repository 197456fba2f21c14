// Package dnsbl queries DNS lists (RFC 5782) about the sender of a message and about the addresses
// in it.
//
//	connect   CheckSession   ip, ptr
//	HELO      CheckSession   helo
//	MAIL      CheckSender    from, emails
//	content   scanner.go     from, emails (text.go finds them too), links, urls, dkim
//	          relay.go       ip, ptr, helo of the client behind an exempt server
//
// A subject is something that lists are queried about (subject.go, site.go). All queries of a stage are sent
// at once, under one deadline (question.go); list.go sends them and code.go reads the answers. A
// list that fails is not used until it works again (trust.go), and one that begins to list
// everybody is noticed at once (decoy.go). connect.go tests lists for check-config.
//
// Each list is a rule of its own. It gives a message one score, that of the worst subject that it
// lists. Links to the recipients' own site are left out. Nobody is refused or deferred because DNS fails.
package dnsbl

import (
	"cmp"
	"context"
	"log/slog"
	"net/netip"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/filter"
	"sluice/filter/sites"
	"sluice/policy"
	"sluice/policy/catalog"
)

// A Resolver queries DNS. Errors are those of package dns.
type Resolver interface {
	// LookupList returns the A records of a name, never expired ones.
	LookupList(ctx context.Context, name string) ([]netip.Addr, error)
	LookupTXT(ctx context.Context, name string) ([]string, error)
	// HostName returns the confirmed name of an address, or "".
	HostName(ctx context.Context, addr netip.Addr) (string, error)
}

// Settings are the module's configuration.
type Settings struct {
	Lists []ListSettings
	// Exempt are one's own networks, and relays. No list is asked about their addresses and names, but
	// about the first other client in the Received fields of their mail.
	Exempt []netip.Prefix
	// Timeout bounds the queries of one stage. Zero means DefaultTimeout.
	Timeout  time.Duration
	Resolver Resolver     // required
	Log      *slog.Logger // gets a line when a list fails, and when it works again; nil: none
	Sites    *sites.List  // knows free hosts; nil: the default one
}

// DefaultTimeout is 5 s, enough for a resolver to ask several times.
const DefaultTimeout = 5 * time.Second

// Rules of the module. In addition each list has a rule, named "dnsbl." and the name of the list.
var Rules = catalog.Export[filter.Rules](catalog.DNSLists)

// margin is the time that a check has beyond the timeout of its queries: 1 s, for a busy machine.
const margin = time.Second

// A Module queries lists. It serves all sessions at once.
type Module struct {
	settings Settings
	lists    []*list
	now      func() time.Time

	mu      sync.Mutex      // guards timer, and the end of ctx: no probe begins after it
	ctx     context.Context // ends when the module retires
	stop    context.CancelFunc
	running sync.WaitGroup // probes
	timer   *time.Timer    // of the next review; nil: none
}

var (
	_ filter.SessionChecker = (*Module)(nil)
	_ filter.SenderChecker  = (*Module)(nil)
	_ filter.ContentModule  = (*Module)(nil)
	_ filter.Successor      = (*Module)(nil)
)

// New returns a module. The settings must be valid (see Validate). Succeed starts background work.
func New(s Settings) *Module {
	s.Timeout = cmp.Or(s.Timeout, DefaultTimeout)
	s.Sites = cmp.Or(s.Sites, sites.Default())
	if s.Log == nil {
		s.Log = slog.New(slog.DiscardHandler)
	}
	m := &Module{settings: s, now: time.Now}
	m.ctx, m.stop = context.WithCancel(context.Background())
	for i := range s.Lists {
		m.lists = append(m.lists, newList(&s.Lists[i]))
	}
	return m
}

func (*Module) Name() string { return "dnsbl" }

// Entry returns the module's entry in a chain, where it comes after the modules that find links and
// verify signatures. Its deadline leaves time for these and then for its queries. Its failures do
// not hold up mail: otherwise anybody could delay mail by disturbing DNS.
func (m *Module) Entry() filter.Entry {
	return filter.Entry{Module: staged{m}, Deadline: 2*m.settings.Timeout + margin, OnFailure: policy.Open}
}

// Succeed retires the old module, takes over its lists with equal settings, and tests all others.
func (m *Module) Succeed(before filter.Module) {
	if b, is := before.(staged); is {
		before = b.Module
	}
	if b, is := before.(*Module); is {
		defer b.Retire()
		m.takeOver(b.lists)
	}
	for _, l := range m.lists {
		l.trust.mu.Lock()
		if l.trust.probed.IsZero() {
			m.probe(l)
		} else if l.trust.off {
			m.scheduleReview()
		}
		l.trust.mu.Unlock()
	}
}

// takeOver replaces each list by the old one with the same settings, if there is one.
func (m *Module) takeOver(before []*list) {
	for _, old := range before {
		i := slices.IndexFunc(m.lists, func(l *list) bool { return reflect.DeepEqual(l.ListSettings, old.ListSettings) })
		if i < 0 {
			metrics.UnregisterMetric(offMetric(old.Name))
			continue
		}
		m.lists[i] = old
	}
}

// Retire ends the background work and waits for its end.
func (m *Module) Retire() {
	m.mu.Lock()
	m.stop()
	if m.timer != nil {
		m.timer.Stop()
	}
	m.mu.Unlock()
	m.running.Wait()
}
