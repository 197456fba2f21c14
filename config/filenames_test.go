package config

import (
	"encoding/pem"
	"reflect"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

func TestFileIsMeant(t *testing.T) {
	pair := smtptest.KeyPairFile(t, smtptest.TheCA().Certificate("mx.y.test"))
	block, _ := pem.Decode(smtptest.TheCA().PEM())
	const route = `  - {domains: [z.test], servers: [{address: "127.0.0.1:25"}], ca: "${file:FILE}"}`
	ca := func(l *File) string { return l.Routes[len(l.Routes)-1].CA }
	blocked := func(l *File) string { return l.Block[0] }
	site := func(l *File) string { return l.Sites[0] }
	for _, c := range []struct {
		extra, content string
		get            func(*File) string
		want           string // a prefix; /: the file itself
	}{
		{route, string(smtptest.TheCA().PEM()), ca, "/"},
		{route, string(block.Bytes), ca, "/"},
		{route, pair + "\n", ca, pair},
		{`block: ["${file:FILE}"]`, "# ours\nspam.test\nx@junk.test\n", blocked, "file:/"},
		{`block: ["${file:FILE}"]`, "spam.test, junk.test", blocked, "file:/"},
		{`block: ["${file:FILE}"]`, "spam.test\n", blocked, "spam.test"},
		{`allow: ["${file:FILE}"]`, "a.test\nb.test\n", func(l *File) string { return l.Allow[0].Sender }, "file:/"},
		{`sites: ["${file:FILE}"]`, "hosting a.test\nhosting b.test\n", site, "file:/"},
		{`sites: ["${file:FILE}"]`, "hosting a.test\n", site, "hosting a.test"},
		{`link_lists: [{name: own, url: "${file:FILE}"}]`, "https://a.test/\nhttps://b.test/\n", func(l *File) string { return string(l.LinkLists[0].URL) }, "file:/"},
		{`link_lists: [{name: own, url: "${file:FILE}"}]`, "https://a.test/\n", func(l *File) string { return string(l.LinkLists[0].URL) }, "https://a.test/"},
		{`brand: {logo: "${file:FILE}"}`, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 1 1"/>`, func(l *File) string { return l.Brand.Logo.URL() }, "data:image/svg"},
	} {
		l, errs, warnings := loadWith(t, c.extra, c.content)
		if errs+warnings != "" || !strings.HasPrefix(c.get(l), c.want) || !strings.Contains(l.Dump(false), "${file:") {
			t.Errorf("%s with %.40q: got %q, want %q; %s%s", c.extra, c.content, c.get(l), c.want, errs, warnings)
		}
	}
}

func TestSettingsThatNameAFileHaveTheTag(t *testing.T) {
	eachKey(func(section string, f field) {
		doc := f.Tag.Get("doc")
		if f.Type != reflect.TypeFor[Secret]() && (strings.HasPrefix(doc, "PEM file") || strings.HasPrefix(doc, "File ")) && f.Tag.Get("file") == "" {
			t.Errorf("%s lacks the tag file", join(section, f.key))
		}
	})
}

func TestSecretThatLooksLikeAPath(t *testing.T) {
	for secret, warns := range map[string]bool{
		"FILE": true, "/etc/sluice/portal.token": true, "/run/secrets/portal": true, "file:/data/portal/token": true, "portal-of-customers.token": true,
		"${file:FILE}": false, "/q8Zr5Tb8Wd1Yc6k3J9x2/Qm7Lp0=": false, "correct horse battery staple": false,
	} {
		_, errs, warnings := loadWith(t, `console: {tokens: [{name: portal, token: "`+secret+`"}]}`, "k3J9x2Qm7Lp0Zr5Tb8Wd1Yc6")
		if errs != "" || strings.Contains(warnings, `"${file:PATH}"`) != warns || strings.Contains(warnings, secret) {
			t.Errorf("%s: %s%s", secret, errs, warnings)
		}
	}
}
