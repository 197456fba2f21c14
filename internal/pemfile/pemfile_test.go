package pemfile

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/x509"
	"encoding/pem"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

func save(t *testing.T, content []byte) string {
	name := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(name, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func TestDER(t *testing.T) {
	pair := smtptest.TheCA().Certificate("mx.y.test")
	key := pair.PrivateKey.(*ecdsa.PrivateKey)
	pkcs8, _ := x509.MarshalPKCS8PrivateKey(key)
	sec1, _ := x509.MarshalECPrivateKey(key)
	chain := save(t, slices.Concat(pair.Leaf.Raw, pair.Leaf.Raw))
	for _, der := range [][]byte{pkcs8, sec1} {
		if got, err := ReadPair(chain, save(t, der)); err != nil || len(got.Certificate) != 2 || !key.Equal(got.PrivateKey) {
			t.Errorf("%d certificates, %v", len(got.Certificate), err)
		}
		if got, err := ReadKey(save(t, der)); err != nil || !key.Equal(got) {
			t.Errorf("the key alone: %v", err)
		}
	}
	if _, err := ReadKey(chain); err == nil || !strings.Contains(err.Error(), "holds no private key") {
		t.Errorf("a certificate as a key: %v", err)
	}
}

func TestChainInAnyOrder(t *testing.T) {
	pair, other := smtptest.TheCA().Certificate("mx.y.test"), smtptest.TheCA().Certificate("other.y.test")
	der, _ := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	encode := func(c *x509.Certificate) []byte {
		return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})
	}
	ca, _ := pem.Decode(smtptest.TheCA().PEM())
	got, err := ReadPair(save(t, slices.Concat(encode(other.Leaf), smtptest.TheCA().PEM(), encode(pair.Leaf))), save(t, der))
	if err != nil || !slices.EqualFunc(got.Certificate, [][]byte{pair.Leaf.Raw, ca.Bytes, other.Leaf.Raw}, slices.Equal) || !got.Leaf.Equal(pair.Leaf) {
		t.Errorf("%d certificates, %v", len(got.Certificate), err)
	}
	if _, err := ReadPair(save(t, slices.Concat(smtptest.TheCA().PEM(), encode(other.Leaf))), save(t, der)); err == nil {
		t.Error("a chain without the key's certificate is taken")
	}
}

// The binary ones begin as OpenSSL and Windows write them.
var refused = []struct{ content, want string }{
	{"\x30\x82\x09\xc7\x02\x01\x03\x30\x82\x09\x7d" + pkcs7Types + "\x01\xa0\x82", "openssl pkcs12"},
	{"\x30\x80\x02\x01\x03\x30\x80" + pkcs7Types + "\x01\xa0\x80", "PKCS #12"},
	{"\x30\x82\x03\x4b" + pkcs7Types + "\x02\xa0\x82", "PKCS #7"},
	{"-----BEGIN PKCS7-----\nMIID\n-----END PKCS7-----\n", "PKCS #7"},
	{"\x30\x11\x30\x0b\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x05\x0d\x04\x02\xab\xcd", "passphrase"},
	{"-----BEGIN ENCRYPTED PRIVATE KEY-----\nMIID\n-----END ENCRYPTED PRIVATE KEY-----\n", "passphrase"},
	{"-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-256-CBC,00\n\nMIID\n-----END RSA PRIVATE KEY-----\n", "passphrase"},
}

func TestErrorsNameTheForm(t *testing.T) {
	cert := save(t, smtptest.TheCA().PEM())
	for _, c := range refused {
		file := save(t, []byte(c.content))
		_, ofPair := ReadPair(cert, file)
		_, ofKey := ReadKey(file)
		for _, err := range []error{ofPair, ofKey} {
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%q: got %v, want %q", c.content, err, c.want)
			}
		}
	}
}

// checkConvert demands that content stays as it is, is refused, or is all in the PEM.
func checkConvert(t *testing.T, content []byte) {
	_, _ = Convert(content) // must not panic
	text, err := convertDER(content)
	if err != nil || text == nil {
		return
	}
	if isBundle(content) {
		if len(ParseCertificates(text)) == 0 {
			t.Errorf("%x became %s", content, text)
		}
		return
	}
	var der []byte
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		der = append(der, block.Bytes...)
	}
	if !bytes.Equal(der, content) {
		t.Errorf("%x became %s", content, text)
	}
}

func TestDamagedDER(t *testing.T) {
	r, leaf := rand.New(rand.NewPCG(1, 2)), smtptest.TheCA().Certificate("mx.y.test").Leaf.Raw
	forms := [][]byte{leaf, bundleOf(t, leaf)}
	for i := range 1000 {
		der := forms[i%2]
		damaged := slices.Clone(der[:len(der)-r.IntN(2)*r.IntN(len(der))])
		damaged[r.IntN(len(damaged))] = byte(r.Uint32())
		checkConvert(t, damaged)
	}
}

func FuzzConvert(f *testing.F) {
	for _, c := range refused {
		f.Add([]byte(c.content))
	}
	f.Add(bundleOf(f, smtptest.TheCA().Certificate("mx.y.test").Leaf.Raw))
	f.Fuzz(checkConvert)
}

func TestReadExactMendsOnlyWhatIsUnusable(t *testing.T) {
	ca := string(smtptest.TheCA().PEM())
	crlf := strings.ReplaceAll(ca, "\n", "\r\n")
	for content, want := range map[string]string{crlf: crlf, "\ufeff" + ca: ca, "\xff\xfe" + strings.Join(strings.Split(crlf, ""), "\x00") + "\x00": ca} {
		if got, err := ReadExact(save(t, []byte(content))); err != nil || string(got) != want {
			t.Errorf("%.20q: %.40q, %v", content, got, err)
		}
	}
}
