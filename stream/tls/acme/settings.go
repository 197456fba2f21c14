// Package acme gets and renews one certificate for all pods from an authority (RFC 8555).
//
// The operator gives all pods the same private key. The account's key is derived from it, so each pod answers any
// challenge without knowing of the order. One pod orders, and writes the chain to the stores, where the others and later
// starts find it. No store gets a key, and the key never changes by itself, so a TLSA record stays right. There are only
// HTTP challenges, and so no wildcards.
package acme

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"time"
)

// MaxNames is the number of names in a certificate: 20. One that fails ends the whole order.
const MaxNames = 20

// rsaBits is the size of a new RSA key, and the least that authorities accept: 2048 bits.
const rsaBits = 2048

// Settings say which certificate is wanted. They must not change once they are in use.
type Settings struct {
	Directory string          // URL of the authority
	Roots     *x509.CertPool  // for Directory; nil: the system's
	Contact   string          // a mail address, or ""
	Keys      []crypto.Signer // at least one, as CheckKey accepts them. The first is the certificate's
	Names     []string        // at least one, in lower-case A-labels
}

// id returns 16 hexadecimal digits that differ if another certificate is wanted. The authority counts, or a certificate
// of a staging service would stay in use.
func (s *Settings) id() string {
	public, _ := x509.MarshalPKIXPublicKey(s.Keys[0].Public()) // it knows both kinds
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %x %q", s.Directory, public, slices.Sorted(slices.Values(s.Names))))
	return hex.EncodeToString(sum[:8])
}

// MakeRSAKey returns a new private key as PEM. Some senders know no other kind.
func MakeRSAKey() ([]byte, error) { return encodeKey(rsa.GenerateKey(rand.Reader, rsaBits)) }

// MakeECDSAKey returns a new private key as PEM, with which handshakes cost less.
func MakeECDSAKey() ([]byte, error) {
	return encodeKey(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
}

func encodeKey(key any, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), err
}

// CheckKey returns an error for a key that authorities do not certify.
func CheckKey(key crypto.Signer) error {
	switch k := key.(type) {
	case *rsa.PrivateKey:
		if k.N.BitLen() >= rsaBits {
			return nil
		}
	case *ecdsa.PrivateKey:
		if k.Curve == elliptic.P256() || k.Curve == elliptic.P384() {
			return nil
		}
	}
	return errors.New(`want RSA with at least 2048 bits, or ECDSA with P-256 or P-384; "sluice tls key" prints such a key`)
}

// deriveAccountKey returns the account's key. Pods of all versions must compute the same.
func deriveAccountKey(key crypto.Signer) *ecdsa.PrivateKey {
	var secret []byte
	switch k := key.(type) {
	case *rsa.PrivateKey: // unlike the exponent, a prime is the same whichever program has written the file
		secret = slices.MinFunc(k.Primes, (*big.Int).Cmp).Bytes()
	case *ecdsa.PrivateKey:
		secret, _ = k.Bytes() // CheckKey has accepted it
	}
	for n := 0; ; n++ { // one value in 2³² is no key
		scalar, _ := hkdf.Key(sha256.New, secret, nil, fmt.Sprintf("sluice acme account %d", n), sha256.Size) // fails only for other sizes
		if account, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), scalar); err == nil {
			return account
		}
	}
}

// SelfSigned returns the certificate that is used until an authority has issued one.
func (s *Settings) SelfSigned(now time.Time) tls.Certificate {
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "Sluice, self-signed"}, DNSNames: s.Names,
		NotBefore: now.AddDate(0, 0, -1), NotAfter: now.AddDate(1, 0, 0),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, s.Keys[0].Public(), s.Keys[0])
	if err != nil {
		panic(err) // key and names were checked
	}
	leaf, _ := x509.ParseCertificate(der)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: s.Keys[0], Leaf: leaf}
}
