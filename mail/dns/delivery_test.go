package dns

import (
	"context"
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/miekg/dns"
)

func TestLookupDANE(t *testing.T) {
	r, server := resolverFor(t,
		"a.test. 60 IN A 192.0.2.1", "_25._tcp.a.test. 60 IN TLSA 3 1 1 AA", "six.test. 60 IN AAAA 2001:db8::1", "_25._tcp.six.test. 60 IN TLSA 3 1 1 66",
		"bare.test. 60 IN A 192.0.2.1", "alias.test. 60 IN CNAME a.test.", "_25._tcp.alias.test. 60 IN TLSA 3 1 1 BB",
		"own.test. 60 IN CNAME bare.test.", "_25._tcp.own.test. 60 IN TLSA 3 1 1 CC",
		"failing.test. 60 IN A 192.0.2.1", "_tcp.failing.test. SERVFAIL", "broken.test. SERVFAIL",
		"unsigned.test. 60 IN A 192.0.2.1", "unsigned.test. doubtful",
		"half.test. 60 IN A 192.0.2.1", "_tcp.half.test. doubtful", "_25._tcp.half.test. 60 IN TLSA 3 1 1 DD")
	for host, want := range map[string]string{
		"a.test": "{3 1 1 aa}a.test", "six.test": "{3 1 1 66}six.test", "alias.test": "{3 1 1 aa}a.test", "own.test": "{3 1 1 cc}own.test",
		"bare.test": "", "unsigned.test": "", "half.test": "", "failing.test": "!failed", "broken.test": "!failed",
	} {
		records, base, err := r.LookupDANE(t.Context(), host, 25)
		if got := shown(records, err) + base; got != want {
			t.Errorf("%s: %q, want %q", host, got, want)
		}
	}
	if slices.Contains(server.Asked(), "_25._tcp.unsigned.test. TLSA") {
		t.Error("an unsigned zone was asked for TLSA")
	}
}

// An authentic answer that has expired is waited for, or the look-up fails. It never becomes "no records".
func TestAuthenticAnswersAreRenewed(t *testing.T) {
	for _, kind := range []uint16{dns.TypeA, dns.TypeTLSA} {
		synctest.Test(t, func(t *testing.T) {
			r := New(Settings{Servers: []string{"127.0.0.1:1"}})
			defer r.Close()
			good := validated(tableOf(t, "a.test. 60 IN A 192.0.2.1", "a.test. 60 IN AAAA 2001:db8::1", "_25._tcp.a.test. 60 IN TLSA 3 1 1 AA"))
			var delay atomic.Int64
			r.attempt = func(ctx context.Context, server string, q question) (*dns.Msg, *net.DNSError) {
				if q.kind == kind {
					select {
					case <-time.After(time.Duration(delay.Load())):
					case <-ctx.Done():
						return nil, timedOut
					}
				}
				return good(ctx, server, q)
			}
			for _, c := range []struct {
				delay time.Duration
				want  string
			}{{0, "{3 1 1 aa}"}, {4 * stalePatience, "{3 1 1 aa}"}, {time.Hour, "!timeout"}} {
				delay.Store(int64(c.delay))
				records, _, err := r.LookupDANE(t.Context(), "a.test", 25)
				if got := shown(records, err); got != c.want {
					t.Errorf("%s after %v: %q, want %q", dns.TypeToString[kind], c.delay, got, c.want)
				}
				if found, err := r.LookupHost(t.Context(), "a.test"); (err != nil) != (kind == dns.TypeA && c.delay == time.Hour) {
					t.Errorf("%s after %v: addresses %v, %v", dns.TypeToString[kind], c.delay, found, err)
				}
				time.Sleep(2 * time.Minute)
			}
		})
	}
}
