package proxytest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"sluice/quarantine/vault"
)

// VaultKeyFile returns what stands in a configuration for a new key file.
func VaultKeyFile(t *testing.T) string {
	t.Helper()
	key, err := vault.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "key")
	WriteFile(t, file, key)
	return `"${file:` + file + `}"`
}

// MakeCertificate writes a certificate for name and its key.
func MakeCertificate(t *testing.T, dir, file, name string, expires time.Time) (certFile, keyFile string) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(expires.Unix()), Subject: pkix.Name{CommonName: name}, DNSNames: []string{name},
		NotBefore: expires.Add(-1000 * time.Hour), NotAfter: expires,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	certFile, keyFile = filepath.Join(dir, file+".crt"), filepath.Join(dir, file+".key")
	WriteFile(t, certFile, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})))
	WriteFile(t, keyFile, string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER})))
	return certFile, keyFile
}

// MakePGPKey returns the files of a key that was made two days ago.
func MakePGPKey(t *testing.T, days uint32) (public, private string) {
	made := time.Now().Add(-48 * time.Hour)
	c := &packet.Config{Algorithm: packet.PubKeyAlgoEdDSA, KeyLifetimeSecs: days * 86400, Time: func() time.Time { return made }}
	e, err := openpgp.NewEntity("", "", "pat@z.test", c)
	var one, other strings.Builder
	if err != nil || e.Serialize(&one) != nil || e.SerializePrivate(&other, c) != nil {
		t.Fatal("no key", err)
	}
	public = filepath.Join(t.TempDir(), "key")
	WriteFile(t, public, one.String())
	WriteFile(t, public+".private", other.String())
	return public, public + ".private"
}
