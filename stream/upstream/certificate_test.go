package upstream

import (
	"crypto/tls"
	"strings"
	"testing"

	"sluice/mail/wire"
	"sluice/policy"
	"sluice/test/smtptest"
)

// A server that asks for a client certificate gets the route's. In TLS 1.3 it only refuses the
// certificate after the handshake has ended for us.
func TestClientCertificate(t *testing.T) {
	ca, clients := newTestCA(t), smtptest.NewCA()
	ours, foreign := clients.Certificate("mx.test"), smtptest.NewCA().Certificate("mx.test")
	for version, name := range map[uint16]string{tls.VersionTLS12: "1.2", tls.VersionTLS13: "1.3"} {
		for _, tt := range []struct {
			name   string
			demand tls.ClientAuthType
			cert   *tls.Certificate
			fault  error  // nil: the session is good
			found  string // as check-config prints it
		}{
			{"demanded", tls.RequireAndVerifyClientCert, &ours, nil, "client certificate, "},
			{"asked for, known by its fingerprint", tls.RequireAnyClientCert, &foreign, nil, "client certificate, "},
			{"not asked for", tls.NoClientCert, &ours, nil, "the server does not ask for our client certificate; let it ask"},
			{"missing", tls.RequireAndVerifyClientCert, nil, errNeedsCert, "server demands a client certificate"},
			{"not known", tls.RequireAndVerifyClientCert, &foreign, errOurCert, "server refused our client certificate"},
		} {
			t.Run(name+" "+tt.name, func(t *testing.T) {
				server := ca.server(t, "y.test")
				server.ClientAuth, server.ClientCAs = tt.demand, clients.Pool()
				server.MinVersion, server.MaxVersion = version, version
				script := script(helloTLS, []string{"tls"}, underTLS, quits)
				if tt.fault != nil {
					script = append(helloTLS, "tls fails")
				}
				s := startTLSScripted(t, server, script, script)
				rt := testRoute(s.addr())
				rt.TLS, rt.Roots, rt.ClientCert = policy.TLSVerify, ca.pool(), tt.cert

				p := testServers(t)
				u, err := acquireOne(p, testSettings(), rt)
				switch {
				case tt.fault != nil:
					if wire.ReplyFor(err) != wire.ReplyInsecure || !strings.Contains(err.Error(), tt.fault.Error()) {
						t.Errorf("%v, want %v", err, tt.fault)
					}
				case err != nil:
					t.Fatal(err)
				default:
					u.close()
					p.abort(u)
				}
				fresh := testServers(t) // p would resume its TLS session, and the server would not ask
				if got := fresh.Check(t.Context(), testSettings(), []*policy.Route{rt})[0].String(); !strings.Contains(got, tt.found) {
					t.Errorf("%s\nwant %s", got, tt.found)
				}
			})
		}
	}
}

// A session that was opened with one client certificate must not carry mail of a route with
// another.
func TestClientCertificatesApart(t *testing.T) {
	ca := newTestCA(t)
	server := ca.server(t, "y.test")
	server.ClientAuth = tls.RequireAnyClientCert
	one := script(helloTLS, []string{"tls"}, underTLS, wholeMail)
	s := startTLSScripted(t, server, script(one, again, takesData), one)
	p := testServers(t)
	first := testRoute(s.addr())
	first.TLS, first.Roots, first.ClientCert = policy.TLSVerify, ca.pool(), &ca.server(t, "a.test").Certificates[0]
	renewed := *first
	renewed.ClientCert = &ca.server(t, "a.test").Certificates[0]
	var last *session
	for i, tt := range []struct {
		route *policy.Route
		same  bool // the session before is used again
	}{{first, false}, {first, true}, {&renewed, false}} {
		u := openOne(t, p, testSettings(), tt.route)
		if (u == last) != tt.same || u.c.TLS().ConnectionState().DidResume {
			t.Errorf("%d: the same session: %t", i, u == last)
		}
		deliver(t, u)
		p.release(u)
		last = u
	}
	abortIdle(p, s.addr())
}
