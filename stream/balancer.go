package stream

import (
	"log/slog"
	"maps"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/internal/ipaddr"
)

// If a load balancer does not pass on the clients' addresses, all clients seem to have the
// balancer's address, and because of one spammer everybody would be refused. So if nearly all
// mail comes from one private address, or from a few, such as the nodes of a cluster, clients
// with such an address are not judged by it: see filter.Session.Address.
//
// Only sessions with MAIL count. Even a balancer that does pass on addresses makes health checks
// from its own address, and in a quiet night there are few other sessions.

const (
	// judgedAfter is the number of sessions after which count calls judge again: 100.
	judgedAfter = 100
	// hiddenShare is the percentage of sessions that must come from balancers to conclude that
	// these hide the clients: more than 80. Few sites have that much mail from inside.
	hiddenShare = 80
	// balancerShare is the percentage of sessions at which an address counts as a balancer's: 5,
	// so that even 16 nodes that share the sessions evenly are found.
	balancerShare = 5
	// balancerPeriod is the shortest time over which sessions are counted before an
	// address stops counting as a balancer's: 10 minutes.
	balancerPeriod = 10 * time.Minute
	// mostPrivate is the largest number of private addresses whose sessions are counted: 1,000.
	// That is enough, as balancers are among the first that connect.
	mostPrivate = 1000
)

var clientIPSuspect = metrics.NewGauge("sluice_client_ip_suspect", nil)

// balancers finds the addresses behind which clients are hidden.
type balancers struct {
	found atomic.Pointer[map[netip.Addr]int] // nil: none; the map never changes

	mu    sync.Mutex // guards the rest
	since time.Time
	all   int                // sessions since then
	from  map[netip.Addr]int // those from private addresses
}

// hide reports whether clients are hidden behind an address.
func (b *balancers) hide(a netip.Addr) bool {
	found := b.found.Load()
	return found != nil && (*found)[a] > 0
}

// SendersHidden reports whether nearly all mail comes from balancers that do not pass on the
// clients' addresses. Then clients behind them are not judged by address.
func (s *Server) SendersHidden() bool {
	found := s.balancers.found.Load()
	return found != nil && len(*found) > 0
}

// count counts a session with mail from an address.
func (b *balancers) count(a netip.Addr, log *slog.Logger) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.from == nil {
		b.since, b.from = time.Now(), map[netip.Addr]int{}
	}
	b.all++
	if ipaddr.IsPrivate(a) && (len(b.from) < mostPrivate || b.from[a] > 0) {
		b.from[a]++
	}
	if b.all%judgedAfter == 0 {
		b.judge(log)
	}
}

// judge decides from the counts which addresses hide clients, and ends the period if it is over.
func (b *balancers) judge(log *slog.Logger) {
	before, over := b.found.Load(), time.Since(b.since) >= balancerPeriod
	found, hidden := map[netip.Addr]int{}, 0
	for a, n := range b.from {
		if n*100 >= b.all*balancerShare {
			found[a] = n
			hidden += n
		}
	}
	switch {
	case hidden*100 > b.all*hiddenShare:
		if before == nil {
			clientIPSuspect.Set(1)
			log.Error("senders are hidden: nearly all mail comes from private addresses, as from a balancer that does not pass on who connects; "+
				"nothing from there is limited, looked up or remembered by address (docs/cluster.md#load-balancer)",
				"addresses", len(found), "sessions", b.all)
		} else if !over {
			maps.Copy(found, *before)
		}
		b.found.Store(&found)
	case before != nil && over:
		clientIPSuspect.Set(0)
		log.Info("senders' addresses are known again", "sessions", b.all)
		b.found.Store(nil)
	}
	if over {
		b.since, b.all = time.Now(), 0
		clear(b.from)
	}
}
