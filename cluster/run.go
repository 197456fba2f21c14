package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"sync"
)

// Run takes part in the cluster until ctx ends. Then it waits until the other pods have all
// changes, tells them that it leaves, and returns within 3 s. Without Peers and Redis it just
// waits for ctx. It returns an error if the configuration is wrong or a port is taken. Run may be called
// again after it has returned.
func (p *Peer) Run(ctx context.Context) error {
	if err := p.config.Check(); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	defer engineOf(p).acquire()()
	if len(p.config.Peers) == 0 {
		if p.relay != nil {
			p.runRelay(ctx)
		}
		<-ctx.Done()
		return nil
	}
	where, self, err := p.config.places()
	if err != nil {
		return err
	}
	streams := where
	if where.Port() != 0 {
		streams = netip.AddrPortFrom(where.Addr(), where.Port()+1)
	}
	l, err := net.Listen("tcp", streams.String())
	if err != nil {
		return fmt.Errorf("listen for streams of other pods: %w", err)
	}
	defer l.Close()
	port, peers := l.Addr().(*net.TCPAddr).Port, where.Port()
	if self.IsValid() {
		port, peers = int(self.Port())+1, self.Port()
	}
	p.port.Store(uint32(port))
	g, err := startGossip(ctx, p, where, self)
	if err != nil {
		return err
	}
	address := g.self
	p.address.Store(&address)
	p.state.CompareAndSwap(uint32(Draining), uint32(Ready)) // it kept the entries of the last Run
	running.Go(func() { p.join(ctx, g, peers) })
	p.share(ctx, l, g)
	p.address.Store(new(string))
	p.port.Store(0)
	return nil
}

// A ConfigError is an error in one field of a Config.
type ConfigError struct {
	Part string // the field's name, in lower case
	Err  error
}

func (e *ConfigError) Error() string { return e.Part + ": " + e.Err.Error() }
func (e *ConfigError) Unwrap() error { return e.Err }

func wrong(part string, err error) error { return &ConfigError{part, err} }

// Check returns the first error of a configuration, a *ConfigError, or nil.
func (c Config) Check() error {
	if (len(c.Peers) > 0 || c.Redis != "") && len(c.Secrets) == 0 {
		return wrong("secrets", errors.New("peers and redis need a secret that all pods share"))
	}
	if c.Redis != "" {
		if _, err := newConnector(c); err != nil {
			return wrong("redis", err)
		}
	}
	for _, s := range c.Secrets {
		if len(s) < minSecret {
			return wrong("secrets", fmt.Errorf("one has %d bytes, want at least %d", len(s), minSecret))
		}
	}
	for _, peer := range c.Peers {
		if _, _, err := splitPeer(peer, 1); err != nil {
			return wrong("peers", err)
		}
	}
	_, _, err := c.places()
	return err
}

// places returns the address on which the pod listens, and the one by which others reach it. The
// latter is invalid if it has to be found.
func (c Config) places() (where, self netip.AddrPort, err error) {
	host, port, err := net.SplitHostPort(cmp.Or(c.Address, defaultAddress))
	if err != nil {
		return where, self, wrong("address", err)
	}
	if where, err = netip.ParseAddrPort(net.JoinHostPort(cmp.Or(host, "0.0.0.0"), port)); err != nil {
		return where, self, wrong("address", fmt.Errorf("want an IP address and a port, got %q", c.Address))
	}
	if c.Advertise == "" {
		return where, self, nil
	}
	host, own, err := splitPeer(c.Advertise, where.Port())
	if err != nil {
		return where, self, wrong("advertise", err)
	}
	a, err := netip.ParseAddr(host)
	if err != nil || a.IsUnspecified() {
		return where, self, wrong("advertise", errors.New("want the IP address that the other pods reach this one at"))
	}
	return where, netip.AddrPortFrom(a, own), nil
}

// splitPeer splits a peer into host and port. If it has no port, splitPeer returns the given one.
func splitPeer(peer string, port uint16) (host string, own uint16, err error) {
	host, text, err := net.SplitHostPort(peer)
	if err != nil { // no port; the look-up finds any other error
		host, text = strings.Trim(peer, "[]"), strconv.Itoa(int(port))
	}
	n, err := strconv.ParseUint(text, 10, 16)
	if err != nil || host == "" {
		return "", 0, fmt.Errorf("%q is no host, and no host with a port", peer)
	}
	return host, uint16(n), nil
}
