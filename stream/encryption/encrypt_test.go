package encryption

import (
	"encoding/base64"
	"math/rand/v2"
	"strings"
	"testing"

	"sluice/mail/wire"
	"sluice/policy"
)

const secretText = "the secret"

func TestFindName(t *testing.T) {
	var d Directory
	for name, to := range map[string]policy.Mailbox{
		"domain": {Domain: "Bücher.test"}, "pat": {Local: "Pat", Domain: "z.test"}, "tag": {Local: "pat+own", Domain: "z.test"}, "jo": {Local: "jö", Domain: "bücher.test"},
	} {
		if d.Add("x", to, name, nil) != nil || d.Add("x", to, name, nil) == nil {
			t.Errorf("%s is not added exactly once", name)
		}
	}
	for address, want := range map[string]string{
		"pat@z.test": "pat", "PAT@Z.TEST": "pat", `"p\at"@z.test`: "pat", "pat+a+b@z.test": "pat", "pat+OWN@z.test": "tag",
		"any@xn--bcher-kva.test": "domain", "+@BÜCHER.test": "domain", "JO\u0308@bücher.test": "jo",
		"patty@z.test": "", "pat@sub.z.test": "",
	} {
		path := must(wire.ParsePath(address))
		to := policy.Mailbox{Local: path.Local(), Domain: path.Domain()}
		if got := d.FindName("x", to); got != want || d.FindName("y", to)+d.FindName("", to) != "" {
			t.Errorf("%s has the key %q, want %q and none of other tenants", address, got, want)
		}
	}
}

// FuzzAddedText puts a line of text anywhere into the body of an encrypted message.
func FuzzAddedText(f *testing.F) {
	packets := base64.StdEncoding.EncodeToString([]byte("\x84\x02ab\xd2\xe1cd\x02ef"))
	message := wrapPGP([]byte(armourBegin + "\n\n" + packets + "\n" + armourEnd))
	body := strings.Index(message, "\r\n\r\n") + 4
	r := rand.New(rand.NewPCG(3156, 1))
	for range 200 {
		f.Add(uint16(r.IntN(len(message))), []byte{byte(r.Uint32()), byte(r.Uint32())})
	}
	passes := func(message string) bool {
		e := divide([][]byte{[]byte(message)})
		return isEncrypted(e.inner, e.body.join(nil, 0))
	}
	if !passes(message) {
		f.Fatal("the message itself does not pass")
	}
	f.Fuzz(func(t *testing.T, place uint16, octets []byte) {
		at := body + int(place)%(len(message)-body+1)
		if passes(message[:at] + "\r\n" + secretText + ".\r\n" + message[at:]) {
			t.Errorf("text at %d stays readable", at)
		}
		if (isCiphertext(octets) || isEnveloped(octets) || passes(string(octets))) && len(octets) < 3 {
			t.Errorf("%q passes", octets)
		}
	})
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func withCRLF(text []byte) string {
	return strings.ReplaceAll(strings.ReplaceAll(string(text), "\r\n", "\n"), "\n", "\r\n")
}

// wrapPGP returns a message as Thunderbird writes it.
func wrapPGP(armour []byte) string {
	return "From: a@x.test\r\nContent-Type: multipart/encrypted;\r\n protocol=\"application/pgp-encrypted\"; boundary=\"--b\"\r\n\r\n" +
		"This is an OpenPGP/MIME encrypted message (RFC 4880 and 3156)\r\n" +
		"----b\r\nContent-Type: application/pgp-encrypted\r\nContent-Description: PGP/MIME version identification\r\n\r\nVersion: 1\r\n\r\n" +
		"----b\r\nContent-Type: application/octet-stream;\r\n name=\"encrypted.asc\"\r\n\r\n" + withCRLF(armour) + "\r\n----b--\r\n"
}
