package links

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/filter/literal"
	"sluice/policy"
	"sluice/test/smtptest"
)

// message puts content into a message of one part.
func message(fields, content string) []byte {
	return []byte("From: a@example.com\r\nDate: Thu, 1 Jan 2026 00:00:00 +0000\r\nMIME-Version: 1.0\r\n" + fields + "\r\n\r\n" + content)
}

// see runs a message through content and links and returns the
// addresses and our rules.
func see(t testing.TB, m []byte, sizes ...int) (all, rules []string) {
	t.Helper()
	var links []filter.Link
	result := filtertest.Run(t, Module{}, filtertest.Message{
		Content:   m,
		Subscribe: func(ch *filter.Channel) { filter.Links.Subscribe(ch, func(l filter.Link) { links = append(links, l) }) },
	}, sizes...)
	return urls(links), filtertest.Rules(ours(result.Findings))
}

func TestFields(t *testing.T) {
	for _, c := range []struct{ fields, want string }{
		{"Subject: see http://example.com/a", "http://example.com/a"},
		{"Subject: see example.com", "http://example.com/"},
		{"Subject: =?utf-8?B?" + base64.StdEncoding.EncodeToString([]byte("see http://example.com/")) + "?=", "http://example.com/"},
		{"List-Unsubscribe: <mailto:x@example.com>,\r\n <https://example.com/u?x=1>", "https://example.com/u?x=1"},
		{"List-Id: A list <list.example.com>", ""},
		{"X-Scanned-By: http://example.com/", ""},
	} {
		got, _ := see(t, message(c.fields, "x"))
		if s := strings.Join(got, " "); s != c.want {
			t.Errorf("%s: %s, want %s", c.fields, s, c.want)
		}
	}
}

// The charset of HTML cannot hide a link.
func TestCharsets(t *testing.T) {
	const page = `<html><body><a href="http://hidden.example/">x</a></body></html>`
	var wide bytes.Buffer
	for _, u := range utf16.Encode([]rune(page)) {
		wide.Write([]byte{byte(u), byte(u >> 8)})
	}
	seven := strings.NewReplacer("<", "+ADw-", ">", "+AD4-", `"`, "+ACI-").Replace(page)
	for name, m := range map[string][]byte{
		"plain":           message("Content-Type: text/html", page),
		"UTF-7":           message("Content-Type: text/html; charset=utf-7", seven),
		"UTF-16":          message("Content-Type: text/html; charset=utf-16le\r\nContent-Transfer-Encoding: base64", base64.StdEncoding.EncodeToString(wide.Bytes())),
		"UTF-16 unmarked": message("Content-Type: text/html\r\nContent-Transfer-Encoding: base64", base64.StdEncoding.EncodeToString(wide.Bytes())),
		"mislabelled":     message("Content-Type: text/html; charset=iso-8859-1\r\nContent-Transfer-Encoding: base64", base64.StdEncoding.EncodeToString(append([]byte("\xff\xfe"), wide.Bytes()...))),
	} {
		if got, _ := see(t, m); !slices.Contains(got, "http://hidden.example/") {
			t.Errorf("%s: not among %v", name, got)
		}
	}
}

// zip is the start of an archive, and as much data as an embedded file needs to be found.
var zip = append([]byte("PK\x03\x04\x14\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x08\x00\x00\x00\x08\x00\x00\x01\x00\x00\x00a"), bytes.Repeat([]byte{7}, 2000)...)

