package cluster

import (
	"net/netip"
	"slices"

	"sluice/internal/hostaddr"
)

// A pod has to tell the others one address of its own. memberlist would take any private one from the
// list of interfaces, which may be a bridge's, and fails if there is none or the list cannot be read.

// A basis is the reason for announcing an address. A greater one is better.
type basis int

const (
	unusable     basis = iota // memberlist could not listen again, so there is no address
	noBasis                   // the address is that of loopback, as no other is known
	defaultRoute              // it leads to the Internet
	routeToPeers              // it leads to other pods
	namedAsPeer               // the other pods look for this one there
	configured                // Config.Advertise or Config.Address has it
)

// farAway are addresses that only default routes lead to (RFC 5737, RFC 3849). Nothing is sent to them.
var farAway = []netip.Addr{netip.MustParseAddr("203.0.113.1"), netip.MustParseAddr("2001:db8:ffff::1")}

// A network answers questions about this host's addresses. Tests have their own.
type network struct {
	sourceFor func(to netip.Addr) (netip.Addr, bool)
	isLocal   func(netip.Addr) bool
}

var hostNetwork = network{hostaddr.SourceFor, hostaddr.IsLocal}

// chooseAddress returns the address to announce for a pod that listens at port on all addresses. It prefers
// IPv4, and does not depend on the order of peers. whole says that all names of peers were found.
func (n network) chooseAddress(peers []netip.AddrPort, whole bool, port uint16) (netip.Addr, basis) {
	var own, sources []netip.Addr
	var neighbour netip.Addr // a loopback address of another pod
	for _, peer := range slices.SortedFunc(slices.Values(peers), netip.AddrPort.Compare) {
		switch a := peer.Addr(); {
		case a.IsLoopback() && peer.Port() != port && !neighbour.IsValid():
			neighbour = a
		case a.IsLoopback(): // Debian gives a host's own name 127.0.1.1, which is useless to others
		case peer.Port() == port && n.isLocal(a):
			own = append(own, a)
		default:
			if source, ok := n.sourceFor(a); ok && source.Zone() == "" {
				sources = append(sources, source)
			}
		}
	}
	for _, a := range own {
		sameKind := func(source netip.Addr) bool { return source.Is4() == a.Is4() }
		if len(sources) > 0 && !slices.ContainsFunc(sources, sameKind) {
			continue
		}
		for _, source := range sources {
			if sameKind(source) && slices.Contains(own, source) {
				return source, namedAsPeer
			}
		}
		return a, namedAsPeer
	}
	if len(sources) > 0 {
		return sources[0], routeToPeers
	}
	if neighbour.IsValid() && whole {
		return neighbour, routeToPeers
	}
	for _, a := range farAway {
		if source, ok := n.sourceFor(a); ok && source.IsGlobalUnicast() {
			return source, defaultRoute
		}
	}
	return netip.AddrFrom4([4]byte{127, 0, 0, 1}), noBasis
}
