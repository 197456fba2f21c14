// Package ipaddr says which IP addresses are those of a site's own networks.
package ipaddr

import "net/netip"

// sharedSpace has the addresses of RFC 6598, which providers, VPNs and clusters use inside.
var sharedSpace = netip.MustParsePrefix("100.64.0.0/10")

// IsPrivate reports whether a is a loopback, link-local, private or shared address, also if it is mapped into IPv6.
func IsPrivate(a netip.Addr) bool {
	a = a.Unmap()
	return a.IsLoopback() || a.IsPrivate() || a.IsLinkLocalUnicast() || sharedSpace.Contains(a)
}