// Files that a page carries in itself become leaves of their own.
func TestSmuggling(t *testing.T) {
	virus := literal.EICAR()
	long := virus + strings.Repeat("x", 1500) // more than a test file's words, as in other programs
	b64 := base64.StdEncoding.EncodeToString
	quoted := func(s string, n int) string {
		var parts []string
		for len(s) > n {
			parts, s = append(parts, s[:n]), s[n:]
		}
		return `"` + strings.Join(append(parts, s), `" +`+"\n"+` "`) + `"`
	}
	for name, page := range map[string]string{
		"data in href":         `<a href="data:application/octet-stream;base64,` + b64([]byte(virus)) + `">x</a>`,
		"data, escaped":        `<a href="data:application/octet-stream,` + url.PathEscape(virus) + `">x</a>`,
		"data, entities":       `<a href="da&#116;a:;base64,` + b64([]byte(virus)) + `">x</a>`,
		"data in img":          `<img src='data:image/png;base64,` + b64([]byte(virus)) + `'>`,
		"data in style":        `<style>p{background:url(data:image/png;base64,` + b64([]byte(virus)) + `)}</style>`,
		"literal":              `<script>var a = "` + b64([]byte(long)) + `";</script>`,
		"literal, URL letter":  `<script>var a = '` + base64.URLEncoding.EncodeToString([]byte(long)) + `';</script>`,
		"literal, joined":      `<script>var a = ` + quoted(b64([]byte(long)), 76) + `;</script>`,
		"literal, in pieces":   `<script>var a = [` + strings.ReplaceAll(quoted(b64([]byte(long)), 3), "+", ",") + `].join("")</script>`,
		"literal, a line each": `<script>var n = "name", a = ""` + strings.ReplaceAll(quoted(b64([]byte(long)), 76), `" +`, `";a +=`) + `</script>`,
		"literal, hex":         `<script>var a = "` + hex.EncodeToString([]byte(long)) + `";</script>`,
		"unclosed script":      `<script>var a = "` + b64([]byte(long)) + `"`,
		"event":                `<body onload="go('` + b64([]byte(long)) + `')">`,
		"svg":                  `<svg xmlns="http://www.w3.org/2000/svg"><script><![CDATA[ var a = "` + b64([]byte(long)) + `" ]]></script></svg>`,
		"page in a page":       `<iframe src="data:text/html;base64,` + b64([]byte(`<script>"`+b64([]byte(long))+`"</script>`)) + `">`,
	} {
		found := false
		w := looking{saw: func(_ *filter.Part, b []byte) { found = found || bytes.Contains(b, []byte(virus)) }}
		filtertest.Cuts(t, w, filtertest.Message{Content: message("Content-Type: text/html", page)})
		if !found {
			t.Errorf("%s: not found", name)
		}
	}
	for name, c := range map[string]struct{ page, want string }{
		"archive in script": {`<script>var a = "` + b64(zip) + `"</script>`, RuleSmuggling},
		"archive in href":   {`<a href="data:application/zip;base64,` + b64(zip) + `">`, RuleData + " " + RuleSmuggling},
		"image in script":   {`<script>var a = "` + b64(append([]byte("GIF89a\x01\x00\x01\x00"), bytes.Repeat([]byte{7}, 2000)...)) + `"</script>`, ""},
	} {
		if _, rules := see(t, message("Content-Type: text/html", c.page)); strings.Join(rules, " ") != c.want {
			t.Errorf("%s: rules %v, want %s", name, rules, c.want)
		}
	}
}

// Strings of a script that are not pieces of a file are not submitted as one.
func TestNoPieces(t *testing.T) {
	picture := base64.StdEncoding.EncodeToString(append([]byte("GIF89a\x01\x00\x01\x00"), bytes.Repeat([]byte{7}, 2000)...))
	for name, c := range map[string]struct {
		script string
		leaves int
	}{
		"words":      {strings.Repeat("a.word='translation';\n", 500), 0},
		"sentences":  {strings.Repeat("a.text='This is a longer sentence that has some words.';\n", 100), 0},
		"apostrophe": {"// don't\n" + strings.Repeat("f('x', 1); // it's\n", 200), 0},
		"pictures":   {strings.Repeat("a.src='"+picture+"';\n", 3), 3},
		"short":      {strings.Repeat("a+='"+strings.Repeat("QUJD", 10)+"';\n", 10), 0},
	} {
		leaves := map[string]bool{}
		w := looking{saw: func(p *filter.Part, _ []byte) {
			if p.Made {
				leaves[p.Path] = true
			}
		}}
		filtertest.Run(t, w, filtertest.Message{Content: message("Content-Type: text/html", "<script>"+c.script+"</script>")})
		if len(leaves) != c.leaves {
			t.Errorf("%s: leaves %v, want %d", name, leaves, c.leaves)
		}
	}
}

