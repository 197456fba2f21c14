package assemble_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sluice/config"
	"sluice/daemon/assemble"
)

// Names that an operator adds are known, also from a file. Errors in it are reported with their line.
func TestSites(t *testing.T) {
	file := filepath.Join(t.TempDir(), "sites.txt")
	write := func(text string) {
		t.Helper()
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	conf := baseConfig + "sites: [\"brand example bank = examplebank.test\", \"file:" + file + "\"]\n"
	read := func(conf string) (*assemble.Loaded, config.Problems) {
		l, found := assemble.Load(config.Source{File: "-", Stdin: strings.NewReader(conf)})
		errs, _ := found.Split()
		return l, errs
	}
	write("# ours\nbrand other bank = otherbank.test\n")
	l, found := read(conf)
	if len(found) > 0 {
		t.Fatal(found)
	}
	for _, name := range []string{"Example Bank", "Other Bank", "Netflix"} {
		if l.KnownSites.Claimed(name, "x.test") == "" {
			t.Errorf("%s is not known", name)
		}
	}
	write("hosting pages.example.test\nbank x = x.test\n")
	changed, found := read(conf)
	if len(found) != 1 || found[0].At != (config.Position{File: file, Line: 2, Column: 1}) {
		t.Errorf("%v", found)
	}
	if changed.Hash == l.Hash {
		t.Error("another file is the same configuration")
	}
	if _, found := read(baseConfig + "sites: [hosting com]\n"); len(found) != 1 || found[0].At.Line == 0 {
		t.Errorf("%v", found)
	}
}
