package upstream

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"slices"

	"sluice/mail/dns"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream/tls/dane"
	"sluice/stream/tls/mtasts"
)

// tlsEncrypt demands STARTTLS with any certificate. That is due to a host whose TLSA records are all
// unusable (RFC 7672 section 2.2). No route has this mode.
const tlsEncrypt policy.TLSMode = 255

const httpsPort = 443

var errNotNamed = errors.New("MTA-STS policy does not name the host")

// demanded returns the pool for pl's host with the TLS that this request demands of it. That is pl,
// unless its mode is auto. So the demand is part of the terms, and domains that share a host but not
// a policy share neither sessions nor a breaker.
func (r *Relay) demanded(ctx context.Context, pl *pool, req *request) (*pool, error) {
	if pl.route.TLS == policy.TLSDANE && pl.secure && pl.route.TLSName == "" && r.hasAnchor(ctx, pl) {
		return r.poolFor(pl, req, policy.TLSDANE, req.far.domain)
	}
	if pl.route.TLS != policy.TLSAuto {
		return pl, nil
	}
	mode, err := r.demand(ctx, pl, req)
	if err != nil {
		if ctx.Err() == nil {
			relayDials[dialTLS].Inc()
		}
		return nil, err
	}
	if mode == policy.TLSDANE && r.hasAnchor(ctx, pl) {
		return r.poolFor(pl, req, mode, req.far.domain)
	}
	return r.poolFor(pl, req, mode, "")
}

// hasAnchor reports whether pl is an MX host with a DANE-TA record. Its certificate may then name the
// recipient's domain instead (RFC 7672 section 3.2.2), which proves nothing for other domains: so the
// domain becomes part of the terms.
func (r *Relay) hasAnchor(ctx context.Context, pl *pool) bool {
	if !pl.route.MX {
		return false
	}
	records, _, _ := r.resolver.LookupDANE(ctx, pl.name, pl.port) // the dial reports a failure
	return slices.ContainsFunc(records, func(r dns.TLSA) bool { return dane.Usable(r) && r.Usage == dane.TA })
}

// poolFor returns the pool for pl's host with this mode and name for TLS.
func (r *Relay) poolFor(pl *pool, req *request, mode policy.TLSMode, name string) (*pool, error) {
	rt := *req.far.route // pl.route may be that of earlier settings
	rt.TLS, rt.TLSName = mode, name
	server, _ := rt.Named(pl.host.address)
	server.Address = pl.host.address
	return r.servers.pool(&rt, server, mode == policy.TLSDANE)
}

// demand returns DANE if the host has TLSA records, else what the domain's MTA-STS policy says, else may.
func (r *Relay) demand(ctx context.Context, pl *pool, req *request) (policy.TLSMode, error) {
	mode := policy.TLSMay
	if !pl.ip.IsValid() {
		records, _, err := r.resolver.LookupDANE(ctx, pl.name, pl.port)
		switch {
		case err != nil:
			return 0, pl.unmet("TLSA records cannot be looked up", &lookupError{"TLSA", err})
		case slices.ContainsFunc(records, dane.Usable):
			mode = policy.TLSDANE
		case len(records) > 0:
			mode = tlsEncrypt
		}
	}
	// A forged MX record could name the forger's own host, with TLSA records. So DANE replaces the
	// policy only if the MX records are authentic.
	if !pl.route.MX || mode == policy.TLSDANE && req.far.authentic {
		return mode, nil
	}
	s := &req.settings.Relay
	sts, err := r.policies.Lookup(ctx, req.far.domain, mtasts.Reach{Port: cmp.Or(s.HTTPSPort, httpsPort), Allows: s.allows, Source: req.far.route.SourceAddress})
	switch {
	case err != nil:
		return 0, pl.unmet("MTA-STS policy cannot be fetched", err)
	case sts == nil || sts.Mode != mtasts.Enforce:
		return mode, nil
	case !sts.Names(pl.name):
		return 0, pl.unmet(errNotNamed.Error(), errNotNamed)
	case mode == policy.TLSDANE:
		return mode, nil
	}
	return policy.TLSVerify, nil
}

