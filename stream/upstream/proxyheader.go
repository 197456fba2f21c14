package upstream

import (
	"net"

	"github.com/pires/go-proxyproto"
)

// FormatOwnProxyHeader returns the header, in version 1 or 2, that declares a connection our own.
func FormatOwnProxyHeader(version byte, local, remote net.Addr) ([]byte, error) {
	h := proxyproto.HeaderProxyFromAddrs(version, local, remote)
	// QUIRK: Postfix refuses version 1's "PROXY UNKNOWN", so that version names our addresses.
	if version == 2 {
		h.Command = proxyproto.LOCAL
	}
	return h.Format()
}
