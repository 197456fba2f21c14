package connection

import (
	"context"
	"net/netip"
	"slices"
	"strings"

	"sluice/filter"
)

// checkHelo checks a HELO name. It publishes at most one finding.
func (m *Module) checkHelo(ctx context.Context, name string, client netip.Addr, ch *filter.Channel) {
	if given, bracketed := addressOf(name); given.IsValid() {
		switch {
		case given == client && bracketed: // RFC 5321 section 4.1.4
		case given == client:
			ch.Publish(Rules.Finding(ruleHeloForm, "address without brackets"))
		case slices.Contains(m.addresses(ctx, m.settings.Hostname), given):
			ch.Publish(Rules.Finding(ruleHeloOurs, "address"))
		default:
			ch.Publish(Rules.Finding(ruleHeloAddress, ""))
		}
		return
	}
	name = strings.TrimSuffix(name, ".")
	switch {
	case strings.EqualFold(name, m.settings.Hostname):
		// A server behind the same address translation may use our name as well.
		if ours := m.addresses(ctx, name); len(ours) > 0 && !slices.Contains(ours, client) {
			ch.Publish(Rules.Finding(ruleHeloOurs, "name"))
		}
	case !strings.Contains(name, ".") || strings.ContainsAny(name, " []"):
		ch.Publish(Rules.Finding(ruleHeloForm, ""))
	default:
		if isNotFound(m.findHost(ctx, name)) {
			ch.Publish(Rules.Finding(ruleHeloUnknown, ""))
		}
	}
}

// findHost returns nil if a name has an address. The program's resolver finds that out with one question.
func (m *Module) findHost(ctx context.Context, name string) error {
	if r, is := m.settings.Resolver.(interface {
		FindHost(context.Context, string) error
	}); is {
		return r.FindHost(ctx, name)
	}
	_, err := m.settings.Resolver.LookupIPAddr(ctx, name)
	return err
}

// addressOf returns the IP address in a HELO name, or an invalid one, and whether it has brackets.
//
// QUIRK: some programs omit the "IPv6:" that RFC 5321 section 4.1.3 requires.
func addressOf(name string) (a netip.Addr, bracketed bool) {
	inner, opened := strings.CutPrefix(name, "[")
	inner, closed := strings.CutSuffix(inner, "]")
	if tag := "ipv6:"; len(inner) > len(tag) && strings.EqualFold(inner[:len(tag)], tag) {
		inner = inner[len(tag):]
	}
	a, _ = netip.ParseAddr(inner)
	return a.Unmap(), opened && closed
}

// addresses returns the addresses of a host, or none if DNS does not answer.
func (m *Module) addresses(ctx context.Context, host string) (all []netip.Addr) {
	found, _ := m.settings.Resolver.LookupIPAddr(ctx, host)
	for _, f := range found {
		if a, ok := netip.AddrFromSlice(f.IP); ok {
			all = append(all, a.Unmap())
		}
	}
	return all
}
