//go:build integration

package signing

import (
	"bytes"
	"crypto/ed25519"
	"encoding/base64"
	"os/exec"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

func TestKeyFiles(t *testing.T) {
	program := smtptest.NeedPeer(t, "openssl")
	openssl := func(in []byte, line string) []byte {
		command := exec.Command(program, strings.Fields(line)...)
		command.Stdin = bytes.NewReader(in)
		return must(command.Output())
	}
	encode := func(b []byte) []byte { return base64.StdEncoding.AppendEncode(nil, b) }
	r, e := must(ParseKey("x.test", "s", rsaFile())), must(ParseKey("x.test", "s", must(MakeKey(Ed25519))))
	pkcs1, public := openssl(rsaFile(), "rsa -traditional"), openssl(rsaFile(), "pkey -pubout")
	for _, c := range []struct {
		what string
		file []byte
		want string // the record, or a part of the error
	}{
		{"PKCS #1, as opendkim-genkey writes it", pkcs1, r.Record},
		{"from Windows", append([]byte("\uFEFF"), bytes.ReplaceAll(pkcs1, []byte("\n"), []byte("\r\n"))...), r.Record},
		{"after its public key", append(public, rsaFile()...), r.Record},
		{"DER", openssl(rsaFile(), "pkey -outform DER"), r.Record},
		{"in a table of OpenDKIM", encode(openssl(rsaFile(), "rsa -traditional -outform DER")), r.Record},
		{"rspamd's Ed25519", append(encode(e.Key.(ed25519.PrivateKey)), '\n'), e.Record},
		{"dkimpy's Ed25519", encode(e.Key.(ed25519.PrivateKey).Seed()), e.Record},
		{"encrypted PKCS #8", openssl(rsaFile(), "pkey -aes256 -passout pass:secret"), "passphrase"},
		{"encrypted PKCS #1", openssl(rsaFile(), "rsa -traditional -aes256 -passout pass:secret"), "passphrase"},
		{"public", public, "public key"},
		{"the record", []byte(r.ZoneLine()), "public key"},
		{"the value of p=", []byte(r.Record[strings.Index(r.Record, "p=")+2:]), "public key"},
		{"short", openssl(nil, "genrsa 768"), "has 768 bits"},
		{"ECDSA", openssl(nil, "genpkey -algorithm ec -pkeyopt ec_paramgen_curve:P-256"), "neither RSA nor Ed25519"},
		{"cut off", rsaFile()[:500], "damaged"},
		{"64 other octets", encode(make([]byte, 64)), "damaged"},
		{"empty", nil, "no private key"},
	} {
		k, err := ParseKey("x.test", "s", c.file)
		if err == nil && k.Record != c.want || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got error %v, want %.40s", c.what, err, c.want)
		}
	}
	if k := must(ParseKey("x.test", "s", openssl(nil, "genrsa 1024"))); !strings.Contains(k.Warning(), "only 1024") || r.Warning()+e.Warning() != "" {
		t.Errorf("warnings %q, %q, %q", k.Warning(), r.Warning(), e.Warning())
	}
}
