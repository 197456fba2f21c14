package upstream

import (
	"context"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"slices"
	"strings"

	"sluice/dns"
	"sluice/policy"
)

var (
	errDANE   = errors.New("server's certificate matches no TLSA record")
	errNoTLSA = errors.New("no authentic TLSA record for the server")
)

// daneRecords are the usable TLSA records of one host.
type daneRecords struct {
	usable []dns.TLSA
	names  []string // one of which a certificate under a trust anchor must have
}

// dane looks up the TLSA records of pl's host (RFC 7672 section 2.2). It returns nil if
// the route does not demand DANE. If it does, there is no opportunistic fall-back: a host
// without authentic, usable records is an error.
func (p *Servers) dane(ctx context.Context, pl *pool) (*daneRecords, *dialError) {
	if pl.route.TLS != policy.TLSDANE {
		return nil, nil
	}
	if pl.route.MX && !pl.secure {
		return nil, insecure(errNoTLSA) // anybody could have named this host
	}
	records, secure, base, err := p.lookUpTLSA(ctx, pl)
	if err != nil {
		return nil, insecure(&lookupError{"TLSA", err})
	}
	d := &daneRecords{names: []string{pl.tls.ServerName}}
	if base != pl.name {
		d.names = []string{base, pl.tls.ServerName}
	}
	if p.relay != nil && pl.route.MX { // the last may be the recipient's domain: see hasAnchor
		d.names = []string{base, pl.name, pl.tls.ServerName}
	}
	for _, r := range records {
		if usable(r) {
			d.usable = append(d.usable, r)
		}
	}
	if !secure || len(d.usable) == 0 {
		return nil, insecure(errNoTLSA)
	}
	return d, nil
}

// lookUpTLSA returns the TLSA records of pl's host, whether they are authentic, and the name that has them.
func (p *Servers) lookUpTLSA(ctx context.Context, pl *pool) (records []dns.TLSA, authentic bool, base string, err error) {
	if p.relay != nil {
		records, base, err = p.relay.resolver.LookupDANE(ctx, pl.name, pl.port)
		return records, true, base, err
	}
	records, authentic, err = p.resolver.LookupTLSA(ctx, pl.name, pl.port)
	return records, authentic, pl.name, err
}

// Certificate usages, selectors and matching types that SMTP knows (RFC 7672
// section 3.1, RFC 7218).
const (
	daneTA = 2 // a trust anchor in the server's chain
	daneEE = 3 // the server's own certificate or key

	daneCert, daneKey                = 0, 1
	daneFull, daneSHA256, daneSHA512 = 0, 1, 2
)

// usable reports whether SMTP may use a record. Records with the PKIX usages 0 and 1 are excluded
// (RFC 7672 section 3.1.3), and so are malformed ones (RFC 6698 section 4.1).
func usable(r dns.TLSA) bool {
	if r.Usage != daneTA && r.Usage != daneEE || r.Selector > daneKey {
		return false
	}
	switch r.Matching {
	case daneSHA256:
		return len(r.Data) == hex.EncodedLen(sha256.Size)
	case daneSHA512:
		return len(r.Data) == hex.EncodedLen(sha512.Size)
	}
	return parseFull(r) != nil
}

// parseFull returns the certificate in a record, or one with nothing but the record's key. It returns
// nil if the record has neither.
func parseFull(r dns.TLSA) *x509.Certificate {
	octets, err := hex.DecodeString(r.Data)
	if err != nil || r.Matching != daneFull {
		return nil
	}
	if r.Selector == daneCert {
		cert, _ := x509.ParseCertificate(octets)
		return cert
	}
	key, err := x509.ParsePKIXPublicKey(octets)
	if err != nil {
		return nil
	}
	return &x509.Certificate{PublicKey: key}
}

// matches reports whether a record names cert or its key.
func matches(r dns.TLSA, cert *x509.Certificate) bool {
	octets := cert.Raw
	if r.Selector == daneKey {
		octets = cert.RawSubjectPublicKeyInfo
	}
	switch r.Matching {
	case daneSHA256:
		sum := sha256.Sum256(octets)
		octets = sum[:]
	case daneSHA512:
		sum := sha512.Sum512(octets)
		octets = sum[:]
	case daneFull:
	}
	return strings.EqualFold(hex.EncodeToString(octets), r.Data)
}

// config returns a copy of base with which TLS verifies the server by the records in d.
func (d *daneRecords) config(base *tls.Config) *tls.Config {
	cfg := base.Clone()
	cfg.ServerName = d.names[0] // RFC 7672 section 8.1
	cfg.InsecureSkipVerify = true
	cfg.VerifyConnection = d.verify
	return cfg
}

// verify accepts the server if one record matches. For daneEE names and dates do not
// count (RFC 7672 section 3.1.1). Under a trust anchor they do, and the server must have
// sent the anchor in its chain, unless the record has all of it (section 3.1.2).
func (d *daneRecords) verify(cs tls.ConnectionState) error {
	chain := cs.PeerCertificates
	if len(chain) == 0 {
		return errDANE
	}
	for _, r := range d.usable {
		if r.Usage == daneEE && matches(r, chain[0]) {
			return nil
		}
		if r.Usage == daneTA && d.verifyAnchor(r, chain) {
			return nil
		}
	}
	return errDANE
}

func (d *daneRecords) verifyAnchor(r dns.TLSA, chain []*x509.Certificate) bool {
	options := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool()}
	full := parseFull(r)
	for i, c := range chain {
		options.Intermediates.AddCert(c)
		// What the anchor has signed stands in for an anchor that only the record has.
		if i > 0 && matches(r, c) || full != nil && full.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature) == nil {
			options.Roots.AddCert(c)
		}
	}
	if _, err := chain[0].Verify(options); err != nil {
		return false
	}
	named := chain[0]
	if len(named.DNSNames) == 0 { // RFC 7672 section 3.2.3
		named = &x509.Certificate{DNSNames: []string{named.Subject.CommonName}}
	}
	return slices.ContainsFunc(d.names, func(name string) bool { return named.VerifyHostname(name) == nil })
}
