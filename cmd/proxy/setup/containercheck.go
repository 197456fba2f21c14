package setup

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"

	"sluice/config"
	"sluice/daemon/assemble"
	"sluice/mail/dns"
	"sluice/stream/tls/tlspolicy"
)

// ranBefore is how deploy/compose/start says that Sluice has run with these variables. Stopping an upgrade would mend no record.
const ranBefore = "RAN_BEFORE=yes"

// checkContainer makes setup's checks of the written configuration. They depend on others, so a start never makes them.
func (p *Plan) checkContainer(ctx context.Context, environ []string) error {
	l, found := assemble.Load(config.Source{File: p.host.path(ConfigFile), Environ: environ})
	if errs, _ := found.Split(); len(errs) > 0 {
		return nil // the check of the configuration follows, and prints them
	}
	settings := l.DNSSettings()
	if len(settings.Servers) == 0 {
		settings = p.host.DNS
	}
	p.resolver = dns.New(settings)
	defer p.resolver.Close()
	if engines, _ := l.NewEngines(); engines != nil { // as above
		defer engines.Retire()
		for _, r := range engines.Check(ctx) {
			if !r.Works {
				p.notef("%s. Unless it starts beside Sluice, start it or correct its address.", r)
			}
		}
	}
	exchangers, err := p.resolver.LookupMX(ctx, p.domains[0])
	if assemble.IsUnanswered(err) {
		p.notef("The DNS does not answer (%v), so MTA-STS, TLSA and DNS lists are not checked. Correct the host's resolver.", err)
		return nil
	}
	for _, r := range l.NewDNSLists(p.resolver, nil).Check(ctx) {
		if !r.Works {
			p.notef("%s.", r)
		}
	}
	return p.checkRecords(ctx, l, exchangers, slices.Contains(environ, ranBefore))
}

// checkRecords fails if the MX leads here and senders would reject the certificate. Lesser findings become notes.
func (p *Plan) checkRecords(ctx context.Context, l *assemble.Loaded, exchangers []*net.MX, hasRun bool) error {
	isOwnConfig, names := p.host.has(ownConfig), l.ListExchangers()
	own, first := p.sortExchangers(ctx, names, exchangers)
	remedy := "Name the certificate that senders expect with SETUP_TLS_CERT and SETUP_TLS_KEY."
	if isOwnConfig {
		remedy = "Name the certificate that senders expect in " + ownConfig + "."
	} else if len(own) == 0 && len(first) > 0 && p.answers.Hostname == "" && slices.Equal(names, []string{p.hostname}) {
		// A container does not know its host's addresses, and the name is only a default.
		own, l.Provision.MX = first, nil
		for _, name := range first {
			l.Provision.MX = append(l.Provision.MX, config.HostName(name))
		}
		remedy += " Set SETUP_HOSTNAME to this host's name; without it, the MX " + first[0] + " is taken for this host."
	}
	// ACME orders its certificate only after the start.
	isOrdered := l.Order != nil && !slices.ContainsFunc(own, func(name string) bool { return !slices.Contains(names, name) })
	var faults []string
	for _, r := range l.CheckTLSPolicies(ctx, p.resolver) {
		isPolicy := r.Record == "MTA-STS"
		if isPolicy && r.State == tlspolicy.Unknown && !isOwnConfig {
			if breaks, _ := p.mayBreakPolicy(ctx, r.Name); breaks { // r tells of a failure
				r.Works, r.Problem = false, "the policy cannot be read, and may make senders reject a self-signed certificate"
			}
		}
		if !p.stores() && p.answers.TLSCert == "" && !isOwnConfig {
			r.Publish = "" // each start makes another key
		}
		switch {
		case r.State == tlspolicy.Found:
		case r.Works:
			p.notef("%s.", r)
		case isPolicy && isOrdered:
			p.notef("%s. Until ACME has ordered the certificate, it is self-signed.", r)
		case len(own) == 0:
			p.notef("Before you move the MX: %s.", r)
		default:
			faults = append(faults, r.String())
		}
	}
	if len(faults) == 0 {
		return nil
	}
	text := strings.Join(faults, ". ") + ". " + remedy
	if hasRun {
		p.notef("%s", text)
		return nil
	}
	return errors.New(text)
}

// sortExchangers returns the MX hosts that have one of these names or their addresses. first has the most preferred of the
// others, without the mail server itself.
func (p *Plan) sortExchangers(ctx context.Context, names []string, exchangers []*net.MX) (own, first []string) {
	isSame := func(a, b string) bool {
		theirs := p.findAddresses(ctx, b)
		return a == b || slices.ContainsFunc(p.findAddresses(ctx, a), func(ip netip.Addr) bool { return slices.Contains(theirs, ip) })
	}
	server, port, _ := net.SplitHostPort(p.answers.Server)
	for _, mx := range exchangers {
		name, err := parseDomain(mx.Host)
		switch {
		case err != nil:
		case slices.ContainsFunc(names, func(ours string) bool { return isSame(ours, name) }):
			own = append(own, name)
		case port == "25" && isSame(server, name):
		case !slices.ContainsFunc(exchangers, func(other *net.MX) bool { return other.Pref < mx.Pref }):
			first = append(first, name)
		}
	}
	return own, first
}

func (p *Plan) findAddresses(ctx context.Context, host string) []netip.Addr {
	if ip, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{ip}
	}
	addresses, _ := p.resolver.LookupHost(ctx, host) // a name without one is compared as a name
	return addresses
}
