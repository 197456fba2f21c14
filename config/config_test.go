package config

import (
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"sluice/policy"
)

// goodConfig returns a source whose file is good and has extra at its end.
func goodConfig(t *testing.T, extra string) Source {
	t.Helper()
	file := filepath.Join(t.TempDir(), "sluice.yaml")
	writeFile(t, file, baseConfig+extra)
	return Source{File: file}
}

const baseConfig = `hostname: mx.test
listeners: [{address: "127.0.0.1:0"}]
admin: {address: "127.0.0.1:0"}
routes:
  - domains: [y.test]
    servers: [{address: "127.0.0.1:9"}]
    auth: {username: u, password: hunter2}
    tls_name: server.test
`

func writeFile(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// noModules has one rule and takes every list of files.
var noModules = &Modules{
	Rules:       []string{"literal.gtube"},
	Attachments: func(*Attachments) (*policy.Opaque, error) { return &policy.Opaque{Name: "any"}, nil },
}

func mustLoad(t *testing.T, s Source) *File {
	t.Helper()
	l, found := Load(s, noModules)
	if errs, _ := found.Split(); len(errs) > 0 {
		t.Fatal(errs)
	}
	return l
}

// Defaults < file < environment < flags.
func TestOrder(t *testing.T) {
	s := goodConfig(t, "limits: {sessions: 1, recipients: 1, errors: 1}\n")
	s.Environ = []string{"SLUICE_LIMITS__RECIPIENTS=2", "SLUICE_LIMITS__ERRORS=2"}
	s.Flags = []string{"limits.errors=3"}
	got := mustLoad(t, s).Limits
	if got.Sessions != 1 || got.Recipients != 2 || got.Errors != 3 || got.IdleCommands != 100 {
		t.Errorf("got %+v", got)
	}
}

func TestEnvironment(t *testing.T) {
	secretFile := filepath.Join(t.TempDir(), "secret")
	writeFile(t, secretFile, "from the file\n\n")
	for _, c := range []struct {
		name    string
		environ []string
		path    func(*File) any
		want    any
		problem string // one line, or none
	}{
		{"top level", []string{"SLUICE__HOSTNAME=other.test"}, func(l *File) any { return string(l.Hostname) }, "other.test", ""},
		{"nested", []string{"SLUICE_ADMIN__ADDRESS=127.0.0.1:1"}, func(l *File) any { return string(l.Admin.Address) }, "127.0.0.1:1", ""},
		{"list", []string{"SLUICE_LIMITS__EXEMPT=10.0.0.0/8, ::1"}, func(l *File) any { return len(l.Limits.Exempt) }, 2, ""},
		{"empty list", []string{"SLUICE_LIMITS__EXEMPT="}, func(l *File) any { return len(l.Limits.Exempt) }, 0, ""},
		{"item of a list", []string{"SLUICE_ROUTES__0__TLS=pin", "SLUICE_ROUTES__0__PINS=" + strings.Repeat("00", 32)},
			func(l *File) any { return l.Routes[0].TLS }, "pin", ""},
		// Kubernetes sets such names for a Service called sluice.
		{"not ours", []string{"SLUICE_PORT=tcp://10.0.0.1:25", "SLUICE_SERVICE_HOST=10.0.0.1"}, func(l *File) any { return string(l.Hostname) }, "mx.test", ""},
		// Only the last line end is removed: a secret may end in one.
		{"file", []string{"SLUICE_ROUTES__0__AUTH__PASSWORD_FILE=" + secretFile}, func(l *File) any { return string(l.Routes[0].Auth.Password) }, "from the file\n",
			"environment SLUICE_ROUTES__0__AUTH__PASSWORD_FILE: warning: " + secretFile + " has an empty line, which counts as a part of the password"},
		{"file wins", []string{"SLUICE_ROUTES__0__AUTH__PASSWORD_FILE=" + secretFile, "SLUICE_ROUTES__0__AUTH__PASSWORD=plain"},
			func(l *File) any { return string(l.Routes[0].Auth.Password) }, "from the file\n",
			"environment SLUICE_ROUTES__0__AUTH__PASSWORD: warning: SLUICE_ROUTES__0__AUTH__PASSWORD_FILE is set too and wins"},
		{"no such file", []string{"SLUICE_PRIVACY__KEY_FILE=/nonexistent"}, nil, nil, "environment SLUICE_PRIVACY__KEY_FILE: open /nonexistent: no such file or directory"},
		{"single underscore", []string{"SLUICE_LIMITS_SESSIONS=3"}, func(l *File) any { return l.Limits.Sessions }, 20000,
			"environment SLUICE_LIMITS_SESSIONS: warning: has no effect; write SLUICE_LIMITS__SESSIONS"},
		{"unknown", []string{"SLUICE_ADMIN__ADRESS=x"}, nil, nil, `environment SLUICE_ADMIN__ADRESS: unknown key "adress"; nearest "address"`},
		{"no such item", []string{"SLUICE_ROUTES__1__TLS=none"}, nil, nil, `environment SLUICE_ROUTES__1__TLS: "routes" has no item "1"; it has 1, counted from 0`},
		{"a map", []string{"SLUICE__LIMITS=x"}, nil, nil, `environment SLUICE__LIMITS: "limits" can only be written in the file`},
		{"bad value", []string{"SLUICE__SHADOW=perhaps"}, nil, nil, `environment SLUICE__SHADOW: "shadow": want true or false, got "perhaps"`},
		{"bad together", []string{"SLUICE_ROUTES__0__TLS=none"}, nil, nil, ""},
	} {
		s := goodConfig(t, "")
		s.Environ = c.environ
		l, found := Load(s, noModules)
		if c.path != nil {
			if got := c.path(l); !reflect.DeepEqual(got, c.want) {
				t.Errorf("%s: got %v, want %v", c.name, got, c.want)
			}
		}
		if c.problem != "" && (len(found) == 0 || found[0].String() != c.problem) {
			t.Errorf("%s: problems %v, want %q first", c.name, found, c.problem)
		}
		if c.problem == "" && c.path != nil && len(found) > 0 {
			t.Errorf("%s: %v", c.name, found)
		}
	}
}

func TestSecretFiles(t *testing.T) {
	dir := t.TempDir()
	writeFile(t, dir+"/user", "u\r\n")
	writeFile(t, dir+"/a", "p\n")
	text := strings.NewReplacer("username: u", `username: "${file:`+dir+`/user}"`, "hunter2", `"x${file:`+dir+`/a}y${file:`+dir+`/a}"`).Replace(baseConfig)
	writeFile(t, dir+"/sluice.yaml", text)
	l := mustLoad(t, Source{File: dir + "/sluice.yaml"})
	if got := l.Routes[0].Auth; got.Username != "u" || got.Password != "xpyp" {
		t.Errorf("got %q %q", got.Username, string(got.Password))
	}
	if dump := l.Dump(true); !strings.Contains(dump, `username: "${file:`) || strings.Contains(dump, "xpyp") {
		t.Errorf("dump shows what came from a file:\n%s", dump)
	}
}

// No secret is in a dump, a problem, or the hash.
func TestSecretsStaySecret(t *testing.T) {
	l := mustLoad(t, goodConfig(t, "privacy: {key: 0123456789abcdef-canary}\n"))
	if dump := l.Dump(true); strings.Contains(dump, "hunter2") || strings.Contains(dump, "canary") {
		t.Errorf("dump:\n%s", dump)
	}
	other := goodConfig(t, "privacy: {key: another-key-of-some-length}\n")
	if got := mustLoad(t, other); got.Hash != l.Hash {
		t.Error("the hash depends on a secret")
	}
	s := goodConfig(t, "")
	s.Flags = []string{"privacy.key=0123456789abcdef-canary"}
	_, found := Load(s, noModules)
	if len(found) == 0 || strings.Contains(found.Error(), "canary") {
		t.Errorf("a secret as an argument: %v", found)
	}
}

// A dump is a configuration with the same settings.
func TestDumpRoundTrip(t *testing.T) {
	l := mustLoad(t, goodConfig(t, `rules: {"literal.gtube": {action: reject, text: "no: \"thanks\"\ntwice"}}
subject_mark: "\u00e9: \"x\""
timeouts: {connect: 90m, scan: 1500ms, server_write: 1h}
limits: {exempt: [], max_message: 1500000B}
contact: "yes"
`))
	dumped := strings.ReplaceAll(l.Dump(true), redacted, "hunter2")
	file := filepath.Join(t.TempDir(), "dump.yaml")
	writeFile(t, file, dumped)
	again := mustLoad(t, Source{File: file})
	if again.Hash != l.Hash {
		t.Errorf("%s\nbecame\n%s", l.Dump(true), again.Dump(true))
	}
}

func TestScalarNotations(t *testing.T) {
	for text, want := range map[string]Size{"0": 0, "1B": 1, "256KiB": 256 << 10, "50MB": 50e6, "2GiB": 2 << 30, "7kB": 7000} {
		got, err := parseSize(text)
		if err != nil || got != want {
			t.Errorf("size %s: %d, %v", text, got, err)
		}
		if again, err := parseSize(got.String()); err != nil || again != got {
			t.Errorf("size %s prints as %s", text, got)
		}
	}
	for _, text := range []string{"", "1", "KiB", "1.5KiB", "-1B", "1 B", "9000000TiB", "1K", "1kib", "99999999999999999999B"} {
		if _, err := parseSize(text); err == nil {
			t.Errorf("size %q was taken", text)
		}
	}
	for text, want := range map[string]time.Duration{"0": 0, "0s": 0, "1h30m": 90 * time.Minute, "585s": 585 * time.Second, "1.5s": 1500 * time.Millisecond} {
		got, err := ParseDuration(text)
		if err != nil || got != want {
			t.Errorf("duration %s: %s, %v", text, got, err)
		}
		if again, err := ParseDuration(FormatDuration(got)); err != nil || again != got {
			t.Errorf("duration %s prints as %s", text, got)
		}
	}
}

func TestNearest(t *testing.T) {
	for _, c := range [][3]string{
		{"lisen", "listeners", "aliases"},
		{"hostanme", "hostname", "shutdown"},
		{"Limits", "limits", "listeners"},
	} {
		if got := nearestOf(c[0], []string{c[2], c[1]}); got != c[1] {
			t.Errorf("nearest to %s is %s, want %s", c[0], got, c[1])
		}
	}
	for _, word := range []string{"zzz", "foo", "x", "bogus", "perhaps"} {
		if got := nearest(word, []string{"hostname", "log", "mailboxes", "block", "scan"}); got != "" {
			t.Errorf("%s is like nothing, but got %q", word, got)
		}
	}
}

// A file that is too large is refused: its beginning may say something else.
func TestFileTooLarge(t *testing.T) {
	s := goodConfig(t, "#"+strings.Repeat(" ", maxFile)+"\nshadow: true\n")
	want := s.File + ": larger than 32MiB; long lists can be in files of their own (file:PATH)"
	if _, found := Load(s, noModules); len(found) != 1 || found[0].String() != want {
		t.Errorf("got %v, want %s", found, want)
	}
}

func TestLastKey(t *testing.T) {
	for path, want := range map[string]string{
		"hostname": "hostname", "routes[0].tls": "tls", "routes[2].domains[11]": "domains[11]",
		"rules[literal.gtube]": "rules", "rules[literal.gtube].route": "route",
		"tenants[1].mailboxes[a.b@y.test]": "mailboxes", "domain_settings[[1.2.3.4]]": "domain_settings",
		"tenants[0].domain_settings[y.test].thresholds.tag": "tag", "tenants[0]": "tenants[0]",
	} {
		if got := lastKey(path); got != want {
			t.Errorf("%s: %s, want %s", path, got, want)
		}
	}
}

// If a list's file changes, so does the hash of the configuration.
func TestListFileInHash(t *testing.T) {
	list := filepath.Join(t.TempDir(), "block")
	writeFile(t, list, "foe.test\n")
	s := goodConfig(t, "block: [\"file:"+list+"\"]\n")
	before := mustLoad(t, s)
	writeFile(t, list, "foe.test\nother.test\n")
	if after := mustLoad(t, s); after.Hash == before.Hash {
		t.Errorf("hash %s stays", after.Hash)
	}
}

// TestSettingsInPages: settings in the documentation exist and accept the values
// shown. Fragments of a configuration are completed by their indentation.
func TestSettingsInPages(t *testing.T) {
	found := 0
	paths, err := filepath.Glob("../docs/*/*.md")
	if err != nil {
		t.Fatal(err)
	}
	top, err := filepath.Glob("../docs/*.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range append(append(paths, top...), "../README.md") {
		page, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
			text := m[1]
			switch {
			case strings.HasPrefix(text, "apiVersion:"):
				continue
			case strings.HasPrefix(text, "  - domains:"):
				text = "routes:\n" + text
			case strings.HasPrefix(text, "    - name:"):
				text = "antivirus:\n  engines:\n" + text
			case strings.HasPrefix(text, "    "):
				text = "routes:\n  - domains: [y.test]\n" + text
			}
			found++
			l := &File{decoder: newDecoder()}
			l.read = func(string) ([]byte, error) { return []byte(strings.Repeat("what the file has", 2)), nil }
			if tree := treeOf(path, []byte(text), &l.problems); tree != nil {
				l.section(tree, reflect.ValueOf(&l.Config).Elem(), "")
			}
			for _, p := range l.problems {
				if !strings.HasSuffix(p.Text, "is missing") { // it is only a part
					t.Errorf("%s: %s in\n%s", path, p.Text, text)
				}
			}
		}
	}
	if found < 20 {
		t.Errorf("found only %d", found)
	}
}

