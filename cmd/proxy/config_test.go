package main

import (
	"bytes"
	"context"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sluice/config"
	"sluice/filter"
	"sluice/filter/antivirus"
)

var update = flag.Bool("update", false, "write what was found to testdata/config/*.want")

// Each file holds mistakes of one kind; the .want beside it has all messages
// that an operator gets for it in one run.
func TestBadConfigurations(t *testing.T) {
	files, err := filepath.Glob("testdata/config/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatal("no files", err)
	}
	for _, file := range files {
		_, found := load(config.Source{File: file})
		errs, warnings := found.Split()
		var got bytes.Buffer
		for _, p := range append(errs, warnings...) {
			got.WriteString(strings.ReplaceAll(p.String(), "testdata/config/", "") + "\n")
		}
		wantFile := strings.TrimSuffix(file, ".yaml") + ".want"
		if *update {
			if err := os.WriteFile(wantFile, got.Bytes(), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		want, err := os.ReadFile(wantFile)
		if err != nil {
			t.Fatal(err)
		}
		if got.String() != string(want) {
			t.Errorf("%s: got\n%s\nwant\n%s", file, &got, want)
		}
	}
}

// goodConfig returns a source whose file is good and has extra at its end.
func goodConfig(t *testing.T, extra string) config.Source {
	t.Helper()
	file := filepath.Join(t.TempDir(), "sluice.yaml")
	writeFile(t, file, baseConfig+extra)
	return config.Source{File: file}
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

func mustLoad(t *testing.T, s config.Source) *loaded {
	t.Helper()
	l, found := load(s)
	if errs, _ := found.Split(); len(errs) > 0 {
		t.Fatal(errs)
	}
	return l
}

// chain returns the chain of incoming mail. It ends with these engines, if any, and the extra modules.
func chain(l *loaded, engines *antivirus.Module, extra ...filter.Entry) (*filter.Chain, error) {
	if engines != nil {
		l.shared.Extra = []filter.Entry{{Module: engines, Deadline: engines.Deadline(), OnFailure: engines.OnFailure()}}
	}
	l.shared.Extra = append(l.shared.Extra, extra...)
	err := l.buildChains(context.Background())
	return l.built.Incoming.Chain, err
}

// Problems of a configuration may quote addresses. They are removed for the
// log, which has none (I6).
func TestProblemsWithoutAddresses(t *testing.T) {
	s := goodConfig(t, `mailboxes: {canary@y.test: {}, canary@y.test: {soft: true}}
"canary@y.test": {shadow: true}
limits: {exempt: [canary@y.test]}
rules: {canary@y.test: {score: 1}}
user_rules: [{name: a, score: 1, when: 'header("to") matches "((canary@y.test"'}]
block: [canary@]
`)
	_, found := load(s)
	errs, warnings := found.Split()
	if len(errs) != 5 || len(warnings) != 1 || !strings.Contains(errs.Error(), "canary@y.test") {
		t.Fatalf("errors %v, warnings %v", errs, warnings)
	}
	for _, line := range append(problemLines(errs), problemLines(warnings)...) {
		if strings.Contains(line, "canary") {
			t.Errorf("the log would have: %s", line)
		}
	}
}
