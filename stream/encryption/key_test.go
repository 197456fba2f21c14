//go:build integration

package encryption

import (
	"bytes"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestKeyFiles(t *testing.T) {
	t.Parallel()
	p := newPeer(t)
	pat, certificate := p.makePGP("pat@z.test", "never"), p.makeCertificate()
	revocation := bytes.ReplaceAll(p.read("openpgp-revocs.d/"+filepath.Base(must(filepath.Glob(p.home + "/openpgp-revocs.d/*"))[0])), []byte(":-----"), []byte("-----"))
	secret := p.gpg(nil, "--armor --export-secret-keys pat@z.test")
	p.gpg(nil, "--quick-generate-key signs@z.test ed25519 sign never")
	p.gpg(nil, "--quick-generate-key short@z.test rsa1024 encrypt never")
	p.gpg(nil, "--passphrase secret --quick-generate-key locked@z.test future-default default never")
	p.gpg(revocation, "--import")
	const issue = "req -x509 -nodes -subj /CN=other "
	leaf := p.openssl(nil, issue+"-key key -CA cert -CAkey key -addext basicConstraints=CA:FALSE")
	for what, c := range map[string]struct {
		file []byte
		want string
	}{
		"armour":           {pat, ""},
		"from Windows":     {[]byte("\uFEFF" + withCRLF(pat)), ""},
		"binary":           {p.gpg(pat, "--dearmor"), ""},
		"revoked":          {p.gpg(nil, "--export pat@z.test"), "is revoked"},
		"and a revocation": {slices.Concat(pat, revocation), "several blocks"},
		"only signs":       {p.gpg(nil, "--export signs@z.test"), "is not for encryption"},
		"short":            {p.gpg(nil, "--export short@z.test"), "has 1024 bits"},
		"a keyring":        {p.gpg(nil, "--export"), "there are 4 keys"},
		"private":          {secret, "private key"},
		"private, binary":  {p.gpg(secret, "--dearmor"), "private key"},
		"cut off":          {pat[:200], "damaged"},
		"empty":            {nil, "neither"},
		"PEM":              {certificate, ""},
		"DER":              {p.openssl(certificate, "x509 -outform DER"), ""},
		"PKCS #7":          {p.openssl(nil, "crl2pkcs7 -nocrl -certfile cert"), ""},
		"a chain":          {slices.Concat(certificate, leaf), ""},
		"two people":       {slices.Concat(leaf, leaf), "several certificates"},
		"for signing":      {p.openssl(nil, issue+"-key key -addext keyUsage=digitalSignature"), "not for encryption"},
		"ECDSA":            {p.openssl(nil, issue+"-newkey ec -pkeyopt ec_paramgen_curve:P-256 -keyout ec"), "RSA"},
		"its private key":  {p.read("key"), "private key"},
	} {
		k, err := ParseKey(c.file)
		got := ""
		if err != nil {
			got = err.Error()
		} else {
			got = k.Fault(time.Now())
		}
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", what, got, c.want)
		}
	}
	if k := must(ParseKey(slices.Concat(certificate, leaf))); k.certificate.IsCA {
		t.Error("mail would be encrypted to the authority")
	}
	for want, file := range map[string][]byte{
		"public key":            pat,
		"S/MIME":                p.read("key"),
		"passphrase":            p.gpg(nil, "--passphrase secret --export-secret-keys locked@z.test"),
		"no private key for en": p.gpg(nil, "--export-secret-keys signs@z.test"),
	} {
		if _, err := ParsePrivateKeys(file); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("private keys: got %v, want %q", err, want)
		}
	}

	const day = 24 * time.Hour
	pgp := must(ParseKey(p.makePGP("soon@z.test", "100d")))
	for k, made := range map[*Key]time.Time{pgp: pgp.pgp.PrimaryKey.CreationTime, must(ParseKey(certificate)): must(ParseKey(certificate)).certificate.NotBefore} {
		for days, want := range map[time.Duration]string{
			-1: "is not valid yet", 69: "", 71: "expires on " + made.Add(100*day+time.Second).UTC().Format(time.DateOnly), 101: "has expired",
		} {
			if got, usable := k.Warning(made.Add(days * day)); got != want || usable != (days > 0 && days < 100) {
				t.Errorf("after %d days: %q, %t; want %q", days, got, usable, want)
			}
		}
	}
}
