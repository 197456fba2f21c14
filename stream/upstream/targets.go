package upstream

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"sluice/mail/dns"
	"sluice/mail/wire"
	"sluice/policy"
)

const (
	// mxHosts is the largest number of hosts of one MX answer that are tried: 10 (RFC 5321 section
	// 5.1 wants at least two).
	mxHosts = 10
	// smtpPort is where MX hosts listen (RFC 5321 section 4.5.4.2).
	smtpPort = 25
)

// A targetSet is the servers of a route in the order they are tried.
type targetSet struct {
	groups []targetGroup
	used   atomic.Int64 // Unix nanoseconds; not set for a route by MX
}

// A targetGroup is the servers of one priority.
type targetGroup struct {
	pools   []*pool
	weights []int
}

// pools yields the pools of all servers.
func (s *targetSet) pools() iter.Seq[*pool] {
	return func(yield func(*pool) bool) {
		for i := range s.groups {
			for _, pl := range s.groups[i].pools {
				if !yield(pl) {
					return
				}
			}
		}
	}
}

// targets returns the servers of a route, for a route by MX those of domain.
func (p *Servers) targets(ctx context.Context, settings *Settings, rt *policy.Route, domain string) (*targetSet, error) {
	if rt.MX {
		return p.targetsByMX(ctx, settings, rt, domain)
	}
	now := p.now()
	if v, ok := p.sets.Load(rt); ok {
		set := v.(*targetSet)
		set.used.Store(now.UnixNano())
		return set, nil
	}
	set, err := p.targetSet(rt, rt.Servers, false)
	if err != nil {
		return nil, err
	}
	set.used.Store(now.UnixNano())
	p.sets.Store(rt, set)
	return set, nil
}

// targetSet returns the servers in list as a targetSet, with a group for each priority, in order.
func (p *Servers) targetSet(rt *policy.Route, list []policy.Server, secure bool) (*targetSet, error) {
	if len(list) == 0 {
		return nil, &wire.ReplyError{Reply: wire.ReplyUnreachable, Err: errors.New("route without servers")}
	}
	list = slices.Clone(list)
	slices.SortStableFunc(list, func(a, b policy.Server) int { return cmp.Compare(a.Priority, b.Priority) })
	set := new(targetSet)
	for i, server := range list {
		pl, err := p.pool(rt, server, secure)
		if err != nil {
			return nil, &wire.ReplyError{Reply: wire.ReplyLocal, Err: err}
		}
		if i == 0 || server.Priority != list[i-1].Priority {
			set.groups = append(set.groups, targetGroup{})
		}
		g := &set.groups[len(set.groups)-1]
		g.pools = append(g.pools, pl)
		g.weights = append(g.weights, max(1, server.Weight))
	}
	return set, nil
}

// order returns the group's pools in a random order: each next one is drawn by weight
// from those left (RFC 2782). The caller must not change the slice.
func (g *targetGroup) order() []*pool {
	if len(g.pools) == 1 {
		return g.pools
	}
	pools, weights := slices.Clone(g.pools), slices.Clone(g.weights)
	for i := range pools {
		sum := 0
		for _, w := range weights[i:] {
			sum += w
		}
		draw, j := rand.IntN(sum), i
		for draw >= weights[j] {
			draw -= weights[j]
			j++
		}
		pools[i], pools[j] = pools[j], pools[i]
		weights[i], weights[j] = weights[j], weights[i]
	}
	return pools
}

// targetsByMX asks the DNS for the servers of domain.
func (p *Servers) targetsByMX(ctx context.Context, settings *Settings, rt *policy.Route, domain string) (*targetSet, error) {
	exchangers := p.anyExchangers
	if rt.TLS == policy.TLSDANE {
		exchangers = p.exchangers
	}
	list, secure, err := exchangers(ctx, settings.Hostname, domain)
	if ctx.Err() == nil {
		p.lookedUp(rt, err)
	}
	if err != nil {
		return nil, err
	}
	return p.targetSet(rt, list, secure)
}

// exchangers returns the servers of a domain (RFC 5321 section 5.1): its MX hosts, or the
// domain itself if it has none. If we are one of the hosts, only those preferred to us
// are left. The bool reports whether the DNS answer is authentic.
//
// A null MX (RFC 7505) and a name that does not exist defer the mail, like every
// other fault of the DNS: a forged answer must not make it bounce.
func (p *Servers) exchangers(ctx context.Context, hostname, domain string) ([]policy.Server, bool, error) {
	mx, secure, err := p.resolver.LookupExchangers(ctx, domain)
	list, err := p.readExchangers(hostname, domain, mx, err)
	return list, secure && err == nil, err
}

// anyExchangers is exchangers for routes without DANE. They need no authentic answer, so they go on
// with expired records while the DNS fails.
func (p *Servers) anyExchangers(ctx context.Context, hostname, domain string) ([]policy.Server, bool, error) {
	r, is := p.resolver.(lenientResolver)
	if !is {
		return p.exchangers(ctx, hostname, domain)
	}
	mx, err := r.LookupAnyExchangers(ctx, domain)
	list, err := p.readExchangers(hostname, domain, mx, err)
	return list, false, err
}

// readExchangers returns the servers for the result of a look-up of MX records.
func (p *Servers) readExchangers(hostname, domain string, mx []*net.MX, err error) ([]policy.Server, error) {
	switch {
	case dns.IsNotFound(err) || err == nil && len(mx) == 0:
		// Implicit MX. dial finds out whether it has an address.
		return []policy.Server{p.exchanger(&net.MX{Host: domain})}, nil
	case err != nil:
		return nil, &wire.ReplyError{Reply: wire.ReplyUnreachable, Err: &lookupError{"MX", err}}
	}
	for i := range mx {
		if strings.EqualFold(strings.TrimSuffix(mx[i].Host, "."), aLabels(hostname)) {
			first := slices.IndexFunc(mx, func(m *net.MX) bool { return m.Pref == mx[i].Pref })
			if first == 0 {
				return nil, errLoop
			}
			mx = mx[:first]
			break
		}
	}
	var list []policy.Server
	for _, m := range mx[:min(len(mx), mxHosts)] {
		if m.Host != "." {
			list = append(list, p.exchanger(m))
		}
	}
	if len(list) == 0 {
		return nil, &wire.ReplyError{Reply: wire.ReplyUnreachable, Err: errors.New("domain says it takes no mail")}
	}
	return list, nil
}

func (p *Servers) exchanger(m *net.MX) policy.Server {
	return policy.Server{
		Address:  net.JoinHostPort(strings.TrimSuffix(m.Host, "."), strconv.Itoa(int(p.mxPort))),
		Priority: int(m.Pref), Weight: 1,
	}
}

// errLoop is the error if a route leads to ourselves.
var errLoop = &wire.ReplyError{Reply: wire.ReplyRoutingLoop, Err: errors.New("route leads to ourselves")}
