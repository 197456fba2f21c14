package daemon

import (
	"net"
	"net/netip"
	"testing"

	"sluice/config"
)

func TestExposesConsole(t *testing.T) {
	proxied := config.Console{Address: "127.0.0.1:8026", URL: "https://filter.test"}
	ordered, own := proxied, proxied
	ordered.TLS.ACME, own.TLS.Cert = true, "cert.pem"
	for _, c := range []struct {
		served  string
		console config.Console
		want    bool
	}{
		{"[::]:443", proxied, true},
		{"192.0.2.1:8026", proxied, true},
		{"[::]:443", config.Console{Address: ":443"}, true},
		{"[::]:443", ordered, false},
		{"[::]:443", own, false},
		{"[::1]:443", proxied, false},
		{"[::]:8026", config.Console{Address: "0.0.0.0:8026", URL: proxied.URL}, false},
	} {
		if got := exposesConsole(net.TCPAddrFromAddrPort(netip.MustParseAddrPort(c.served)), c.console); got != c.want {
			t.Errorf("%s for %+v: %v", c.served, c.console, got)
		}
	}
}