// unmet returns the error for a demand that cannot be met, with the reason for the client's log.
func (pl *pool) unmet(why string, err error) error {
	return pl.nameInError(pl.ip, wire.ReplyError{Reply: replyUnmet(why), Err: err})
}

func replyUnmet(why string) wire.Reply {
	r := wire.ReplyInsecure
	r.Text += ": " + why
	return r
}

// explain adds to the reply why pl's host has failed, and who demands TLS of it. Senders of incoming mail are
// not told: they could do nothing about it.
func (far *farRequest) explain(pl *pool, fault *dialError) *dialError {
	if far == nil || fault.Reply != wire.ReplyInsecure && fault.Reply != wire.ReplyUnreachable {
		return fault
	}
	if fault.Reply == wire.ReplyUnreachable && fault.stage == outsideTLS {
		fault.Reply.Text += describeDialFault(fault)
		return fault
	}
	who := "the route"
	switch mode := pl.route.TLS; {
	case mode == policy.TLSDANE, mode == tlsEncrypt:
		who = "DANE"
	case mode == policy.TLSVerify && far.route.TLS == policy.TLSAuto:
		who = "MTA-STS"
	case mode == policy.TLSMay && !pl.route.ImplicitTLS:
		return fault // no time was left for clear text
	}
	fault.Reply = replyUnmet(who + " demands TLS, but " + describeTLSFault(fault))
	return fault
}

// describeTLSFault returns words of our own for a fault, as those of errors may quote the server.
func describeTLSFault(fault *dialError) string {
	for _, known := range []error{errNoStartTLS, errDANE, errNoTLSA, errPin, errNeedsCert, errOurCert, errPlainAuth} {
		if errors.Is(fault, known) {
			return known.Error()
		}
	}
	if _, is := errors.AsType[x509.HostnameError](fault); is {
		return "server's certificate has the wrong name"
	}
	if e, is := errors.AsType[x509.CertificateInvalidError](fault); is && e.Reason == x509.Expired {
		return "server's certificate has expired or is not valid yet"
	}
	if _, is := errors.AsType[*lookupError](fault); is {
		return "TLSA records cannot be looked up"
	}
	switch {
	case isAboutCertificates(fault):
		return Untrusted
	case fault.stage == atStartTLS:
		return "STARTTLS failed"
	case errors.Is(fault, errHandshake):
		return errHandshake.Error()
	}
	return "the session failed after the TLS handshake"
}

// offerOldTLS adds TLS 1.0, 1.1 and RSA key exchange to cfg, for a pool whose alternative is clear text.
func offerOldTLS(cfg *tls.Config) {
	cfg.MinVersion = tls.VersionTLS10
	for _, s := range tls.CipherSuites() {
		cfg.CipherSuites = append(cfg.CipherSuites, s.ID)
	}
	cfg.CipherSuites = append(cfg.CipherSuites, tls.TLS_RSA_WITH_AES_128_GCM_SHA256, tls.TLS_RSA_WITH_AES_256_GCM_SHA384,
		tls.TLS_RSA_WITH_AES_128_CBC_SHA, tls.TLS_RSA_WITH_AES_256_CBC_SHA)
}

// The values of Result.TLS.
const (
	levelDANE      = "dane"
	levelSTS       = "mta-sts"
	levelVerified  = "verified"
	levelEncrypted = "encrypted"
	levelNone      = "none"
)

// level returns the level of TLS that a session of rt has reached.
func (u *session) level(rt *policy.Route) string {
	switch {
	case u.tls == "":
		return levelNone
	case !u.verified:
		return levelEncrypted
	case u.pool.route.TLS == policy.TLSDANE:
		return levelDANE
	case rt.TLS == policy.TLSAuto:
		return levelSTS
	}
	return levelVerified
}
