package upstream

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"errors"
	"math/big"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"sluice/mail/wire"
	"sluice/policy"
	"sluice/test/smtptest"
)

// A testCA signs certificates for tests.
type testCA struct {
	key  *ecdsa.PrivateKey
	cert *x509.Certificate
}

func newTestCA(t *testing.T) *testCA {
	ca := &testCA{}
	tmpl := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "CA"}, IsCA: true, BasicConstraintsValid: true,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), KeyUsage: x509.KeyUsageCertSign,
	}
	ca.key = newKey(t)
	ca.cert = signed(t, tmpl, tmpl, ca.key, ca.key)
	return ca
}

func newKey(t *testing.T) *ecdsa.PrivateKey {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func signed(t *testing.T, tmpl, parent *x509.Certificate, key, by *ecdsa.PrivateKey) *x509.Certificate {
	der, err := x509.CreateCertificate(rand.Reader, tmpl, parent, &key.PublicKey, by)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return cert
}

func (ca *testCA) pool() *x509.CertPool {
	p := x509.NewCertPool()
	p.AddCert(ca.cert)
	return p
}

func (ca *testCA) server(t *testing.T, name string) *tls.Config {
	key := newKey(t)
	tmpl := &x509.Certificate{
		SerialNumber: big.NewInt(2), Subject: pkix.Name{CommonName: name}, DNSNames: []string{name},
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore:   time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	leaf := signed(t, tmpl, ca.cert, key, ca.key)
	return &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{leaf.Raw, ca.cert.Raw}, PrivateKey: key, Leaf: leaf}}}
}

func startTLSScripted(t *testing.T, cfg *tls.Config, scripts ...[]string) *scriptedServer {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return startScriptedOn(t, l, cfg, scripts...)
}

var (
	helloTLS  = []string{"220 x", "> EHLO", "250-x|250-PIPELINING|250 STARTTLS", "> STARTTLS", "220 go"}
	underTLS  = []string{"> EHLO", "250-x|250-PIPELINING|250-AUTH LOGIN PLAIN|250 REQUIRETLS"}
	wholeMail = script(begin, takesData)
)