// looking is the module, with a function that sees the data of all parts.
type looking struct{ saw func(*filter.Part, []byte) }

func (looking) Name() string { return "links" }

func (l looking) Open(s *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	return &listening{Module{}.Open(s, e, ch).(*scanner), l.saw}
}

type listening struct {
	*scanner
	saw func(*filter.Part, []byte)
}

func (l *listening) PartData(p *filter.Part, b []byte) { l.saw(p, b) }

// A finding is raised if a linked picture is all there is on a page, but not if there is other content.
func TestPicture(t *testing.T) {
	const picture = `<a href="http://a.test/"><img src="cid:1"></a>`
	answer := "<p>" + strings.Repeat("word ", littleText/4)
	for _, c := range []struct {
		fields, page string
		want         bool
	}{
		{"", picture, true},
		{"", "<title>" + answer + "</title><p>Open it</p>" + picture + "<!-- " + answer + " -->", true},
		{"", `<img src="cid:1"><a href="http://a.test/">Open</a>`, false},
		{"", answer + picture, false},
		{"", answer[:len(answer)/2] + picture, true},
		{"\r\nList-Unsubscribe: <http://a.test/leave>", answer[:len(answer)/2] + picture, false},
		// The logo below an answer leads to the sender's own site.
		{"", "<p>Yes</p>" + `<a href="http://www.example.com/"><img src="cid:1"></a>`, false},
		{"\r\nContent-Disposition: attachment; filename=a.html", picture, false},
	} {
		_, rules := see(t, message("Content-Type: text/html"+c.fields, c.page), 1)
		if got := slices.Contains(rules, RulePicture); got != c.want {
			t.Errorf("%s %s: %v, want %v", c.fields, c.page, got, c.want)
		}
	}
}

// A link is found inside 50 redirectors.
func TestLayers(t *testing.T) {
	inner := "http://evil.test/login"
	for i := range 50 {
		inner = fmt.Sprintf("http://r%d.example/?u=%s", i, url.QueryEscape(inner))
	}
	if len(inner) > urlSize {
		t.Fatalf("50 layers take %d octets", len(inner))
	}
	got, rules := see(t, message("Content-Type: text/html", `<a href="`+inner+`">x</a>`))
	if len(got) != 51 || !slices.Contains(got, "http://evil.test/login") {
		t.Errorf("%d links: %v", len(got), got[max(0, len(got)-3):])
	}
	if want := []string{RuleRedirector, RuleLayers, RuleLone}; !slices.Equal(rules, want) {
		t.Errorf("rules %v, want %v", rules, want)
	}
	for _, c := range []struct{ in, want string }{
		{"http://web.example/save/http://evil.test/a?b&c", "http://evil.test/a?b&c"},
		{"http://r.example/?u=http://evil.test/a?b%26c&d=e", "http://evil.test/a?b%26c"},
		{"http://r.example/?u=http%253A%252F%252Fevil.test%252Fa", "http://evil.test/a"},
		{"http://r.example/#https://evil.test/", "https://evil.test/"},
		{"http://r.example/?u=" + base64.RawURLEncoding.EncodeToString([]byte("https://evil.test/a")), "https://evil.test/a"},
		{"https://urldefense.com/v3/__http://evil.test__;!!x!y_z$", "http://evil.test/"},
		{"https://urldefense.us/v3/__http://evil.test/a*b?c=d**Ae__;Kysr!!x!y$", "http://evil.test/a+b?c=d++e"},
		{"https://urldefense.proofpoint.com/v2/url?u=http-3A__evil.test_a-3Fb&d=x", "http://evil.test/a?b"},
		{"https://www.google.com/url?q=evil.com/a&sa=x", "http://evil.com/a"},
		{"https://www.google.com/amp/s/evil.test/a", "https://evil.test/a"},
		{"https://my--site-example-com.translate.goog/a?_x_tr_sl=de", "https://my-site.example.com/a?_x_tr_sl=de"},
		{"http://a.example/?x=http://b.example/&y=http://evil.test/", "http://evil.test/"},
	} {
		if got, _ := see(t, message("Content-Type: text/html", `<a href="`+c.in+`">x</a>`)); !slices.Contains(got, c.want) {
			t.Errorf("%s: %v", c.in, got)
		}
	}
}

