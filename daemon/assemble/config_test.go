package assemble_test

import (
	"bytes"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sluice/config"
	"sluice/daemon/assemble"
	"sluice/test/proxytest"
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
		_, found := assemble.Load(config.Source{File: file})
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

const (
	baseConfig      = proxytest.BaseConfig
	storeSecret     = proxytest.StoreSecret
	smartHostConfig = proxytest.SmartHostConfig
)

var (
	goodConfig   = proxytest.GoodConfig
	writeFile    = proxytest.WriteFile
	vaultKeyFile = proxytest.VaultKeyFile
)

func mustLoad(t *testing.T, s config.Source) *assemble.Loaded {
	t.Helper()
	l, found := assemble.Load(s)
	if errs, _ := found.Split(); len(errs) > 0 {
		t.Fatal(errs)
	}
	return l
}
