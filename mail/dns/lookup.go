package dns

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/miekg/dns"
)

// hostNames is the largest number of names that HostName verifies: 3. Honest hosts have no more.
const hostNames = 3

// LookupTXT returns the TXT records of a name, each with its strings joined.
func (r *Resolver) LookupTXT(ctx context.Context, name string) ([]string, error) {
	a := r.lookup(ctx, name, dns.TypeTXT, forModule)
	var texts []string
	for _, rr := range a.records {
		text := strings.Join(rr.(*dns.TXT).Txt, "")
		texts = append(texts, escaped.ReplaceAllStringFunc(text, unescape))
	}
	return texts, a.error()
}

// escaped matches an octet that the library has escaped: \" for a quote, \195 for an octet
// beyond ASCII.
var escaped = regexp.MustCompile(`\\(\d{3}|.)`)

func unescape(s string) string {
	if octet, err := strconv.ParseUint(s[1:], 10, 8); err == nil {
		return string([]byte{byte(octet)})
	}
	return s[1:]
}

// LookupMX returns the mail exchangers of a domain, the preferred ones first. As in package
// net their names end with a dot; a single "." means that there are none (RFC 7505).
func (r *Resolver) LookupMX(ctx context.Context, domain string) ([]*net.MX, error) {
	a := r.lookup(ctx, domain, dns.TypeMX, forModule)
	return a.exchangers(), a.error()
}

// LookupExchangers is LookupMX for delivery. It also reports whether the answer is authentic.
// An authentic answer that has expired is not used: if there is no new one, the look-up fails.
func (r *Resolver) LookupExchangers(ctx context.Context, domain string) (mx []*net.MX, authentic bool, err error) {
	a := r.lookup(ctx, domain, dns.TypeMX, forSecureRoute)
	return a.exchangers(), a.authentic, a.error()
}

// LookupAnyExchangers is LookupExchangers for delivery without DANE. While the servers fail, it
// returns expired records, whether they were authentic or not.
func (r *Resolver) LookupAnyExchangers(ctx context.Context, domain string) ([]*net.MX, error) {
	a := r.lookup(ctx, domain, dns.TypeMX, forRoute)
	return a.exchangers(), a.error()
}

func (a *answer) exchangers() []*net.MX {
	var all []*net.MX
	for _, rr := range a.records {
		if mx := rr.(*dns.MX); mx.Mx == "." || isName(mx.Mx) {
			all = append(all, &net.MX{Host: mx.Mx, Pref: mx.Preference})
		}
	}
	slices.SortStableFunc(all, func(a, b *net.MX) int { return cmp.Compare(a.Pref, b.Pref) })
	return all
}

// LookupIPAddr returns the IPv4 and IPv6 addresses of a name. If the look-up of one family
// failed, it returns those of the other together with the error.
func (r *Resolver) LookupIPAddr(ctx context.Context, host string) ([]net.IPAddr, error) {
	if a, err := netip.ParseAddr(host); err == nil {
		return []net.IPAddr{{IP: a.AsSlice(), Zone: a.Zone()}}, nil
	}
	found, _, err := r.addresses(ctx, host, forModule)
	var all []net.IPAddr
	for _, a := range found {
		all = append(all, net.IPAddr{IP: a.AsSlice()})
	}
	return all, err
}

// FindHost returns nil if a name has an address. It asks for IPv6 only if the name exists and has no IPv4 address.
func (r *Resolver) FindHost(ctx context.Context, name string) error {
	a := r.lookup(ctx, name, dns.TypeA, forModule)
	if a.err == errNoData {
		a = r.lookup(ctx, name, dns.TypeAAAA, forModule)
	}
	return a.error()
}

// addresses returns the IPv4 and IPv6 addresses of a host, and an error if either look-up failed.
// hidden is a failure in place of which an expired answer was used, or nil.
func (r *Resolver) addresses(ctx context.Context, host string, p purpose) (all []netip.Addr, hidden *net.DNSError, err error) {
	a, aaaa := r.begin(ctx, host, dns.TypeA, p), r.begin(ctx, host, dns.TypeAAAA, p)
	four, six := a.await(ctx), aaaa.await(ctx)
	all = append(four.addresses(), six.addresses()...)
	switch {
	case four.failed():
		err = four.err
	case six.failed():
		err = six.err
	case len(all) == 0:
		err = errNotFound
	}
	return all, cmp.Or(four.instead, six.instead), err
}

