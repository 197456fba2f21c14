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
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"sluice/internal/textfile"
)

var (
	errPKCS12 = errors.New(`this is PKCS #12 (.pfx, .p12); "openssl pkcs12 -in FILE -noenc" prints it as PEM`)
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
	if content, err = Convert(content); err != nil {
		return nil, &fs.PathError{Op: "read", Path: name, Err: err}
	}
	return content, nil
}

// Convert is ReadExact for content that was uploaded or pasted.
func Convert(content []byte) ([]byte, error) {
	if text, err := convertDER(content); text != nil || err != nil {
		return text, err
	}
	if err := textfile.CheckEncoding(content); err != nil {
		return nil, err
	}
	clean := textfile.CleanKey(content)
	if text, err := openBundles(clean); text != nil || err != nil {
		return text, err
	}
	if der, err := base64.StdEncoding.DecodeString(string(clean)); err == nil { // PEM without its first and last line
		if text, err := convertDER(der); text != nil || err != nil {
			return text, err
		}
	}
	if block, _ := pem.Decode(content); block == nil {
		return clean, nil
	}
	return content, nil
}

// ParseCertificates returns the certificates in content of any form that Convert reads.
func ParseCertificates(content []byte) (all []*x509.Certificate) {
	text, _ := Convert(content) // what it refuses has none
	for block, rest := pem.Decode(textfile.CleanKey(text)); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil {
			all = append(all, c)
		}
	}
	return all
}

// convertDER returns DER as PEM, and nil for other content.
func convertDER(content []byte) ([]byte, error) {
	if len(content) == 0 || content[0] != 0x30 { // a SEQUENCE
		return nil, nil
	}
	if certs, err := x509.ParseCertificates(content); err == nil {
		return encode(certs), nil
	}
	if _, label := parseKey(content); label != "" {
		return pem.EncodeToMemory(&pem.Block{Type: label, Bytes: content}), nil
	}
	if isBundle(content) {
		return openBundle(content)
	}
	if isPKCS12(content) {
		return nil, errPKCS12
	}
	var encrypted struct { // RFC 5958 section 3
		Algorithm pkix.AlgorithmIdentifier
		Data      []byte
	}
	if _, err := asn1.Unmarshal(content, &encrypted); err == nil {
		return nil, errLocked
	}
	return nil, nil
}

func encode(certs []*x509.Certificate) (text []byte) {
	for _, c := range certs {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})...)
	}
	return text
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
	} else if sorted, found := findPair(cert, key); found && len(sorted.Certificate) >= len(pair.Certificate) {
		return sorted, nil // unless it lacks an issuer that Go cannot parse, but clients may need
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
