package config

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"

	"sluice/internal/pemfile"
	"sluice/internal/textfile"
	"sluice/policy"
)

func inUTF16(text string) string {
	text, _ = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
	return text
}

// savings are ways in which editors save a text.
var savings = map[string]func(string) string{
	"BOM":    func(s string) string { return "\ufeff" + s },
	"CRLF":   func(s string) string { return strings.ReplaceAll(s, "\n", "\r\n") },
	"CR":     func(s string) string { return strings.ReplaceAll(s, "\n", "\r") },
	"UTF-16": func(s string) string { return inUTF16(strings.ReplaceAll(s, "\n", "\r\n")) },
	"joined": func(s string) string { return "\ufeff" + strings.Replace(s, "\n", "\n\ufeff", 1) },
}

// refusedSavings are ways to save a text that is then not read.
var refusedSavings = map[string]func(string) string{
	"UTF-16 without a mark": func(s string) string { return inUTF16(s)[2:] },
	"UTF-32": func(s string) string {
		s, _ = utf32.UTF32(utf32.LittleEndian, utf32.UseBOM).NewEncoder().String(s)
		return s
	},
	"UTF-16 after UTF-8": func(s string) string { return s + inUTF16(s) },
	"ASCII after UTF-16": func(s string) string { return inUTF16(s) + s + s },
}

func tempFile(t *testing.T, content string) string {
	name := filepath.Join(t.TempDir(), "file")
	writeFile(t, name, content)
	return name
}

// loadWith loads a configuration in which FILE has this content, and returns its errors and warnings without file names.
func loadWith(t *testing.T, extra, content string) (l *File, errs, warnings string) {
	name := tempFile(t, content)
	l, found := Load(goodConfig(t, strings.ReplaceAll(extra, "FILE", name)+"\n"), noModules)
	e, w := found.Split()
	return l, strings.ReplaceAll(e.Error(), name, "FILE"), strings.ReplaceAll(w.Error(), name, "FILE")
}

func TestSavedConfiguration(t *testing.T) {
	const text = baseConfig + "subject_mark: \"Müll\" # why\n"
	want := mustLoad(t, Source{File: tempFile(t, text)}).Hash
	for name, save := range savings {
		if got := mustLoad(t, Source{File: tempFile(t, save(text))}); got.Hash != want {
			t.Errorf("%s: another configuration", name)
		}
	}
}

func TestOtherEncodingsAreNamed(t *testing.T) {
	const secret = "0123456789abcdef0123456789abcdef"
	want := textfile.ErrUnsupported.Error()
	for name, save := range refusedSavings {
		for extra, content := range map[string]string{
			`block: ["file:FILE"]`:             "ann@partner.test\n# more\n",
			`block: ["${file:FILE}"]`:          "ann@partner.test\nbob@partner.test\n",
			`subject_mark: "${file:FILE}"`:     "[spam]\n",
			`reports: {token: "${file:FILE}"}`: secret + "\n",
		} {
			if _, errs, warnings := loadWith(t, extra, save(content)); !strings.Contains(errs, "FILE is "+want) || strings.Contains(errs+warnings, secret) {
				t.Errorf("%s in %s: %s%s", extra, name, errs, warnings)
			}
		}
		if _, found := Load(Source{File: tempFile(t, save(baseConfig))}, noModules); len(found) != 1 || found[0].Text != want {
			t.Errorf("the configuration in %s: %v", name, found)
		}
		key := tempFile(t, save("-----BEGIN X-----\nQUJD\n-----END X-----\n"))
		for _, read := range []func(string) ([]byte, error){pemfile.Read, textfile.ReadKey} {
			if _, err := read(key); !errors.Is(err, textfile.ErrUnsupported) {
				t.Errorf("a key in %s: %v", name, err)
			}
		}
	}
}

// What is stored opens only with the very bytes that have sealed it.
func TestSealingSecretsAreNeverDecoded(t *testing.T) {
	const secret = "0123456789abcdef0123456789abcdef"
	for _, ways := range []map[string]func(string) string{savings, refusedSavings} {
		for name, save := range ways {
			content := save(secret+"\n") + "ab"
			file := tempFile(t, content)
			inEnvironment := goodConfig(t, "")
			inEnvironment.Environ = []string{"SLUICE_CONSOLE__SECRET_FILE=" + file, "SLUICE_CLUSTER__SECRET_FILE=" + file, "SLUICE_PRIVACY__KEY_FILE=" + file}
			inFile := goodConfig(t, fmt.Sprintf("console: {secret: %q}\ncluster: {secret: [%[1]q]}\nprivacy: {key: %[1]q}\n", "${file:"+file+"}"))
			for _, s := range []Source{inFile, inEnvironment} {
				l, found := Load(s, noModules)
				if errs, _ := found.Split(); len(errs) > 0 || strings.Contains(found.Error(), secret) {
					t.Fatalf("%s: %v", name, found)
				}
				for _, got := range []Secret{l.Console.Secret[0], l.Cluster.Secret[0], l.Privacy.Key} {
					if string(got) != content {
						t.Errorf("%s: %q, want %q", name, string(got), content)
					}
				}
			}
		}
	}
}

