// Package tlspolicy checks what our own domains and hosts have published about TLS against the certificates that we
// offer: MTA-STS policies and TLSA records.
//
// Senders that honour these deliver nothing if they do not fit, and we never see their mail. So the operator has to hear
// of it before the MX moves. The package reads them as outgoing mail does, and publishes nothing.
package tlspolicy

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"sluice/mail/dns"
	"sluice/stream/tls/mtasts"
)

// The states of a record.
const (
	Found   = "found"
	Missing = "missing"
	Wrong   = "wrong"
	Unknown = "unknown" // a look-up has failed
)

// A Report says whether a record fits.
type Report struct {
	Record  string `json:"record"` // MTA-STS, TLSA or STARTTLS
	Name    string `json:"name"`   // the domain or host
	Works   bool   `json:"works"`  // else senders deliver nothing
	State   string `json:"state"`
	Problem string `json:"problem,omitempty"`
	Publish string `json:"publish,omitempty"` // a line for a zone file
}

func (r Report) String() string {
	text := r.Record + " of " + r.Name + ": "
	switch {
	case r.State == Found:
		return text + "fits"
	case r.State == Missing:
		text += "note: "
	case r.Works:
		text += "warning: "
	}
	if r.Publish != "" {
		return text + r.Problem + "; publish: " + r.Publish
	}
	return text + r.Problem
}

// A Checker knows how senders see us. Many goroutines may use it at once.
type Checker struct {
	Resolver *dns.Resolver
	// Hosts are those that MX records should name, in lower-case A-labels. There is at least one.
	Hosts []string
	// Listeners has the certificates of each listener that takes mail from the Internet.
	Listeners [][]tls.Certificate
	// Unsure means that the pods may have other certificates than those.
	Unsure bool

	Reach mtasts.Reach
	Roots *x509.CertPool // that senders trust; nil: the system's
}

// OffersTLS reports whether all listeners have a certificate.
func (c *Checker) OffersTLS() bool {
	return !slices.ContainsFunc(c.Listeners, func(certs []tls.Certificate) bool { return len(certs) == 0 })
}

// CheckSTARTTLS returns a note if a listener has no certificate.
func (c *Checker) CheckSTARTTLS() []Report {
	if c.OffersTLS() {
		return nil
	}
	return []Report{{Record: "STARTTLS", Name: c.Hosts[0], Works: true, State: Missing,
		Problem: "the listener has no certificate, so mail arrives in clear text, and not at all from senders that demand TLS"}}
}

// ListAlternatives returns the n-th certificate, and the later ones that have all its names. A sender gets one
// of them by the kinds of key that it knows.
func ListAlternatives(certs []tls.Certificate, n int) []tls.Certificate {
	all, leaf := []tls.Certificate{certs[n]}, certs[n].Leaf
	for _, c := range certs[n+1:] {
		lacks := func(name string) bool { return !slices.Contains(c.Leaf.DNSNames, name) }
		if leaf != nil && c.Leaf != nil && len(leaf.DNSNames) > 0 && !slices.ContainsFunc(leaf.DNSNames, lacks) {
			all = append(all, c)
		}
	}
	return all
}

// listChains returns the chains that a sender may get if it asks for host. One is empty if it may get none.
func (c *Checker) listChains(host string) (chains [][]*x509.Certificate) {
	for _, certs := range c.Listeners {
		offered := slices.DeleteFunc(slices.Clone(certs), func(cert tls.Certificate) bool { return cert.Leaf.VerifyHostname(host) != nil })
		if len(certs) == 0 {
			chains = append(chains, nil)
		} else if len(offered) == 0 {
			offered = ListAlternatives(certs, 0)
		}
		for _, cert := range offered {
			chain := []*x509.Certificate{cert.Leaf}
			for _, der := range cert.Certificate[1:] {
				if issuer, err := x509.ParseCertificate(der); err == nil {
					chain = append(chain, issuer)
				}
			}
			chains = append(chains, chain)
		}
	}
	return chains
}

// maxExchangers is how many MX records of a domain are looked at: 10, as for SPF (RFC 7208 section 4.6.4).
const maxExchangers = 10

