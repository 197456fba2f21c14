package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/emersion/go-msgauth/dkim"
	"github.com/miekg/dns"
)

// An mxSite is what the command "mx" puts around the peers: a certificate, a DNS list, and senders with
// addresses, signatures and records.
type mxSite struct {
	cert                 certificate
	serverTLS, clientTLS *tls.Config
	key                  signingKey
	clients              map[string]string // by domain
	records              cachedZone
	questions            atomic.Int64 // that the name server has got
}

func (e *env) makeMXSite(key string) (x *mxSite, err error) {
	x = &mxSite{clients: map[string]string{}, records: cachedZone{}, clientTLS: clientTLS()}
	x.clientTLS.ClientSessionCache = nil // strangers have no session to resume
	if x.cert, err = makeCertificateWith(e.scratch, key); err != nil {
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
			soa.Hdr.Name, soa.Hdr.Ttl, soa.Minttl = "test.", 3600, 3600 // QUIRK: Postfix logs a warning for the root
		}
	}
	m.RecursionAvailable = true
	return m
}

// listZone is the zone of the DNS list.
const listZone = "list.test"

// serveMXNames starts the name server of e.mx, whose list answers after delay. Postfix can only ask port 53, so
// for it the server gets that port of a loopback address of its own.
func (e *env) serveMXNames(ctx context.Context, delay time.Duration, forPostfix bool) (err error) {
	address := "127.0.0.1:0"
	if forPostfix {
		address = fmt.Sprintf("127.53.%d.%d:53", rand.N(256), 1+rand.N(254))
	}
	e.names, err = serveDNS(ctx, address, func(w dns.ResponseWriter, query *dns.Msg) {
		e.mx.questions.Add(1)
		records := e.mx.records
		name := dns.CanonicalName(query.Question[0].Name)
		if reversed, ok := strings.CutSuffix(name, "."+listZone+"."); ok {
			time.Sleep(delay)
			records = cachedZone{name: findListing(reversed)}
		}
		w.WriteMsg(records.reply(query)) //nolint:errcheck // a client that has gone needs no response
	})
	return err
}

// findListing returns the list's records for an address, whose octets are reversed.
func findListing(reversed string) zone {
	octets := strings.Split(reversed, ".")
	slices.Reverse(octets)
	client, _ := netip.ParseAddr(strings.Join(octets, "."))
	if !listedNet.Contains(client) && reversed != "2.0.0.127" { // RFC 5782 section 5
		return nil
	}
	name := reversed + "." + listZone
	return zone{&dns.A{Hdr: headRecord(name, dns.TypeA), A: net.IPv4(127, 0, 0, 2)},
		&dns.TXT{Hdr: headRecord(name, dns.TypeTXT), Txt: []string{"See https://" + listZone + "/" + client.String()}}}
}
