package mtasts

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"mime"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"syscall"
	"time"

	"sluice/internal/pace"
	"sluice/mail/dns"
)

const (
	// fetchTime bounds a fetch: 8 s, less than the default patience with a domain.
	fetchTime = 8 * time.Second
	// policyOctets bounds a policy, and the header before it: 64 KiB (RFC 8461 section 3.3).
	policyOctets = 64 << 10
)

// Reach says where policy hosts may be contacted.
type Reach struct {
	Port   uint16
	Allows func(netip.Addr) bool // gets unmapped addresses
	// Source, if valid, is our address towards hosts of its family. Others are still asked, as mail would
	// otherwise leave without their policy.
	Source netip.Addr
}

// ErrUnknown means that a domain may have a policy, which cannot be had at present.
var ErrUnknown = errors.New("MTA-STS policy not available at present")

var errNoAddress = errors.New("policy host has no address that may be contacted")

// fetch gets a domain's policy from its host. The error is ErrUnknown if the fault may pass. After
// any other, the domain has no valid policy. Errors may contain the domain.
func (c *Cache) fetch(ctx context.Context, domain string, reach Reach) (*Policy, error) {
	ctx, cancel := context.WithTimeout(ctx, pace.Limit(fetchTime))
	defer cancel()
	host := "mta-sts." + domain
	raw, err := c.connect(ctx, host, reach)
	if err != nil {
		return nil, err
	}
	defer raw.Close()
	// A Transport follows no redirect, and this one knows no proxy.
	transport := &http.Transport{
		DialContext:       func(context.Context, string, string) (net.Conn, error) { return raw, nil },
		TLSClientConfig:   &tls.Config{RootCAs: c.Roots, MinVersion: tls.VersionTLS12},
		DisableKeepAlives: true, DisableCompression: true, MaxResponseHeaderBytes: policyOctets,
	}
	request := &http.Request{URL: &url.URL{Scheme: "https", Host: host, Path: "/.well-known/mta-sts.txt"}, Header: http.Header{"User-Agent": {"Sluice"}}}
	response, err := transport.RoundTrip(request.WithContext(ctx))
	if err != nil {
		if ctx.Err() != nil {
			return nil, ErrUnknown
		}
		return nil, err
	}
	defer response.Body.Close()
	switch kind, _, _ := mime.ParseMediaType(response.Header.Get("Content-Type")); {
	case response.StatusCode >= 500, response.StatusCode == http.StatusTooManyRequests:
		return nil, ErrUnknown
	case response.StatusCode != http.StatusOK:
		return nil, fmt.Errorf("status %d", response.StatusCode)
	case kind != "text/plain":
		return nil, errors.New("policy is not text/plain")
	}
	text, err := io.ReadAll(io.LimitReader(response.Body, policyOctets+1))
	switch {
	case err != nil, ctx.Err() != nil:
		return nil, ErrUnknown
	case len(text) > policyOctets:
		return nil, errors.New("policy is larger than 64 KiB")
	}
	return parse(string(text))
}

// connect opens a connection to the first address of host that is allowed and works.
func (c *Cache) connect(ctx context.Context, host string, reach Reach) (net.Conn, error) {
	addrs, err := c.resolver.LookupHost(ctx, host)
	why := errNoAddress
	if err != nil && !dns.IsNotFound(err) {
		why = ErrUnknown
	}
	addrs = slices.DeleteFunc(addrs, func(a netip.Addr) bool { return !reach.Allows(a.Unmap()) })
	for i, a := range addrs {
		deadline, _ := ctx.Deadline()
		share, cancel := context.WithTimeout(ctx, time.Until(deadline)/time.Duration(min(len(addrs)-i, 3)))
		raw, err := c.dial(share, netip.AddrPortFrom(a.Unmap(), reach.Port), reach.Source.Unmap())
		cancel()
		if err == nil {
			return raw, nil
		}
		if e, is := errors.AsType[net.Error](err); is && e.Timeout() || isOurFault(err) {
			why = ErrUnknown
		} else if why != ErrUnknown {
			why = err
		}
	}
	return nil, why
}

func (c *Cache) dial(ctx context.Context, to netip.AddrPort, source netip.Addr) (net.Conn, error) {
	if c.Dial != nil {
		return c.Dial(ctx, "tcp", to.String())
	}
	var dialer net.Dialer
	if source.IsValid() && source.Is4() == to.Addr().Is4() {
		dialer.LocalAddr = &net.TCPAddr{IP: source.AsSlice()}
	}
	return dialer.DialContext(ctx, "tcp", to.String())
}

// isOurFault reports whether a dial failed for lack of file descriptors or of the source address. That
// says nothing about the policy.
func isOurFault(err error) bool {
	e, is := errors.AsType[*os.SyscallError](err)
	return is && (e.Syscall == "bind" || errors.Is(e, syscall.EMFILE) || errors.Is(e, syscall.ENFILE))
}