func TestListFiles(t *testing.T) {
	const block = `block: ["file:FILE"]`
	for _, c := range []struct {
		extra, content string
		problem        string // an error, or a warning if it says so
	}{
		{block, inUTF16("ann@partner.test\r\n@museum.test\r\n"), ""},
		{block, "E-Mail;Name\rann@partner.test;M\xfcller\r", ""},
		{block, "# a\x00b\nann@partner.test\n", "FILE is binary data"},
		{block, "ann@partner.test REJECT\n", ""},
		{`block: ["\u200bann@partner.test"]`, "", ""},
		{`block: ["ann@partner.test", "y.test！x.test"]`, "", ""},
		{block, "ann@partner.test\nbob@y.test＋x.test\n", "FILE:2:1: warning: not an address"},
		{block, "Ann <ann@partner.test>\nnews*@partner.test\n", "FILE:2:1: warning: " + StarInAddress},
		{block, "ann@partner.test\nco.uk\n", `FILE:2:1: warning: mail seldom comes from this ending alone; for the domains below it, write ".co.uk"`},
		{`block: [ann@partner.test, talk.googlegroups.com]`, "", `warning: "block": this seems to be the id of a mailing list, which never matches; write its address "talk@googlegroups.com"`},
		{"block: [ann@partner.test]\nallow: [Ann@partner.test]", "", `warning: "allow": never applies, as "block" has the same entry`},
		{block, "ann@partner.test\na@b@partner.test\n", "FILE:2:1: warning: not an address: it has two at signs"},
		{block, "\"bob@y.test\" <ann@partner.test>\n", "FILE:1:1: warning: left out, as it stands in a name"},
		{block + "\n" + `allow: ["file:FILE"]`, "ann@partner.test REJECT\n", `FILE:1:1: "REJECT" is not what this list does`},
		{block, "Ann;ann@partner.test;a@y.test\nBob;bob@museum.test;b@y.test\n", "FILE:1:1: two columns"},
		{block, "ann@partner.test\nj\xf6rg@partner.test\n", "FILE:2:1: not UTF-8"},
		{block, "PK\x03\x04\x14\x00", ".xlsx"},
		{block, strings.Repeat("a", textfile.MaxLine+1), "FILE:1:1: "},
		{`block: ["file:/"]`, "", "is a directory"},
		{`contact: "${file:/dev/zero}"`, "", "/dev/zero: larger than 16MiB"},
	} {
		l, errs, warnings := loadWith(t, c.extra, c.content)
		if loads := c.problem == "" || strings.Contains(c.problem, "warning"); loads != (errs == "") || !strings.Contains(errs+warnings, c.problem) || c.problem == "" && strings.Contains(warnings, "FILE") {
			t.Errorf("%s with %q: %s%s, want %q", c.extra, c.content, errs, warnings, c.problem)
		} else if loads && l.Policy.Scope(policy.Mailbox{Local: "a", Domain: "y.test"}).Listed(policy.Mailbox{Local: "ann", Domain: "partner.test"}, netip.IPv6Loopback()) != policy.Blocked {
			t.Errorf("%s with %q: not blocked", c.extra, c.content)
		}
	}
}

func TestLinesOfFiles(t *testing.T) {
	read := func(content string) (lines []string, problems string) {
		l := mustLoad(t, goodConfig(t, ""))
		l.problems = nil
		l.ReadEntries(func(line string) error { lines = append(lines, line); return nil }, []string{listFile + tempFile(t, content)}, "sites")
		return lines, l.problems.Error()
	}
	for name, save := range savings {
		if lines, problems := read(save("# ours\nbrand Süd = a.test\u00a0# why\nshort b.test\n")); strings.Join(lines, "|") != "brand Süd = a.test|short b.test" || problems != "" {
			t.Errorf("%s: %q, %s", name, lines, problems)
		}
	}
	if _, problems := read("# f\xfcr uns\nbrand S\xfcd = a.test\n"); !strings.Contains(problems, ":2:1: warning: not UTF-8") || strings.Contains(problems, ":1:1") {
		t.Errorf("a code page: %s", problems)
	}
	if lines, problems := read(strings.Repeat("a", textfile.MaxLine+1)); len(lines) > 0 || !strings.Contains(problems, ":1:1: the line is longer than 1MiB") {
		t.Errorf("a long line: %s", problems)
	}
}

