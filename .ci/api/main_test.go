package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const releasedCode = `package a

import "unicode/utf8"

const Share, Dot, Limit = 0.1, '.', utf8.UTFMax

var Default Key

type Key struct {
	Name string
	n    int
}

type Table[T any] struct {
	base
	rows []T
}

func (t *Table[T]) Row(i int) T { return t.rows[i] }

type base struct{ Size int }

type Store interface{ Get(Key) string }

type Old = Key

func Open(name string) Store { return nil }
`

// writerOf returns a function that writes files below folder.
func writerOf(t *testing.T, folder string) func(name, text string) {
	return func(name, text string) {
		t.Helper()
		name = filepath.Join(folder, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func TestCheck(t *testing.T) {
	folder := t.TempDir()
	file := filepath.Join(folder, "api.txt")
	write := writerOf(t, folder)
	write("go.mod", "module m\ngo 1.26\n")
	write("a/a.go", releasedCode)
	write("b/b.go", "package b\nfunc B() {}")
	write("internal/c/c.go", "package c\nfunc C() {}")
	write("cmd/main.go", "package main\nfunc Exported() {}\nfunc main() {}")
	if err := record(folder, file); err != nil {
		t.Fatal(err)
	}
	write("internal/c/c.go", "package c") // nobody could import these two
	write("cmd/main.go", "package main\nfunc main() {}")

	for _, c := range []struct{ from, to, want string }{
		{"func Open", "func New() {}\nfunc Open", ""},
		{"n    int", "More, m bool", ""},
		{"func Open", "func Dial", "Open: removed"},
		{"name string)", "name string, more ...int)", "Open: changed"},
		{"Get(Key) string", "Get(Key) string; Close()", "Store.Close: added"},
		{"n    int", "n []int", "Key: old is comparable, new is not"},
		{"Size int", "Size int64", "Size: changed"},
		{") Row(", ") row(", "Row: removed"},
		{"0.1", "0.2", "Share: value changed"},
		{"type Old = Key", "", "Old: removed"},
		{"return nil", "return 1", "compile"},
	} {
		write("a/a.go", strings.Replace(releasedCode, c.from, c.to, 1))
		err := check(folder, file)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q becomes %q: got %v, want %q", c.from, c.to, err, c.want)
		}
	}

	write("a/a.go", releasedCode)
	if err := os.RemoveAll(filepath.Join(folder, "b")); err != nil {
		t.Fatal(err)
	}
	if err := check(folder, file); err == nil || !strings.Contains(err.Error(), "package m/b: removed") {
		t.Errorf("a package is gone: got %v", err)
	}
	write("api.txt", "")
	if err := check(folder, file); err == nil {
		t.Error("an empty file passes")
	}
}

func TestEachReleaseIsChecked(t *testing.T) {
	folder := t.TempDir()
	write := writerOf(t, folder)
	write("go.mod", "module m\ngo 1.26\n")
	write("first.txt", "-- m/a --\npackage a\nfunc First() {}\n")
	write("second.txt", "-- m/a --\npackage a\nfunc Second() {}\n")
	for code, want := range map[string]string{
		"func First() {}; func Second() {}": "",
		"func First() {}":                   "second.txt:\n\t./a.Second: removed",
		"func Second() {}":                  "first.txt:\n\t./a.First: removed",
	} {
		write("a/a.go", "package a\n"+code)
		err := check(folder, filepath.Join(folder, "first.txt"), filepath.Join(folder, "second.txt"))
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", code, err, want)
		}
	}
}

func TestOnlyTheListedMovesAreIgnored(t *testing.T) {
	folder := t.TempDir()
	write := writerOf(t, folder)
	write("go.mod", "module sluice\ngo 1.26\n")
	for _, path := range []string{"ui/brand", "elsewhere/brand", "ui/other"} {
		write("internal/"+path+"/p.go", "package p\ntype T struct{}\ntype U struct{}")
	}
	code := func(path, field string) string {
		return "package a\nimport p \"sluice/internal/" + path + "\"\ntype Config struct{ " + field + " }\n"
	}
	for _, c := range []struct{ from, to, field, want string }{
		{"brand", "ui/brand", "Look p.T", ""},
		{"brand", "ui/brand", "Look p.U", "Look: changed"},
		{"brand", "ui/brand", "Look *p.T", "Look: changed"},
		{"brand", "ui/brand", "Brand p.T", "Look: removed"},
		{"brand", "elsewhere/brand", "Look p.T", "Look: changed"},
		{"other", "ui/other", "Look p.T", "no longer uses this package"},
	} {
		write("api.txt", "-- sluice/a --\n"+code(c.from, "Look p.T"))
		write("a/a.go", code(c.to, c.field))
		err := check(folder, filepath.Join(folder, "api.txt"))
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s becomes %s, with %s: got %v, want %q", c.from, c.to, c.field, err, c.want)
		}
	}
}

func TestTypeBehindAnAliasIsCompared(t *testing.T) {
	folder := t.TempDir()
	write := writerOf(t, folder)
	const moved = "type Key struct{ Name string }\nfunc (*Key) Text() string { return \"\" }\ntype Store interface{ Get(Key) string }\n"
	const stays = "func Open(Key) Store { return nil }\n"
	write("go.mod", "module m\ngo 1.26\n")
	write("a/a.go", "package a\n"+moved+stays)
	file := filepath.Join(folder, "api.txt")
	if err := record(folder, file); err != nil {
		t.Fatal(err)
	}
	write("a/a.go", "package a\nimport \"m/a/internal/b\"\ntype Key = b.Key\ntype Store = b.Store\n"+stays)
	write("a/internal/b/b.go", "package b\n"+moved)
	later := filepath.Join(folder, "later.txt")
	if err := record(folder, later); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ from, to, want string }{
		{"Name string", "Name, More string", ""},
		{"Name string", "Title string", "Key.Name: removed"},
		{"Text()", "Word()", "Text: removed"},
		{"Get(Key) string", "Get(Key) string; Put(Key)", "Store.Put: added"},
	} {
		write("a/internal/b/b.go", "package b\n"+strings.Replace(moved, c.from, c.to, 1))
		for _, file := range []string{file, later} {
			if err := check(folder, file); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
				t.Errorf("%s: %s becomes %s: got %v, want %q", filepath.Base(file), c.from, c.to, err, c.want)
			}
		}
	}
}
