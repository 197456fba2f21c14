package encryption

import (
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp"
)

func TestTriesAreRationed(t *testing.T) {
	r := rationed{keys: make([]openpgp.Key, 5)}
	given := 0
	for range 1000 {
		given += len(r.DecryptionKeys())
	}
	if given != mostTries {
		t.Errorf("%d keys would be tried", given)
	}
}