func TestSavedSecrets(t *testing.T) {
	const secret = "0123456789abcdef0123456789abcdef"
	for _, c := range []struct{ path, content, want, warning string }{
		{"privacy.key", secret + "\r\n", secret, ""},
		{"privacy.key", "\ufeff" + secret + "\r\n", "\ufeff" + secret, "byte order mark"},
		{"console.secret[1]", secret + "\n\n", secret + "\n", "an empty line"},
		{"cluster.secret", inUTF16(secret), inUTF16(secret), "UTF-16"},
		{"cluster.secret.0", secret + " \n", secret + " ", "a space"},
		{"cluster.secret", "\x93\x00\xfe \x01\n\n", "\x93\x00\xfe \x01\n", ""},
		{"console.tokens[0].token", "\ufeff" + secret, "\ufeff" + secret, "clients have to send it"},
		{"reports.token", secret + "\n\n", secret, ""},
		{"routes[0].auth.password", inUTF16("pässword\r\n"), "pässword", ""},
		{"routes[0].auth.password", "\ufeffword \n", "word ", "white space"},
		{"stores[0].access_key", "\ufeff" + secret + " \r\n\r\n", secret, ""},
		{"vault.key", inUTF16("# made\r\n AGE-SECRET-KEY-1X\r\n"), "# made\nAGE-SECRET-KEY-1X", ""},
		{"subject_mark", "\ufeff[spam] \r\n", "[spam] ", ""},
		{"subject_mark", "M\xfcll\n", "M\xfcll", "not UTF-8"},
	} {
		d := newDecoder()
		got := d.valueOfFile([]byte(c.content), "FILE", c.path, Position{})
		errs, warnings := d.problems.Split()
		if said := warnings.Error(); got != c.want || len(errs) > 0 || !strings.Contains(said, c.warning) || (said == "") != (c.warning == "") || strings.Contains(said, secret) {
			t.Errorf("%s with %q: %q, %v", c.path, c.content, got, d.problems)
		}
	}
	marked := "\ufeff" + secret
	l, errs, warnings := loadWith(t, `privacy: {key: "${file:FILE}"}`, marked)
	if string(l.Privacy.Key) != marked || errs != "" || !strings.Contains(warnings, "FILE has a byte order mark") {
		t.Errorf("in the file: %s%s", errs, warnings)
	}
	s := goodConfig(t, "")
	s.Environ = []string{"SLUICE_PRIVACY__KEY_FILE=" + tempFile(t, marked)}
	if l, found := Load(s, noModules); string(l.Privacy.Key) != marked || !strings.Contains(found.Error(), "has a byte order mark") {
		t.Errorf("in the environment: %v", found)
	}
}

func TestSavedCertificates(t *testing.T) {
	public, private, _ := ed25519.GenerateKey(rand.Reader)
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour)}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		t.Fatal(err)
	}
	key, _ := x509.MarshalPKCS8PrivateKey(private)
	both := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert})) + string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))
	for name, save := range savings {
		file := tempFile(t, save(both))
		if got, err := pemfile.ReadPair(file, file); err != nil || !private.Equal(got.PrivateKey) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := pemfile.ReadPair(os.DevNull+"/none", os.DevNull); err == nil {
		t.Error("no error for a missing file")
	}
}

func TestPastedProtectedNames(t *testing.T) {
	l, errs, _ := loadWith(t, `protected_names: [{name: "Lang,\u00a0Eva\u200e", addresses: ["Eva <eva@y.test>; lang@y.test", "@z.test"]}]`, "")
	if want := []policy.ProtectedName{{Name: "Lang, Eva", Addresses: []string{"eva@y.test", "lang@y.test", "z.test"}}}; errs != "" || !reflect.DeepEqual(l.Settings.ProtectedNames, want) {
		t.Errorf("%q, %s", l.Settings.ProtectedNames, errs)
	}
	if _, errs, _ := loadWith(t, `protected_names: [{name: Eva, addresses: ["y！z"]}]`, ""); errs != "" {
		t.Errorf("a file that d1e4c584 loads: %s", errs)
	}
	for item, want := range map[string]string{
		`name: "Eva Lang <eva@y.test>"`:       "has an address in it",
		`name: "Eva Lang; Tom"`:               "each name is an item",
		`name: Eva, addresses: ["e*@y.test"]`: "a star",
	} {
		if _, errs, _ := loadWith(t, fmt.Sprintf("protected_names: [{%s}]", item), ""); !strings.Contains(errs, want) {
			t.Errorf("%s: %s", item, errs)
		}
	}
}
