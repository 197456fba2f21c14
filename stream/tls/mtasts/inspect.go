package mtasts

import (
	"context"
	"crypto/x509"
	"time"

	"sluice/mail/dns"
)

// Inspect returns the policy that a domain publishes now, or nil if it announces none. It keeps nothing. roots verify
// the policy host; nil means the system's. Errors may contain the domain.
func Inspect(ctx context.Context, resolver Resolver, roots *x509.CertPool, domain string, reach Reach) (*Policy, error) {
	records, err := resolver.LookupTXT(ctx, "_mta-sts."+domain)
	if err != nil && !dns.IsNotFound(err) {
		return nil, ErrUnknown
	}
	if announced(records) == "" {
		return nil, nil
	}
	return (&Cache{Roots: roots, resolver: resolver}).fetch(ctx, domain, reach)
}

// MaxAge returns how long senders keep the policy.
func (p *Policy) MaxAge() time.Duration { return p.maxAge }
