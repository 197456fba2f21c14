package mtasts

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"testing"
	"time"
)

func TestSourceAddress(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.1.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	c := NewCache(newDomain(t), nil)
	defer c.Close()
	at := netip.MustParseAddrPort(l.Addr().String())
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	connect := func(source string) (net.Conn, error) {
		return c.connect(ctx, "mta-sts.y.test", Reach{
			Port: at.Port(), Allows: func(a netip.Addr) bool { return a == at.Addr() }, Source: netip.MustParseAddr(source),
		})
	}
	for source, bound := range map[string]bool{"127.0.3.7": true, "::1": false} {
		raw, err := connect(source)
		if err != nil {
			t.Fatal(source, err)
		}
		if from, _, _ := net.SplitHostPort(raw.LocalAddr().String()); (from == source) != bound {
			t.Errorf("source %s: from %s", source, from)
		}
		raw.Close()
	}
	if _, err := connect("192.0.2.1"); !errors.Is(err, ErrUnknown) {
		t.Errorf("an address that this host lacks must not read as no policy: %v", err)
	}
}
