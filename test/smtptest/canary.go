package smtptest

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"testing"
)

// The canaries appear in the addresses and messages of the tests. None may
// appear in a log, in metrics, or in an error (I6).
const (
	CanarySender    = "canary-sender@x.test"
	CanaryRecipient = "canary-rcpt@y.test"
	CanaryWord      = "canary-content"
)

// canary is part of every canary; scripts use further words with it.
const canary = "canary"

// CheckCanary fails the test if output contains a canary, as text, hexadecimal
// or base64. what names the output in the failure.
func CheckCanary(t testing.TB, what string, output []byte) {
	t.Helper()
	if err := findCanary(output); err != nil {
		t.Errorf("%s: %v", what, err)
	}
}

// findCanary returns an error with the place of the first canary, or nil.
func findCanary(output []byte) error {
	low := bytes.ToLower(output)
	if i := bytes.Index(low, []byte(canary)); i >= 0 {
		return fmt.Errorf("contains a canary: …%s…", around(output, i))
	}
	if i := bytes.Index(low, []byte(hex.EncodeToString([]byte(canary)))); i >= 0 {
		return fmt.Errorf("contains a canary in hexadecimal: …%s…", around(output, i))
	}
	for shift := range 3 {
		// Compare only the base64 characters that depend on nothing but the canary.
		b := base64.StdEncoding.EncodeToString(append(make([]byte, shift), canary...))
		b = b[(shift*8+5)/6 : (shift+len(canary))*8/6]
		if i := bytes.Index(output, []byte(b)); i >= 0 {
			return fmt.Errorf("contains a canary in base64: …%s…", around(output, i))
		}
	}
	return nil
}

// around returns up to 60 bytes on each side of b[i].
func around(b []byte, i int) []byte { return b[max(0, i-60):min(len(b), i+60)] }
