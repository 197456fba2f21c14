package maillog

import (
	"net/netip"
	"strings"
	"testing"

	"sluice/config"
	"sluice/stream"
)

func TestMaskClient(t *testing.T) {
	p := NewPrivacy(config.Privacy{ClientIP: "none"}, nil)
	for _, c := range []struct{ client, text, want string }{
		{"192.0.2.7", "unknown[192.0.2.7]:25, 192.0.2.7.", "unknown[X]:25, X."},
		{"::ffff:192.0.2.7", "[::ffff:192.0.2.7]", "[::ffff:X]"},
		{"192.0.2.7", "ip192-000-002-007.isp.test pC0000207.isp.test 7.2.0.192.list.test", "ipX.isp.test pX.isp.test X.list.test"},
		{"92.0.2.7", "192.0.2.7 92.0.2.70 92.2.7", "192.0.2.7 92.0.2.70 92.2.7"},
		{"5.7.0.1", "550 5.7.1 no", "550 5.7.1 no"},
		{"2001:db8::a", "[IPv6:2001:DB8::A] 2001:0db8:0:0:0:0:0:000a 2001:db8:0::0:a 2001-db8--a.isp.test", "[IPv6:X] X X X.isp.test"},
		{"2001:db8::a", "a." + strings.Repeat("0.", 23) + "8.b.d.0.1.0.0.2.ip6.arpa", "X.ip6.arpa"},
		{"2001:db8::", "[2001:db8::]", "[X]"},
		{"::1", "5.1.1 [::1] 1", "5.1.1 [X] 1"},
	} {
		got := p.maskClient(c.text, netip.AddrPortFrom(netip.MustParseAddr(c.client), 25))
		if want := strings.ReplaceAll(c.want, "X", clientMark); got != want {
			t.Errorf("%s: got %q, want %q", c.client, got, want)
		}
	}
}

func TestClientIsInNoLine(t *testing.T) {
	const client = "2001:db8:1:2::3"
	delivered := testRecord(t)
	delivered.Helo, delivered.Reply = "[IPv6:"+client+"]", "250 from "+client+" id=2001-db8-1-2--3"
	rejected, session := *delivered, *delivered
	rejected.Verdict, session.ID = stream.Rejected, ""
	for _, format := range []string{"json", "logfmt", "postfix"} {
		for _, c := range []config.Privacy{{Level: "full", ClientIP: "none"}, {Level: "none", ClientIP: "net"}, {Level: "none", ClientIP: "full"}} {
			for _, rec := range []*stream.Record{delivered, &rejected, &session} {
				line := strings.ReplaceAll(lineOf(t, format, c, rec), "-", ":")
				if strings.Contains(line, client) != (c.ClientIP == "full") {
					t.Errorf("%+v: %s", c, line)
				}
			}
		}
	}
}