// Redirectors that services put around the links of honest mail raise no finding.
func TestWrapped(t *testing.T) {
	for _, href := range []string{
		"https://urldefense.com/v3/__https://www.good.test/a/__;!!x!y$",
		"https://urldefense.com/v3/__https:/www.good.test/a/__;!!x!y$", // servers take two slashes for one
		"https://urldefense.proofpoint.com/v2/url?u=https-3A__www.good.test_a&d=x",
		"https://nam01.safelinks.protection.outlook.com/?url=https%3A%2F%2Fwww.good.test%2Fa&data=05",
		"https://protect-eu.mimecast.com/s/AbCdE?domain=good.test",
		"https://url.uk.m.mimecastprotect.com/s/AbCdE?domain=good.test",
		"https://shared.outlook.inky.com/link?domain=www.good.test&t=h.x",
		"https://urldefense.us/v2/url?u=https-3A__www.good.test_a&d=x",
		"https://protect.checkpoint.com/v2/r01/___https://www.good.test___.YzJ1OnJh",
		"https://url.avanan.click/v2/___https://www.good.test/a___.YXAzOnJh",
		"https://eu-west-1.protection.sophos.com/?d=good.test&u=aHR0cHM6Ly93d3cuZ29vZC50ZXN0L2E=&i=x",
		"https://linkprotect.cudasvc.com/url?a=https%3a%2f%2fwww.good.test%2fa&c=E",
		"https://secure-web.cisco.com/1x/https%3A%2F%2Fwww.good.test%2Fa",
		"https://archive.test/2020/http:/www.good.test/a",
		"https://links.click.test/CL0/https:%2F%2Fwww.good.test%2Fa%3Fto=b%2540c.test/1/0102-3d/x=30",
	} {
		for _, m := range [][]byte{
			message("Content-Type: text/html", `<a href="`+href+`">https://www.good.test/</a>`),
			message("", "> see "+href+"\r\n"),
		} {
			if got, rules := see(t, m); len(got) < 2 || !slices.Equal(rules, []string{RuleRedirector}) {
				t.Errorf("%s: rules %v, links %v", href, rules, got)
			}
		}
	}
	if got, rules := see(t, message("", "https://ctp.trendmicro.com/wis/clicktime/v1/query?url=www.example.com&umid=1\r\n")); !slices.Contains(rules, RuleRedirector) {
		t.Errorf("a target without a scheme: %v", got)
	}
	if _, rules := see(t, message("Content-Type: text/html", `<a href="https:/www.good.test/a">x</a>`)); !slices.Contains(rules, RuleObfuscated) {
		t.Errorf("one slash in a link itself: %v", rules)
	}
}

func TestLimit(t *testing.T) {
	var b strings.Builder
	for i := range 600 {
		fmt.Fprintf(&b, "http://h%d.example/ http://h%d.example/\r\n", i, i)
	}
	got, rules := see(t, message("", b.String()))
	if len(got) != mostLinks || !slices.Equal(rules, []string{RuleLimit}) {
		t.Errorf("%d links, rules %v", len(got), rules)
	}
	got, _ = see(t, message("", strings.Repeat("http://a.example/ http://b.example/\r\n", 600)))
	if len(got) != 2 {
		t.Errorf("%d links, want each once", len(got))
	}
}

