package stream

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"strings"
	"syscall"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/internal/conn"
)

// startTLS makes the handshake. If that fails, it returns false, and the session must end.
func (s *session) startTLS() bool {
	wait := s.setup.Timeouts.SenderTLS
	if s.server.strained() {
		wait = min(wait, strainedHandshake)
	}
	s.conn.SetDeadline(time.Now().Add(wait))
	if err := s.conn.StartTLSServer(context.Background(), s.listen.TLS()); err != nil {
		countTLS("failed")
		s.closing, s.tlsFailure = true, s.explainHandshake(err)
		return false
	}
	s.conn.SetDeadline(time.Time{})
	st := s.conn.TLS().ConnectionState()
	s.info.TLS = conn.TLSText(st)
	countTLS(tls.VersionName(st.Version))
	return true
}

func countTLS(version string) {
	metrics.GetOrCreateCounter(`sluice_tls_sessions_total{direction="sender",version="` + version + `"}`).Inc()
}

// The rules that the log names for a failed handshake. It never has the error itself, which may
// quote the client.
const (
	ruleTLSCertificate = "smtp.tls_certificate"
	ruleTLSCipher      = "smtp.tls_cipher"
	ruleTLSClosed      = "smtp.tls_closed"
	ruleTLSFailed      = "smtp.tls_failed"
	ruleTLSPlaintext   = "smtp.tls_plaintext"
	ruleTLSTimeout     = "smtp.tls_timeout"
	ruleTLSVersion     = "smtp.tls_version"
)

// explainHandshake returns the rule for the error of a handshake, or "" if it is not worth a line.
func (s *session) explainHandshake(err error) string {
	switch {
	case conn.IsTimeout(err) && s.interrupted():
		return cuts[cutShutdown].rule
	case conn.IsTimeout(err):
		return ruleTLSTimeout
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE):
		if s.conn.Written() == 0 { // a health check of a port with implicit TLS
			return ""
		}
		return ruleTLSClosed
	}
	for _, known := range handshakeErrors {
		if strings.HasPrefix(err.Error(), known.prefix) {
			return known.rule
		}
	}
	return ruleTLSFailed
}

// handshakeErrors are errors of crypto/tls, which exports no values for them. A "remote error" is the
// client's alert (RFC 8446 section 6.2).
var handshakeErrors = []struct{ prefix, rule string }{
	{"tls: first record does not look like a TLS handshake", ruleTLSPlaintext},

	{"tls: client offered only unsupported versions", ruleTLSVersion},
	{"tls: client using inappropriate protocol fallback", ruleTLSVersion},
	{"tls: unsupported SSLv2 handshake", ruleTLSVersion},
	{"remote error: tls: protocol version not supported", ruleTLSVersion},

	{"tls: no cipher suite supported", ruleTLSCipher},
	{"tls: no key exchanges supported", ruleTLSCipher},
	{"tls: peer doesn't support", ruleTLSCipher}, // the signatures that our key can make
	{"tls: missing signature_algorithms", ruleTLSCipher},
	{"remote error: tls: insufficient security level", ruleTLSCipher},

	{"remote error: tls: bad certificate", ruleTLSCertificate},
	{"remote error: tls: expired certificate", ruleTLSCertificate},
	{"remote error: tls: revoked certificate", ruleTLSCertificate},
	{"remote error: tls: unknown certificate", ruleTLSCertificate}, // also "… authority"
	{"remote error: tls: unsupported certificate", ruleTLSCertificate},
	// QUIRK: under TLS 1.3, OpenSSL sends its alert about a certificate in clear, so it cannot be decrypted.
	{"local error: tls: bad record MAC", ruleTLSCertificate},
}
