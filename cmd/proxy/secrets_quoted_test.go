package main

import (
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"syscall"
	"testing"

	"sluice/config"
	"sluice/test/smtptest"
)

// A planted is a key or a secret that no output may have.
type planted struct {
	name, text string
	core       string // the part of text that is secret
	// onlyByOrigin: it is like any other text, so it is known only if it comes from a file or a variable.
	onlyByOrigin bool
	// likeName: a setting such as a name takes it from the file, and then the dump has it.
	likeName bool
}

func listPlanted() []planted {
	seed := sha256.Sum256([]byte("planted"))
	der, _ := x509.MarshalPKCS8PrivateKey(ed25519.NewKeyFromSeed(seed[:])) // it knows this kind
	inHex, inBase64 := hex.EncodeToString(seed[:]), base64.StdEncoding.EncodeToString(seed[:])
	const age, password, words = "GFPYYSJZGFPYYSJZ7XK2W9DLM4RTQ8VNCH3E5U0A6PFYJSZG2KXW7D9LMQ", "tiger#lily/walrus@zebra", "Quokka: jumps, zigzagging vixen"
	return []planted{
		{name: "PEM", text: string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})), core: base64.StdEncoding.EncodeToString(der)},
		{name: "OpenPGP", text: "-----BEGIN PGP PRIVATE KEY BLOCK-----\n\n" + inBase64 + "\n=abcd\n-----END PGP PRIVATE KEY BLOCK-----\n", core: inBase64},
		{name: "age", text: "AGE-SECRET-KEY-1" + age, core: age},
		{name: "hex", text: inHex[:32], core: inHex[:32], likeName: true},
		{name: "base64", text: inBase64, core: inBase64, likeName: true},
		{name: "URL", text: "https://ann:tigerlilywalrus@127.0.0.1:1/", core: "tigerlilywalrus"},
		{name: "broken URL", text: "redis://ann:" + password + "@127.0.0.1:1/0", core: password},
		{name: "words", text: words, core: words, onlyByOrigin: true},
	}
}

// check fails the test if output has six characters in a row of the secret, in any case.
func (p planted) check(t *testing.T, what, output string) {
	t.Helper()
	const piece = 6
	core, lower := strings.ToLower(p.core), strings.ToLower(output)
	for i := 0; i+piece <= len(core); i++ {
		if at := strings.Index(lower, core[i:i+piece]); at >= 0 {
			t.Errorf("%s quotes the secret (%s): …%s…", what, p.name, lower[max(0, at-120):min(len(lower), at+80)])
			return
		}
	}
}

// eachSetting calls f with the keys that lead to each setting below t, and its type. "0" stands for the first item of
// a list.
func eachSetting(t reflect.Type, keys []string, f func(keys []string, t reflect.Type)) {
	below := func(key string) []string { return append(slices.Clone(keys), key) }
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if len(keys) > 0 {
		f(keys, t)
	}
	switch t.Kind() {
	case reflect.Slice:
		if t.Elem().Kind() != reflect.Uint8 && t != reflect.TypeFor[config.EngineAddresses]() {
			eachSetting(t.Elem(), below("0"), f)
		}
	case reflect.Map:
		f(below(plantedKey), t)
		eachSetting(t.Elem(), below("ann@y.test"), f)
	case reflect.Struct:
		fields := slices.DeleteFunc(reflect.VisibleFields(t), func(f reflect.StructField) bool { return f.Tag.Get("key") == "" })
		if len(fields) > 0 {
			f(below(plantedKey), t)
		}
		for _, field := range fields {
			eachSetting(field.Type, below(field.Tag.Get("key")), f)
		}
	}
}

// plantedKey, as the last of some keys, says that the secret is written in the place of a key.
const plantedKey = "?"

// withValue returns parsed JSON in which the setting at keys has a value.
func withValue(in any, keys []string, value string) any {
	switch section, _ := in.(map[string]any); {
	case len(keys) == 0:
		return value
	case keys[0] == "0":
		list, _ := in.([]any)
		if len(list) == 0 {
			list = []any{nil}
		}
		list[0] = withValue(list[0], keys[1:], value)
		return list
	case section == nil:
		return withValue(map[string]any{}, keys, value)
	case keys[0] == plantedKey:
		section[value] = "x"
		return section
	default:
		section[keys[0]] = withValue(section[keys[0]], keys[1:], value)
		return section
	}
}

