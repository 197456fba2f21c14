package config

import (
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
)

// checkSockets reports addresses that cannot be listened on at the same time.
func (l *File) checkSockets() {
	type bound struct{ what, host, port string }
	var before []bound
	check := func(what string, address ListenAddress, path string) {
		host, port, err := net.SplitHostPort(string(address))
		if err != nil || port == "0" { // 0: any that is free
			return
		}
		for _, b := range before {
			if b.port == port && overlap(b.host, host) {
				l.Errorf(path, "%s listens on %s already", b.what, net.JoinHostPort(b.host, b.port))
				return
			}
		}
		before = append(before, bound{what, host, port})
	}
	for i, c := range l.Listeners {
		check(fmt.Sprintf("listener %q", c.Name), c.Address, fmt.Sprintf("listeners[%d].address", i))
	}
	check("admin", l.Admin.Address, "admin.address")
	check("the console", l.Console.Address, "console.address")
	if l.hasACME() {
		check("acme", l.ACME.Address, "acme.address")
	}
	if len(l.Cluster.Peers) > 0 {
		check("the cluster", l.Cluster.Address, "cluster.address")
		check("the cluster", nextPort(l.Cluster.Address), "cluster.address")
	}
}

// nextPort returns the address a with the next port, unless its port is 0.
func nextPort(a ListenAddress) ListenAddress {
	host, port, _ := net.SplitHostPort(string(a))
	if n, _ := strconv.Atoi(port); n > 0 {
		port = strconv.Itoa(n + 1)
	}
	return ListenAddress(net.JoinHostPort(host, port))
}

// overlap reports whether two hosts to listen on have an address in common.
func overlap(a, b string) bool {
	one, other := listenedOn(a), listenedOn(b)
	switch {
	case !one.IsValid() || !other.IsValid(): // of both families
		return true
	case one.Is4() != other.Is4():
		return false
	}
	return one == other || one.IsUnspecified() || other.IsUnspecified()
}

// listenedOn returns the address of a host to listen on. It is invalid for an empty host, which means
// every address.
func listenedOn(host string) netip.Addr {
	if host == "localhost" {
		return netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	addr, _ := netip.ParseAddr(host)
	return addr
}

// Ports with a fixed protocol.
const (
	smtpPort       = "25"  // RFC 5321 section 4.5.4.2
	lmtpPort       = "24"  // what most servers use; RFC 2033 section 5 forbids 25
	submissionPort = "587" // RFC 6409 section 3.1
	smtpsPort      = "465" // RFC 8314 section 7.3
)

func (l *File) checkServer(r *Route, s Server, path string) {
	host, port, err := net.SplitHostPort(string(s.Address))
	if err != nil {
		return // reported when it was read
	}
	addr := listenedOn(host)
	if addr.IsUnspecified() {
		l.Errorf(path, "%s is no address of a server", host)
		return
	}
	for _, c := range l.Listeners {
		if loopsBack(addr, port, c.Address) {
			l.Errorf(path, "%s is our own listener", s.Address)
			return
		}
	}
	l.checkPort(r, port, path)
	if port == smtpPort && strings.EqualFold(host, string(l.Hostname)) {
		l.Warnf(path, "%s is our own name; if it leads here, mail goes in a circle", host)
	}
	if local := addr.IsLoopback() || addr.IsPrivate(); r.TLS == "none" && !r.Implicit && !local {
		l.Warnf(path, "mail goes to %s in clear text (tls: none)", host)
	}
}

// checkPort compares a route's protocol with the one that its server's port is for.
func (l *File) checkPort(r *Route, port, path string) {
	switch {
	case port == smtpPort && r.Protocol == "lmtp":
		l.Errorf(path, "LMTP must not be spoken on port 25 (RFC 2033 section 5)")
	case port == lmtpPort && r.Protocol == "smtp":
		l.Warnf(path, "port 24 is for LMTP; set protocol: lmtp")
	case port == smtpPort && r.Implicit:
		l.Warnf(path, "port 25 begins in clear text; leave out implicit_tls")
	case port == smtpsPort && !r.Implicit:
		l.Warnf(path, "port 465 begins with TLS; set implicit_tls: true, or use port 25")
	case port == submissionPort && r.Auth.Username == "":
		l.Warnf(path, "port 587 is for users who log in; use port 25")
	}
}

// loopsBack reports whether a server's address is certainly one of our listeners.
func loopsBack(server netip.Addr, port string, listener ListenAddress) bool {
	host, own, err := net.SplitHostPort(string(listener))
	if err != nil || own != port || !server.IsValid() {
		return false
	}
	addr := listenedOn(host)
	if !addr.IsValid() || addr.IsUnspecified() {
		return server.IsLoopback()
	}
	return addr == server
}
