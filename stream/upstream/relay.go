package upstream

import (
	"cmp"
	"log/slog"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"sluice/mail/dns"
	"sluice/policy"
	"sluice/stream/tls/mtasts"
)

const (
	// defaultPatience is short enough for a client with 20 connections to work off its queue, and
	// longer than most servers delay their greeting.
	defaultPatience = 10 * time.Second
	// relayLegs is the largest number of transactions with remote servers at one time: 4,096, each
	// with a socket. Further recipients get a 451.
	relayLegs = 4096
	// relayKept is the number of open connections beyond which none is kept for the next message:
	// 256. Without it a circular to 100,000 domains would leave thousands of sockets open.
	relayKept = 256
)

// RelaySettings are the settings that only outgoing mail has.
type RelaySettings struct {
	// PrivateNetworks may be contacted although the DNS names them and they are not public.
	PrivateNetworks []netip.Prefix
	// Patience is how long a domain may answer nobody before it is late. Zero means 10 s.
	Patience time.Duration
	// SMTPPort is the port of MX hosts, HTTPSPort that of MTA-STS policies. Zero means 25 and 443.
	SMTPPort, HTTPSPort uint16
}

func (s *RelaySettings) patience() time.Duration { return cmp.Or(s.Patience, defaultPatience) }

// allows reports whether an address from a stranger's DNS may be contacted.
func (s *RelaySettings) allows(a netip.Addr) bool {
	a = a.Unmap()
	return policy.IsPublic(a) || slices.ContainsFunc(s.PrivateNetworks, func(p netip.Prefix) bool { return p.Contains(a) })
}

// Registers are small values that all pods share. *cluster.Peer is one, and documents the methods.
type Registers interface {
	Put(kind byte, key [16]byte, value []byte, life time.Duration)
	Get(kind byte, key [16]byte) (value []byte, ok bool)
}

// A Relay is the servers of all domains that outgoing mail goes to. It shares no connection, limit
// or state with the Servers of incoming mail. Many goroutines may use it at once.
type Relay struct {
	servers  *Servers
	resolver relayResolver
	policies *mtasts.Cache
	waits    waits
	legs     atomic.Int32 // see relayLegs
	open     atomic.Int32 // connections; see relayKept
}

// NewRelay returns a Relay, which the caller must close. own is as for New. Pods share MTA-STS
// policies through shared. own, shared and log may be nil.
func NewRelay(resolver *dns.Resolver, own func(netip.AddrPort) bool, shared Registers, log *slog.Logger) *Relay {
	return newRelay(resolver, own, shared, log)
}

func newRelay(resolver relayResolver, own func(netip.AddrPort) bool, shared Registers, log *slog.Logger) *Relay {
	r := &Relay{servers: New(nil, resolver, own), resolver: resolver, policies: mtasts.NewCache(resolver, shared)}
	r.servers.relay, r.servers.Log = r, log
	return r
}

// Close ends idle sessions and what runs in the background.
func (r *Relay) Close() {
	r.policies.Close()
	r.servers.Close()
}
