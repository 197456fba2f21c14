package daemon

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp"

	"sluice/filter/literal"
	"sluice/mail/dkim/signing"
	"sluice/test/proxytest"
)

func TestEncryption(t *testing.T) {
	public, private := proxytest.MakePGPKey(t, 10)
	expired, _ := proxytest.MakePGPKey(t, 1)
	h := startSmartHost(t, fmt.Sprintf(`dkim: [{domain: x.test, selector: r, key: %q}]
  encrypt: [{tenant: x, to: pat@z.test, key: %[2]q}, {tenant: x, to: y.test, key: %[2]q}, {tenant: x, to: old.test, key: %[3]q}, {tenant: y, to: z.test, key: %[2]q}]
  decrypt: [{tenant: y, key: %[4]q}]`, makeSigningKey(t, signing.RSA), public, expired, private))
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
	var page strings.Builder
	h.writeMetrics(&page)
	if !h.hasProblem(expired+" has expired") || !h.hasProblem(public+" expires on") || !strings.Contains(page.String(), `sluice_encryption_keys{state="unusable"} 1`) {
		t.Error("a warning is missing")
	}

	// Incoming mail is scanned inside, but delivered as it came.
	if reply := h.send("in", "a@z.test", encrypted, "c@y.test"); !strings.HasPrefix(reply, "250") || !strings.HasSuffix(string(h.last()), encrypted) {
		t.Errorf("incoming: %s", reply)
	}
	hidden := "Content-Type: multipart/encrypted; boundary=b\r\n\r\n--b\r\nContent-Type: application/pgp-encrypted\r\n\r\nVersion: 1\r\n" +
		"--b\r\nContent-Type: application/octet-stream\r\nContent-Transfer-Encoding: base64\r\n\r\n" + encryptTo(t, public, "\r\n"+literal.GTUBE()+"\r\n") + "\r\n--b--\r\n"
	for to, want := range map[string]string{"c@y.test": "550", "c@x.test": "250"} {
		if reply := h.send("in", "a@z.test", proxytest.Scanned(hidden), to); !strings.HasPrefix(reply, want) {
			t.Errorf("encrypted spam for %s: %s, want %s", to, reply, want)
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
