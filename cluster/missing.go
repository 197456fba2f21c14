package cluster

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"sluice/internal/pace"
)

// An expectedPod is an address at which there should be a member.
type expectedPod struct {
	listed time.Time // when the address appeared; zero: it may have been there for long
	last   *node     // the last member that had it, or nil
}

func (e expectedPod) isMissing() bool {
	if e.last == nil {
		return time.Since(e.listed) >= pace.Rollout
	}
	return e.last.address == "" && len(e.last.streams) == 0 && !e.isRolling()
}

// isRolling reports whether the last member at the address is leaving in order, or has just done so.
func (e expectedPod) isRolling() bool {
	return e.last != nil && e.last.card.state == Draining && e.last.gone() < pace.Rollout
}

func (a *nodes) isRollingAt(address string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.expected[address].isRolling()
}

// expect replaces the addresses at which there should be members. Those that are new get the time listed, unless they are fixed.
func (a *nodes) expect(addresses map[string]bool, listed time.Time, fixed ...string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.expected, func(address string, e expectedPod) bool {
		return !addresses[address] && (e.last == nil || e.last.address != address)
	})
	for address := range addresses {
		e, known := a.expected[address]
		if !known && !slices.Contains(fixed, address) {
			e.listed = listed
		}
		a.expected[address] = e
	}
}

// listFixed returns the addresses that no rollout has added: those written in Peers, and at the start also those of
// names that stand for one host. found is the result of lookUpPeers.
func (p *Peer) listFixed(found [][]netip.AddrPort, isStart bool) (fixed []string) {
	for i, all := range found {
		host, _, _ := splitPeer(p.config.Peers[i], 0) // Check reports an error
		if _, err := netip.ParseAddr(host); len(all) == 1 && (err == nil || isStart) {
			fixed = append(fixed, all[0].String())
		}
	}
	return fixed
}

// Missing returns how many of the expected pods are not members. It leaves out what a rollout explains: for two
// minutes, a pod that has left in order, and a new address at which no pod has answered yet.
func (p *Peer) Missing() (count int) {
	if r := p.relay; r != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.roster.missing()
	}
	p.nodes.mu.Lock()
	defer p.nodes.mu.Unlock()
	for _, e := range p.nodes.expected {
		if e.isMissing() {
			count++
		}
	}
	return count
}

// IsJoiningOrLeaving reports whether a pod need not answer calls: its first stream is still to be opened, or it has
// said that it leaves.
func (p *Peer) IsJoiningOrLeaving(name string) bool {
	if r := p.relay; r != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		n := r.roster.pods[name]
		return n != nil && (n.left || n.card.state == Draining)
	}
	p.nodes.mu.Lock()
	defer p.nodes.mu.Unlock()
	n := p.nodes.byName[name]
	return n != nil && (n.card.state == Draining || !n.hadStream && !n.dialFailed)
}
