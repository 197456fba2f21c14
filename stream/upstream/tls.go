package upstream

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"sluice/internal/conn"
	"sluice/mail/wire"
	"sluice/policy"
)

// tlsSessions is the largest number of tickets that a pool keeps for resumption: eight, as one name
// can stand for several machines.
const tlsSessions = 8

var errPin = errors.New("server's key is not a pinned one")

// A tlsOffer is how much of TLS a connection tries. After a failure the next connection tries less.
type tlsOffer uint8

const (
	fullTLS  tlsOffer = iota
	plainTLS          // TLS 1.2 with a short ClientHello, and the same checks
	clearText
)

// nextOffer returns what to try at the same address after a fault, and false if nothing is left.
func (pl *pool) nextOffer(tried tlsOffer, fault *dialError) (tlsOffer, bool) {
	switch {
	case fault.stage == outsideTLS, errors.Is(fault, errInjected):
		return tried, false
	case tried == fullTLS && fault.stage == inHandshake && !isAboutCertificates(fault):
		return plainTLS, true
	}
	return clearText, pl.route.TLS == policy.TLSMay && !pl.route.ImplicitTLS
}

// isAboutCertificates reports whether one side has refused the certificate of the other.
func isAboutCertificates(err error) bool {
	_, invalid := errors.AsType[*tls.CertificateVerificationError](err)
	return invalid || slices.ContainsFunc([]error{errPin, errDANE, errNeedsCert, errOurCert}, func(e error) bool { return errors.Is(err, e) })
}

// A tlsStage says where an attempt to open a session has failed.
type tlsStage uint8

const (
	outsideTLS  tlsStage = iota
	atStartTLS           // at the command
	inHandshake          // or at the EHLO that follows it
)

// at notes the stage of a fault, which may be nil.
func (e *dialError) at(stage tlsStage) *dialError {
	if e != nil {
		e.stage = stage
	}
	return e
}

// clientTLS returns the configuration for a route's servers, without what DANE adds for
// each connection. Nil: no TLS.
func clientTLS(rt *policy.Route, name string) *tls.Config {
	if rt.TLS == policy.TLSNone && !rt.ImplicitTLS {
		return nil
	}
	if rt.TLSName != "" {
		name = rt.TLSName
	}
	cfg := &tls.Config{
		// Whole records: a message is in memory before it is written.
		DynamicRecordSizingDisabled: true,
		MinVersion:                  tls.VersionTLS12,
		ServerName:                  strings.TrimSuffix(name, "."),
		RootCAs:                     rt.Roots,
		ClientSessionCache:          tls.NewLRUClientSessionCache(tlsSessions),
	}
	switch rt.TLS {
	case policy.TLSVerify:
	case policy.TLSPin:
		pins := rt.Pins
		cfg.InsecureSkipVerify = true // the pin is the verification
		cfg.VerifyConnection = func(cs tls.ConnectionState) error { return verifyPin(cs, pins) }
	default: // TLSNone with implicit TLS, TLSMay, and TLSDANE, which sets its own check
		cfg.InsecureSkipVerify = true
	}
	return cfg
}

// verifyPin accepts a server whose own certificate has one of the pinned keys.
func verifyPin(cs tls.ConnectionState, pins [][32]byte) error {
	if len(cs.PeerCertificates) == 0 {
		return errPin
	}
	if !slices.Contains(pins, sha256.Sum256(cs.PeerCertificates[0].RawSubjectPublicKeyInfo)) {
		return errPin
	}
	return nil
}

// handshake starts TLS, and checks the server's certificate or key as the route demands.
func (u *session) handshake(ctx context.Context, settings *Settings, dane *daneRecords, offer tlsOffer) *dialError {
	cfg := u.pool.tls
	if dane != nil {
		cfg = dane.config(cfg)
	}
	cfg = cfg.Clone()
	cfg.GetClientCertificate = u.clientCertificate
	wait := settings.Timeouts.Greeting
	if offer == plainTLS {
		// QUIRK: some firewalls and old servers fail on a ClientHello that needs two packets, as one with
		// a post-quantum key does. Half the time leaves some of Timeouts.ConnectAll for clear text.
		cfg.MaxVersion, cfg.ClientSessionCache, wait = tls.VersionTLS12, nil, wait/2
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	if err := u.c.SetDeadline(time.Now().Add(wait)); err != nil {
		return insecure(err)
	}
	if err := u.c.StartTLSClient(ctx, cfg); err != nil {
		return insecure(fmt.Errorf("%w: %w", u.aboutOurs(err, errHandshake), err))
	}
	cs := u.c.TLS().ConnectionState()
	u.tls = conn.TLSText(cs)
	switch u.pool.route.TLS {
	case policy.TLSVerify, policy.TLSPin:
		u.verified = true
	case policy.TLSDANE:
		u.verified = dane != nil && len(dane.usable) > 0
	default:
	}
	return nil
}

// clientCertificate implements tls.Config.GetClientCertificate. It ignores the authorities
// that the server names: some servers recognise our certificate by its fingerprint.
func (u *session) clientCertificate(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
	u.certAsked = true
	if cert := u.pool.route.ClientCert; cert != nil {
		return cert, nil
	}
	return new(tls.Certificate), nil // none
}

// aboutOurs returns what is wrong with our certificate, if err is a TLS alert from a server that
// asked for it. Otherwise it returns fallback.
func (u *session) aboutOurs(err, fallback error) error {
	alert, is := errors.AsType[*net.OpError](err)
	switch {
	case !is || alert.Op != "remote error" || !u.certAsked:
		return fallback
	case u.pool.route.ClientCert == nil:
		return errNeedsCert
	}
	return errOurCert
}

// startTLS sends STARTTLS, and reports whether the handshake follows. If the server does not offer it or
// refuses it, the session goes on in clear text if the route's mode is may, else startTLS fails.
func (u *session) startTLS(settings *Settings) (bool, *dialError) {
	may := u.pool.route.TLS == policy.TLSMay
	if !u.ehlo.Ext.Has(wire.StartTLS) {
		if may {
			return false, nil
		}
		return false, insecure(errNoStartTLS)
	}
	r, fault := u.ask(settings, "STARTTLS")
	switch {
	case fault != nil && errors.Is(fault, errReplyGarbled) && u.in.Len() > 0:
		injectedOctets.Inc()
		return false, insecure(errInjected)
	case fault != nil:
		return false, fault
	case r.Code != 220 && may && r.Code != 421:
		return false, nil
	case r.Code != 220:
		return false, insecure(&refusal{what: "STARTTLS", reply: r})
	}
	return true, nil
}