// FindHosts returns the names by which senders reach us for a domain: those of its MX records that lead here, or Hosts if
// the MX has yet to move.
func (c *Checker) FindHosts(ctx context.Context, domain string) (hosts []string) {
	var own []netip.Addr
	for _, host := range c.Hosts {
		addresses, _ := c.Resolver.LookupHost(ctx, host)
		own = append(own, addresses...)
	}
	published, _ := c.Resolver.LookupMX(ctx, domain) // the check of the MX reports a failure
	for _, mx := range published[:min(len(published), maxExchangers)] {
		host := strings.ToLower(strings.TrimSuffix(mx.Host, "."))
		if host == "" || slices.Contains(hosts, host) {
			continue
		}
		theirs, _ := c.Resolver.LookupHost(ctx, host)
		if slices.Contains(c.Hosts, host) || slices.ContainsFunc(theirs, func(a netip.Addr) bool { return slices.Contains(own, a) }) {
			hosts = append(hosts, host)
		}
	}
	if len(hosts) == 0 {
		return c.Hosts
	}
	return hosts
}

// CheckPolicy returns a Report about a domain's MTA-STS policy, unless it has none. hosts are from FindHosts.
func (c *Checker) CheckPolicy(ctx context.Context, domain string, hosts []string) []Report {
	r := Report{Record: "MTA-STS", Name: domain, Works: true, State: Unknown}
	policy, err := mtasts.Inspect(ctx, c.Resolver, c.Roots, domain, c.Reach)
	switch {
	case errors.Is(err, mtasts.ErrUnknown):
		r.Problem = "not checked, as the DNS or the policy's host does not answer"
		return []Report{r}
	case err != nil:
		r.Problem = fmt.Sprintf("not checked, as the policy at https://mta-sts.%s/.well-known/mta-sts.txt cannot be read: %v", domain, err)
		return []Report{r}
	case policy == nil, policy.Mode == mtasts.None:
		return nil
	}
	var faults, unnamed []string
	for _, host := range hosts {
		if !policy.Names(host) {
			unnamed = append(unnamed, host)
		}
		if err := c.verify(host); err != nil && !c.Unsure {
			faults = append(faults, fmt.Sprintf("it demands a valid certificate for %s, but %v", host, err))
		}
	}
	if len(unnamed) > 0 {
		faults = append(faults, fmt.Sprintf(`it does not name %s: add "mx: %s" to it, change the id in the TXT record _mta-sts.%s, wait for its max_age of %.0f seconds, and only then move the MX`,
			strings.Join(unnamed, " and "), strings.Join(unnamed, `" and "mx: `), domain, policy.MaxAge().Seconds()))
	}
	switch {
	case len(faults) > 0 && policy.Mode == mtasts.Enforce:
		r.Works, r.State, r.Problem = false, Wrong, "senders that follow the policy deliver nothing here, as "+strings.Join(faults, "; and ")
	case len(faults) > 0:
		r.State, r.Problem = Wrong, "the policy is only being tested, but "+strings.Join(faults, "; and ")
	case c.Unsure:
		r.Problem = unsure
	default:
		r.State = Found
	}
	return []Report{r}
}

const unsure = "not checked, as our certificate is in the stores, which do not answer"

// verify returns why a sender does not trust what it gets for host, or nil.
func (c *Checker) verify(host string) error {
	for _, chain := range c.listChains(host) {
		if len(chain) == 0 {
			return errors.New("the listener has none")
		}
		options := x509.VerifyOptions{DNSName: host, Roots: c.Roots, Intermediates: x509.NewCertPool()}
		for _, issuer := range chain[1:] {
			options.Intermediates.AddCert(issuer)
		}
		_, err := chain[0].Verify(options)
		if _, is := errors.AsType[x509.UnknownAuthorityError](err); is {
			return errors.New("ours is self-signed, lacks its chain, or is of a CA that senders do not know")
		} else if err != nil {
			return fmt.Errorf("ours is refused (%s)", strings.TrimPrefix(err.Error(), "x509: "))
		}
	}
	return nil
}
