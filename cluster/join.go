package cluster

import (
	"context"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"sluice/internal/pace"
)

const (
	// joinAlone is the pause before a pod that has found no other looks again: 1 s. Pods often
	// start before DNS has their names.
	joinAlone = time.Second
	// joinMissing is the pause before the next search if some pods are missing: 5 s. So the parts
	// of a divided network find each other again.
	joinMissing = 5 * time.Second
	// joinAgain is the pause before the next search if all pods were found: 1 minute.
	joinAgain = time.Minute
	// lookupTime bounds the look-up of a name: 5 s.
	lookupTime = 5 * time.Second
	// firstLookupTime is how long a pod waits for names before it listens: 2 s. If they take longer, it may
	// have to announce another address later.
	firstLookupTime = 2 * time.Second
)

// join joins the pods that the configuration names, and looks for new ones until ctx ends. It
// looks up names itself: memberlist would send queries that few DNS servers answer.
func (p *Peer) join(ctx context.Context, g *gossip, port uint16) {
	failures := map[string]*joinFailures{} // by address
	for round := 1; ; round++ {
		found, failed := p.lookUpPeers(ctx, port)
		if err := p.correctAddress(g, found, failed); err != nil {
			if ctx.Err() == nil {
				p.log.Error("other pods cannot reach this one", "reason", err)
			}
			if !pace.Sleep(ctx, pace.Jitter(joinMissing)) {
				return
			}
			continue
		}
		if round == joinPatience && g.basis == noBasis {
			p.log.Warn("no address of this host leads to other pods: check cluster.peers, or set cluster.advertise")
		}
		for a := range g.aliases {
			if _, err := g.list.Join([]string{a}); err != nil {
				delete(g.aliases, a)
			}
		}
		strangers := p.unjoined(g, found)
		maps.DeleteFunc(failures, func(a string, _ *joinFailures) bool { return !slices.Contains(strangers, a) })
		for _, a := range strangers {
			// One address per call: some pods may be dead, and any live one knows the others.
			_, err := g.list.Join([]string{a})
			if err == nil && !slices.ContainsFunc(g.members(), func(m member) bool { return m.address == a }) {
				if p.nodes.isRollingAt(a) { // a pod that stops still answers for a moment
					continue
				}
				g.aliases[a] = true // behind NAT, or with several addresses: it must not count as missing
				p.unjoined(g, found)
				continue
			}
			if err == nil || ctx.Err() != nil {
				break
			}
			if failures[a] == nil {
				failures[a] = &joinFailures{}
			}
			failures[a].failed(p.log, a, err)
		}
		var listed time.Time
		if round > 1 || len(g.members()) > 0 { // the pods that were there before report who has been missing for longer
			listed = time.Now()
		}
		p.nodes.expect(g.expected, listed, p.listFixed(found, round == 1)...)
		pause := joinAgain
		if len(strangers) > 0 || failed || g.basis == noBasis {
			pause = joinMissing
			if len(g.members()) == 0 {
				pause = joinAlone
			}
		}
		select {
		case <-time.After(pause):
		case <-g.alone:
		case <-ctx.Done():
			return
		}
	}
}

// joinPatience is the number of failed attempts after which the log reports a pod: 10, or 10 s if
// no other pod is found. The pod may still be starting, or may have gone but be listed in DNS.
const joinPatience = 10

// joinFailures are failed attempts to join one pod.
type joinFailures struct {
	n    int
	told string // the message that was logged last
}

// failed counts a failed attempt, and logs a new error: a wrong secret at once, others later.
func (a *joinFailures) failed(log *slog.Logger, address string, err error) {
	a.n++
	message, reason := "a pod cannot be reached", strings.TrimSpace(err.Error())
	if _, after, ok := strings.Cut(reason, address+": "); ok { // memberlist's own prefix
		reason = after
	}
	if strings.Contains(reason, "could decrypt") { // memberlist's error has no type
		message = "a pod has another cluster secret"
	} else if a.n < joinPatience {
		return
	}
	if a.told != message {
		a.told = message
		log.Warn(message, "address", address, "reason", reason)
	}
}