func TestSTARTTLS(t *testing.T) {
	ca, other := newTestCA(t), newTestCA(t)
	good := ca.server(t, "y.test")
	pin := sha256.Sum256(good.Certificates[0].Leaf.RawSubjectPublicKeyInfo)
	for _, tt := range []struct {
		name     string
		route    policy.Route
		scripts  [][]string
		reply    wire.Reply // Code 0: the message is delivered
		verified bool
	}{
		{"verify", policy.Route{TLS: policy.TLSVerify, Roots: ca.pool()}, [][]string{script(helloTLS, []string{"tls"}, underTLS, wholeMail)}, wire.Reply{}, true},
		// Row h16 of protocol.md: if the keyword in lower case were missed, the mail would go in clear text.
		{"lower case", policy.Route{TLS: policy.TLSMay}, [][]string{script([]string{"220 x", "> EHLO", "250-x|250-PIPELINING|250 starttls", "> STARTTLS", "220 go", "tls"}, underTLS, wholeMail)}, wire.Reply{}, false},
		{"name", policy.Route{TLS: policy.TLSVerify, Roots: ca.pool(), TLSName: "y.test"}, [][]string{script(helloTLS, []string{"tls"}, underTLS, wholeMail)}, wire.Reply{}, true},
		// Row h17 of protocol.md: the mail must not go in clear text; the reply is 451.
		{"wrong name", policy.Route{TLS: policy.TLSVerify, Roots: ca.pool(), TLSName: "z.test"}, [][]string{script(helloTLS, []string{"tls fails"})}, wire.ReplyInsecure, false},
		{"wrong root", policy.Route{TLS: policy.TLSVerify, Roots: other.pool()}, [][]string{script(helloTLS, []string{"tls fails"})}, wire.ReplyInsecure, false},
		{"missing", policy.Route{TLS: policy.TLSVerify, Roots: ca.pool()}, [][]string{script(hello, []string{"eof"})}, wire.ReplyInsecure, false},
		{"454", policy.Route{TLS: policy.TLSVerify, Roots: ca.pool()}, [][]string{script(helloTLS[:4], []string{"454 not now", "eof"})}, wire.ReplyInsecure, false},
		{"HELO only", policy.Route{TLS: policy.TLSVerify, Roots: ca.pool()}, [][]string{{"220 x", "> EHLO", "502 no", "> HELO", "250 x", "eof"}}, wire.ReplyInsecure, false},
		{"pin", policy.Route{TLS: policy.TLSPin, Pins: [][32]byte{{1}, pin}}, [][]string{script(helloTLS, []string{"tls"}, underTLS, wholeMail)}, wire.Reply{}, true},
		{"wrong pin", policy.Route{TLS: policy.TLSPin, Pins: [][32]byte{{1}}}, [][]string{script(helloTLS, []string{"tls fails"})}, wire.ReplyInsecure, false},
		{"no pins", policy.Route{TLS: policy.TLSPin}, [][]string{script(helloTLS, []string{"tls fails"})}, wire.ReplyInsecure, false},
		{"may, 454", policy.Route{TLS: policy.TLSMay}, [][]string{script(helloTLS[:4], []string{"454 not now"}, wholeMail)}, wire.Reply{}, false},
		{"may, missing", policy.Route{TLS: policy.TLSMay}, [][]string{script(hello, wholeMail)}, wire.Reply{}, false},
		{"may, broken", policy.Route{TLS: policy.TLSMay}, [][]string{script(helloTLS, []string{"close"}), script(helloTLS, []string{"close"}), script(hello, wholeMail)}, wire.Reply{}, false},
		// Row h15 of protocol.md: octets after the 220.
		{"injected", policy.Route{TLS: policy.TLSVerify, Roots: ca.pool()}, [][]string{script(helloTLS[:4], []string{"220 go|250 injected", "eof"})}, wire.ReplyInsecure, false},
		{"injected, may", policy.Route{TLS: policy.TLSMay}, [][]string{script(helloTLS[:4], []string{"220 go|250 injected", "eof"})}, wire.ReplyInsecure, false},
		{"implicit", policy.Route{TLS: policy.TLSVerify, Roots: ca.pool(), ImplicitTLS: true}, [][]string{script([]string{"tls"}, hello, wholeMail)}, wire.Reply{}, true},
		{"AUTH", policy.Route{TLS: policy.TLSVerify, Roots: ca.pool(), Username: "u", Password: "p"}, [][]string{script(helloTLS, []string{"tls"}, underTLS, []string{"> AUTH PLAIN AHUAcA==", "235 ok"}, wholeMail)}, wire.Reply{}, true},
		{"AUTH LOGIN", policy.Route{TLS: policy.TLSVerify, Roots: ca.pool(), Username: "u", Password: "p"}, [][]string{script(helloTLS, []string{"tls", "> EHLO", "250-x|250-PIPELINING|250 AUTH LOGIN", "> AUTH LOGIN", "334 x", "> dQ==", "334 x", "> cA==", "235 ok"}, wholeMail)}, wire.Reply{}, true},
		{"AUTH refused", policy.Route{TLS: policy.TLSVerify, Roots: ca.pool(), Username: "u", Password: "p"}, [][]string{script(helloTLS, []string{"tls"}, underTLS, []string{"> AUTH PLAIN", "535 no", "eof"})}, wire.ReplyUnreachable, false},
		{"AUTH, not verified", policy.Route{TLS: policy.TLSNone, Username: "u", Password: "p"}, [][]string{script(hello, []string{"eof"})}, wire.ReplyInsecure, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := testServers(t)
			s := startTLSScripted(t, good, tt.scripts...)
			rt := tt.route
			rt.Name, rt.Servers = "y.test", []policy.Server{{Address: s.addr(), MaxConnections: 5}}
			u, _, err := openFor(p, testSettings(), &rt, testClient(), testMail(t), testRcpts(t))
			if tt.reply.Code != 0 {
				if got := wire.ReplyFor(err); got != tt.reply {
					t.Errorf("reply %+v for %v", got, err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if u.verified != tt.verified || (u.tls != "") != strings.Contains(s.lines(), "STARTTLS") && !rt.ImplicitTLS && !strings.Contains(tt.name, "may") {
				t.Errorf("verified %v, tls %q", u.verified, u.tls)
			}
			deliver(t, u)
			p.abort(u)
		})
	}
}

// After octets were injected, the host is not used for longer than its breaker's pause.
func TestInjectionIsDistrusted(t *testing.T) {
	now := time.Now()
	clock, pass := shareClock(&now)
	p := New(clock, nil, nil)
	defer p.Close()
	s := startTLSScripted(t, nil, script(helloTLS[:4], []string{"220 go|250 injected", "eof"}))
	rt := testRoute(s.addr())
	rt.TLS = policy.TLSVerify
	before := injectedOctets.Get()
	for range 2 {
		if _, err := acquireOne(p, testSettings(), rt); err == nil {
			t.Fatal("no error")
		}
		pass(9 * time.Minute)
	}
	if injectedOctets.Get() != before+1 {
		t.Error("not counted")
	}
}

// TLS sessions are resumed, and kept sessions reused.
func TestTLSResumption(t *testing.T) {
	ca := newTestCA(t)
	p := testServers(t)
	one := script(helloTLS, []string{"tls"}, underTLS, wholeMail)
	s := startTLSScripted(t, ca.server(t, "y.test"), script(one, again, takesData), one)
	rt := testRoute(s.addr())
	rt.TLS, rt.Roots = policy.TLSVerify, ca.pool()
	settings := testSettings()
	for i := range 3 {
		u := openOne(t, p, settings, rt)
		if got := u.c.TLS().ConnectionState().DidResume; got != (i == 2) {
			t.Errorf("transaction %d: resumed %v", i, got)
		}
		deliver(t, u)
		if i == 0 {
			p.release(u)
		} else {
			p.abort(u)
		}
	}
}

// Row f01 of protocol.md: if a host does not work, the next one is tried. If there is none, the
// reply is 451.
func TestFailover(t *testing.T) {
	closed, err := smtptest.ListenDeaf()
	if err != nil {
		t.Fatal(err)
	}
	defer closed.Close()
	for name, first := range map[string][]string{
		"greets 421":   {"421 busy", "eof"},
		"greets 554":   {"554 no", "eof"},
		"no greeting":  {"close"},
		"early octets": {"220 hi|250 ok", "eof"},
		"EHLO 421":     {"220 hi", "> EHLO", "421 no", "eof"},
		"EHLO closed":  {"220 hi", "> EHLO", "close"},
		"not there":    nil,
	} {
		t.Run(name, func(t *testing.T) {
			p := testServers(t)
			addr := closed.Addr().String()
			if first != nil {
				addr = startScripted(t, first, first).addr()
			}
			good := startScripted(t, script(hello, wholeMail))
			u := openOne(t, p, testSettings(), testRoute(addr, good.addr()))
			deliver(t, u)
			p.abort(u)
			_, err := acquireOne(p, testSettings(), testRoute(addr))
			if wire.ReplyFor(err) != wire.ReplyUnreachable {
				t.Errorf("alone: %v", err)
			}
		})
	}
}

func TestGreetingTimesOut(t *testing.T) {
	p := testServers(t)
	s := startScripted(t, []string{"wait end"})
	settings := testSettings()
	settings.Timeouts.Greeting = 50 * time.Millisecond
	_, err := acquireOne(p, settings, testRoute(s.addr()))
	if !errors.Is(err, errLate) || wire.ReplyFor(err) != wire.ReplyUnreachable {
		t.Error(err)
	}
	s.open("end")
}

// Timeouts.Recipient bounds everything up to the reply to RCPT, however long the parts may take. A
// host that had less than its own time is not blamed.
func TestRecipientBoundsAll(t *testing.T) {
	p := testServers(t)
	silent := []string{"wait end"}
	s := startScripted(t, silent, silent, silent, silent, silent, silent)
	defer s.open("end")
	settings := testSettings()
	settings.Timeouts.Greeting, settings.Timeouts.ConnectAll, settings.Timeouts.Recipient = time.Hour, time.Hour, 30*time.Millisecond
	for range breakerRow + 1 {
		_, _, err := openFor(p, settings, testRoute(s.addr()), nil, testMail(t), testRcpts(t))
		if wire.ReplyFor(err) != wire.ReplyUnreachable || errors.Is(err, errDown) {
			t.Fatal(err)
		}
	}
}

// Row h36 of protocol.md: a route that leads to ourselves is recognised by the greeting or by the
// address.
func TestRouteToSelf(t *testing.T) {
	p := testServers(t)
	s := startScripted(t, []string{"220 MX.test ESMTP Sluice id=1", "eof"}, script([]string{"220 mx.test ESMTP Postfix"}, hello[1:], wholeMail))
	rt := testRoute(s.addr())
	if _, err := acquireOne(p, testSettings(), rt); wire.ReplyFor(err) != wire.ReplyRoutingLoop {
		t.Error(err)
	}
	u := openOne(t, p, testSettings(), rt) // the name alone proves nothing
	deliver(t, u)
	p.abort(u)
	p.own = func(a netip.AddrPort) bool { return a.String() == s.addr() }
	if _, err := acquireOne(p, testSettings(), rt); wire.ReplyFor(err) != wire.ReplyRoutingLoop {
		t.Error(err)
	}
}

func TestNameThatPostfixRefusesIsUnavailable(t *testing.T) {
	for name, isSent := range map[string]bool{
		"mail.x.test": true, "Pc_7.xn--bcher-kva.test": true, "7.2.0.192.x.test": true, "localhost": true,
		"0/25.x.test": false, "*.x.test": false, "-a.x.test": false, "a-.x.test": false, "a.-x.test": false, "a.test-": false, "192.0.2.7": false,
	} {
		want := " NAME=" + unavailable
		if isSent {
			want = " NAME=" + name
		}
		if got := string((&Client{PTR: name}).appendTo(nil, []string{"NAME"})); got != want {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestIdentity(t *testing.T) {
	other := testClient()
	other.Addr, other.Helo, other.PTR = netip.MustParseAddrPort("[2001:db8::1]:99"), "a b\r\nQUIT=+", ""
	t.Run("XCLIENT", func(t *testing.T) {
		ehlo := "250-x|250-PIPELINING|250 XCLIENT NAME ADDR PORT PROTO HELO"
		p := testServers(t)
		s := startScripted(t, script(
			[]string{"220 x", "> EHLO mx.test", ehlo, "> XCLIENT NAME=mail.x.test ADDR=192.0.2.7 PORT=4711 PROTO=ESMTP HELO=helo.x.test\r\n", "220 x", "> EHLO helo.x.test", ehlo},
			wholeMail, again, takesData,
			[]string{"> XCLIENT NAME=[UNAVAILABLE] ADDR=IPV6:2001:db8::1 PORT=99 PROTO=ESMTP HELO=a+20b+0D+0AQUIT+3D+2B\r\n", "220 x", "> EHLO mx.test", ehlo}, wholeMail))
		rt := testRoute(s.addr())
		rt.Identity = policy.IdentityXCLIENT
		for range 2 {
			u := openOne(t, p, testSettings(), rt)
			deliver(t, u)
			p.release(u)
		}
		u, _, err := openFor(p, testSettings(), rt, other, testMail(t), testRcpts(t))
		if err != nil {
			t.Fatal(err)
		}
		deliver(t, u)
		p.abort(u)
	})
	t.Run("XFORWARD", func(t *testing.T) {
		p := testServers(t)
		s := startScripted(t, script([]string{"220 x", "> EHLO mx.test", "250-x|250-PIPELINING|250 XFORWARD NAME ADDR PROTO HELO",
			">> XFORWARD NAME=mail.x.test ADDR=192.0.2.7 PROTO=ESMTP HELO=helo.x.test|MAIL|RCPT", "501 no|250 ok|250 ok"}, takesData,
			[]string{">> RSET|XFORWARD|MAIL|RCPT", "250 ok|250 ok|250 ok|250 ok"}, takesData))
		rt := testRoute(s.addr())
		rt.Identity = policy.IdentityXFORWARD
		for i := range 2 {
			u := openOne(t, p, testSettings(), rt)
			deliver(t, u)
			if i == 0 {
				p.release(u)
			} else {
				p.abort(u)
			}
		}
	})
	t.Run("PROXY v1", func(t *testing.T) {
		header := "> PROXY TCP4 192.0.2.7 192.0.2.25 4711 25\r\n"
		p := testServers(t)
		s := startScripted(t, script([]string{header}, helloAs("helo.x.test"), wholeMail, again, takesData, []string{"eof"}),
			script([]string{"> PROXY TCP6 2001:db8::1 "}, hello, wholeMail))
		rt := testRoute(s.addr())
		rt.Identity = policy.IdentityProxyV1
		for range 2 {
			u := openOne(t, p, testSettings(), rt) // the same client: the same session
			deliver(t, u)
			p.release(u)
		}
		u, _, err := openFor(p, testSettings(), rt, other, testMail(t), testRcpts(t))
		if err != nil {
			t.Fatal(err)
		}
		deliver(t, u)
		p.abort(u)
		abortIdle(p, s.addr())
	})
	t.Run("PROXY v2", func(t *testing.T) {
		b, err := proxyHeader(2, testClient(), nil)
		if err != nil || hex.EncodeToString(b) != "0d0a0d0a000d0a515549540a2111000cc0000207c00002191267"+"0019" {
			t.Errorf("%x, %v", b, err)
		}
	})
}

// Row h47 of protocol.md: two tenants on one host share no session.
func TestTenantsApart(t *testing.T) {
	p := testServers(t)
	one := script(hello, wholeMail, []string{"eof"})
	s := startScripted(t, one, one)
	a, b := testRoute(s.addr()), testRoute(s.addr())
	b.Tenant = "other"
	ua := openOne(t, p, testSettings(), a)
	deliver(t, ua)
	p.release(ua)
	ub := openOne(t, p, testSettings(), b)
	if ua == ub {
		t.Error("session shared")
	}
	deliver(t, ub)
	p.abort(ub)
	h := p.hosts[s.addr()]
	if h.sessions.Total != 1 || len(h.sessions.Idle) != 1 {
		t.Errorf("%d connections, %d idle", h.sessions.Total, len(h.sessions.Idle))
	}
	abortIdle(p, s.addr())
}
