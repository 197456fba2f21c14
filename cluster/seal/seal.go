// Package seal encrypts data that only the pods of one installation may read: links in mail,
// cookies, and records in object stores. The pods share secrets (console.secret), so each of them
// can open what another has sealed.
package seal

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"sync"
	"sync/atomic"
)

// Keys seal and open data. They are derived from secrets. The zero value cannot seal anything.
type Keys struct {
	secrets [][]byte
	derived *ciphers
}

// maxCiphers is the number of ciphers at which all are dropped: 1,024, about 1 MB. Some purposes are used only once.
const maxCiphers = 1024

// ciphers are those that were derived lately.
type ciphers struct {
	sync.Map // derivation -> cipher.AEAD
	made     atomic.Int64
}

// New returns the keys of these secrets. The first one seals, and all of them open, so that links
// in people's mail still work after the secret was changed.
func New(secrets ...[]byte) Keys {
	return Keys{secrets: slices.Clone(secrets), derived: new(ciphers)}
}

type derivation struct {
	purpose string
	secret  int
}

// cipher returns the AES-256-GCM cipher for a purpose, with a key derived by HKDF (RFC 5869).
func (k Keys) cipher(purpose string, secret int) cipher.AEAD {
	d := derivation{purpose, secret}
	if known, ok := k.derived.Load(d); ok {
		return known.(cipher.AEAD)
	}
	block, err := aes.NewCipher(k.derive("seal "+purpose, secret))
	if err != nil {
		panic(err) // a key of 32 octets is always valid
	}
	made, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		panic(err) // AES has blocks of 16 octets
	}
	if k.derived.made.Add(1)%maxCiphers == 0 {
		k.derived.Clear()
	}
	k.derived.Store(d, made)
	return made
}

func (k Keys) derive(purpose string, secret int) []byte {
	key, err := hkdf.Key(sha256.New, k.secrets[secret], nil, "sluice "+purpose, sha256.Size)
	if err != nil {
		panic(err) // only for keys longer than 8,160 octets
	}
	return key
}

// Seal encrypts plain. The result is 28 bytes longer. Open needs the same purpose.
func (k Keys) Seal(purpose string, plain []byte) []byte {
	return k.cipher(purpose, 0).Seal(nil, nil, plain, nil)
}

// Open decrypts what Seal returned. ok is false if it was sealed with other secrets or for
// another purpose, or has been changed.
func (k Keys) Open(purpose string, sealed []byte) (plain []byte, ok bool) {
	for i := range k.secrets {
		if plain, err := k.cipher(purpose, i).Open(nil, nil, sealed, nil); err == nil {
			return plain, true
		}
	}
	return nil, false
}

// SealText is Seal for links and cookies: the result consists of letters, digits, "-" and "_".
func (k Keys) SealText(purpose string, plain []byte) string {
	return base64.RawURLEncoding.EncodeToString(k.Seal(purpose, plain))
}

// OpenText is Open for the result of SealText.
func (k Keys) OpenText(purpose, sealed string) (plain []byte, ok bool) {
	b, err := base64.RawURLEncoding.DecodeString(sealed)
	if err != nil {
		return nil, false
	}
	return k.Open(purpose, b)
}

// Hash returns a hash that identifies data but reveals nothing about it without the secret:
// HMAC-SHA-256, with the first secret.
func (k Keys) Hash(purpose string, data ...string) [sha256.Size]byte {
	m := hmac.New(sha256.New, k.derive("hash "+purpose, 0))
	for _, d := range data {
		var length [8]byte
		for i := range length {
			length[i] = byte(len(d) >> (8 * i))
		}
		m.Write(length[:]) // so that "a", "bc" is not "ab", "c"
		m.Write([]byte(d))
	}
	return [sha256.Size]byte(m.Sum(nil))
}
