package main

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"time"
)

// A certificate has the paths of a self-signed certificate, which is its own authority. Every
// TLS server of a run uses the same one.
type certificate struct {
	cert, key string // PEM files
	both      string // certificate and key in one file, for HAProxy
}

// tlsName is the host name in the certificate.
const tlsName = "mx.test"

// keyECDSA is the usual kind of key: P-256.
const keyECDSA = "ecdsa"

// makeKey returns a new key of a kind that --key names.
func makeKey(kind string) (crypto.Signer, error) {
	if kind == keyECDSA {
		return ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	}
	if bits := map[string]int{"rsa2048": 2048, "rsa4096": 4096}[kind]; bits > 0 {
		return rsa.GenerateKey(rand.Reader, bits)
	}
	return nil, fmt.Errorf("--key %q: want ecdsa, rsa2048 or rsa4096", kind)
}

// makeCertificate writes a P-256 certificate, valid for a day, into dir.
func makeCertificate(dir string) (certificate, error) { return makeCertificateWith(dir, keyECDSA) }

// makeCertificateWith is makeCertificate with a kind of key.
func makeCertificateWith(dir, kind string) (certificate, error) {
	key, err := makeKey(kind)
	if err != nil {
		return certificate{}, err
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: tlsName},
		DNSNames: []string{tlsName}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour),
		KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		BasicConstraintsValid: true, IsCA: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return certificate{}, err
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return certificate{}, err
	}
	certPEM := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	keyPEM := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER})
	c := certificate{filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem"), filepath.Join(dir, "both.pem")}
	for name, data := range map[string][]byte{c.cert: certPEM, c.key: keyPEM, c.both: append(certPEM[:len(certPEM):len(certPEM)], keyPEM...)} {
		if err := os.WriteFile(name, data, 0o600); err != nil {
			return certificate{}, err
		}
	}
	return c, nil
}

// strictTLS restricts c to TLS 1.3 with X25519, so that all peers do the same work.
func strictTLS(c *tls.Config) *tls.Config {
	c.MinVersion = tls.VersionTLS13
	c.CurvePreferences = []tls.CurveID{tls.X25519}
	return c
}

// clientTLS returns the generator's TLS configuration for comparisons.
func clientTLS() *tls.Config {
	return strictTLS(&tls.Config{ServerName: tlsName, InsecureSkipVerify: true, // the test measures speed, not trust
		ClientSessionCache: tls.NewLRUClientSessionCache(64)})
}
