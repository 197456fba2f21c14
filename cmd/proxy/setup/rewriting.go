package setup

import (
	"context"
	"net"
	"slices"
	"strings"
	"sync"

	"sluice/internal/shell"
	"sluice/policy"
)

const (
	// rewriteClients is the setting that says whose header Postfix completes and rewrites.
	rewriteClients = "local_header_rewrite_clients"
	// anyInterface, its default, tests the address of the connection. So it matches all mail from a Sluice on the same host.
	anyInterface = "permit_inet_interfaces"
)

// formatOwnClients returns a table of the host's addresses, with which Postfix compares the address from XCLIENT.
// It would do so for permit_mynetworks too, but that also matches what a backup MX brings.
func (h *Host) formatOwnClients() string {
	entries := []string{"127.0.0.1=local"}
	for _, address := range h.Addresses {
		entries = appendNew(entries, address.String()+"=local")
	}
	return "inline:{" + strings.Join(entries, ",") + "}"
}

// formatKeepHeader returns the command after which Postfix leaves the header of strangers' mail alone, or "" if none is
// needed. It is for the service called name, which has the options of s.
func (p *postfix) formatKeepHeader(h *Host, name string, s service, hasXClient bool) string {
	clients := splitList(p.readOption(s, rewriteClients))
	others := slices.DeleteFunc(slices.Clone(clients), func(client string) bool { return strings.EqualFold(client, anyInterface) })
	if len(others) == len(clients) {
		return ""
	}
	if hasXClient { // without it, Postfix cannot tell a program on this host from a stranger
		others = slices.Insert(others, 0, h.formatOwnClients())
	}
	return "postconf -P " + shell.QuoteWord(name+"/inet/"+rewriteClients+"="+strings.Join(others, ","))
}

// listRewritingNotes returns a note with the remedy if Postfix rewrites the header of the mail that Sluice delivers to an
// address of this host.
func (p *postfix) listRewritingNotes(h *Host, address string, hasXClient bool) (notes []string) {
	isServer := func(s service) bool { return s.listensAt(address) && s[programColumn] == "smtpd" && p.isEnabled(s) }
	for _, s := range p.selectServices(isServer) {
		if command := p.formatKeepHeader(h, s[nameColumn], s, hasXClient); command != "" {
			notes = append(notes, "Postfix takes all mail from Sluice for local, so it adds your domain to a stranger's From, "+
				"and can break DKIM signatures. As root, run: "+command+" && postfix reload")
		}
	}
	return notes
}

// listensAt reports whether a service is for an address of this host.
func (s service) listensAt(address string) bool {
	host, port, _ := net.SplitHostPort(address)
	ownHost, ownPort := s.splitAddress()
	meetsAtLocalhost := host == "localhost" && isLoopback(ownHost) || ownHost == "localhost" && isLoopback(host)
	return port == ownPort && (ownHost == "" || ownHost == host || meetsAtLocalhost)
}

// CheckRewriting returns a note for each port at which the Postfix of this host rewrites the header of the routes' mail.
func CheckRewriting(ctx context.Context, h *Host, routes []*policy.Route) (notes []string) {
	readOnce := sync.OnceValue(func() *postfix { // only if a route leads to this host
		if !h.canReadPostfix() {
			return nil
		}
		return readPostfixSettings(ctx, h)
	})
	for _, rt := range routes {
		if rt.Identity == policy.IdentityProxyV1 || rt.Identity == policy.IdentityProxyV2 {
			continue // Postfix takes the address in a PROXY header for that of the connection
		}
		for _, server := range rt.Servers {
			if !h.isOwn(server.Address) {
				continue
			}
			p := readOnce()
			if p == nil {
				return nil
			}
			notes = appendNew(notes, p.listRewritingNotes(h, server.Address, rt.Identity == policy.IdentityXCLIENT)...)
		}
	}
	return notes
}
