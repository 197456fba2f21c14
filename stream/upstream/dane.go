package upstream

import (
	"context"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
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
// (RFC 7672 section 3.1.3).
func usable(r dns.TLSA) bool {
	return (r.Usage == daneTA || r.Usage == daneEE) && r.Selector <= daneKey && r.Matching <= daneSHA512 && r.Data != ""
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
// sent the anchor in its chain.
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
	for i, anchor := range chain {
		if i == 0 || !matches(r, anchor) {
			continue
		}
		options := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool()}
		options.Roots.AddCert(anchor)
		for _, c := range chain[1:] {
			options.Intermediates.AddCert(c)
		}
		if _, err := chain[0].Verify(options); err != nil {
			continue
		}
		for _, name := range d.names {
			if chain[0].VerifyHostname(name) == nil {
				return true
			}
		}
	}
	return false
}
