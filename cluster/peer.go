package cluster

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// A Config says how a pod takes part in the cluster. The zero value is a pod on its own.
type Config struct {
	// Secrets are shared by all pods, each at least 32 bytes. The first is used, all are
	// accepted. To replace a secret, append the new one on all pods, then move it to the front,
	// and remove the old one after 36 days. Required with Peers and with Redis.
	Secrets [][]byte
	// Peers are host names or addresses at which other pods are found, each with a port unless that is
	// the port of Address. A name may resolve to many pods, this one included. Empty: the pod is on
	// its own, unless Redis is set.
	Peers []string
	// Address is the host:port at which this pod listens, by TCP and UDP. The next port takes
	// streams, by TCP. Empty means ":7946".
	Address string
	// Advertise is Address as the other pods see it. Empty: Address or, if that has no host, the local
	// address that leads to Peers.
	Advertise string
	// Redis is the address of a Redis or Valkey server that keeps all entries in place of the
	// pods' memory: redis://user:password@host:6379/0, rediss:// for TLS, or unix:///path. With
	// ?master_name=NAME it is the address of a Sentinel. A node of a Redis Cluster is recognised;
	// ?addr=HOST:PORT names further nodes or Sentinels. Without Peers, pods also find and call each
	// other through it. Empty: none.
	Redis string
	// RedisRoots are the authorities to trust for rediss://. Nil means the system's.
	RedisRoots *x509.CertPool
	// RedisCertificate returns our certificate when Redis asks for one, at each connection. Nil means none.
	RedisCertificate func() *tls.Certificate
	// RedisWait is how long a session waits for an answer from Redis. It should be at least twice
	// the round trip. Zero means 20 ms.
	RedisWait time.Duration
	// Memory bounds the memory for entries, in bytes. It is allocated as needed. Zero means 128
	// MiB.
	Memory int

	// Name is shown in logs and lists, with a suffix that is new at each start. Empty means the
	// host's name.
	Name string
	// Version is the program's version, shown to the other pods.
	Version string
	// ConfigHash returns a hash of the configuration in force, shown to the other pods. It must
	// not block. Nil means none.
	ConfigHash func() string
	// SharedHash is ConfigHash without the settings that may differ by host. Nil means none.
	SharedHash func() string

	// Now is the clock for ages. Nil means time.Now.
	Now func() time.Time
	// Log gets a line when a pod comes or goes, and for problems that an operator has to fix. Nil
	// means slog.Default.
	Log *slog.Logger
}

const (
	defaultMemory  = 128 << 20
	defaultAddress = ":7946"
	// minSecret is the least length of a secret, in bytes.
	minSecret = 32
)

// A Peer connects this pod to the cluster. Its methods may be called at any time, by any
// goroutine.
type Peer struct {
	config  Config
	name    string
	log     *slog.Logger
	clock   clock
	secrets secrets
	earlier earlierKeys

	engine   any    // see engineOf; nil: the tables have all entries
	relay    *relay // nil: other pods are reached by streams only
	tables   *tables
	ring     *ring
	pending  pendingCounts
	nodes    *nodes
	repairs  *repairs
	handlers sync.Map // byte -> func(context.Context, []byte) []byte

	// Tests replace these.
	dial       func(ctx context.Context, address string) (net.Conn, error)
	resolve    func(ctx context.Context, network, host string) ([]netip.Addr, error)
	network    network
	searchTime time.Duration // by default the constant searchTime

	address atomic.Pointer[string] // of this pod's memberlist; empty while none runs

	state atomic.Uint32 // a State
	cards atomic.Uint32 // how often its card has changed
	port  atomic.Uint32 // on which it accepts streams
	reach atomic.Uint32 // the moment at which its memory begins

	expected atomic.Int64 // see Expected
}

// New returns a Peer that can be used at once. It knows no other pods before Run or Attach is
// called.
func New(c Config) *Peer {
	c.Memory = cmp.Or(c.Memory, defaultMemory)
	c.Address = cmp.Or(c.Address, defaultAddress)
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.ConfigHash == nil {
		c.ConfigHash = func() string { return "" }
	}
	if c.SharedHash == nil {
		c.SharedHash = func() string { return "" }
	}
	if c.Name == "" {
		c.Name, _ = os.Hostname() // an empty name will do
	}
	name := uniqueName(c.Name)
	p := &Peer{
		config:  c,
		name:    name,
		log:     cmp.Or(c.Log, slog.Default()),
		clock:   newClock(c.Now),
		secrets: newSecrets(c.Secrets),
		tables:  newTables(c.Memory),
		ring:    &ring{maxSize: c.Memory / 16},
		repairs: &repairs{more: make(chan struct{}, 1)},
		dial: func(ctx context.Context, address string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		},
		resolve:    net.DefaultResolver.LookupNetIP,
		network:    hostNetwork,
		searchTime: searchTime,
	}
	p.nodes = newNodes(name, p.ring.lastNumber)
	p.address.Store(new(string))
	p.pending.send = func(key subject, c counts) { p.publish(p.tables.reputation.encode(nil, key, c)) }
	now := p.clock.moment()
	p.reach.Store(uint32(now))
	p.state.Store(uint32(Ready))
	if len(c.Peers) > 0 || c.Redis != "" {
		p.state.Store(uint32(Starting))
	}
	if c.Redis != "" {
		connector, _ := newConnector(c) // Run reports the error
		p.engine = newEngine(connector, p.log)
		engineOf(p).wait = cmp.Or(c.RedisWait, engineTime)
		if connector != nil && len(c.Peers) == 0 {
			p.relay = newRelay(p, databaseOf(c.Redis))
		}
	} else if len(c.Peers) > 0 {
		p.ring.enable(now)
	}
	return p
}

// maxName is the length to which host names are cut: 63 bytes, the longest label in DNS.
const maxName = 63

// uniqueName appends a random suffix, so that not even the previous process on this host has the
// same name: memberlist treats a known name at a new address as an impostor.
func uniqueName(host string) string {
	var boot [4]byte
	rand.Read(boot[:]) // never fails (crypto/rand)
	return host[:min(len(host), maxName)] + "-" + hex.EncodeToString(boot[:])
}
