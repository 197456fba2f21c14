package auth

import (
	"context"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	"sluice/mail/dnsname"
)

// A zone answers like DNS. Each line of its text has one record: "x.test TXT v=spf1 -all". The
// record "?" means that the server does not answer.
type zone struct {
	records map[string][]string // by "x.test TXT"

	mu    sync.Mutex
	asked []string
}

func newZone(lines ...string) *zone {
	z := &zone{records: map[string][]string{}}
	for _, text := range lines {
		for line := range strings.Lines(text) {
			words := strings.SplitN(strings.TrimSpace(line), " ", 3)
			if len(words) == 3 {
				key := strings.ToLower(words[0]) + " " + words[1]
				z.records[key] = append(z.records[key], words[2])
			}
		}
	}
	return z
}

func (z *zone) ask(ctx context.Context, name, kind string) ([]string, error) {
	name = strings.ToLower(strings.TrimSuffix(name, "."))
	z.mu.Lock()
	z.asked = append(z.asked, name)
	z.mu.Unlock()
	found := z.records[name+" "+kind]
	switch {
	case slices.Contains(found, "?"):
		<-ctx.Done()
		return nil, &net.DNSError{Err: "timeout", IsTimeout: true, IsTemporary: true}
	case found == nil && z.records[name+" NODATA"] != nil:
		return nil, &net.DNSError{Err: "no such record", IsNotFound: true, UnwrapErr: dnsname.ErrNoData}
	case found == nil:
		return nil, &net.DNSError{Err: "no such host", IsNotFound: true}
	}
	return found, nil
}

func (z *zone) LookupTXT(ctx context.Context, name string) ([]string, error) {
	return z.ask(ctx, name, "TXT")
}

func (z *zone) LookupMX(ctx context.Context, name string) (all []*net.MX, err error) {
	found, err := z.ask(ctx, name, "MX")
	for _, host := range found {
		all = append(all, &net.MX{Host: host})
	}
	return all, err
}

func (z *zone) LookupIPAddr(ctx context.Context, name string) (all []net.IPAddr, err error) {
	found, err := z.ask(ctx, name, "A")
	for _, text := range found {
		all = append(all, net.IPAddr{IP: net.ParseIP(text)})
	}
	return all, err
}

func (z *zone) LookupAddr(ctx context.Context, addr string) ([]string, error) {
	return z.ask(ctx, addr, "PTR")
}

func TestZone(t *testing.T) {
	z := newZone("x.test TXT a b\n\tx.test TXT c")
	if got, err := z.LookupTXT(t.Context(), "X.test."); err != nil || !slices.Equal(got, []string{"a b", "c"}) {
		t.Errorf("%q, %v", got, err)
	}
	if _, err := z.LookupMX(t.Context(), "x.test"); !isNotFound(err) {
		t.Error(err)
	}
}
