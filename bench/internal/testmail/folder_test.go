package testmail

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestReadCorpus(t *testing.T) {
	dir := t.TempDir()
	if _, err := ReadCorpus(dir); err == nil {
		t.Error("no error for an empty folder")
	}
	for name, size := range map[string]int{"a": 10, "b.eml": 20, "sub/c": 30, ".hidden": 1000, ".git/d": 1000} {
		file := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, make([]byte, size), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	c, err := ReadCorpus(dir)
	if err != nil || c.Count != 3 || c.Octets != 60 || c.Median != 20 || c.P99 != 30 {
		t.Errorf("%+v, %v; want 3 messages of 10, 20 and 30: hidden files are not read", c, err)
	}
	want := []string{filepath.Join(dir, "a"), filepath.Join(dir, "b.eml"), filepath.Join(dir, "sub", "c")}
	if !slices.Equal(c.Files, want) {
		t.Errorf("files %q, want %q", c.Files, want)
	}
	if _, err := ReadCorpus(filepath.Join(dir, "absent")); err == nil {
		t.Error("no error for a missing folder")
	}
}
