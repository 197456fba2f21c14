package e2e

import (
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"sluice/cmd/proxy/cli"
	"sluice/test/proxytest"
	"sluice/test/smtptest"
)

const withoutSecrets = "hostname: mx.y.test\nlisteners: [{address: \"127.0.0.1:0\"}]\nroutes: [{domains: [y.test], servers: [{address: \"127.0.0.1:9\"}]}]\n"

// A password may have any character, also those that mean something in YAML or in a URL.
func TestNoMistakeQuotesAPassword(t *testing.T) {
	p := proxytest.Planted{Name: "password", Core: "tigerlilywalrus"}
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
		_, stdout, stderr := command(t, withoutSecrets+fmt.Sprintf(line, p.Core)+"\n", "check-config", "-")
		if !strings.HasPrefix(stdout, "-:") || strings.HasPrefix(stdout, "-: good") {
			t.Errorf("%s: no problem with its position: %s", line, stdout+stderr)
		}
		p.Check(t, line, stdout+stderr)
	}
	for _, p := range proxytest.ListPlanted()[:3] {
		for _, args := range [][]string{{"check-config", "--", p.Text}, {"check-config", "-", p.Text}, {"check-config", "-", "--set=" + p.Text}} {
			_, stdout, stderr := command(t, withoutSecrets, args...)
			p.Check(t, "an argument", stdout+stderr)
		}
		for _, indent := range []string{"", "  ", "    "} {
			_, stdout, stderr := command(t, withoutSecrets+"learned:\n  model: "+strings.ReplaceAll(p.Text, "\n", "\n"+indent), "check-config", "-")
			p.Check(t, "lines without quotes", stdout+stderr)
		}
	}
}

func TestErrorsWithoutSecretsSayWhatToWrite(t *testing.T) {
	file, key := filepath.Join(t.TempDir(), "key.pem"), proxytest.ListPlanted()[0].Text
	writeFile(t, file, key)
	oneLine := file + ".line" // could hold a path
	writeFile(t, oneLine, proxytest.ListPlanted()[0].Core)
	const dkim, want = "relay: {dkim: [{domain: y.test, selector: s, key: %q}]}", "; want the name of a file here, not its content"
	if code, stdout, _ := command(t, withoutSecrets+fmt.Sprintf(dkim, "${file:"+makeTLSKey(t)+"}"), "check-config", "-"); code != cli.ExitDone {
		t.Errorf("${file:…} does not name the key's file: %s", stdout)
	}
	for _, c := range []struct{ line, variable, value, begins, ends string }{
		{line: fmt.Sprintf(dkim, "${file:"+oneLine+"}"), begins: "-:4:51: open [content of " + oneLine + "]", ends: fmt.Sprintf("%s: write %q without ${file:…}", want, oneLine)},
		{line: fmt.Sprintf(dkim, key), begins: "-:4:51: open [redacted]", ends: want},
		{fmt.Sprintf(dkim, file), "SLUICE_RELAY__DKIM__0__KEY_FILE", file, "environment SLUICE_RELAY__DKIM__0__KEY_FILE: open", want + ": leave out _FILE"},
		{"", "SLUICE_PRIVACY__KEY_FILE", "correct horse battery", "environment SLUICE_PRIVACY__KEY_FILE: open [value of", want},
		{line: fmt.Sprintf("subject_mark: %q", proxytest.ListPlanted()[2].Text), begins: `-:4:15: warning: "subject_mark" has a private key in it`},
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
	at, dir, all := smtptest.FreeAddrs(t, 2), t.TempDir(), proxytest.ListPlanted()
	file, admin, url := filepath.Join(dir, "sluice.yaml"), at[1], all[5]
	good := fmt.Sprintf(`hostname: mx.y.test
listeners: [{address: %q}]
admin: {address: %q}
log: {level: debug}
dns: {servers: [%q], timeout: 1m}
routes: [{domains: [y.test], servers: [{address: "127.0.0.1:1"}], auth: {username: ann, password: %[4]s}}]
cluster: {secret: %[4]s%[4]s%[4]s, redis: "redis://ann:%[4]s@127.0.0.1:1"}
ldap: {url: "ldaps://127.0.0.1:1", base: dc=test, bind: cn=reader, password: %[4]s}
fingerprint: {feeds: [{url: "%[5]s?token=%[4]s", key: [%[6]q]}]}
`, at[0], admin, smtptest.StartDNS(t).Addr, url.Core, url.Text, base64.StdEncoding.EncodeToString(make([]byte, ed25519.PublicKeySize)))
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
		writeFile(t, name, secret.Text)
		for line, logged := range map[string]string{
			"relay: {dkim: [{domain: y.test, selector: s, key: %q}]}": "reload failed",
			"learned: {model: %q}": "reloaded", // with a warning
		} {
			writeFile(t, file, good+fmt.Sprintf(line, "${file:"+name+"}"))
			_, stdout, stderr := command(t, "", "reload", "--admin", admin)
			want := "[content of " + name + "]"
			if strings.Contains(secret.Text, "\n") { // it is no path, so the file itself is meant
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
		secret.Check(t, "the log, an answer or a page", shown.String())
	}
}
