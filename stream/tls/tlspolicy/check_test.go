package tlspolicy

import (
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"sluice/mail/dns"
	"sluice/stream/tls/mtasts"
	"sluice/test/smtptest"
)

func newChecker(t *testing.T, certs []tls.Certificate, table ...string) *Checker {
	resolver := dns.New(dns.Settings{Servers: []string{smtptest.StartDNS(t, append(table, "mx.y.test. 60 IN A 192.0.2.1")...).Addr}})
	t.Cleanup(resolver.Close)
	return &Checker{Resolver: resolver, Hosts: []string{"mx.y.test"}, Listeners: [][]tls.Certificate{certs}, Roots: smtptest.TheCA().Pool()}
}

// expect demands a Report whose state, Works and line have all of want; without want, none.
func expect(t *testing.T, name string, got []Report, want ...string) {
	t.Helper()
	text := ""
	for _, r := range got {
		text += fmt.Sprintf("%s works=%t %s", r.State, r.Works, r)
	}
	if len(got) != min(len(want), 1) || slices.ContainsFunc(want, func(part string) bool { return !strings.Contains(text, part) }) {
		t.Errorf("%s: got %q, want %q", name, text, want)
	}
}

func TestTLSA(t *testing.T) {
	own, other := smtptest.TheCA().Certificate("mx.y.test"), smtptest.TheCA().Certificate("www.y.test")
	right, wrong := ZoneLine("mx.y.test", own.Leaf.RawSubjectPublicKeyInfo), ZoneLine("mx.y.test", other.Leaf.RawSubjectPublicKeyInfo)
	one := []tls.Certificate{own}
	for name, c := range map[string]struct {
		certs       []tls.Certificate
		table, want []string
	}{
		"none":           {one, nil, nil},
		"one of two":     {one, []string{wrong, right}, []string{"found works=true", "fits"}},
		"chosen by name": {[]tls.Certificate{other, own}, []string{right}, []string{"found"}},
		"another key":    {one, []string{wrong}, []string{"wrong works=false", "publish: " + right}},
		"no DNSSEC":      {one, []string{wrong, "y.test. doubtful"}, []string{"wrong works=true", "warning", "publish: " + right}},
		"long answer":    {one, []string{right, "y.test. doubtful", "_tcp.mx.y.test. cut"}, []string{"found"}},
		"no certificate": {nil, []string{right}, []string{"wrong works=false", "no certificate"}},
		"not for SMTP":   {one, []string{strings.Replace(right, "TLSA 3", "TLSA 1", 1)}, []string{"wrong works=true", "publish: " + right}},
		"DNS fails":      {one, []string{right, "_tcp.mx.y.test. SERVFAIL"}, []string{"unknown works=true"}},
		"unsigned fails": {one, []string{"mx.y.test. doubtful", "_tcp.mx.y.test. SERVFAIL"}, []string{"unknown works=true"}},
	} {
		expect(t, name, newChecker(t, c.certs, c.table...).CheckHost(t.Context(), "mx.y.test"), c.want...)
	}
}

func TestMTASTS(t *testing.T) {
	certs := func(ca *smtptest.CA, name string) []tls.Certificate { return []tls.Certificate{ca.Certificate(name)} }
	good := certs(smtptest.TheCA(), "mx.y.test")
	alias := []string{"z.test. 60 IN MX 10 mail.z.test.", "mail.z.test. 60 IN A 192.0.2.1", "z.test. 60 IN MX 20 old.z.test.", "old.z.test. 60 IN A 192.0.2.2"}
	for name, c := range map[string]struct {
		certs       []tls.Certificate
		mode, mx    string // no mode: the policy's host has none
		table, want []string
	}{
		"fits":             {good, "enforce", "*.y.test", nil, []string{"found works=true"}},
		"old MX":           {good, "enforce", "old.z.test", alias[2:], []string{"wrong works=false", `add "mx: mx.y.test"`, "max_age of 604800 seconds"}},
		"testing":          {good, "testing", "old.z.test", nil, []string{"wrong works=true", "warning"}},
		"withdrawn":        {nil, "none", "old.z.test", nil, nil},
		"no certificate":   {nil, "enforce", "mx.y.test", nil, []string{"works=false", "the listener has none"}},
		"not trusted":      {certs(smtptest.NewCA(), "mx.y.test"), "enforce", "mx.y.test", nil, []string{"works=false", "self-signed"}},
		"our other name":   {certs(smtptest.TheCA(), "mail.z.test"), "enforce", "mail.z.test", alias, []string{"found"}},
		"not for the name": {good, "enforce", "mail.z.test", alias, []string{"works=false", "certificate for mail.z.test"}},
		"not there":        {good, "", "", nil, []string{"unknown works=true", "status 404"}},
		"DNS fails":        {good, "enforce", "mx.y.test", []string{"z.test. SERVFAIL"}, []string{"unknown works=true"}},
	} {
		web := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if c.mode == "" {
				http.NotFound(w, r)
			}
			_, _ = io.WriteString(w, "version: STSv1\nmode: "+c.mode+"\nmx: "+c.mx+"\nmax_age: 604800\n")
		}))
		web.TLS = smtptest.TheCA().ServerConfig("mta-sts.z.test")
		web.StartTLS()
		checker := newChecker(t, c.certs, slices.Concat(c.table, []string{`_mta-sts.z.test. 60 IN TXT "v=STSv1; id=1"`, "mta-sts.z.test. 60 IN A 127.0.0.1"})...)
		checker.Reach = mtasts.Reach{Port: netip.MustParseAddrPort(web.Listener.Addr().String()).Port(), Allows: netip.Addr.IsLoopback}
		expect(t, name, checker.CheckPolicy(t.Context(), "z.test", checker.FindHosts(t.Context(), "z.test")), c.want...)
		expect(t, name+", another domain", checker.CheckPolicy(t.Context(), "y.test", checker.Hosts))
		web.Close()
	}
}