// listSurroundings returns a good configuration as JSON, under "", and what it gets in addition for the settings below
// a path. Many checks run only if the other settings are good.
func listSurroundings(t *testing.T, dir string) map[string]string {
	ca, cert, key := filepath.Join(dir, "ca.pem"), filepath.Join(dir, "cert.pem"), filepath.Join(dir, "tls.key")
	authority := smtptest.NewCA()
	pair := authority.Certificate("mx.y.test")
	der, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, ca, string(authority.PEM()))
	writeFile(t, cert, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: pair.Certificate[0]})))
	writeFile(t, key, string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})))
	files := fmt.Sprintf(`"cert": %q, "key": %q`, cert, key)
	const (
		secret = `"a secret that is long enough for all settings"`
		route  = `"servers": [{"address": "127.0.0.1:9"}]`
		stores = `"console": {"secret": ` + secret + `}, "stores": [{"name": "s", "url": "https://127.0.0.1:9", "bucket": "mail", "access_key": "a", "secret_key": "b"}]`
		relay  = `"relay": {"routes": [{"domains": ["*"], ` + route + `}], `
	)
	return map[string]string{
		"":                `"hostname": "mx.y.test", "listeners": [{"address": "127.0.0.1:0"}], "routes": [{"domains": ["y.test"], ` + route + `}]`,
		"listeners":       `"listeners": [{"address": "127.0.0.1:0", "tls": {` + files + `, "certs": [{` + files + `}]}}]`,
		"routes":          `"routes": [{"domains": ["y.test"], ` + route + `, "auth": {"username": "u", "password": "p"}, "client_cert": {` + files + `}}]`,
		"relay":           relay + `"clients": [{"name": "office", "networks": ["127.0.0.1"]}]}`,
		"relay.dkim":      relay + fmt.Sprintf(`"dkim": [{"domain": "y.test", "selector": "s", "key": %q}]}`, key),
		"relay.encrypt":   relay + fmt.Sprintf(`"encrypt": [{"to": "z.test", "key": %q}]}`, cert),
		"tenants":         `"tenants": [{"name": "school", "domains": ["y.test"]}]`,
		"console":         `"console": {"address": "127.0.0.1:0", "tls": {` + files + `}, "tokens": [{"name": "portal", "token": ` + secret + `}]}`,
		"stores":          stores,
		"vault":           stores,
		"provision":       stores,
		"cluster":         `"cluster": {"secret": ` + secret + `, "redis": "rediss://127.0.0.1:9", "redis_client_cert": {` + files + `}}`,
		"ldap":            `"ldap": {"url": "ldaps://127.0.0.1:9", "base": "dc=test", "bind": "cn=reader", "password": "p"}`,
		"oidc":            `"oidc": {"issuer": "https://127.0.0.1:9", "client_id": "c", "client_secret": "s"}`,
		"antivirus":       `"antivirus": {"engines": [{"name": "e", "type": "rspamd", "address": "127.0.0.1:9", "tls": true}]}`,
		"modules":         fmt.Sprintf(`"modules": [{"name": "own", "command": [%q]}]`, filepath.Join(dir, "absent")),
		"llm":             `"llm": {"url": "https://127.0.0.1:9/v1", "model": "m", "key": "k"}`,
		"dns_lists":       `"dns_lists": [{"name": "list", "zone": "list.test", "score": 1}]`,
		"link_lists":      `"link_lists": [{"url": "https://127.0.0.1:9/list"}]`,
		"user_rules":      `"user_rules": [{"name": "own", "when": "true", "score": 1}]`,
		"protected_names": `"protected_names": [{"name": "Ann Lee"}]`,
		"allow":           `"allow": [{"sender": "z.test", "rules": ["literal.gtube"]}]`,

		"antivirus.engines.0.url": `"antivirus": {"engines": [{"name": "e", "type": "icap"}]}`,
	}
}

