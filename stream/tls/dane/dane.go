// Package dane compares the certificates of a mail server with its TLSA records (RFC 7672). Delivery asks it about other
// servers, and the check of our own records about us. It looks nothing up.
package dane

import (
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509"
	"encoding/hex"
	"slices"
	"strings"

	"sluice/mail/dns"
)

// Certificate usages, selectors and matching types that SMTP knows (RFC 7672
// section 3.1, RFC 7218).
const (
	TA = 2 // a trust anchor in the server's chain
	EE = 3 // the server's own certificate or key

	daneCert, daneKey                = 0, 1
	daneFull, daneSHA256, daneSHA512 = 0, 1, 2
)

// Usable reports whether SMTP may use a record. Records with the PKIX usages 0 and 1 are excluded
// (RFC 7672 section 3.1.3), and so are malformed ones (RFC 6698 section 4.1).
func Usable(r dns.TLSA) bool {
	if r.Usage != TA && r.Usage != EE || r.Selector > daneKey {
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

// Accepts reports whether one of the usable records matches a server's chain. For EE names and dates do not
// count (RFC 7672 section 3.1.1). Under a trust anchor they do, and the server must have
// sent the anchor in its chain, unless the record has all of it (section 3.1.2).
func Accepts(usable []dns.TLSA, names []string, chain []*x509.Certificate) bool {
	if len(chain) == 0 {
		return false
	}
	for _, r := range usable {
		if r.Usage == EE && matches(r, chain[0]) {
			return true
		}
		if r.Usage == TA && verifyAnchor(r, names, chain) {
			return true
		}
	}
	return false
}

func verifyAnchor(r dns.TLSA, names []string, chain []*x509.Certificate) bool {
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
	return slices.ContainsFunc(names, func(name string) bool { return named.VerifyHostname(name) == nil })
}
