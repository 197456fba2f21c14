package upstream

import (
	"crypto/sha256"
	"crypto/sha512"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"

	"sluice/mail/dns"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream/tls/dane"
)

func tlsa(usage, selector, matching uint8, data string) dns.TLSA {
	return dns.TLSA{Usage: usage, Selector: selector, Matching: matching, Data: data}
}

func TestDANERecords(t *testing.T) {
	ca, other := newTestCA(t), newTestCA(t)
	leaf := ca.server(t, "h.test").Certificates[0].Leaf
	sum := func(b []byte) string { s := sha256.Sum256(b); return hex.EncodeToString(s[:]) }
	long := sha512.Sum512(leaf.RawSubjectPublicKeyInfo)
	chain := []*x509.Certificate{leaf, ca.cert}
	for _, tt := range []struct {
		name   string
		record dns.TLSA
		host   string
		want   bool
	}{
		{"3 1 1", tlsa(3, 1, 1, sum(leaf.RawSubjectPublicKeyInfo)), "h.test", true},
		{"3 1 1 upper case", tlsa(3, 1, 1, strings.ToUpper(sum(leaf.RawSubjectPublicKeyInfo))), "h.test", true},
		{"3 1 1, name does not count", tlsa(3, 1, 1, sum(leaf.RawSubjectPublicKeyInfo)), "z.test", true},
		{"3 0 1", tlsa(3, 0, 1, sum(leaf.Raw)), "h.test", true},
		{"3 0 0", tlsa(3, 0, 0, hex.EncodeToString(leaf.Raw)), "h.test", true},
		{"3 1 2", tlsa(3, 1, 2, hex.EncodeToString(long[:])), "h.test", true},
		{"3 1 1 of the CA", tlsa(3, 1, 1, sum(ca.cert.RawSubjectPublicKeyInfo)), "h.test", false},
		{"2 0 1", tlsa(2, 0, 1, sum(ca.cert.Raw)), "h.test", true},
		{"2 1 1", tlsa(2, 1, 1, sum(ca.cert.RawSubjectPublicKeyInfo)), "h.test", true},
		{"2 1 1, other name", tlsa(2, 1, 1, sum(ca.cert.RawSubjectPublicKeyInfo)), "z.test", false},
		{"2 0 1 of another CA", tlsa(2, 0, 1, sum(other.cert.Raw)), "h.test", false},
		{"2 0 0", tlsa(2, 0, 0, hex.EncodeToString(ca.cert.Raw)), "h.test", true},
		{"2 1 0 of another CA", tlsa(2, 1, 0, hex.EncodeToString(other.cert.RawSubjectPublicKeyInfo)), "h.test", false},
		{"2 0 1 of the leaf", tlsa(2, 0, 1, sum(leaf.Raw)), "h.test", false},
	} {
		d := &daneRecords{usable: []dns.TLSA{tt.record}, names: []string{tt.host}}
		if err := d.verify(tls.ConnectionState{PeerCertificates: chain}); (err == nil) != tt.want {
			t.Errorf("%s: %v", tt.name, err)
		}
		if !dane.Usable(tt.record) {
			t.Errorf("%s: not usable", tt.name)
		}
	}
	for _, r := range []dns.TLSA{
		tlsa(0, 1, 1, "aa"), tlsa(1, 1, 1, "aa"), tlsa(4, 1, 1, "aa"), tlsa(3, 2, 1, "aa"), tlsa(3, 1, 3, "aa"), tlsa(3, 1, 1, ""),
		tlsa(3, 1, 1, strings.Repeat("aa", 20)), tlsa(3, 1, 2, sum(nil)), tlsa(3, 0, 0, "aa"), tlsa(2, 1, 0, "aa"),
		tlsa(1, 1, 1, sum(nil)), tlsa(3, 2, 1, sum(nil)), tlsa(3, 1, 3, sum(nil)),
	} {
		if dane.Usable(r) {
			t.Errorf("%v usable", r)
		}
	}
	// A trust anchor in the chain proves nothing if it did not sign the leaf.
	sent := []*x509.Certificate{leaf, other.cert}
	d := &daneRecords{usable: []dns.TLSA{tlsa(2, 0, 1, sum(other.cert.Raw))}, names: []string{"h.test"}}
	if d.verify(tls.ConnectionState{PeerCertificates: sent}) == nil {
		t.Error("anchor beside the chain accepted")
	}
}

