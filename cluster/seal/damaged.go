package seal

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
)

const (
	nonceSize = 12
	// overhead is what Seal adds: the nonce before the data, and a tag of 16 bytes after it.
	overhead = nonceSize + 16
)

// IsDamaged is for data that Open has refused, and whose plain text must begin with start, of at
// least 16 bytes. It reports whether the data is certainly damaged, as a file that was half written
// is. If not, another secret may open it.
func (k Keys) IsDamaged(purpose string, sealed, start []byte) bool {
	if len(sealed) < overhead+len(start) || bytes.Equal(sealed[:nonceSize], make([]byte, nonceSize)) {
		return true
	}
	// GCM encrypts in counter mode, from the counter 2 on (NIST SP 800-38D section 7.1). So the
	// start can be decrypted without the tag. It is only compared, and never used.
	counter := append(bytes.Clone(sealed[:nonceSize]), 0, 0, 0, 2)
	plain := make([]byte, len(start))
	for i := range k.secrets {
		block, err := aes.NewCipher(k.derive("seal "+purpose, i))
		if err != nil {
			panic(err) // a key of 32 octets is always valid
		}
		cipher.NewCTR(block, counter).XORKeyStream(plain, sealed[nonceSize:][:len(start)])
		if bytes.Equal(plain, start) {
			return true
		}
	}
	return false
}