// A key and a secret go into each setting, in each way. The other kinds go into the first setting of each type, and into
// the first text of each name.
func TestNoSettingQuotesASecret(t *testing.T) {
	smtptest.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	surroundings, all := listSurroundings(t, dir), listPlanted()
	for i, p := range all {
		writeFile(t, filepath.Join(dir, fmt.Sprint(i)), p.text)
	}
	write := func(keys []string, value string) string {
		text := surroundings[""]
		for i := range keys {
			if more := surroundings[strings.Join(keys[:i+1], ".")]; more != "" {
				text += ", " + more // of equal keys the last counts
			}
		}
		var parsed any
		if err := json.Unmarshal([]byte("{"+text+"}"), &parsed); err != nil {
			t.Fatal(err)
		}
		if value != "" {
			parsed = withValue(parsed, keys, value)
		}
		out, _ := json.MarshalIndent(parsed, "", " ") // it was JSON
		return string(out)
	}
	settings, refused, dumped := 0, 0, 0
	seen := map[string]int{}
	eachSetting(reflect.TypeFor[config.Config](), nil, func(keys []string, of reflect.Type) {
		settings++
		alike := of.String()
		if of.Kind() == reflect.String {
			alike += strings.Join(keys[max(0, len(keys)-2):], ".")
		} else if of.Kind() == reflect.Struct {
			alike += keys[len(keys)-1]
		}
		seen[alike]++
		path, isKey := strings.Join(keys, "."), keys[len(keys)-1] == plantedKey
		variable := "SLUICE__" + strings.ToUpper(strings.Join(keys, "__"))
		for i, p := range all {
			if seen[alike] > 1 && p.name != "PEM" && p.name != "hex" {
				continue
			}
			file := filepath.Join(dir, fmt.Sprint(i))
			// The commands are called without parsing a command line, which would take most of the time.
			try := func(way, value string, dumps bool, environ, flags []string) {
				var out strings.Builder
				conf := write(keys, value)
				a := &app{ctx: t.Context(), stdin: strings.NewReader(conf), stdout: &out, stderr: &out, environ: environ}
				err := (&checkConfigCommand{File: "-", configFlags: configFlags{flags}}).Run(a)
				if err != nil {
					refused++
				} else if dumps {
					dumped++
					a.stdin = strings.NewReader(conf)
					err = (&dumpCommand{Config: "-", configFlags: configFlags{flags}}).Run(a)
				}
				p.check(t, path+", "+way, fmt.Sprint(&out, err))
			}
			if !p.onlyByOrigin {
				try("pasted", p.text, !p.likeName, nil, nil)
			}
			if isKey {
				continue
			}
			try("${file:…}", "${file:"+file+"}", true, nil, nil)
			if keys[len(keys)-1] == "0" {
				try("file:", "file:"+file, true, nil, nil)
			}
			if slices.Contains(keys, "ann@y.test") { // only the file can set what is in a map
				continue
			}
			try("a variable", "", !p.onlyByOrigin, []string{variable + "=" + p.text}, nil)
			try("_FILE", "", true, []string{variable + "_FILE=" + file}, nil)
			if !p.onlyByOrigin {
				try("--set", "", !p.likeName, nil, []string{path + "=" + p.text})
			}
		}
	})
	t.Logf("%d settings; %d files were refused, %d dumped", settings, refused, dumped)
	if settings < 300 || refused == 0 || dumped == 0 {
		t.Error("these are too few")
	}
}

const withoutSecrets = "hostname: mx.y.test\nlisteners: [{address: \"127.0.0.1:0\"}]\nroutes: [{domains: [y.test], servers: [{address: \"127.0.0.1:9\"}]}]\n"

