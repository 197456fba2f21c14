package cluster

import (
	"cmp"
	"context"
	"fmt"
	"log"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

const (
	// gossipLabel separates our packets from those of other programs that use memberlist.
	gossipLabel = "sluice"
	// gossipTimeout is how long a pod may take to answer a join: 3 s. The default is 10, and DNS
	// may still list many pods that have gone.
	gossipTimeout = 3 * time.Second
	// announceTime is how long an announcement may take to reach another pod: 1 s.
	announceTime = time.Second
	// portTries is how many ports are tried if any will do: 10, as in memberlist.
	portTries = 10
)

// A gossip uses memberlist to learn which pods are alive. Entries are sent only through streams.
type gossip struct {
	name  string // of this pod
	log   *slog.Logger
	card  func() card
	where netip.AddrPort // on which it listens
	keys  *memberlist.Keyring
	ctx   context.Context    // ends when the pod leaves
	cut   context.CancelFunc // ends ctx, which aborts dialing

	// After the start, these belong to join.
	self     string          // this pod's host and port, as other pods know it
	basis    basis           // of self
	aliases  map[string]bool // addresses at which a pod answers that announces another
	expected map[string]bool // addresses of the other pods that there should be

	listMu  sync.Mutex // guards stopped, and list against join, which alone changes it
	list    *memberlist.Memberlist
	stopped bool // list has been shut down

	changes chan struct{} // receives when others has changed
	alone   chan struct{} // receives when others has become empty

	mu     sync.Mutex // guards others
	others map[string]member
}

// startGossip listens on where. If self is valid, it is the address that other pods are told.
func startGossip(ctx context.Context, p *Peer, where, self netip.AddrPort) (*gossip, error) {
	g := &gossip{name: p.name, log: p.log, card: p.card, where: where, basis: configured, aliases: map[string]bool{},
		changes: make(chan struct{}, 1), alone: make(chan struct{}, 1), others: map[string]member{}}
	var keys [][]byte
	for _, s := range p.secrets {
		key := s.key("memberlist")
		keys = append(keys, key[:])
	}
	var err error
	if g.keys, err = memberlist.NewKeyring(keys, keys[0]); err != nil {
		return nil, err
	}
	if !self.IsValid() {
		self = where
	}
	if self.Addr().IsUnspecified() {
		ctx, cancel := context.WithTimeout(ctx, firstLookupTime)
		defer cancel()
		found, failed := p.lookUpPeers(ctx, where.Port())
		var a netip.Addr
		a, g.basis = p.network.chooseAddress(slices.Concat(found...), !failed, where.Port())
		self = netip.AddrPortFrom(a, where.Port())
	}
	g.ctx, g.cut = context.WithCancel(context.Background())
	if err := g.listen(self); err != nil {
		g.cut()
		return nil, err
	}
	return g, nil
}

// listen starts memberlist, which announces self. Port 0 stands for the one on which it listens.
func (g *gossip) listen(self netip.AddrPort) error {
	c := memberlist.DefaultLANConfig()
	c.Name = g.name
	c.Logger = slog.NewLogLogger(g.log.Handler(), slog.LevelDebug)
	c.Label = gossipLabel
	c.TCPTimeout = gossipTimeout
	c.DeadNodeReclaimTime = time.Nanosecond // see move
	c.EnableCompression = false
	c.Delegate, c.Events, c.Keyring = g, g, g.keys
	t, err := newTransport(g.ctx, g.where, c.Logger)
	if err != nil {
		return err
	}
	c.Transport = t
	c.BindAddr, c.BindPort = g.where.Addr().String(), t.GetAutoBindPort()
	c.AdvertiseAddr, c.AdvertisePort = self.Addr().Unmap().WithZone("").String(), cmp.Or(int(self.Port()), c.BindPort)
	list, err := memberlist.Create(c)
	if err != nil {
		_ = t.Shutdown() // Create leaves it open
		return err
	}
	g.list, g.stopped = list, false
	g.self = net.JoinHostPort(c.AdvertiseAddr, strconv.Itoa(c.AdvertisePort))
	return nil
}

// move makes this pod announce another address. memberlist cannot change it, so the pod leaves, and has to
// join again.
func (g *gossip) move(to netip.Addr) error {
	g.listMu.Lock()
	defer g.listMu.Unlock()
	if err := g.ctx.Err(); err != nil {
		return err
	}
	g.stop()
	g.mu.Lock()
	clear(g.others)
	g.mu.Unlock()
	notify(g.changes)
	return g.listen(netip.AddrPortFrom(to, g.where.Port()))
}

// A transport is memberlist's own one, except that its connections are closed when ctx ends: a pod
// that stops does not wait for a dead one.
type transport struct {
	*memberlist.NetTransport
	ctx context.Context
}

func newTransport(ctx context.Context, where netip.AddrPort, log *log.Logger) (*transport, error) {
	conf := &memberlist.NetTransportConfig{BindAddrs: []string{where.Addr().String()}, BindPort: int(where.Port()), Logger: log}
	t, err := memberlist.NewNetTransport(conf)
	// The port that the system chooses for TCP may be taken for UDP. memberlist's errors do not wrap their cause.
	for try := 1; err != nil && where.Port() == 0 && try < portTries; try++ {
		t, err = memberlist.NewNetTransport(conf)
	}
	if err != nil {
		return nil, fmt.Errorf("listen on %s: %w", where, err)
	}
	return &transport{t, ctx}, nil
}

// DialAddressTimeout implements memberlist.NodeAwareTransport.
func (t *transport) DialAddressTimeout(a memberlist.Address, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(t.ctx, timeout)
	defer cancel()
	c, err := new(net.Dialer).DialContext(ctx, "tcp", a.Addr)
	if err != nil {
		return nil, err
	}
	return &cancelableConn{c, context.AfterFunc(t.ctx, func() { c.Close() })}, nil
}

// A cancelableConn is closed when a context ends.
type cancelableConn struct {
	net.Conn
	stop func() bool
}

func (b *cancelableConn) Close() error {
	b.stop()
	return b.Conn.Close()
}

func (g *gossip) members() []member {
	g.mu.Lock()
	defer g.mu.Unlock()
	var all []member
	for _, m := range g.others {
		all = append(all, m)
	}
	return all
}

func (g *gossip) news() <-chan struct{} { return g.changes }

// announce returns when another pod has this one's current card, or after announceTime.
func (g *gossip) announce(card) {
	g.listMu.Lock()
	defer g.listMu.Unlock()
	if g.stopped {
		return
	}
	if err := g.list.UpdateNode(announceTime); err != nil {
		g.log.Debug("the other pods do not know yet what has changed", "reason", err)
	}
}

func (g *gossip) leave() {
	g.cut()
	g.listMu.Lock()
	defer g.listMu.Unlock()
	g.stop()
}

// stop tells the others that this pod leaves, and closes the ports. Call it with listMu held.
func (g *gossip) stop() {
	if g.stopped {
		return
	}
	g.stopped = true
	if err := g.list.Leave(announceTime); err != nil {
		g.log.Debug("the other pods will have to find out that this one has gone", "reason", err)
	}
	_ = g.list.Shutdown() // never fails
}

// memberlist calls the following methods with its locks held, so they must not wait.

// NotifyJoin implements memberlist.EventDelegate.
func (g *gossip) NotifyJoin(n *memberlist.Node) {
	c, ok := readCard(n.Meta)
	if n.Name == g.name || !ok {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	streams := net.JoinHostPort(n.Addr.String(), strconv.Itoa(int(c.port)))
	g.others[n.Name] = member{name: n.Name, address: n.Address(), streams: streams, card: c}
	notify(g.changes)
}

// NotifyUpdate implements memberlist.EventDelegate.
func (g *gossip) NotifyUpdate(n *memberlist.Node) { g.NotifyJoin(n) }

// NotifyLeave implements memberlist.EventDelegate.
func (g *gossip) NotifyLeave(n *memberlist.Node) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.others, n.Name)
	notify(g.changes)
	if len(g.others) == 0 {
		notify(g.alone)
	}
}

// NodeMeta implements memberlist.Delegate.
func (g *gossip) NodeMeta(int) []byte { return g.card().encode(nil) }

// NotifyMsg implements memberlist.Delegate.
func (g *gossip) NotifyMsg([]byte) {}

// GetBroadcasts implements memberlist.Delegate.
func (g *gossip) GetBroadcasts(int, int) [][]byte { return nil }

// LocalState implements memberlist.Delegate.
func (g *gossip) LocalState(bool) []byte { return nil }

// MergeRemoteState implements memberlist.Delegate.
func (g *gossip) MergeRemoteState([]byte, bool) {}
