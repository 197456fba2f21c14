package vault

import (
	"bytes"
	"crypto/ecdh"
	"testing"

	"filippo.io/age"
)

func TestAgeOpensWhatAPublicKeySeals(t *testing.T) {
	seen := map[string]bool{}
	for range 100 {
		secret, public := generateKeyPair()
		text := formatSecretKey(secret)
		identity := must(age.ParseX25519Identity(text))
		if identity.String() != text || convertRecipient(identity.Recipient()) != public {
			t.Fatalf("age reads %s as %s, with the public key %s; ours is %x", text, identity, identity.Recipient(), public)
		}
		fresh, fileKey := []string{text}, noise(16)
		for range 2 {
			stanzas := must(public.Wrap(fileKey))
			if got, err := identity.Unwrap(stanzas); !bytes.Equal(got, fileKey) {
				t.Fatalf("the file key is %x, want %x: %v", got, fileKey, err)
			}
			fresh = append(fresh, stanzas[0].Args[0])
		}
		for _, key := range fresh {
			if seen[key] {
				t.Fatalf("%s was used twice", key)
			}
			seen[key] = true
		}
	}
}

// With such a key the shared secret is zero, so anybody could open the copies.
func TestPointsOfLowOrderAreRefused(t *testing.T) {
	aroundPrime := func(first byte) []byte { return append(append([]byte{first}, bytes.Repeat([]byte{0xff}, 30)...), 0x7f) }
	for _, point := range [][]byte{make([]byte, 32), {0: 1, 31: 0}, {0: 1, 31: 0x80}, aroundPrime(0xec), aroundPrime(0xed), aroundPrime(0xee)} {
		if _, err := must(ecdh.X25519().GenerateKey(nil)).ECDH(must(ecdh.X25519().NewPublicKey(point))); err == nil {
			t.Errorf("crypto/ecdh takes %x", point)
		}
		if _, err := publicKey(point).Wrap(noise(16)); err == nil {
			t.Errorf("we take %x", point)
		}
	}
}