func (a *answer) addresses() []netip.Addr {
	var all []netip.Addr
	for _, rr := range a.records {
		var octets net.IP
		switch rr := rr.(type) {
		case *dns.A:
			octets = rr.A
		case *dns.AAAA:
			octets = rr.AAAA
		}
		if addr, ok := netip.AddrFromSlice(octets); ok {
			all = append(all, addr.Unmap())
		}
	}
	return all
}

// LookupServer returns the addresses of a server as other programs on this machine find them: first
// in /etc/hosts, then in DNS, with the search list of /etc/resolv.conf unless the name ends with a
// dot. It succeeds if any address was found.
func (r *Resolver) LookupServer(ctx context.Context, host string) ([]netip.Addr, error) {
	if found := r.system.lookUpHosts(host); len(found) > 0 {
		return slices.Clone(found), nil
	}
	var failure *net.DNSError
	for _, name := range r.system.config().NameList(host) {
		found, hidden, err := r.addresses(ctx, name, forServer)
		switch {
		case len(found) > 0:
			return found, nil
		case !IsNotFound(err):
			return nil, err
		}
		failure = cmp.Or(failure, hidden)
	}
	return nil, cmp.Or(failure, errNotFound)
}

// LookupList returns the addresses that a DNS list has for a name (RFC 5782 section 2.1).
// name includes the list's domain. Expired answers are never used.
func (r *Resolver) LookupList(ctx context.Context, name string) ([]netip.Addr, error) {
	a := r.lookup(ctx, name, dns.TypeA, forList)
	return a.addresses(), a.error()
}

// LookupAddr returns the names of an IP address, each with a dot at its end.
func (r *Resolver) LookupAddr(ctx context.Context, addr string) ([]string, error) {
	name, err := dns.ReverseAddr(addr)
	if err != nil {
		return nil, errNotFound
	}
	a := r.lookup(ctx, name, dns.TypePTR, forModule)
	var names []string
	for _, rr := range a.records {
		if name := rr.(*dns.PTR).Ptr; isName(name) {
			names = append(names, name)
		}
	}
	return names, a.error()
}

// HostName returns a name of addr that resolves to addr (RFC 8601 section 2.7.3), without a dot
// at its end. If there is none, it returns "", and an error only if a look-up failed.
func (r *Resolver) HostName(ctx context.Context, addr netip.Addr) (string, error) {
	addr = addr.Unmap()
	kind := dns.TypeAAAA
	if addr.Is4() {
		kind = dns.TypeA
	}
	found, err := r.LookupAddr(ctx, addr.String())
	if IsNotFound(err) {
		err = nil
	}
	for _, name := range found[:min(len(found), hostNames)] {
		a := r.lookup(ctx, name, kind, forModule)
		if slices.Contains(a.addresses(), addr) {
			return strings.TrimSuffix(name, "."), nil
		}
		if a.failed() {
			err = a.err
		}
	}
	return "", err
}

// A TLSA is a TLSA record (RFC 6698 section 2.1).
type TLSA struct {
	Usage, Selector, Matching uint8
	Data                      string // hexadecimal, lower case
}

// LookupTLSA returns the TLSA records for a port of a host, and whether they are authentic. If
// the host's addresses are not authentic, it returns no records (RFC 7672 section 2.2.2). Expired
// answers are never used.
func (r *Resolver) LookupTLSA(ctx context.Context, host string, port uint16) (records []TLSA, authentic bool, err error) {
	a := r.lookup(ctx, host, dns.TypeA, forTLSA)
	if !a.failed() && a.authentic {
		a = r.lookup(ctx, "_"+strconv.Itoa(int(port))+"._tcp."+host, dns.TypeTLSA, forTLSA)
	}
	if a.failed() {
		return nil, false, a.err
	}
	return a.tlsa(), a.authentic, nil
}

// IsNotFound reports whether err means that there is no such name or no such record.
func IsNotFound(err error) bool {
	e, is := errors.AsType[*net.DNSError](err)
	return is && e.IsNotFound
}
