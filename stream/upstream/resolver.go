package upstream

import (
	"context"
	"errors"
	"net"
	"net/netip"

	"sluice/mail/dns"
)

// A Resolver looks up what routes need from the DNS. *dns.Resolver is one, and documents
// the methods.
type Resolver interface {
	LookupServer(ctx context.Context, host string) ([]netip.Addr, error)
	LookupExchangers(ctx context.Context, domain string) (mx []*net.MX, authentic bool, err error)
	LookupTLSA(ctx context.Context, host string, port uint16) (records []dns.TLSA, authentic bool, err error)
}

// A lenientResolver also has MX records that were authentic and have expired.
type lenientResolver interface {
	LookupAnyExchangers(ctx context.Context, domain string) ([]*net.MX, error)
}

// A lookupError contains the kind of look-up, but not the name that was looked up: that
// may be a recipient's domain.
type lookupError struct {
	kind string
	err  error
}

func (e *lookupError) Error() string {
	text := e.kind + " lookup failed"
	if d, ok := errors.AsType[*net.DNSError](e.err); ok {
		return text + ": " + d.Err
	}
	return text
}

func (e *lookupError) Unwrap() error { return e.err }
