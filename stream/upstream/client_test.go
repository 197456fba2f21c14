package upstream

import (
	"net/netip"
	"testing"

	"sluice/mail/wire"
	"sluice/policy"
)

// clientAt returns a client with this address and a name to match.
func clientAt(addr string) *Client {
	c := testClient()
	c.Addr, c.Helo = netip.MustParseAddrPort(addr+":4711"), "helo.z.test"
	return c
}

// Postfix offers XCLIENT to addresses that it trusts, and afterwards judges by the new address. A
// session whose client cannot be changed any more serves nobody else. So no client is taken for
// another one that is blocked, or the reverse.
func TestSessionOfOneClient(t *testing.T) {
	offers := []string{"220 x", "> EHLO mx.test", "250-x|250-PIPELINING|250 XCLIENT ADDR"}
	plain := []string{"> EHLO", "250-x|250 PIPELINING"}
	sent := script(begin, takesData)
	for _, tt := range []struct {
		name     string
		identity policy.Identity
		scripts  [][]string
		clients  []*Client
	}{
		{"XCLIENT", policy.IdentityXCLIENT, [][]string{
			script(offers, []string{"> XCLIENT ADDR=203.0.113.66\r\n", "220 x"}, plain, sent, again, takesData, []string{"eof"}),
			script(offers, []string{"> XCLIENT ADDR=203.0.113.7\r\n", "220 x"}, plain, sent, []string{"eof"}),
			script(offers, sent, []string{"eof"}), // our own mail
		}, []*Client{clientAt("203.0.113.66"), clientAt("203.0.113.66"), clientAt("203.0.113.7"), nil}},
		{"XCLIENT, still offered", policy.IdentityXCLIENT, [][]string{
			script(offers, []string{"> XCLIENT ADDR=203.0.113.66\r\n", "220 x", "> EHLO", "250-x|250-PIPELINING|250 XCLIENT ADDR"}, sent,
				[]string{"> XCLIENT ADDR=203.0.113.7\r\n", "220 x"}, plain, sent, []string{"eof"}),
			script(offers, sent, []string{"eof"}),
		}, []*Client{clientAt("203.0.113.66"), clientAt("203.0.113.7"), nil}},
		{"XCLIENT, never offered", policy.IdentityXCLIENT, [][]string{
			script(hello, sent, again, takesData, again, takesData, []string{"eof"}),
		}, []*Client{clientAt("203.0.113.66"), clientAt("203.0.113.7"), nil}},
		{"PROXY", policy.IdentityProxyV1, [][]string{
			script([]string{"> PROXY TCP4 203.0.113.66 "}, helloAs("helo.z.test"), sent, again, takesData, []string{"eof"}),
			script([]string{"> PROXY TCP4 203.0.113.7 "}, helloAs("helo.z.test"), sent, []string{"eof"}),
			script([]string{"> PROXY TCP4 127.0.0.1 127.0.0.1 "}, hello, sent, []string{"eof"}),
		}, []*Client{clientAt("203.0.113.66"), clientAt("203.0.113.66"), clientAt("203.0.113.7"), nil}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := testServers(t)
			s := startScripted(t, tt.scripts...)
			rt := testRoute(s.addr())
			rt.Identity = tt.identity
			// Allow enough idle sessions that each could be used for another client.
			pl, err := p.pool(rt, rt.Servers[0], false)
			if err != nil {
				t.Fatal(err)
			}
			pl.host.peak, pl.host.peakSince = maxIdle, p.now()
			for i, c := range tt.clients {
				u, replies, err := openFor(p, testSettings(), rt, c, testMail(t), testRcpts(t))
				if err != nil || replies[0].Code != 250 {
					t.Fatalf("client %d: %v, %v\n%s", i, replies, err, s.lines())
				}
				deliver(t, u)
				p.release(u)
			}
			abortIdle(p, s.addr())
		})
	}
}

// A server's refusal of one client does not count against the host. The client gets the server's
// reply.
func TestRefusedClientsDoNotCloseAHost(t *testing.T) {
	listed := wire.Reply{Code: 451, Enhanced: "4.7.1", Text: "you are listed"}
	for name, tt := range map[string]struct {
		identity policy.Identity
		script   []string
		want     wire.Reply
	}{
		"greeting": {policy.IdentityProxyV1, []string{"> PROXY", "554 5.7.1 you are listed", "close"}, listed},
		"its name": {policy.IdentityProxyV1, []string{"> PROXY", "220 x", "> EHLO helo.x.test", "554 5.7.1 you are listed", "> HELO helo.x.test", "554 5.7.1 you are listed", "close"}, listed},
		"hang-up":  {policy.IdentityProxyV1, []string{"> PROXY", "close"}, wire.ReplyUnreachable},
		"XCLIENT":  {policy.IdentityXCLIENT, []string{"220 x", "> EHLO", "250-x|250 XCLIENT ADDR", "> XCLIENT", "554 5.7.1 you are listed", "close"}, listed},
		"EHLO":     {policy.IdentityXCLIENT, []string{"220 x", "> EHLO", "250-x|250 XCLIENT ADDR", "> XCLIENT", "220 x", "> EHLO", "550 bad name", "> HELO", "550 bad name", "close"}, wire.Reply{Code: 451, Enhanced: "4.0.0", Text: "bad name"}},
	} {
		t.Run(name, func(t *testing.T) {
			p := testServers(t)
			var scripts [][]string
			for range breakerRow + 1 {
				scripts = append(scripts, tt.script)
			}
			rt := testRoute(startScripted(t, scripts...).addr())
			rt.Identity = tt.identity
			for range breakerRow + 1 {
				d := p.Deliver(testSettings(), rt, testMail(t), testClient())
				if _, err := d.Open(t.Context(), testRcpts(t)); wire.ReplyFor(err) != tt.want || (d.Address() != "") != (tt.want != wire.ReplyUnreachable) {
					t.Fatalf("%v by %q", err, d.Address())
				}
			}
		})
	}
}

func helloAs(name string) []string { return []string{hello[0], "> EHLO " + name + "\r\n", hello[2]} }

func TestNameAfterProxyHeader(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(*policy.Route, *Client)
		want   string
	}{
		"the client's": {func(*policy.Route, *Client) {}, "EHLO helo.x.test"},
		"an odd one":   {func(_ *policy.Route, c *Client) { c.Helo = "Ann's PC_1" }, "EHLO Ann's PC_1"},
		"ehlo_name":    {func(rt *policy.Route, _ *Client) { rt.EHLOName = "set.test" }, "EHLO set.test"},
		"a probe":      {func(_ *policy.Route, c *Client) { c.Helo = "" }, "EHLO mx.test"},
		"two lines":    {func(_ *policy.Route, c *Client) { c.Helo = "a\r\nRSET" }, "EHLO mx.test"},
		"our address":  {func(_ *policy.Route, c *Client) { c.Addr = netip.AddrPort{} }, "EHLO mx.test"},
		"a mail store": {func(rt *policy.Route, _ *Client) { rt.Protocol = policy.LMTP }, "LHLO mx.test"},
	} {
		t.Run(name, func(t *testing.T) {
			s := startScripted(t, []string{"> PROXY", "220 x", "> " + tt.want + "\r\n", "421 4.3.2 enough", "close"})
			rt, client := testRoute(s.addr()), testClient()
			rt.Identity = policy.IdentityProxyV1
			tt.change(rt, client)
			if _, _, err := openFor(testServers(t), testSettings(), rt, client, testMail(t), testRcpts(t)); err == nil {
				t.Error("the session was opened")
			}
		})
	}
}
