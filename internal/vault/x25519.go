package vault

import (
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"encoding/base64"
	"errors"
	"slices"
	"strings"

	"filippo.io/age"
	"github.com/cloudflare/circl/dh/x25519"
	"golang.org/x/crypto/chacha20poly1305"
)

// A publicKey is the X25519 recipient of age (https://c2sp.org/age), and writes the same stanza. With age's own, a
// message takes ten scalar multiplications, five of them for public keys that nobody uses. CIRCL needs the other five
// only, and each is faster. Files are opened by age alone.
type publicKey x25519.Key

// Wrap seals a file key with a new ephemeral key.
func (k publicKey) Wrap(fileKey []byte) ([]*age.Stanza, error) {
	ephemeral, share := generateKeyPair()
	var shared x25519.Key
	if !x25519.Shared(&shared, &ephemeral, (*x25519.Key)(&k)) {
		return nil, errors.New("the public key is a point of low order")
	}
	key, err := hkdf.Key(sha256.New, shared[:], slices.Concat(share[:], k[:]), "age-encryption.org/v1/X25519", chacha20poly1305.KeySize)
	if err != nil {
		return nil, err
	}
	aead, err := chacha20poly1305.New(key)
	if err != nil {
		return nil, err
	}
	body := aead.Seal(nil, make([]byte, aead.NonceSize()), fileKey, nil) // the key is used once, so the nonce is zero
	return []*age.Stanza{{Type: "X25519", Args: []string{base64.RawStdEncoding.EncodeToString(share[:])}, Body: body}}, nil
}

func generateKeyPair() (secret x25519.Key, public publicKey) {
	rand.Read(secret[:])
	x25519.KeyGen((*x25519.Key)(&public), &secret)
	return secret, public
}

// age shows keys only as text, in Bech32 (BIP 173): a prefix, "1", the key in base 32, and a checksum.
const (
	bech32Digits   = "qpzry9x8gf2tvdw0s3jn54khce6mua7l"
	bech32Checksum = 6 // digits
)

var bech32 = base32.NewEncoding(bech32Digits).WithPadding(base32.NoPadding)

// convertRecipient returns an X25519 recipient as a publicKey, and other kinds as they are.
func convertRecipient(r age.Recipient) age.Recipient {
	if r, ok := r.(*age.X25519Recipient); ok {
		text := r.String()
		if key, err := bech32.DecodeString(text[len("age1") : len(text)-bech32Checksum]); err == nil && len(key) == x25519.Size {
			return publicKey(key)
		}
	}
	return r
}

// formatSecretKey returns the text that age.ParseX25519Identity reads.
func formatSecretKey(secret x25519.Key) string {
	const prefix = "age-secret-key-"
	sum := uint32(1)
	add := func(value byte) {
		top := sum >> 25
		sum = sum&(1<<25-1)<<5 ^ uint32(value)
		for i, generator := range [...]uint32{0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3} {
			sum ^= generator * (top >> i & 1)
		}
	}
	for _, c := range []byte(prefix) {
		add(c >> 5)
	}
	add(0)
	for _, c := range []byte(prefix) {
		add(c & 31)
	}
	digits := bech32.AppendEncode(nil, secret[:])
	for _, c := range digits {
		add(byte(strings.IndexByte(bech32Digits, c)))
	}
	for range bech32Checksum {
		add(0)
	}
	for i := bech32Checksum - 1; i >= 0; i-- {
		digits = append(digits, bech32Digits[(sum^1)>>(5*i)&31])
	}
	return strings.ToUpper(prefix + "1" + string(digits))
}
