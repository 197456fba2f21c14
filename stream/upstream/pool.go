package upstream

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync/atomic"
	"time"
	"unique"

	"sluice/policy"
)

// A poolKey is everything that two sessions to a host must have in common if one may
// be used for the other. Tenants never share sessions, even to one host.
type poolKey struct {
	tenant, route string
	terms
}

// terms are what a route demands of its hosts, and how we talk to them.
type terms struct {
	protocol           policy.Protocol
	tlsMode            policy.TLSMode
	implicit           bool
	tlsName, pins      string
	clientCert         string // the SHA-256 of the certificate
	roots              *x509.CertPool
	username, password string
	identity           policy.Identity
	source             netip.Addr
	ehloName           string
	secure             bool // the host's name came from authenticated DNS
	publicOnly         bool // see policy.Route
}

// keyOf returns the key of the pool for one server of a route, and the route as that server may
// know it.
func keyOf(rt *policy.Route, server policy.Server, secure bool) (poolKey, *policy.Route) {
	if slices.Contains(rt.Typed, server.Address) {
		anonymous := *rt
		anonymous.Username, anonymous.Password, anonymous.ClientCert = "", "", nil
		rt = &anonymous
	}
	key := poolKey{rt.Tenant, rt.Name, termsOf(rt, secure)}
	key.publicOnly = slices.Contains(rt.PublicOnly, server.Address)
	return key, rt
}

func termsOf(rt *policy.Route, secure bool) terms {
	t := terms{
		protocol: rt.Protocol, tlsMode: rt.TLS, implicit: rt.ImplicitTLS, tlsName: rt.TLSName, roots: rt.Roots,
		username: rt.Username, password: rt.Password, identity: rt.Identity,
		source: rt.SourceAddress, ehloName: rt.EHLOName, secure: secure,
	}
	for _, pin := range rt.Pins {
		t.pins += string(pin[:])
	}
	if rt.ClientCert != nil {
		sum := sha256.Sum256(rt.ClientCert.Certificate[0])
		t.clientCert = string(sum[:])
	}
	return t
}

// Keys of the maps in a host. Each takes only one machine word, as there can be many hosts.
type (
	poolID  = unique.Handle[poolKey]
	termsID = unique.Handle[terms]
)

// A pool holds what all sessions to one host with the same poolKey have in common.
type pool struct {
	terms  termsID
	secure bool          // see terms
	route  *policy.Route // with these terms
	host   *host
	health *health // shared by all pools of the host with the same terms
	name   string  // of the host: for TLS and lookups
	ip     netip.Addr
	port   uint16
	tls    *tls.Config                // nil: no TLS
	good   atomic.Pointer[netip.Addr] // where the last connection worked
	used   time.Time                  // guarded by Servers.mu
}

// pool returns the pool for one server of a route, and makes it if there is none. secure: the
// server's name came from authenticated DNS.
func (p *Servers) pool(rt *policy.Route, server policy.Server, secure bool) (*pool, error) {
	name, portText, err := net.SplitHostPort(server.Address)
	if err != nil {
		return nil, fmt.Errorf("server address of route %s: %w", rt.Name, err)
	}
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil {
		return nil, fmt.Errorf("server port of route %s: %w", rt.Name, err)
	}
	k, rt := keyOf(rt, server, secure)
	key, termsKey := unique.Make(k), unique.Make(k.terms)
	p.mu.Lock()
	defer p.mu.Unlock()
	h := p.host(rt, server)
	pl := h.pools[key]
	if pl == nil {
		pl = &pool{
			terms: termsKey, secure: secure, route: rt, host: h, health: h.health[termsKey],
			name: name, port: uint16(port), tls: clientTLS(rt, name),
		}
		if p.relay != nil && (rt.TLS == policy.TLSMay || rt.TLS == tlsEncrypt) {
			offerOldTLS(pl.tls)
		}
		pl.ip, _ = netip.ParseAddr(name)
		if pl.health == nil {
			pl.health = new(health)
			h.health[termsKey] = pl.health
		}
		h.pools[key] = pl
	}
	pl.used = p.now()
	return pl, nil
}

const (
	// forgetEvery is how often old hosts, pools and offers are forgotten: every minute.
	forgetEvery = time.Minute
	// forgetAfter is how long hosts and pools of former configurations are kept: 2 hours.
	forgetAfter = 2 * time.Hour
	// metMost bounds the hosts that only MX answers name: 4,096, some ten
	// megabytes. On a route for "*" or for subdomains any client can invent them.
	metMost = 4096
	// metKeep is how long a host that only MX answers name is remembered unused: ten minutes,
	// longer than any breaker stays open.
	metKeep = 10 * time.Minute
)

// host returns the host at a server's address, and makes it if there is none. p.mu is held.
func (p *Servers) host(rt *policy.Route, server policy.Server) *host {
	configured := !rt.MX
	h := p.hosts[server.Address]
	if h == nil {
		if !configured && p.met >= metMost {
			p.makeRoom()
		}
		h = newHost(server.Address, p.now())
		if p.relay != nil {
			h.voice, h.remote = new(health), true
		}
		h.closed = p.ctx.Err() != nil
		p.hosts[server.Address] = h
		p.met++
	}
	if configured {
		if !slices.Contains(rt.Typed, server.Address) { // neither the console nor an MX answer sets limits
			h.limitTo(server.MaxConnections)
		}
		if !h.configured {
			h.configured = true
			p.met--
		}
	} else if !h.configured {
		h.limitTo(rt.MaxConnections)
	}
	return h
}

// makeRoom forgets a quarter of the hosts that only MX answers name: those unused for
// longest. If it forgot one at a time, every new host would cost a search through all.
func (p *Servers) makeRoom() {
	type unused struct {
		h     *host
		since time.Time
	}
	var all []unused
	for _, h := range p.hosts {
		if since, ok := h.unusedSince(); ok && !h.configured {
			all = append(all, unused{h, since})
		}
	}
	slices.SortFunc(all, func(a, b unused) int { return a.since.Compare(b.since) })
	for _, u := range all[:min(len(all), metMost/4)] {
		p.retire(u.h, u.since)
	}
}

// retire forgets a host, unless it is in use or was used after since. p.mu is held.
func (p *Servers) retire(h *host, since time.Time) {
	if !h.retire(since) {
		return
	}
	delete(p.hosts, h.address)
	if !h.configured {
		p.met--
	}
}

// forget drops the hosts and pools that nobody has used for long.
func (p *Servers) forget(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now.Sub(p.swept) < forgetEvery {
		return
	}
	p.swept = now
	old := now.Add(-forgetAfter)
	p.sets.Range(func(rt, v any) bool {
		set := v.(*targetSet)
		if set.used.Load() < old.UnixNano() {
			p.sets.Delete(rt)
			return true
		}
		for pl := range set.pools() {
			pl.used = now
		}
		return true
	})
	for _, h := range p.hosts {
		h.forgetPools(old)
		if !h.configured {
			p.retire(h, now.Add(-metKeep))
		} else if len(h.pools) == 0 {
			p.retire(h, old)
		}
	}
}

// forgetPools drops the pools that were last used before since, and the health that no
// other pool shares. Servers.mu is held.
func (h *host) forgetPools(since time.Time) {
	needed := make(map[termsID]bool)
	for key, pl := range h.pools {
		if pl.used.Before(since) {
			delete(h.pools, key)
		} else {
			needed[pl.terms] = true
		}
	}
	for t := range h.health {
		if !needed[t] {
			delete(h.health, t)
		}
	}
}
