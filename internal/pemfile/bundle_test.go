package pemfile

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"slices"
	"strings"
	"testing"

	"github.com/smallstep/pkcs7"
)

func bundleOf(t testing.TB, certs ...[]byte) []byte {
	der, err := pkcs7.DegenerateCertificate(slices.Concat(certs...))
	if err != nil {
		t.Fatal(err)
	}
	return der
}

// makeChain returns a certificate with its two issuers, and its key.
func makeChain(t *testing.T) (chain [][]byte, keyFile string) {
	var issuer *x509.Certificate
	var signer ed25519.PrivateKey
	for _, name := range []string{"root", "issuing", "mx.y.test"} {
		public, key, _ := ed25519.GenerateKey(nil)
		c := &x509.Certificate{Subject: pkix.Name{CommonName: name}}
		if issuer == nil {
			issuer, signer = c, key
		}
		der, err := x509.CreateCertificate(rand.Reader, c, issuer, public, signer)
		if err != nil {
			t.Fatal(err)
		}
		chain, issuer, signer = slices.Insert(chain, 0, der), c, key
	}
	der, _ := x509.MarshalPKCS8PrivateKey(signer)
	return chain, save(t, der)
}

func TestBundles(t *testing.T) {
	chain, key := makeChain(t)
	armour := func(label string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der}))
	}
	for _, order := range [][3]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
		a, b, c := chain[order[0]], chain[order[1]], chain[order[2]]
		der := bundleOf(t, a, b, c)
		windows := strings.ReplaceAll(armour("CERTIFICATE", der), "\n", "\r\n")
		for form, content := range map[string]string{
			"DER":               string(der),
			"indefinite length": "\x30\x80" + string(der[4:]) + "\x00\x00",
			"OpenSSL":           armour("PKCS7", der),
			"CMS":               armour("CMS", der),
			"signed data":       armour("PKCS #7 SIGNED DATA", der),
			"Windows":           windows,
			"byte order mark":   "\ufeff" + windows,
			"UTF-16":            "\xff\xfe" + strings.Join(strings.Split(windows, ""), "\x00") + "\x00",
			"only base64":       base64.StdEncoding.EncodeToString(der) + "\r\n",
			"joined":            armour("CERTIFICATE", a) + armour("PKCS7", bundleOf(t, b, c)),
		} {
			pair, err := ReadPair(save(t, []byte(content)), key)
			if err != nil || !slices.EqualFunc(pair.Certificate, chain, slices.Equal) {
				t.Errorf("%s in the order %v: %d certificates, %v", form, order, len(pair.Certificate), err)
			}
			text, err := Convert([]byte(content))
			if want := armour("CERTIFICATE", a) + armour("CERTIFICATE", b) + armour("CERTIFICATE", c); err != nil || string(text) != want {
				t.Errorf("%s as authorities: %.60q, %v", form, text, err)
			}
		}
	}
	if _, err := Convert(bundleOf(t)); err != errEmptyBundle {
		t.Errorf("an empty one: %v", err)
	}
	beside := armour("CERTIFICATE", chain[2]) + armour("PKCS7", bundleOf(t, chain[1])[:100])
	if text, err := Convert([]byte(beside)); err != nil || string(text) != beside {
		t.Errorf("a damaged one beside a certificate: %v", err)
	}
}
