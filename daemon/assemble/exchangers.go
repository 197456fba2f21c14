package assemble

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"sluice/filter"
	"sluice/filter/auth"
	"sluice/internal/hostaddr"
	"sluice/mail/dnsname"
	"sluice/policy"
)

// domainsAtOnce is the number of domains whose MX records are looked up at the same time: 16.
const domainsAtOnce = 16

// An ExchangerWarning is about the MX records of a routed domain.
type ExchangerWarning struct {
	Domain  string `json:"domain"`
	Works   bool   `json:"works"` // always: mail still flows, and the MX may be about to change
	Warning string `json:"warning"`
}

func (w ExchangerWarning) String() string { return "MX of " + w.Domain + ": warning: " + w.Warning }

// CheckExchangers warns of each MX of a routed domain that is neither this host, another pod, nor in auth.exempt.
// If it passes mail on to us, SPF and DNS lists judge it instead of the senders.
func (l *Loaded) CheckExchangers(ctx context.Context, resolver auth.Resolver) []ExchangerWarning {
	var domains []string
	for _, r := range l.Routes {
		if l.Auth.Enabled && !r.MX { // else the MX records name the servers behind us
			domains = append(domains, r.Domains...)
		}
	}
	domains = slices.DeleteFunc(domains, func(d string) bool { _, err := policy.NormalDomain(d); return err != nil || d[0] == '[' })
	if len(domains) == 0 {
		return nil
	}
	c := exchangerCheck{resolver: resolver, l: l}
	c.own, _ = LookUpHost(ctx, c.resolver, string(l.Hostname)) // behind NAT these are not local
	for _, peer := range l.Cluster.Peers {
		if host, _, err := net.SplitHostPort(peer); err == nil {
			peer = host
		}
		if a, err := netip.ParseAddr(strings.Trim(peer, "[]")); err == nil {
			c.own = append(c.own, a.Unmap())
			continue
		}
		addresses, _ := LookUpHost(ctx, c.resolver, peer) // without them the pod's MX gets a warning
		c.own = append(c.own, addresses...)
	}
	found := make([][]ExchangerWarning, len(domains))
	var running errgroup.Group
	running.SetLimit(domainsAtOnce)
	for i, domain := range domains {
		running.Go(func() error {
			found[i] = c.checkDomain(ctx, domain)
			return nil
		})
	}
	_ = running.Wait() // none fails
	return slices.Concat(found...)
}

type exchangerCheck struct {
	resolver auth.Resolver
	l        *Loaded
	own      []netip.Addr // of our host name, and of cluster.peers
}

func (c *exchangerCheck) checkDomain(ctx context.Context, domain string) (found []ExchangerWarning) {
	warn := func(format string, args ...any) {
		found = append(found, ExchangerWarning{domain, true, fmt.Sprintf(format, args...)})
	}
	name, _ := policy.NormalDomain(domain)
	records, err := c.resolver.LookupMX(ctx, name)
	if IsUnanswered(err) {
		warn("not checked, as the DNS does not answer")
	}
	for _, mx := range records {
		host := strings.TrimSuffix(mx.Host, ".")
		if host == "" || strings.EqualFold(host, dnsname.Fold(string(c.l.Hostname))) {
			continue
		}
		addresses, err := LookUpHost(ctx, c.resolver, host)
		if strangers := slices.DeleteFunc(addresses, c.isTrusted); len(strangers) > 0 {
			warn("%s %v is neither this host nor in auth.exempt; if it passes mail on to this host, add the addresses from which it does, or honest mail is rejected as forged", host, strangers)
		} else if IsUnanswered(err) {
			warn("%s is not checked, as the DNS does not answer", host)
		}
	}
	return found
}

func (c *exchangerCheck) isTrusted(a netip.Addr) bool {
	return filter.Within(c.l.Auth.Exempt, a) || slices.Contains(c.own, a) || hostaddr.IsLocal(a)
}

// LookUpHost returns the addresses of a host.
func LookUpHost(ctx context.Context, resolver auth.Resolver, host string) (all []netip.Addr, err error) {
	found, err := resolver.LookupIPAddr(ctx, host)
	for _, one := range found {
		if a, ok := netip.AddrFromSlice(one.IP); ok {
			all = append(all, a.Unmap())
		}
	}
	return all, err
}

// IsUnanswered reports whether a look-up has failed, rather than found nothing.
func IsUnanswered(err error) bool {
	e, ok := errors.AsType[*net.DNSError](err)
	return err != nil && (!ok || !e.IsNotFound)
}