// A password may have any character, also those that mean something in YAML or in a URL.
func TestNoMistakeQuotesAPassword(t *testing.T) {
	p := planted{name: "password", core: "tigerlilywalrus"}
	for _, line := range []string{
		`privacy: {key: abc,%s}`, `privacy: {key: "%s}`, `privacy: {key: '%s}`, `privacy: {key: %s`, `privacy: {key:%s}`,
		"privacy:\n  key: !%s", "privacy:\n  key: !!%s", "privacy:\n  key: |%s", "privacy:\n  key: >%s", "privacy:\n  key: @%s",
		"privacy:\n  key: {%s}", "privacy:\n  key: a: %s", "privacy:\n  key: \"a\\q%s\"", "privacy:\n  key:\t\"%s",
		"reports:\n  token: *.%s", "console:\n  secret: *%s", "console: {tokens: [%s]}", "console: {tokens: %s}",
		`cluster: {redis: "redis://:%s#1@127.0.0.1:9"}`, `cluster: {redis: "redis://:%s/@127.0.0.1:9"}`, `cluster: {redis: "redis://ann:%s"}`,
		`cluster: {redis: "redis://127.0.0.1:9/%s"}`, `cluster: {redis: "redis://127.0.0.1:9?password=%s&db=x"}`, `cluster: {redis: "%s@127.0.0.1:9"}`,
		`cluster: {redis: "redis://127.0.0.1:9,password=%s"}`, `cluster: {peers: "ann:%s@127.0.0.1"}`,
		`relay: {routes: [{domains: ["*"], servers: [{address: "ann:%s@127.0.0.1:587"}]}]}`,
		`relay: {routes: [{domains: ["*"], servers: [{address: "smtp://ann@y.test:%s@127.0.0.1:587"}]}]}`,
		`ldap: {url: "ldaps://cn=reader:%s@127.0.0.1", base: dc=test}`, `refusal_url: "ftp://127.0.0.1/?token=%s"`,
		`stores: [{name: s, url: "s3://KEY:a b/%s@127.0.0.1/mail"}]`, "reports: {token: %[1]s}\nlookahead: %[1]s",
	} {
		_, stdout, stderr := command(t, withoutSecrets+fmt.Sprintf(line, p.core)+"\n", "check-config", "-")
		if !strings.HasPrefix(stdout, "-:") || strings.HasPrefix(stdout, "-: good") {
			t.Errorf("%s: no problem with its position: %s", line, stdout+stderr)
		}
		p.check(t, line, stdout+stderr)
	}
	for _, p := range listPlanted()[:3] {
		for _, args := range [][]string{{"check-config", "--", p.text}, {"check-config", "-", p.text}, {"check-config", "-", "--set=" + p.text}} {
			_, stdout, stderr := command(t, withoutSecrets, args...)
			p.check(t, "an argument", stdout+stderr)
		}
		for _, indent := range []string{"", "  ", "    "} {
			_, stdout, stderr := command(t, withoutSecrets+"learned:\n  model: "+strings.ReplaceAll(p.text, "\n", "\n"+indent), "check-config", "-")
			p.check(t, "lines without quotes", stdout+stderr)
		}
	}
}

func TestErrorsWithoutSecretsSayWhatToWrite(t *testing.T) {
	file, key := filepath.Join(t.TempDir(), "key.pem"), listPlanted()[0].text
	writeFile(t, file, key)
	oneLine := file + ".line" // could hold a path
	writeFile(t, oneLine, listPlanted()[0].core)
	const dkim, want = "relay: {dkim: [{domain: y.test, selector: s, key: %q}]}", "; want the name of a file here, not its content"
	if code, stdout, _ := command(t, withoutSecrets+fmt.Sprintf(dkim, "${file:"+makeTLSKey(t)+"}"), "check-config", "-"); code != exitDone {
		t.Errorf("${file:…} does not name the key's file: %s", stdout)
	}
	for _, c := range []struct{ line, variable, value, begins, ends string }{
		{line: fmt.Sprintf(dkim, "${file:"+oneLine+"}"), begins: "-:4:51: open [content of " + oneLine + "]", ends: fmt.Sprintf("%s: write %q without ${file:…}", want, oneLine)},
		{line: fmt.Sprintf(dkim, key), begins: "-:4:51: open [redacted]", ends: want},
		{fmt.Sprintf(dkim, file), "SLUICE_RELAY__DKIM__0__KEY_FILE", file, "environment SLUICE_RELAY__DKIM__0__KEY_FILE: open", want + ": leave out _FILE"},
		{"", "SLUICE_PRIVACY__KEY_FILE", "correct horse battery", "environment SLUICE_PRIVACY__KEY_FILE: open [value of", want},
		{line: fmt.Sprintf("subject_mark: %q", listPlanted()[2].text), begins: `-:4:15: warning: "subject_mark" has a private key in it`},
		// Other values are quoted.
		{line: fmt.Sprintf(dkim, "/nonexistent/key.pem"), begins: "-:4:51: open /nonexistent/key.pem: no such file or directory"},
		{"", "SLUICE_ROUTES__0__CA", "certs/absent.pem", "environment", "open certs/absent.pem: no such file or directory"},
		{line: "lookahead: 256 kilobytes", begins: `-:4:12: "lookahead": want a size`, ends: `got "256 kilobytes"`},
		{"", "SLUICE_ROUTES__0__SERVERS__0__ADDRESS", "mail.y.test", "environment", `got "mail.y.test"; write "mail.y.test:25" or the like`},
	} {
		t.Run("", func(t *testing.T) {
			if c.variable != "" {
				t.Setenv(c.variable, c.value)
			}
			_, stdout, _ := command(t, withoutSecrets+c.line+"\n", "check-config", "-")
			if line, _, _ := strings.Cut(stdout, "\n"); !strings.HasPrefix(line, c.begins) || !strings.HasSuffix(line, c.ends) {
				t.Errorf("got %s\nwant %s…%s", stdout, c.begins, c.ends)
			}
		})
	}
}

