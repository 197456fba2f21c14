//go:build integration

package encryption

import (
	"bytes"
	"encoding/base64"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/mail/wire"
	"sluice/stream"
	"sluice/test/smtptest"
)

func anyRoom(int64) error { return nil }

// send returns the copies of a message for keys, of which nil is none.
func send(t *testing.T, message string, reserve func(int64) error, now time.Time, keys ...*Key) (copies []*stream.Copy) {
	t.Helper()
	d := Directory{keys: map[string]*Key{}}
	content := slices.Collect(slices.Chunk([]byte(message), max(7, len(message)/100)))
	for i, k := range keys {
		c := &stream.Copy{Content: slices.Clone(content)}
		if k != nil {
			c.Name = string(rune('a' + i))
			d.keys[c.Name] = k
		}
		copies = append(copies, c)
	}
	if err := d.encryptCopies(t.Context(), copies, reserve, now); err != nil || string(bytes.Join(content, nil)) != message {
		t.Fatalf("error %v, or the original has changed", err)
	}
	return copies
}

func textOf(c *stream.Copy) string { return string(bytes.Join(c.Content, nil)) }

func TestPeersReadCopies(t *testing.T) {
	t.Parallel()
	p := newPeer(t)
	pgp, smime := must(ParseKey(p.makePGP("pat@z.test", "10d"))), must(ParseKey(p.makeCertificate()))
	p.gpg(nil, "--quick-generate-key rsa@z.test rsa2048 encrypt never")
	rsa := must(ParseKey(p.gpg(nil, "--export rsa@z.test")))
	const outer, text = "From: a@x.test\r\nSubject: Two\r\n lines\r\n", "Content-Type: text/plain\r\n\r\n"
	large := secretText + string(smtptest.Lines(5000)) + "\r\n"
	const inner = "Content-Type: multipart/mixed;\r\n boundary=b\r\nContent-Transfer-Encoding: 8bit\r\n\r\n--b\r\n\r\n.Grüße \r\n" + secretText + "\r\n--b--\r\n"
	for message, want := range map[string]string{
		"DKIM-Signature: bh=" + secretText + "\r\nMIME-Version: 1.0\r\n" + outer + inner: inner,
		outer + "\r\n" + large:                      text + large,
		outer + secretText + "\r\nPIN: 1\r\n":       text + secretText + "\r\nPIN: 1\r\n", // without the empty line
		"From a@x.test Mon Jan 1 12:00\r\n" + outer: text,
	} {
		copies := send(t, message, anyRoom, time.Now(), pgp, nil, smime, rsa)
		if textOf(copies[1]) != message {
			t.Error("the copy without a key has changed")
		}
		for _, c := range []*stream.Copy{copies[0], copies[2], copies[3]} {
			sent := textOf(c)
			if strings.Contains(sent, secretText) || !strings.HasPrefix(sent, outer+"MIME-Version: 1.0\r\nContent-Type: ") || withCRLF([]byte(sent)) != sent || !strings.HasSuffix(sent, "\r\n") {
				t.Errorf("sent %.600q", sent)
			}
			var got []byte
			if c == copies[2] {
				got = p.openssl([]byte(sent), "cms -decrypt -binary -inkey key -recip cert")
			} else {
				got = p.gpg([]byte(sent), "--decrypt")
			}
			if string(got) != want {
				t.Errorf("copy %s is read as %.200q, want %.200q", c.Name, got, want)
			}
			if textOf(send(t, sent, anyRoom, time.Now(), pgp)[0]) != sent {
				t.Errorf("copy %s is encrypted a second time", c.Name)
			}
		}
	}

	// A copy names only its own key, so a recipient learns nothing of the others.
	copies := send(t, outer, anyRoom, time.Now(), pgp, smime, rsa)
	if packets := string(p.gpg([]byte(textOf(copies[0])), "--list-packets")); strings.Count(packets, ":pubkey enc packet") != 1 || !strings.Contains(packets, "mdc_method") {
		t.Error(packets)
	}
	if structure := string(p.openssl([]byte(textOf(copies[1])), "cms -cmsout -print")); strings.Count(structure, "d.ktri") != 1 || !strings.Contains(structure, "aes-256-cbc") {
		t.Error(structure)
	}

	later := time.Now().Add(20 * 24 * time.Hour)
	if c := send(t, outer, anyRoom, later, pgp, smime); c[0].Refusal.Code != 451 || c[0].Rule != RuleKey || c[0].Content != nil || c[1].Refusal.Code != 0 {
		t.Errorf("an expired key and a good one: %v, %v", c[0].Refusal, c[1].Refusal)
	}
	if c := send(t, textOf(copies[0]), anyRoom, later, pgp)[0]; c.Refusal.Code != 0 {
		t.Error("encrypted mail waits for a key that it does not need")
	}
	noRoom := func(int64) error { return &wire.ReplyError{Reply: wire.ReplyMemory} }
	for _, c := range send(t, outer, noRoom, time.Now(), pgp, smime) {
		if c.Refusal != wire.ReplyMemory || c.Content != nil {
			t.Errorf("without memory: %v", c.Refusal)
		}
	}
}

