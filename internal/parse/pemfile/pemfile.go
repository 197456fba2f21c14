// Package pemfile reads files with certificates and private keys for TLS, in the forms in which authorities and Windows
// hand them out.
//
// What has no password becomes PEM. For the other forms the error has the command that converts them.
package pemfile

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"sluice/internal/parse/textfile"
)

var (
	errPKCS12 = errors.New(`this is PKCS #12 (.pfx, .p12); "openssl pkcs12 -in FILE -noenc" prints it as PEM`)
	errPKCS7  = errors.New(`this is PKCS #7 (.p7b); "openssl pkcs7 -print_certs -in FILE" prints it as PEM, with "-inform der" if it is binary`)
	errLocked = errors.New(`the key has a passphrase; "openssl pkey -in FILE" prints it without`)
)

// Read returns a file as PEM, or as it is if its form is unknown. The error is an *fs.PathError.
func Read(name string) ([]byte, error) {
	content, err := ReadExact(name)
	return textfile.CleanKey(content), err
}

// ReadExact is Read that leaves usable PEM as it is, for settings whose bytes pods compare.
func ReadExact(name string) ([]byte, error) {
	content, err := textfile.Read(name, textfile.MaxKey)
	if err != nil {
		return nil, err
	}
	if content, err = convert(content); err != nil {
		return nil, &fs.PathError{Op: "read", Path: name, Err: err}
	}
	if block, _ := pem.Decode(content); block == nil {
		content = textfile.CleanKey(content)
	}
	return content, nil
}

// pkcs7Types begins the identifiers of PKCS #7, 1.2.840.113549.1.7. PKCS #12 has its content in one of these types.
const pkcs7Types = "\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07"

// convert returns DER as PEM, and other content as it is.
func convert(content []byte) (text []byte, err error) {
	if bytes.HasPrefix(content, []byte("-----BEGIN PKCS7")) && !bytes.Contains(content, []byte("CERTIFICATE")) {
		return nil, errPKCS7
	}
	if len(content) == 0 || content[0] != 0x30 { // a SEQUENCE
		return content, nil
	}
	if certs, err := x509.ParseCertificates(content); err == nil {
		for _, c := range certs {
			text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})...)
		}
		return text, nil
	}
	if _, label := parseKey(content); label != "" {
		return pem.EncodeToMemory(&pem.Block{Type: label, Bytes: content}), nil
	}
	// Both may have indefinite lengths, which encoding/asn1 does not read.
	if before, _, found := bytes.Cut(content[:min(len(content), 32)], []byte(pkcs7Types)); found {
		if bytes.Contains(before, []byte("\x02\x01\x03")) { // its version
			return nil, errPKCS12
		}
		return nil, errPKCS7
	}
	var encrypted struct { // RFC 5958 section 3
		Algorithm pkix.AlgorithmIdentifier
		Data      []byte
	}
	if _, err := asn1.Unmarshal(content, &encrypted); err == nil {
		return nil, errLocked
	}
	return content, nil
}

// parseKey returns a private key in DER with its label in PEM, or nil and "".
func parseKey(der []byte) (key any, label string) {
	if key, err := x509.ParsePKCS8PrivateKey(der); err == nil {
		return key, "PRIVATE KEY"
	}
	if key, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return key, "RSA PRIVATE KEY"
	}
	if key, err := x509.ParseECPrivateKey(der); err == nil {
		return key, "EC PRIVATE KEY"
	}
	return nil, ""
}

// isLocked reports whether PEM has a key with a passphrase, as PKCS #8 or in OpenSSL's older form.
func isLocked(text []byte) bool {
	return bytes.Contains(text, []byte("BEGIN ENCRYPTED PRIVATE KEY")) || bytes.Contains(text, []byte("4,ENCRYPTED"))
}

// ReadPair is tls.LoadX509KeyPair for files as people have them.
func ReadPair(certFile, keyFile string) (tls.Certificate, error) {
	cert, err := Read(certFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := Read(keyFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil && isLocked(key) {
		err = errLocked
	} else if err != nil {
		if sorted, found := findPair(cert, key); found {
			return sorted, nil
		}
	}
	return pair, err
}

// findPair is tls.X509KeyPair for a chain in any order. It puts the key's certificate first, and each issuer after its subject.
func findPair(chain, key []byte) (pair tls.Certificate, found bool) {
	var rest []*x509.Certificate
	for block, text := pem.Decode(chain); block != nil; block, text = pem.Decode(text) {
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			continue // a key, or parameters
		}
		if own, err := tls.X509KeyPair(pem.EncodeToMemory(block), key); err == nil && !found {
			pair, found = own, true
			pair.Leaf = c
		} else {
			rest = append(rest, c)
		}
	}
	for last := pair.Leaf; found && len(rest) > 0; {
		next := max(0, slices.IndexFunc(rest, func(c *x509.Certificate) bool { return bytes.Equal(c.RawSubject, last.RawIssuer) }))
		last = rest[next]
		pair.Certificate, rest = append(pair.Certificate, last.Raw), slices.Delete(rest, next, next+1)
	}
	return pair, found
}

// ReadKey returns the first private key in a file.
func ReadKey(name string) (crypto.Signer, error) {
	text, err := Read(name)
	if err != nil {
		return nil, err
	}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if !strings.HasSuffix(block.Type, "PRIVATE KEY") {
			continue
		}
		key, _ := parseKey(block.Bytes)
		if signer, ok := key.(crypto.Signer); ok {
			return signer, nil
		}
	}
	if isLocked(text) {
		return nil, fmt.Errorf("%s: %w", name, errLocked)
	}
	return nil, fmt.Errorf("%s holds no private key", name)
}
