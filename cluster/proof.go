package cluster

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net"
	"sync"
	"time"
)

// Streams are encrypted by TLS 1.3 with certificates that nobody checks. Then each side proves that
// it knows the secret, by a MAC over keying material that only the two ends of this connection have
// (RFC 8446 section 7.5). A man in the middle fails: he has two connections, with different
// material. So nobody has to set up an authority or to renew certificates.

// exporterLabel is the label under which TLS exports the keying material for the proofs. The prefix
// EXPERIMENTAL is for unregistered labels (RFC 5705 section 4).
const exporterLabel = "EXPERIMENTAL sluice cluster"

var errWrongSecret = errors.New("the other side does not know the secret")

// handshake encrypts c, exchanges the proofs, and returns the encrypted connection. The side that
// dialed sends its proof first, so a stranger who dials learns nothing.
func (all secrets) handshake(c net.Conn, dialed bool) (net.Conn, error) {
	var t *tls.Conn
	if dialed {
		t = tls.Client(c, &tls.Config{MinVersion: tls.VersionTLS13, InsecureSkipVerify: true}) // see above
	} else {
		certificate, err := ownCertificate()
		if err != nil {
			return nil, fmt.Errorf("make a certificate: %w", err)
		}
		t = tls.Server(c, &tls.Config{
			MinVersion:             tls.VersionTLS13,
			Certificates:           []tls.Certificate{certificate},
			SessionTicketsDisabled: true,
		})
	}
	if err := t.Handshake(); err != nil {
		return nil, fmt.Errorf("TLS: %w", err)
	}
	state := t.ConnectionState()
	value, err := state.ExportKeyingMaterial(exporterLabel, nil, sha256.Size)
	if err != nil {
		return nil, fmt.Errorf("TLS: %w", err)
	}
	if dialed {
		err = errors.Join(all.prove(t, value, "dialed"), all.verify(t, value, "accepted"))
	} else if err = all.verify(t, value, "dialed"); err == nil {
		err = all.prove(t, value, "accepted")
	} else if err == errWrongSecret {
		// A proof that is wrong for every secret tells the other side why. A mere close would look
		// like the death of this pod.
		_, _ = t.Write(make([]byte, sha256.Size))
	}
	return tlsConn{t}, err
}

// A tlsConn closes without TLS's close_notify, which would wait 5 s for a peer that does not
// read.
type tlsConn struct{ *tls.Conn }

func (c tlsConn) Close() error { return c.NetConn().Close() }

// prove sends the proof for a role, made with the first secret.
func (all secrets) prove(w io.Writer, value []byte, role string) error {
	_, err := w.Write(all[0].proof(value, role))
	return err
}

// verify reads the proof for a role. It accepts a proof made with any of the secrets.
func (all secrets) verify(r io.Reader, value []byte, role string) error {
	got := make([]byte, sha256.Size)
	if _, err := io.ReadFull(r, got); err != nil {
		return fmt.Errorf("read the proof: %w", err)
	}
	for _, s := range all {
		if hmac.Equal(got, s.proof(value, role)) {
			return nil
		}
	}
	return errWrongSecret
}

func (s secret) proof(value []byte, role string) []byte {
	key := s.key("proof of " + role)
	m := hmac.New(sha256.New, key[:])
	m.Write(value)
	return m.Sum(nil)
}

// ownCertificate returns this process's certificate, which it makes when first called.
var ownCertificate = sync.OnceValues(func() (tls.Certificate, error) {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return tls.Certificate{}, err
	}
	template := x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Unix(1<<33, 0)}
	der, err := x509.CreateCertificate(rand.Reader, &template, &template, public, private)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}, err
})
