package site

import (
	"context"
	"net/netip"
	"strings"

	"blitiri.com.ar/go/spf"

	"sluice/config/tenant/mxwatch"
	"sluice/mail/dns"
	"sluice/mail/dnsname"
)

// This file implements unrouted.Site.

func (s *Site) IsMXOf(ctx context.Context, domain string) (is, isKnown bool) {
	state := s.lookUpMX(ctx, domain)
	return state == mxwatch.Yes || state == mxwatch.Partly, state != mxwatch.Unknown
}

func (s *Site) CheckSPF(ctx context.Context, domain string, client netip.Addr) (passes, isIncluded bool) {
	ctx, cancel := context.WithTimeout(ctx, askWait)
	defer cancel()
	domain = dnsname.Fold(strings.TrimPrefix(domain, "."))
	check := func(resolver spf.DNSResolver) bool {
		result, _ := spf.CheckHostWithSender(client.AsSlice(), domain, "postmaster@"+domain, spf.WithContext(ctx), spf.WithResolver(resolver))
		return result == spf.Pass
	}
	passes = check(s.Parts.Resolver)
	return passes, passes && !check(ownSPF{s.Parts.Resolver, domain})
}

// An ownSPF is a resolver for which the SPF records outside a domain allow nobody.
type ownSPF struct {
	*dns.Resolver
	domain string
}

func (r ownSPF) LookupTXT(ctx context.Context, name string) ([]string, error) {
	if !strings.HasSuffix("."+dnsname.Fold(name), "."+r.domain) {
		return []string{"v=spf1 -all"}, nil
	}
	return r.Resolver.LookupTXT(ctx, name)
}