func TestAnchorAsOpenSSLReadsIt(t *testing.T) {
	ca := newTestCA(t)
	issue := func(subject string, names ...string) *x509.Certificate {
		return signed(t, &x509.Certificate{
			Subject: pkix.Name{CommonName: subject}, DNSNames: names, NotBefore: ca.cert.NotBefore, NotAfter: ca.cert.NotAfter,
		}, ca.cert, newKey(t), ca.key)
	}
	digest := tlsa(2, 0, 1, fmt.Sprintf("%x", sha256.Sum256(ca.cert.Raw)))
	whole, key := tlsa(2, 0, 0, hex.EncodeToString(ca.cert.Raw)), tlsa(2, 1, 0, hex.EncodeToString(ca.cert.RawSubjectPublicKeyInfo))
	type chain = []*x509.Certificate
	for name, c := range map[string]struct {
		record dns.TLSA
		chain  chain
		want   bool
	}{
		"the name in the subject only":     {digest, chain{issue("mx.y.test"), ca.cert}, true},
		"a wildcard there":                 {digest, chain{issue("*.y.test"), ca.cert}, true},
		"another name there":               {digest, chain{issue("mx.z.test"), ca.cert}, false},
		"alternative names come first":     {digest, chain{issue("mx.y.test", "mx.z.test"), ca.cert}, false},
		"the anchor is only in the record": {whole, chain{issue("mx.y.test")}, true},
		"so is its key":                    {key, chain{issue("mx.y.test")}, true},
		"the name still counts":            {key, chain{issue("mx.z.test")}, false},
		"a digest is not enough":           {digest, chain{issue("mx.y.test")}, false},
		"a stranger's before a good one":   {key, chain{newTestCA(t).server(t, "mx.y.test").Certificates[0].Leaf, issue("mx.y.test")}, false},
	} {
		d := &daneRecords{usable: []dns.TLSA{c.record}, names: []string{"mx.y.test"}}
		if err := d.verify(tls.ConnectionState{PeerCertificates: c.chain}); (err == nil) != c.want {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestDANERoute(t *testing.T) {
	ca := newTestCA(t)
	cfg := ca.server(t, "a.test")
	key := sha256.Sum256(cfg.Certificates[0].Leaf.RawSubjectPublicKeyInfo)
	right, wrong := tlsa(3, 1, 1, hex.EncodeToString(key[:])), tlsa(3, 1, 1, strings.Repeat("00", 32))
	for _, tt := range []struct {
		name    string
		records []dns.TLSA
		plain   bool
		fails   bool
		script  []string // nil: no connection is opened
		want    wire.Reply
	}{
		{"right", []dns.TLSA{wrong, right}, false, false, script(helloTLS, []string{"tls"}, underTLS, wholeMail), wire.Reply{}},
		{"wrong", []dns.TLSA{wrong}, false, false, script(helloTLS, []string{"tls fails"}), wire.ReplyInsecure},
		{"no STARTTLS", []dns.TLSA{right}, false, false, script(hello, []string{"eof"}), wire.ReplyInsecure},
		{"not authentic", []dns.TLSA{right}, true, false, nil, wire.ReplyInsecure},
		{"none", nil, false, false, nil, wire.ReplyInsecure},
		{"unusable", []dns.TLSA{tlsa(1, 1, 1, "aa")}, false, false, nil, wire.ReplyInsecure},
		{"bogus", []dns.TLSA{right}, false, true, nil, wire.ReplyInsecure},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var scripts [][]string
			if tt.script != nil {
				scripts = append(scripts, tt.script)
			}
			s := startTLSScripted(t, cfg, scripts...)
			z := &zone{
				mx: map[string][]MX{"y.test": {{"a.test", 1}}}, a: map[string][]string{"a.test": {"127.0.0.1"}},
				tlsa: map[string][]dns.TLSA{"a.test": tt.records}, plain: tt.plain, fails: map[string]bool{"a.test": tt.fails},
			}
			p := New(nil, z, nil)
			defer p.Close()
			_, port, _ := net.SplitHostPort(s.addr())
			p.mxPort = netip.MustParseAddrPort("127.0.0.1:" + port).Port()
			rt := &policy.Route{Name: "y.test", MX: true, TLS: policy.TLSDANE}
			u, _, err := openFor(p, testSettings(), rt, nil, testMail(t), testRcpts(t))
			if tt.want.Code != 0 {
				if wire.ReplyFor(err) != tt.want {
					t.Errorf("%v", err)
				}
				return
			}
			if err != nil || !u.verified {
				t.Fatal(err)
			}
			deliver(t, u)
			p.abort(u)
		})
	}
}
