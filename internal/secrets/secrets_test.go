package secrets

import (
	"encoding/base64"
	"encoding/hex"
	"math/rand/v2"
	"testing"
)

func TestRedact(t *testing.T) {
	for text, want := range map[string]string{
		"open -----BEGIN PRIVATE KEY-----\nabc\n-----END PRIVATE KEY-----: too long":                       "open [redacted]: too long",
		`got "-----BEGIN PGP PRIVATE KEY BLOCK-----\n\nabc\n-----END PGP PRIVATE KEY BLOCK-----".`:         `got "[redacted]".`,
		`got "-----begin rsa private key----- abc"; write a number`:                                        `got "[redacted]"; write a number`,
		"AGE-SECRET-KEY-1QQQQQQQQQQQQQQQQQQQQ is no name":                                                  "[redacted] is no name",
		`parse "redis://ann:a/b#c@d@redis.test:6379/0": no port`:                                           `parse "redis://ann:xxxxx@redis.test:6379/0": no port`,
		"redis://:word@redis.test":                                                                         "redis://:xxxxx@redis.test",
		"https://word@feed.test/a?after=1&api_key=word&b=2":                                                "https://xxxxx@feed.test/a?after=1&api_key=xxxxx&b=2",
		"open /run/secrets/of/the/first/tenant/in/the/northern/region/of/the/country/k3J9x2Qm7Lp0Zr5T.pem": "open /run/secrets/of/the/first/tenant/in/the/northern/region/of/the/country/[redacted].pem",
		"got 5d0c7e1a-93b4-4f6e-a1c8-2e7b9d4f0a63":                                                         "got [redacted]",
	} {
		if got := Redact(text); got != want {
			t.Errorf("%q:\n got %q\nwant %q", text, got, want)
		}
	}
}

func TestOrdinaryValuesStay(t *testing.T) {
	for _, text := range []string{
		"/etc/letsencrypt/live/mx1.example.test/fullchain.pem", "ec2-192-0-2-1.eu-central-1.compute.example.test:25",
		"[2001:db8:85a3::8a2e:370:7334]:25", "SLUICE_ROUTES__0__CLIENT_CERT__KEY_FILE", "(&(objectClass=inetOrgPerson)(msExchRecipientTypeDetails=1))",
		"https://social.test/@ann?lang=de", "mailto:ann@example.test", "application/vnd.openxmlformats-officedocument.wordprocessingml.document",
		`Sluice has an "AGE-SECRET-KEY-1…" there`,
	} {
		if got := Redact(text); got != text {
			t.Errorf("%q became %q", text, got)
		}
	}
}

// These are the secrets that "openssl rand" makes.
func TestRandomSecretsGo(t *testing.T) {
	random, secret := rand.NewChaCha8([32]byte{}), make([]byte, 32)
	const tries = 2000
	missed := 0
	for range tries {
		_, _ = random.Read(secret) // it cannot fail
		if text := hex.EncodeToString(secret[:16]); Redact(text) != Redacted {
			t.Errorf("%s stays", text)
		}
		if Redact(base64.StdEncoding.EncodeToString(secret)) != Redacted {
			missed++
		}
	}
	if missed > tries/200 {
		t.Errorf("%d of %d secrets in base64 stay, whole or in part", missed, tries)
	}
}
