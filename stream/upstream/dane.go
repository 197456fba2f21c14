package upstream

import (
	"context"
	"crypto/tls"
	"errors"

	"sluice/mail/dns"
	"sluice/policy"
	"sluice/stream/tls/dane"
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
		if dane.Usable(r) {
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

// config returns a copy of base with which TLS verifies the server by the records in d.
func (d *daneRecords) config(base *tls.Config) *tls.Config {
	cfg := base.Clone()
	cfg.ServerName = d.names[0] // RFC 7672 section 8.1
	cfg.InsecureSkipVerify = true
	cfg.VerifyConnection = d.verify
	return cfg
}

// verify accepts the server if one record matches.
func (d *daneRecords) verify(cs tls.ConnectionState) error {
	if !dane.Accepts(d.usable, d.names, cs.PeerCertificates) {
		return errDANE
	}
	return nil
}