func TestReloadQuotesNoSecret(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	at, dir, all := smtptest.FreeAddrs(t, 2), t.TempDir(), listPlanted()
	file, admin, url := filepath.Join(dir, "sluice.yaml"), at[1], all[5]
	good := fmt.Sprintf(`hostname: mx.y.test
listeners: [{address: %q}]
admin: {address: %q}
log: {level: debug}
dns: {servers: [%q]}
routes: [{domains: [y.test], servers: [{address: "127.0.0.1:1"}], auth: {username: ann, password: %[4]s}}]
cluster: {secret: %[4]s%[4]s%[4]s, redis: "redis://ann:%[4]s@127.0.0.1:1"}
ldap: {url: "ldaps://127.0.0.1:1", base: dc=test, bind: cn=reader, password: %[4]s}
fingerprint: {feeds: [{url: "%[5]s?token=%[4]s", key: [%[6]q]}]}
`, at[0], admin, smtptest.StartDNS(t).Addr, url.core, url.text, base64.StdEncoding.EncodeToString(make([]byte, ed25519.PublicKeySize)))
	writeFile(t, file, good)
	p := start(t, nil, "run", "--config", file)
	var shown strings.Builder
	readLog := func(until string) {
		t.Helper()
		for line := range p.lines {
			if fmt.Fprintln(&shown, line); strings.HasPrefix(fmt.Sprint(line["msg"]), until) {
				return
			}
		}
		t.Fatalf("the program ended before it said %q: %q\n%s", until, p.takeWarnings(), &shown)
	}
	readLog("admin")
	for i, secret := range all {
		name := filepath.Join(dir, fmt.Sprint(i))
		writeFile(t, name, secret.text)
		for line, logged := range map[string]string{
			"relay: {dkim: [{domain: y.test, selector: s, key: %q}]}": "reload failed",
			"learned: {model: %q}": "reloaded", // with a warning
		} {
			writeFile(t, file, good+fmt.Sprintf(line, "${file:"+name+"}"))
			_, stdout, stderr := command(t, "", "reload", "--admin", admin)
			want := "[content of " + name + "]"
			if strings.Contains(secret.text, "\n") { // it is no path, so the file itself is meant
				want = file + ":10:"
			}
			if !strings.Contains(stdout+stderr, want) {
				t.Fatalf("the answer lacks %s: %s", want, stdout+stderr)
			}
			shown.WriteString(stdout + stderr)
			readLog(logged)
		}
		for _, page := range []string{"/-/api/v1/status", "/-/api/v1/changes", "/-/settings", "/status", "/-/api/v1/settings/tenant:", "/metrics"} {
			answer, err := http.Get("http://" + admin + page)
			if err != nil {
				t.Fatal(err)
			}
			if answer.StatusCode != http.StatusOK {
				t.Errorf("%s: %s", page, answer.Status)
			}
			_, _ = io.Copy(&shown, answer.Body) // what was read is checked
			answer.Body.Close()
		}
	}
	p.signal(syscall.SIGTERM)
	for line := range p.lines {
		fmt.Fprintln(&shown, line)
	}
	for _, secret := range all {
		secret.check(t, "the log, an answer or a page", shown.String())
	}
}
