package vault

import (
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"slices"
	"strings"

	"filippo.io/age"
	"golang.org/x/crypto/chacha20poly1305"
)

// An x25519Key is an age.X25519Identity and its recipient, with the same stanzas (c2sp.org/age, "The X25519 recipient
// type"). age derives a public key again for each multiplication on the curve, which doubles the largest cost of
// sealing and of searching. This type keeps the derived keys.
type x25519Key struct {
	secret *ecdh.PrivateKey
}

// An x25519Public is the recipient alone.
type x25519Public struct{ *ecdh.PublicKey }

const x25519Type = "X25519"

var stanzaBase64 = base64.RawStdEncoding.Strict()

func newX25519Key(identity *age.X25519Identity) (x25519Key, error) {
	secret, err := ecdh.X25519().NewPrivateKey(decodeKey(identity.String()))
	return x25519Key{secret}, err
}

func newX25519Public(recipient *age.X25519Recipient) (x25519Public, error) {
	public, err := ecdh.X25519().NewPublicKey(decodeKey(recipient.String()))
	return x25519Public{public}, err
}

// decodeKey returns the octets of a key in Bech32, which age has just written. So its checksum is not tested.
func decodeKey(text string) (key []byte) {
	const alphabet, checksumSize = "qpzry9x8gf2tvdw0s3jn54khce6mua7l", 6
	var bits, count uint
	for _, digit := range strings.ToLower(text[strings.LastIndexByte(text, '1')+1 : len(text)-checksumSize]) {
		if bits, count = bits<<5|uint(strings.IndexRune(alphabet, digit)), count+5; count >= 8 {
			count -= 8
			key = append(key, byte(bits>>count))
		}
	}
	return key
}

// deriveWrapper returns the cipher for the file key in a stanza. Its key is used once, so the nonce is zero.
func deriveWrapper(shared []byte, share, recipient *ecdh.PublicKey) (cipher.AEAD, error) {
	salt := slices.Concat(share.Bytes(), recipient.Bytes())
	key, err := hkdf.Key(sha256.New, shared, salt, "age-encryption.org/v1/X25519", chacha20poly1305.KeySize)
	if err != nil {
		return nil, err
	}
	return chacha20poly1305.New(key)
}

func (p x25519Public) Wrap(fileKey []byte) ([]*age.Stanza, error) {
	ephemeral, err := ecdh.X25519().GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	shared, err := ephemeral.ECDH(p.PublicKey)
	if err != nil {
		return nil, err
	}
	wrapper, err := deriveWrapper(shared, ephemeral.PublicKey(), p.PublicKey)
	if err != nil {
		return nil, err
	}
	return []*age.Stanza{{
		Type: x25519Type, Args: []string{stanzaBase64.EncodeToString(ephemeral.PublicKey().Bytes())},
		Body: wrapper.Seal(nil, make([]byte, wrapper.NonceSize()), fileKey, nil),
	}}, nil
}

func (k x25519Key) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	for _, s := range stanzas {
		if s.Type != x25519Type {
			continue
		}
		if fileKey, err := k.unwrapStanza(s); !errors.Is(err, age.ErrIncorrectIdentity) {
			return fileKey, err
		}
	}
	return nil, age.ErrIncorrectIdentity
}

func (k x25519Key) unwrapStanza(s *age.Stanza) ([]byte, error) {
	const fileKeySize = 16
	if len(s.Args) != 1 || len(s.Body) != fileKeySize+chacha20poly1305.Overhead {
		return nil, errors.New("a stanza is malformed")
	}
	octets, err := stanzaBase64.DecodeString(s.Args[0])
	if err != nil {
		return nil, err
	}
	share, err := ecdh.X25519().NewPublicKey(octets)
	if err != nil {
		return nil, err
	}
	shared, err := k.secret.ECDH(share) // fails for points of low order
	if err != nil {
		return nil, err
	}
	wrapper, err := deriveWrapper(shared, share, k.secret.PublicKey())
	if err != nil {
		return nil, err
	}
	fileKey, err := wrapper.Open(nil, make([]byte, wrapper.NonceSize()), s.Body, nil)
	if err != nil {
		return nil, age.ErrIncorrectIdentity
	}
	return fileKey, nil
}
