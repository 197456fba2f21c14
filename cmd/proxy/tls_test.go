package main

import (
	"crypto/ed25519"
	"crypto/x509"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sluice/config"
)

// makeTLSKey returns the name of a file with what "sluice tls key" prints.
func makeTLSKey(t *testing.T, flags ...string) string {
	t.Helper()
	code, key, stderr := command(t, "", append([]string{"tls", "key"}, flags...)...)
	if code != exitDone {
		t.Fatal(stderr)
	}
	file := filepath.Join(t.TempDir(), "tls.key")
	writeFile(t, file, key)
	return file
}

// acmeConfig returns a file for mx.y.test that has a store. Its authority is never the default one.
func acmeConfig(t *testing.T, listener, console, acme string) string {
	if !strings.Contains(acme, "directory") {
		acme += `, directory: "https://127.0.0.1:9/"`
	}
	return fmt.Sprintf(`hostname: mx.y.test
listeners: [{address: "127.0.0.1:0"%s}]
routes: [{domains: [y.test], servers: [{address: "127.0.0.1:9"}]}]
stores: [{name: disk, url: "file://%s"}]
console: {secret: %q%s}
acme: {%s}
`, listener, t.TempDir(), storeSecret, console, acme)
}

const (
	withACME    = ", tls: {acme: true}"
	acmeConsole = `, address: "127.0.0.1:0", url: "https://Filter.y.test"` + withACME
)

func TestACMESettings(t *testing.T) {
	good, edwards := "agree: true, key: "+makeTLSKey(t, "--ecdsa"), filepath.Join(t.TempDir(), "key.der")
	der, _ := x509.MarshalPKCS8PrivateKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	writeFile(t, edwards, string(der))
	var many []string
	for i := range 21 {
		many = append(many, fmt.Sprintf("mx%d.y.test", i))
	}
	whole := acmeConfig(t, withACME, acmeConsole, good)
	for _, c := range []struct{ file, want string }{
		{whole, "-: good"},
		{acmeConfig(t, withACME, "", `agree: true, key: ["${file:`+makeTLSKey(t)+`}"]`), "-: good"},
		{acmeConfig(t, "", "", good), "warning: the certificate is ordered, but not used"},
		{acmeConfig(t, withACME, acmeConsole, good+", names: [mx.y.test]"), "warning: filter.y.test of console.url is missing"},
		{acmeConfig(t, withACME, "", strings.Replace(good, "true", "false", 1)), "accept its terms"},
		{acmeConfig(t, withACME, "", "agree: true"), `key "key" is missing`},
		{acmeConfig(t, withACME, "", "agree: true, key: "+edwards), "want RSA"},
		{acmeConfig(t, withACME, "", "agree: true, key: /nonexistent/key"), "no such file"},
		{acmeConfig(t, withACME, "", good+", names: [mx]"), `no certificate can be ordered for "mx"`},
		{acmeConfig(t, withACME, "", good+", names: ["+strings.Join(many, ", ")+"]"), "the limit is 20"},
		{acmeConfig(t, withACME, "", good+`, directory: "http://127.0.0.1:9/"`), "begins with https://"},
		{acmeConfig(t, withACME, withACME, good), "this needs console.address"},
		{acmeConfig(t, ", tls: {acme: true, cert: a, key: b}", "", good), "in the place of cert and key"},
		{acmeConfig(t, ", name: acme"+withACME, "", good), "socket for challenges"},
		{acmeConfig(t, ", tls: {certs: [{acme: true, cert: a, key: b}]}", "", good), `key "acme" is not for this section`},
		{strings.Replace(whole, "stores:", "#", 1), "acme needs stores"},
		{strings.Replace(whole, "\nacme:", "\n#", 1), "this needs the section acme"},
	} {
		if _, stdout, stderr := command(t, c.file, "check-config", "-"); !strings.Contains(stdout, c.want) {
			t.Errorf("got %s%swant %s", stdout, stderr, c.want)
		}
	}
	l := mustLoad(t, config.Source{File: "-", Stdin: strings.NewReader(whole + "provision: {mx: [mx2.bücher.test, mx.y.test]}\n")})
	if want := []string{"mx.y.test", "mx2.xn--bcher-kva.test", "filter.y.test"}; !slices.Equal(l.Order.Names, want) {
		t.Errorf("names %q, want %q", l.Order.Names, want)
	}
}
