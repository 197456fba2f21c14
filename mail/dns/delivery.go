package dns

import (
	"context"
	"net/netip"
	"strconv"
	"strings"

	"github.com/miekg/dns"
)

// LookupHost returns the addresses of a stranger's host, IPv4 first: from the DNS alone, without a
// search list. If the look-up of one family failed, it returns those of the other together with the
// error. An authentic answer that has expired is not used.
func (r *Resolver) LookupHost(ctx context.Context, host string) ([]netip.Addr, error) {
	found, _, err := r.addresses(ctx, host, forSecureRoute)
	return found, err
}

// LookupDANE returns the authentic TLSA records for a port of a host, and the name that has them:
// the host's own, or the target of its alias (RFC 7672 section 2.2.2). No records and no error means
// that DANE does not apply. Unsigned zones are not asked, as some of their servers fail for TLSA. If
// an answer was authentic and cannot be renewed, that is an error.
func (r *Resolver) LookupDANE(ctx context.Context, host string, port uint16) (records []TLSA, base string, err error) {
	bases, err := r.signedNames(ctx, host)
	for _, base := range bases {
		a := r.lookup(ctx, "_"+strconv.Itoa(int(port))+"._tcp."+base, dns.TypeTLSA, forTLSA)
		if a.failed() {
			return nil, "", a.err
		}
		if a.authentic && len(a.records) > 0 {
			return a.tlsa(), base, nil
		}
	}
	return nil, "", err
}

// signedNames returns the names of a host below which authentic TLSA records may be, in the order in
// which they count.
func (r *Resolver) signedNames(ctx context.Context, host string) ([]string, error) {
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	a := r.lookup(ctx, host, dns.TypeA, forSecureRoute)
	if IsNotFound(a.error()) {
		a = r.lookup(ctx, host, dns.TypeAAAA, forSecureRoute)
	}
	if a.failed() {
		return nil, a.err
	}
	if a.isFromBehindStub { // its addresses are never authentic, but the stub may validate its TLSA records
		return []string{host}, nil
	}
	if len(a.records) == 0 {
		if a.authentic { // it may have an address by the time it is dialled
			return []string{host}, nil
		}
		return nil, nil
	}
	target := strings.ToLower(strings.TrimSuffix(a.records[0].Header().Name, "."))
	switch {
	case a.authentic && target == host:
		return []string{host}, nil
	case a.authentic:
		return []string{target, host}, nil
	case target == host:
		return nil, nil
	}
	// An alias into an unsigned zone may itself be signed.
	a = r.lookup(ctx, host, dns.TypeCNAME, forSecureRoute)
	if a.failed() {
		return nil, a.err
	}
	if a.authentic {
		return []string{host}, nil
	}
	return nil, nil
}

func (a *answer) tlsa() (records []TLSA) {
	for _, rr := range a.records {
		if t, is := rr.(*dns.TLSA); is {
			records = append(records, TLSA{t.Usage, t.Selector, t.MatchingType, strings.ToLower(t.Certificate)})
		}
	}
	return records
}
