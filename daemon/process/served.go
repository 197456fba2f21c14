package process

import (
	"net"
	"net/netip"
	"strconv"
	"strings"
)

// FindOtherAddress returns where the listener with this name is served, if systemd's sockets have replaced the
// written address; several are joined by "and". It returns "" if the written address is served.
func FindOtherAddress(open []*Socket, name, written string) string {
	var others []string
	for _, s := range open {
		if s.Name != name {
			continue
		}
		if s.Address != "" || MatchesAddress(s.Addr().(*net.TCPAddr).AddrPort(), written) {
			return ""
		}
		others = append(others, s.Addr().String())
	}
	return strings.Join(others, " and ")
}

// MatchesAddress reports whether a socket's address is what a written one asks for. All forms of "every address" are
// equal, and port 0 is any port.
func MatchesAddress(served netip.AddrPort, written string) bool {
	host, port, _ := net.SplitHostPort(written) // the configuration has checked it
	if number, _ := strconv.Atoi(port); number != 0 && number != int(served.Port()) {
		return false
	}
	got := served.Addr().Unmap().WithZone("")
	want, err := netip.ParseAddr(host)
	switch {
	case host == "" || want.IsUnspecified():
		return got.IsUnspecified()
	case host == "localhost":
		return got.IsLoopback()
	case err != nil: // a name is not looked up, but it never means every address
		return !got.IsUnspecified()
	}
	return got == want.Unmap().WithZone("")
}
