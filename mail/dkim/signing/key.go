package signing

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"sluice/mail/dkim"
)

// Lengths of RSA keys, in bits (RFC 8301 section 3.2).
const (
	leastBits    = 1024 // verifiers must refuse less
	usualBits    = 2048
	portableBits = 4096 // verifiers need not accept more
	mostBits     = 8192 // as in package dkim
)

// The algorithms, as k= names them.
const (
	RSA     = "rsa"
	Ed25519 = "ed25519"
)

// A Key signs for a domain.
type Key struct {
	dkim.Signer
	Algorithm string
	Record    string // the text of its TXT record

	seen atomic.Pointer[dkim.Result] // the last answer of the DNS; nil: it has not been asked
	used atomic.Bool                 // see NoteUse
}

// ParseKey reads a key file. Its errors say what the file has instead, and never quote it.
func ParseKey(domain, selector string, file []byte) (*Key, error) {
	private, err := parsePrivate(file)
	if err != nil {
		return nil, err
	}
	k := &Key{Signer: dkim.Signer{Domain: dkim.Domain(domain), Selector: dkim.Domain(selector)}}
	var public []byte
	switch p := private.(type) {
	case *rsa.PrivateKey:
		if n := p.N.BitLen(); n < leastBits || n > mostBits {
			return nil, fmt.Errorf("the key has %d bits, but receivers accept only %d to %d", n, leastBits, portableBits)
		}
		k.Key, k.Algorithm = p, RSA
		public, err = x509.MarshalPKIXPublicKey(&p.PublicKey)
	case ed25519.PrivateKey:
		k.Key, k.Algorithm, public = p, Ed25519, p.Public().(ed25519.PublicKey)
	default:
		return nil, errAlgorithm
	}
	k.Record = "v=DKIM1; k=" + k.Algorithm + "; p=" + base64.StdEncoding.EncodeToString(public)
	return k, err
}

// Faults of key files.
var (
	errAlgorithm = errors.New("the key is neither RSA nor Ed25519, and DKIM has no other kind")
	errLocked    = errors.New(`the key has a passphrase; "openssl pkey -in FILE" prints it without`)
	errPublic    = errors.New("this is a public key, but signing needs the private one")
	errNoKey     = errors.New(`no private key, or a damaged one; "sluice dkim key" prints a new one`)
)

// parsePrivate reads PEM, DER, or base64 alone. The last is how OpenDKIM's tables have RSA keys, and
// how rspamd and dkimpy write Ed25519 keys.
func parsePrivate(file []byte) (any, error) {
	text := bytes.TrimPrefix(file, []byte("\uFEFF"))
	fault := errNoKey
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		switch {
		case block.Type == "ENCRYPTED PRIVATE KEY" || strings.Contains(block.Headers["Proc-Type"], "ENCRYPTED"):
			return nil, errLocked
		case block.Type == "PRIVATE KEY" || block.Type == "RSA PRIVATE KEY":
			return parseDER(block.Bytes)
		case block.Type == "OPENSSH PRIVATE KEY":
			return nil, errors.New("this is a key for SSH")
		case strings.HasSuffix(block.Type, "PRIVATE KEY"):
			return nil, errAlgorithm
		case strings.HasSuffix(block.Type, "PUBLIC KEY") || block.Type == "CERTIFICATE":
			fault = errPublic
		}
	}
	if fault == errPublic || bytes.Contains(text, []byte("v=DKIM1")) {
		return nil, errPublic
	}
	raw, err := base64.StdEncoding.DecodeString(string(bytes.Join(bytes.Fields(text), nil)))
	switch {
	case err != nil:
		return parseDER(file)
	case len(raw) == ed25519.SeedSize:
		return ed25519.NewKeyFromSeed(raw), nil
	case len(raw) == ed25519.PrivateKeySize && bytes.Equal(ed25519.NewKeyFromSeed(raw[:ed25519.SeedSize]), raw):
		return ed25519.PrivateKey(raw), nil
	}
	return parseDER(raw)
}

func parseDER(der []byte) (any, error) {
	if key, err := x509.ParsePKCS8PrivateKey(der); err == nil {
		return key, nil
	}
	if key, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return key, nil
	}
	if _, err := x509.ParsePKIXPublicKey(der); err == nil {
		return nil, errPublic
	}
	return nil, errNoKey
}

// MakeKey returns a new private key of an algorithm, in PEM.
func MakeKey(algorithm string) ([]byte, error) {
	var key crypto.Signer
	var err error
	if algorithm == Ed25519 {
		_, key, err = ed25519.GenerateKey(rand.Reader)
	} else {
		key, err = rsa.GenerateKey(rand.Reader, usualBits)
	}
	if err != nil {
		return nil, fmt.Errorf("make a key: %w", err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), err
}

// Warning returns why some receivers may not accept k, or "".
func (k *Key) Warning() string {
	switch p, ok := k.Key.(*rsa.PrivateKey); {
	case ok && p.N.BitLen() < usualBits:
		return fmt.Sprintf("the key has only %d bits; append one of %d", p.N.BitLen(), usualBits)
	case ok && p.N.BitLen() > portableBits:
		return fmt.Sprintf("the key has %d bits, and receivers need not accept more than %d", p.N.BitLen(), portableBits)
	}
	return ""
}

// Name returns the name of k's record.
func (k *Key) Name() string { return k.Selector + "._domainkey." + k.Domain }

// ZoneLine returns k's record as a line of a zone file, without a line end.
func (k *Key) ZoneLine() string { return formatTXT(k.Name(), k.Record) }

// longestString is the limit for one string of a TXT record: 255 octets (RFC 1035 section 3.3).
const longestString = 255

// formatTXT returns a TXT record as a line of a zone file.
func formatTXT(name, text string) string {
	line := []byte(name + ". IN TXT")
	for piece := range slices.Chunk([]byte(text), longestString) {
		line = append(line, ` "`...)
		for _, c := range piece {
			if c < ' ' || c > '~' || c == '"' || c == '\\' {
				line = fmt.Appendf(line, `\%03d`, c)
			} else {
				line = append(line, c)
			}
		}
		line = append(line, '"')
	}
	return string(line)
}
