package pemfile

import (
	"bytes"
	"cmp"
	"encoding/pem"
	"errors"
	"fmt"

	"github.com/smallstep/pkcs7"
)

var errEmptyBundle = errors.New("this is PKCS #7 (.p7b) without a certificate")

// pkcs7Types begins the identifiers of PKCS #7, 1.2.840.113549.1.7. PKCS #12 has its content in one of these types.
const pkcs7Types = "\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07"

// findType returns what comes before a type of PKCS #7 at the beginning of der. It does not parse, since there may be
// indefinite lengths, which encoding/asn1 does not read.
func findType(der []byte) (before []byte, found bool) {
	before, _, found = bytes.Cut(der[:min(len(der), 32)], []byte(pkcs7Types))
	return before, found
}

func isPKCS12(der []byte) bool {
	before, found := findType(der)
	return found && bytes.Contains(before, []byte("\x02\x01\x03")) // its version
}

// isBundle reports whether der is PKCS #7, in which only a tag and a length come before the type.
func isBundle(der []byte) bool {
	before, found := findType(der)
	return found && len(before) <= 6
}

// openBundle returns the certificates in PKCS #7 as PEM.
func openBundle(der []byte) ([]byte, error) {
	bundle, err := pkcs7.Parse(der)
	if err != nil {
		return nil, fmt.Errorf("this is PKCS #7 (.p7b), but it cannot be read; export it again (%w)", err)
	}
	if len(bundle.Certificates) == 0 {
		return nil, errEmptyBundle
	}
	return encode(bundle.Certificates), nil
}

// openBundles returns PEM with certificates in place of each block of PKCS #7, or nil if it has no such block. One that
// cannot be read is an error only if there is no certificate beside it.
//
// QUIRK: the label says nothing. Windows writes CERTIFICATE, and others PKCS7, CMS or PKCS #7 SIGNED DATA.
func openBundles(text []byte) (opened []byte, err error) {
	hasBundle := false
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if !isBundle(block.Bytes) {
			opened = append(opened, pem.EncodeToMemory(block)...)
			continue
		}
		certs, fault := openBundle(block.Bytes)
		opened, err, hasBundle = append(opened, certs...), cmp.Or(err, fault), hasBundle || fault == nil
	}
	switch {
	case hasBundle:
		return opened, nil
	case bytes.Contains(opened, []byte("BEGIN CERTIFICATE")):
		return nil, nil
	case err == nil && bytes.Contains(text, []byte("-----BEGIN PKCS7")):
		return nil, errors.New("this is PKCS #7 (.p7b), but it is damaged or cut short; export it again")
	}
	return nil, err
}
