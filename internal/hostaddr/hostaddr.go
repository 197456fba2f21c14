// Package hostaddr finds out this host's IP addresses by asking the kernel for routes. It sends nothing.
//
// The functions of package net that list interfaces need a netlink socket, which the systemd unit forbids.
package hostaddr

import (
	"net"
	"net/netip"
)

// anyPort is the port to which sockets are connected: 9. Its value does not matter, but it cannot be 0.
const anyPort = 9

// SourceFor returns the address from which this host reaches another. ok is false if there is no route.
func SourceFor(to netip.Addr) (source netip.Addr, ok bool) { return connect(nil, to.Unmap()) }

// IsLocal reports whether an address is one of this host's.
func IsLocal(a netip.Addr) bool {
	a = a.Unmap()
	if a.IsLoopback() {
		return true
	}
	if !a.IsGlobalUnicast() && !a.IsLinkLocalUnicast() {
		return false
	}
	// The source for a local address is that address, except for further IPv4 addresses in one network.
	// That a socket can be bound proves nothing: with ip_nonlocal_bind it can to any address. But in IPv4
	// it cannot be connected then.
	var from *net.UDPAddr
	if a.Is4() {
		from = net.UDPAddrFromAddrPort(netip.AddrPortFrom(a, 0))
	}
	source, ok := connect(from, a)
	return ok && source.WithZone("") == a.WithZone("")
}

func connect(from *net.UDPAddr, to netip.Addr) (source netip.Addr, ok bool) {
	c, err := net.DialUDP("udp", from, net.UDPAddrFromAddrPort(netip.AddrPortFrom(to, anyPort)))
	if err != nil {
		return netip.Addr{}, false
	}
	defer c.Close()
	return c.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap(), true
}