// Nearly all that encryption allocates has been reserved.
func TestMemoryIsCounted(t *testing.T) {
	p := newPeer(t)
	message := append([]byte("From: a@x.test\r\n\r\n"), smtptest.Lines(100_000)...)
	for _, k := range []*Key{must(ParseKey(p.makePGP("pat@z.test", "never"))), must(ParseKey(p.makeCertificate()))} {
		var reserved int64
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		sent := must(k.protect([][]byte{message}, &room{reserve: func(n int64) error { reserved += n; return nil }}, time.Now()))
		runtime.ReadMemStats(&after)
		kept, allocated := int64(cap(sent[1])), int64(after.TotalAlloc-before.TotalAlloc)
		t.Logf("%d octets: %d reserved, %d allocated", len(message), reserved, allocated)
		if kept > reserved || k.pgp == nil && allocated > reserved+1<<20 { // the other library only makes small garbage
			t.Errorf("%d reserved, but %d kept and %d allocated", reserved, kept, allocated)
		}
	}
}

func TestAlreadyEncrypted(t *testing.T) {
	t.Parallel()
	p := newPeer(t)
	k := must(ParseKey(p.makePGP("pat@z.test", "never")))
	p.makeCertificate()
	content := []byte("Content-Type: text/plain\r\n\r\n" + secretText + string(smtptest.Lines(200)))
	armour := p.gpg(content, "--armor -z 0 --comment Hello --sign --encrypt -r pat@z.test")
	pgp, inline := wrapPGP(armour), "From: a@x.test\r\n\r\n"+withCRLF(armour)
	cms := func(how string) string { return withCRLF(p.openssl(content, "cms "+how)) }
	smime := cms("-encrypt -aes128 cert")
	signed := p.gpg(content, "--armor -z 0 --sign")
	appended := base64.StdEncoding.EncodeToString(slices.Concat(p.gpg(armour, "--dearmor"), p.gpg(signed, "--dearmor")))
	for what, c := range map[string]struct {
		message string
		passes  bool
	}{
		"PGP/MIME":                {pgp, true},
		"through Exchange":        {asExchange(pgp), true}, // gpgit#6
		"inline":                  {inline, true},
		"inline, quoted":          {"Content-Transfer-Encoding: quoted-printable\r\n" + strings.ReplaceAll(inline, "=", "=3D"), true},
		"S/MIME":                  {smime, true},
		"S/MIME, streamed":        {cms("-encrypt -stream -aes256 cert"), true},
		"S/MIME with GCM":         {cms("-encrypt -aes-256-gcm cert"), true},
		"text among marks":        {"\r\n" + armourBegin + "\r\n\r\n" + secretText + "\r\n" + armourEnd + "\r\n", false}, // hushline#1573
		"a quoted armour":         {strings.Replace(inline, "\r\n\r\n", "\r\n\r\n"+secretText+"\r\n", 1), false},
		"a footer":                {inline + secretText + "\r\n", false},
		"only declared":           {wrapPGP([]byte(secretText)), false},
		"only signed":             {wrapPGP(signed), false},
		"a further packet":        {wrapPGP([]byte(armourBegin + "\n\n" + appended + "\n" + armourEnd)), false},
		"a preamble":              {strings.Replace(pgp, "3156)", "3156) "+secretText, 1), false},
		"an epilogue":             {pgp + secretText + "\r\n", false},
		"a third part":            {strings.Replace(pgp, "----b--", "----b\r\n\r\n"+secretText+"\r\n----b--", 1), false},
		"a first part":            {strings.Replace(asExchange(pgp), "text/plain\r\n\r\n", "text/plain\r\n\r\n"+secretText, 1), false},
		"text in a part's header": {strings.Replace(pgp, "identification\r\n", "identification\r\n"+secretText+"\r\n", 1), false},
		"text in the control":     {strings.Replace(pgp, "Version: 1", "Version: 1\r\n"+secretText, 1), false},
		"two types":               {"Content-Type: text/html\r\n" + pgp, false},
		"S/MIME, only signed":     {strings.Replace(cms("-sign -nodetach -signer cert -inkey key"), "signed-data", "enveloped-data", 1), false},
		"S/MIME with a footer":    {smime + "Regards1\r\n", false},
		"S/MIME, only declared":   {"Content-Type: application/pkcs7-mime; smime-type=enveloped-data\r\n\r\n" + secretText + "\r\n", false},
	} {
		sent := textOf(send(t, c.message, anyRoom, time.Now(), k)[0])
		if (sent == c.message) != c.passes || strings.Contains(sent, secretText) || sent == "" {
			t.Errorf("%s: want it to pass: %t; sent %.300q", what, c.passes, sent)
		}
	}
}
