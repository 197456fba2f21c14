package dkim

import (
	"crypto"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"errors"
	"net"
)

const (
	// leastKey is the least length of an RSA key, in bits (RFC 8301 section 3.2).
	leastKey = 1024
	// mostKey is the greatest length, in bits: 8192, twice what everybody must accept. Verifying
	// with it takes half a millisecond.
	mostKey = 8192
)

// A key is the public key of a domain (RFC 6376 section 3.6.1).
type key struct {
	kind    string
	rsa     *rsa.PublicKey
	ed25519 ed25519.PublicKey
	tags    tags
	testing bool
}

// findKey returns the first valid key in records, or nil and the reason why there is none. err is
// the error of the look-up. QUIRK: zones with a wildcard return other records as well.
func findKey(records []string, err error) (*key, Result) {
	if err != nil {
		if e, ok := errors.AsType[*net.DNSError](err); ok && e.IsNotFound {
			return nil, noKey
		}
		return nil, unreachable
	}
	fault := noKey
	for _, text := range records {
		k, wrong := parseKey(text)
		if wrong.Status == "" {
			return k, wrong
		}
		if fault == noKey || wrong != badKey {
			fault = wrong
		}
	}
	return nil, fault
}

// parseKey returns the key in a TXT record, or nil and the fault of the record.
func parseKey(text string) (*key, Result) {
	all, ok := parseTags(text)
	_, published := all.get("p")
	version, versioned := all.get("v")
	if !ok || !published || versioned && version.value != "DKIM1" {
		return nil, badKey
	}
	p := all.value("p", "")
	if p == "" {
		return nil, revoked
	}
	k := &key{kind: "rsa", tags: all}
	if kind, named := all.get("k"); named {
		k.kind = kind.value
	}
	if _, flagged := all.get("t"); flagged {
		k.testing = all.has("t", "y")
	}
	data, ok := octets(p)
	if !ok || !k.read(data) {
		return nil, badKey
	}
	return k, Result{}
}

// read reads the public key itself, and reports whether it is well-formed.
func (k *key) read(data []byte) bool {
	switch k.kind {
	case "rsa":
		any, err := x509.ParsePKIXPublicKey(data)
		if err != nil {
			k.rsa, err = x509.ParsePKCS1PublicKey(data) // RFC 6376 erratum 3017: both forms are in use
			return err == nil
		}
		k.rsa, _ = any.(*rsa.PublicKey)
		return k.rsa != nil
	case "ed25519":
		k.ed25519 = data // RFC 8463 section 4
		return len(data) == ed25519.PublicKeySize
	}
	return false
}

// fits returns the reason why the key must not be used for a signature, or the zero Result.
func (k *key) fits(s *Signature) Result {
	_, flagged := k.tags.get("t")
	switch {
	case k.kind != s.key, !k.tags.has("h", "sha256"),
		!k.tags.has("s", "email") && !k.tags.has("s", "*"),
		flagged && k.tags.has("t", "s") && s.identity != s.Domain:
		return otherKey
	case k.rsa != nil && k.rsa.N.BitLen() < leastKey:
		return weakKey
	case k.rsa != nil && k.rsa.N.BitLen() > mostKey:
		return otherKey
	}
	return Result{}
}

// verify reports whether value is a valid signature of the hash sum.
func (k *key) verify(sum, value []byte) bool {
	if k.rsa != nil {
		return rsa.VerifyPKCS1v15(k.rsa, crypto.SHA256, sum, value) == nil
	}
	return ed25519.Verify(k.ed25519, sum, value)
}