// correctAddress makes this pod announce a better address, if the peers show one. Names are often not found
// when a pod starts, and the network may not be up.
func (p *Peer) correctAddress(g *gossip, found [][]netip.AddrPort, failed bool) error {
	if g.basis == configured {
		return nil
	}
	a, basis := p.network.chooseAddress(slices.Concat(found...), !failed, g.where.Port())
	old := netip.MustParseAddrPort(g.self).Addr()
	// A name server that fails now must not take away an address that works.
	if basis <= g.basis && p.network.isLocal(old) && (basis < routeToPeers || len(g.members()) > 0) {
		return nil
	}
	if a != old || g.basis == unusable {
		if err := g.move(a); err != nil {
			g.basis = unusable
			return err
		}
		self := g.self
		p.address.Store(&self)
		p.log.Info("announces another address to the other pods", "address", self)
	}
	g.basis = basis
	return nil
}

// lookUpPeers returns the addresses of each of the configured peers. port is for those that name none. failed
// reports that a name could not be looked up.
func (p *Peer) lookUpPeers(ctx context.Context, port uint16) (found [][]netip.AddrPort, failed bool) {
	found = make([][]netip.AddrPort, len(p.config.Peers))
	var asking sync.WaitGroup
	for i, peer := range p.config.Peers {
		asking.Go(func() {
			host, own, _ := splitPeer(peer, port) // Check reports an error
			addresses, err := p.lookUp(ctx, host)
			if err != nil {
				p.log.Debug("the address of other pods was not found", "peers", host, "reason", err)
			}
			for _, a := range addresses {
				found[i] = append(found[i], netip.AddrPortFrom(a.Unmap(), own))
			}
		})
	}
	asking.Wait()
	return found, slices.ContainsFunc(found, func(all []netip.AddrPort) bool { return len(all) == 0 })
}

// unjoined returns the addresses of configured pods that are not members, in random order, and sets the
// number of pods that are expected. If a name has addresses of IPv4 and of IPv6, these are mostly the same
// pods: only those of the kind that this pod announces are counted.
func (p *Peer) unjoined(g *gossip, found [][]netip.AddrPort) (addresses []string) {
	known := map[string]bool{g.self: true}
	for _, m := range g.members() {
		known[m.address] = true
	}
	alone, is4 := len(known) == 1, netip.MustParseAddrPort(g.self).Addr().Is4()
	ourKind := func(a netip.AddrPort) bool { return a.Addr().Is4() == is4 }
	missing := map[string]bool{}
	for _, all := range found {
		countAll := !slices.ContainsFunc(all, ourKind)
		var strangers []string
		lacking := false
		for _, a := range all {
			own := g.where.Addr().IsUnspecified() && a.Port() == g.where.Port() && p.network.isLocal(a.Addr())
			if text := a.String(); !own && !known[text] && !g.aliases[text] {
				strangers = append(strangers, text)
				if countAll || ourKind(a) {
					missing[text], lacking = true, true
				}
			}
		}
		if lacking || alone {
			addresses = append(addresses, strangers...)
		}
	}
	g.expected = missing
	maps.Copy(g.expected, known)
	delete(g.expected, g.self)
	p.expected.Store(int64(1 + len(g.expected)))
	slices.Sort(addresses)
	addresses = slices.Compact(addresses)
	rand.Shuffle(len(addresses), func(i, j int) { addresses[i], addresses[j] = addresses[j], addresses[i] })
	return addresses
}

func (p *Peer) lookUp(ctx context.Context, host string) ([]netip.Addr, error) {
	if a, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{a}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTime)
	defer cancel()
	return p.resolve(ctx, "ip", host)
}