func TestLink(t *testing.T) {
	links, findings := drive{links: []string{"http://192.0.2.1/x", "mailto:a@example.com", `\\server.test\share`}}.run(t, "")
	if got := urls(links); !slices.Equal(got, []string{"http://192.0.2.1/x", "file://server.test/share"}) {
		t.Errorf("links %v", got)
	}
	if got := filtertest.Rules(findings); !slices.Equal(got, []string{RuleAddress, RuleFile}) {
		t.Errorf("rules %v", got)
	}
}

// Input made to be slow costs only a few times as much as plain text. With
// quadratic cost the test would time out.
func TestHostile(t *testing.T) {
	smtptest.Slow(t)
	readHostile(t, smtptest.Rounds(1<<17))
}

// Short input cannot show the cost, but it shows a panic or a loop without end.
func TestShortHostile(t *testing.T) { readHostile(t, 1<<13) }

func readHostile(t *testing.T, size int) {
	for _, unit := range []string{
		".", ":", "a.", "a:", "://", "http:", "http://", "http://a", "http://a.b:", "(dot)", "[.]", "a(dot)", " [.] a", "a.b@", "h**p:",
		"<", "<a ", "<a href=", "<a href='", "<!--", "-->", "<!-->", "<script>", "</script", "<style>url(", "<title><a href='", "&", "&#", "&amp", "&a;",
		"<a href=http://a.test>", "<a href=\"<a href='", "%3c", "\\x3c", "<a/href=//a.b ", "<svg><p on=", "www.", "\u200b", "。", "ａ．",
		"aHR0c", "<a href=http://a.test/?u=http://b.test/http%3A%2F%2F", "<a href=http://a%25%32%35", "<a href=//%%36%31", "<img srcset=', ", "@import '", "<p style='@import ",
		"<a href=data:,a ", "<a href=javascript:http://a.b ", "<base href=http://a.b><a href=", "<a href=http://x.test>http://y.test",
	} {
		for _, kind := range []bool{false, true} {
			text := strings.Repeat(unit, size/len(unit))
			read := func(content string, sizes ...int) {
				_, findings := drive{html: kind}.run(t, content, sizes...)
				if slices.ContainsFunc(findings, func(f policy.Finding) bool { return f.Rule == "links.failed" }) {
					t.Errorf("%.60q, HTML %v: %v", content, kind, findings)
				}
			}
			read(text)
			read("<script>"+text, 100, 1000, 10000)
			read(`<a href="http://a.test/` + text)
		}
	}
}

// TestCorpora reads public collections of mail, each message cut in two ways.
func TestCorpora(t *testing.T) {
	root := os.Getenv("SLUICE_CORPORA")
	if root == "" {
		t.Skip("corpora: SLUICE_CORPORA is not set")
	}
	n := 0
	for _, folder := range []string{"mime4j", "mail-parser", "rspamd-messages", "mimekit"} {
		err := filepath.WalkDir(filepath.Join(root, folder), func(path string, e os.DirEntry, err error) error {
			if err != nil || e.IsDir() {
				return err
			}
			m, err := os.ReadFile(path)
			if err != nil || len(m) > 4<<20 {
				return err
			}
			whole, rules := see(t, m)
			cut, cutRules := see(t, m, slices.Repeat([]int{997}, len(m)/997+1)...)
			if !slices.Equal(whole, cut) || !slices.Equal(rules, cutRules) {
				t.Errorf("%s: whole %v %v, cut %v %v", filepath.Base(path), whole, rules, cut, cutRules)
			}
			n += len(whole)
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	t.Logf("%d links", n)
}