// FuzzConfig: reading a configuration never panics, and a refused one has a
// problem that says why.
func FuzzConfig(f *testing.F) {
	files, _ := fs.Glob(os.DirFS("../daemon/assemble/testdata/config"), "*.yaml")
	for _, name := range files {
		text, err := os.ReadFile("../daemon/assemble/testdata/config/" + name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(string(text))
	}
	f.Add(baseConfig)
	f.Fuzz(func(t *testing.T, text string) {
		l := &File{decoder: newDecoder(), name: "f", modules: noModules, sums: map[string][32]byte{}}
		l.read = fstest.MapFS{}.ReadFile
		setDefaults(reflect.ValueOf(&l.Config).Elem())
		tree := treeOf("f", []byte(text), &l.problems)
		if tree == nil {
			if len(l.problems) == 0 {
				t.Error("no tree and no problem")
			}
			return
		}
		l.section(tree, reflect.ValueOf(&l.Config).Elem(), "")
		l.checkPresence()
		l.checkRoutes()
		l.buildPolicy()
		if errs, _ := l.problems.Split(); len(errs) == 0 && (l.Hostname == "" || len(l.Routes) == 0) {
			t.Error("taken without what it needs")
		}
		l.Dump(true)
	})
}

// Every action can be written in the configuration.
func TestActionsInConfig(t *testing.T) {
	for _, in := range []reflect.Type{reflect.TypeFor[Rule](), reflect.TypeFor[UserRule]()} {
		field, _ := in.FieldByName("Action")
		words := strings.Split(field.Tag.Get("oneof"), "|")
		for a := range policy.Actions {
			if name := policy.Action(a).String(); !slices.Contains(words, name) || len(words) != policy.Actions {
				t.Errorf("%s.action takes %q, which lacks %s or has too many", in.Name(), words, name)
			}
		}
	}
}

func TestExamplesAreKeptWhereThereAreStores(t *testing.T) {
	for _, c := range []struct {
		text string
		want bool
	}{{smallFile, false}, {largeFile, true}, {largeFile + "learned: {keep: false}\n", false}} {
		if got := loadText(t, c.text).Learned.Keep; got != c.want {
			t.Errorf("learned.keep is %t for\n%s", got, c.text)
		}
	}
}

func TestForgeriesAndEarlyDigestsNeedNoKey(t *testing.T) {
	if l := loadText(t, smallFile); l.AuthForged != "remove" || !l.EarlyDigests {
		t.Errorf("authres_forged is %s, and early_digests %t", l.AuthForged, l.EarlyDigests)
	}
}
