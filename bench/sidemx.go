package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net/netip"
	"strings"

	"github.com/emersion/go-msgauth/dkim"
	"github.com/miekg/dns"
)

// An mxSite is what "sidebyside --mx" puts around the peers: a certificate, and senders with
// addresses, signatures and records.
type mxSite struct {
	cert                 certificate
	serverTLS, clientTLS *tls.Config
	key                  signingKey
	clients              map[string]string // by domain
	records              cachedZone
}

func (e *env) makeMXSite() (x *mxSite, err error) {
	x = &mxSite{clients: map[string]string{}, records: cachedZone{}, clientTLS: clientTLS()}
	x.clientTLS.ClientSessionCache = nil // strangers have no session to resume
	if x.cert, err = makeCertificate(e.scratch); err != nil {
		return nil, err
	}
	pair, err := tls.LoadX509KeyPair(x.cert.cert, x.cert.key)
	if err != nil {
		return nil, err
	}
	x.serverTLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	x.key, err = e.makeSigningKey()
	return x, err
}

// addSender publishes the records with which a domain's mail passes all checks, and returns the
// address of its server.
func (x *mxSite) addSender(domain string) string {
	if client := x.clients[domain]; client != "" {
		return client
	}
	n := len(x.clients)
	client := netip.AddrFrom4([4]byte{198, 18 + byte(n>>8&1), byte(n), 1 + byte(n>>9)}) // in strangers; a /24 each for 512
	x.clients[domain] = client.String()
	host := "mail." + domain
	reverse, _ := dns.ReverseAddr(client.String()) // a valid address
	for _, rr := range []dns.RR{
		&dns.PTR{Hdr: headRecord(strings.TrimSuffix(reverse, "."), dns.TypePTR), Ptr: host + "."},
		&dns.A{Hdr: headRecord(host, dns.TypeA), A: client.AsSlice()},
		&dns.MX{Hdr: headRecord(domain, dns.TypeMX), Mx: host + "."},
		&dns.TXT{Hdr: headRecord(domain, dns.TypeTXT), Txt: []string{"v=spf1 ip4:" + client.String() + " -all"}},
		&dns.TXT{Hdr: headRecord("_dmarc."+domain, dns.TypeTXT), Txt: []string{"v=DMARC1; p=reject"}},
		&dns.TXT{Hdr: headRecord("bench._domainkey."+domain, dns.TypeTXT), Txt: []string{x.key.text[:200], x.key.text[200:]}},
	} {
		x.records[rr.Header().Name] = append(x.records[rr.Header().Name], rr)
	}
	return client.String()
}

// sign returns content with a signature of domain, in the form that most senders use.
func (x *mxSite) sign(domain string, content []byte) ([]byte, error) {
	var signed bytes.Buffer
	err := dkim.Sign(&signed, bytes.NewReader(content), &dkim.SignOptions{Domain: domain, Selector: "bench", Signer: x.key.private,
		HeaderCanonicalization: dkim.CanonicalizationRelaxed, BodyCanonicalization: dkim.CanonicalizationRelaxed,
		HeaderKeys: []string{"From", "To", "Subject", "Date", "Message-ID", "MIME-Version", "Content-Type"}})
	if err != nil {
		return nil, fmt.Errorf("sign for %s: %w", domain, err)
	}
	return signed.Bytes(), nil
}

// A cachedZone has records by name. Its answers may be cached for an hour, negative ones too.
type cachedZone map[string]zone

func (z cachedZone) reply(query *dns.Msg) *dns.Msg {
	m := z[dns.CanonicalName(query.Question[0].Name)].reply(query)
	for _, rr := range m.Ns {
		if soa, ok := rr.(*dns.SOA); ok {
			soa.Hdr.Ttl, soa.Minttl = 3600, 3600
		}
	}
	m.RecursionAvailable = true
	return m
}

// serveNames starts the name server of a run, so that no name in its mail is asked of another.
func (e *env) serveNames(ctx context.Context) error {
	names, err := startNameServer(ctx, "127.0.0.1")
	if err != nil {
		return err
	}
	names.cached.Store(&cmp.Or(e.mx, &mxSite{}).records)
	e.names = names.address
	return nil
}

// postfixSettings returns what main.cf needs for STARTTLS and for clients in a PROXY header.
func (x *mxSite) postfixSettings() string {
	return fmt.Sprintf(`smtpd_tls_security_level = may
smtpd_tls_cert_file = %s
smtpd_tls_key_file = %s
smtpd_upstream_proxy_protocol = haproxy
relay_domains = y.test
relay_transport = smtp
smtpd_relay_restrictions = reject_unauth_destination
`, x.cert.cert, x.cert.key)
}

// rspamdSettings returns the files of local.d with which rspamd checks SPF, DKIM and DMARC.
func (x *mxSite) rspamdSettings(nameServer string) map[string]string {
	return map[string]string{"spf.conf": "", "dkim.conf": "", "dmarc.conf": "",
		"options.inc": fmt.Sprintf("dns { nameserver = [%q]; timeout = 5s; }\n", nameServer)}
}
