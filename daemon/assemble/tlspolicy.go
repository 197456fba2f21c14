package assemble

import (
	"context"
	"crypto/tls"
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/config"
	"sluice/mail/dns"
	"sluice/policy"
	"sluice/stream/tls/acme"
	"sluice/stream/tls/mtasts"
	"sluice/stream/tls/tlspolicy"
)

// ListExchangers returns the hosts that the MX records of our domains should name.
func (l *Loaded) ListExchangers() (hosts []string) {
	for _, host := range l.Provision.MX {
		hosts = append(hosts, foldHost(string(host)))
	}
	if len(hosts) == 0 {
		return []string{foldHost(string(l.Hostname))}
	}
	return hosts
}

// NewTLSChecker returns a checker for this configuration. ordered is the certificate of the section acme, if there is one.
func (l *Loaded) NewTLSChecker(resolver *dns.Resolver, ordered tls.Certificate) *tlspolicy.Checker {
	private := l.Relay.PrivateNetworks
	c := &tlspolicy.Checker{Resolver: resolver, Hosts: l.ListExchangers(), Reach: mtasts.Reach{
		Port: uint16(l.Relay.Ports.HTTPS),
		Allows: func(a netip.Addr) bool {
			return policy.IsPublic(a) || slices.ContainsFunc(private, func(p netip.Prefix) bool { return p.Contains(a) })
		},
	}}
	isAt25 := func(c config.Listener) bool { return !c.Relay && strings.HasSuffix(string(c.Address), ":25") }
	has25 := slices.ContainsFunc(l.Listeners, isAt25) // else a balancer or NAT leads to another port
	for i, listener := range l.Listeners {
		if isAt25(listener) || !has25 && !listener.Relay && !listener.TLS.Implicit {
			c.Listeners = append(c.Listeners, l.ListCertificates(i, ordered))
		}
	}
	return c
}

// CheckTLSPolicies checks STARTTLS, the MTA-STS policies of the file's domains, and the TLSA records of our hosts.
func (l *Loaded) CheckTLSPolicies(ctx context.Context, resolver *dns.Resolver) []tlspolicy.Report {
	ordered, err := l.findOrdered(ctx)
	c := l.NewTLSChecker(resolver, ordered)
	c.Unsure = err != nil
	if len(c.Listeners) == 0 {
		return nil
	}
	domains := l.listIncomingDomains()
	hosts, found := make([][]string, len(domains)), make([][]tlspolicy.Report, len(domains))
	var running errgroup.Group
	running.SetLimit(domainsAtOnce)
	for i, domain := range domains {
		running.Go(func() error {
			hosts[i] = c.FindHosts(ctx, domain)
			found[i] = c.CheckPolicy(ctx, domain, hosts[i])
			return nil
		})
	}
	_ = running.Wait() // none fails
	all := slices.Concat(append(hosts, c.Hosts)...)
	slices.Sort(all)
	for _, host := range slices.Compact(all) {
		found = append(found, c.CheckHost(ctx, host))
	}
	return append(c.CheckSTARTTLS(), slices.Concat(found...)...)
}

// listIncomingDomains returns the routed domains whose MX records should name us, each once.
func (l *Loaded) listIncomingDomains() (domains []string) {
	for _, r := range l.Routes {
		for _, text := range r.Domains {
			if domain, err := policy.NormalDomain(text); err == nil && domain[0] != '[' && !r.MX { // a pattern has no records
				domains = append(domains, domain)
			}
		}
	}
	slices.Sort(domains)
	return slices.Compact(domains)
}

// findOrdered returns the certificate of the section acme as running pods have it, or a zero one without that section.
func (l *Loaded) findOrdered(ctx context.Context) (tls.Certificate, error) {
	if l.Order == nil {
		return tls.Certificate{}, nil
	}
	var stores []store.Store
	for i := range l.Stores {
		if s, err := OpenStore(&l.Stores[i]); err == nil { // the check of the stores reports the error
			stores = append(stores, s)
		}
	}
	var secrets [][]byte
	for _, secret := range l.Console.Secret {
		secrets = append(secrets, []byte(secret))
	}
	return acme.Find(ctx, l.Order, store.NewSet(stores...), seal.New(secrets...))
}
