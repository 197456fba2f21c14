package main

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"sluice/filter/literal"
)

// makePGPKey returns the files of a key that was made two days ago.
func makePGPKey(t *testing.T, days uint32) (public, private string) {
	made := time.Now().Add(-48 * time.Hour)
	c := &packet.Config{Algorithm: packet.PubKeyAlgoEdDSA, KeyLifetimeSecs: days * 86400, Time: func() time.Time { return made }}
	e, err := openpgp.NewEntity("", "", "pat@z.test", c)
	var one, other strings.Builder
	if err != nil || e.Serialize(&one) != nil || e.SerializePrivate(&other, c) != nil {
		t.Fatal("no key", err)
	}
	public = filepath.Join(t.TempDir(), "key")
	writeFile(t, public, one.String())
	writeFile(t, public+".private", other.String())
	return public, public + ".private"
}

func TestEncryption(t *testing.T) {
	public, private := makePGPKey(t, 10)
	expired, _ := makePGPKey(t, 1)
	h := startSmartHost(t, fmt.Sprintf(`dkim: [{domain: x.test, selector: r, key: %q}]
  encrypt: [{tenant: x, to: pat@z.test, key: %[2]q}, {tenant: x, to: y.test, key: %[2]q}, {tenant: x, to: old.test, key: %[3]q}, {tenant: y, to: z.test, key: %[2]q}]
  decrypt: [{tenant: y, key: %[4]q}]`, makeSigningKey(t), public, expired, private))
	h.publishKeys()
	const message = "From: a@x.test\r\nMessage-ID: <1@x.test>\r\nSubject: Figures\r\n\r\nthe secret\r\n"
	if reply := h.send("out", "a@x.test", message, "PAT+a@Z.test", "b@z.test", "c@y.test"); !strings.HasPrefix(reply, "250") {
		t.Fatal(reply)
	}
	var got []string
	var encrypted string
	for _, m := range h.remote.Messages() {
		inClear := bytes.Contains(m.Content, []byte("the secret"))
		if got = append(got, fmt.Sprint(m.To, inClear, " ", h.signers(m.Content))); !inClear {
			encrypted = string(m.Content[bytes.Index(m.Content, []byte("From: a@")):])
		}
	}
	if slices.Sort(got); fmt.Sprint(got) != "[[PAT+a@z.test] false x.test [b@z.test] true x.test [c@y.test] false x.test]" {
		t.Errorf("recipients, whether in clear, signers: %q", got)
	}

	if reply := h.send("out", "a@x.test", message, "d@old.test"); !strings.HasPrefix(reply, "451 4.7.5 [outgoing.key]") {
		t.Errorf("with an expired key: %s", reply)
	}
	if reply := h.send("out", "a@x.test", message, "e@z.test", "f@old.test"); !strings.HasPrefix(reply, "451") ||
		len(h.remote.Messages()) != 4 || fmt.Sprint(h.remote.Messages()[3].To) != "[e@z.test]" {
		t.Errorf("with an expired key and another recipient: %s, and %d messages in all", reply, len(h.remote.Messages()))
	}
	if reply := h.send("out", "a@x.test", message+literal.GTUBE()+"\r\n", "pat@z.test"); !strings.HasPrefix(reply, "550") {
		t.Errorf("spam is not scanned before it is encrypted: %s", reply)
	}
	_, out, _ := command(t, "", "check-config", h.source.File)
	var page strings.Builder
	h.writeMetrics(&page)
	if !h.hasProblem(expired+" has expired") || !h.hasProblem(public+" expires on") || !strings.Contains(out, "has expired") || !strings.Contains(out, "expires on") ||
		!strings.Contains(out, ": good") || !strings.Contains(page.String(), `sluice_encryption_keys{state="unusable"} 1`) {
		t.Errorf("a warning is missing; check-config says %s", out)
	}

	// Incoming mail is scanned inside, but delivered as it came.
	if reply := h.send("in", "a@z.test", encrypted, "c@y.test"); !strings.HasPrefix(reply, "250") || !strings.HasSuffix(string(h.last()), encrypted) {
		t.Errorf("incoming: %s", reply)
	}
	hidden := "Content-Type: multipart/encrypted; boundary=b\r\n\r\n--b\r\nContent-Type: application/pgp-encrypted\r\n\r\nVersion: 1\r\n" +
		"--b\r\nContent-Type: application/octet-stream\r\nContent-Transfer-Encoding: base64\r\n\r\n" + encryptTo(t, public, "\r\n"+literal.GTUBE()+"\r\n") + "\r\n--b--\r\n"
	for to, want := range map[string]string{"c@y.test": "550", "c@x.test": "250"} {
		if reply := h.send("in", "a@z.test", scanned(hidden), to); !strings.HasPrefix(reply, want) {
			t.Errorf("encrypted spam for %s: %s, want %s", to, reply, want)
		}
	}

	for keys, want := range map[string]string{
		"encrypt: [{to: z.test, key: %[1]q}]":                                                 `needs "tenant"`,
		"encrypt: [{tenant: x, to: z.test, key: %[1]q}, {tenant: x, to: Z.test, key: %[1]q}]": "an earlier entry",
		"decrypt: [{tenant: x, key: %[1]q}]":                                                  "this is a public key",
	} {
		text := fmt.Sprintf(smartHostConfig, h.dns.Addr, h.remote.Addr(), fmt.Sprintf(keys, public))
		if code, out, _ := command(t, text, "check-config", "-"); code != exitFailed || !strings.Contains(out, want) {
			t.Errorf("exit %d, and %q is not in %s", code, want, out)
		}
	}
}

// encryptTo returns content, encrypted to the key in a file, in base64.
func encryptTo(t *testing.T, file, content string) string {
	keys, _ := openpgp.ReadKeyRing(strings.NewReader(page(t, file)))
	var out bytes.Buffer
	w, err := openpgp.Encrypt(&out, keys, nil, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	fmt.Fprint(w, content)
	w.Close()
	return base64.StdEncoding.EncodeToString(out.Bytes())
}
