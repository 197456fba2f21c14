package test_test

import (
	"go/ast"
	"go/build"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// These tests check that the rules and the report find what they look for.

func TestWritesFindsEveryKind(t *testing.T) {
	smtptest.Long(t)
	const source = `package p
import ("os"; "net/http"; "syscall")
func f(r *http.Request) {
	os.Create("x")
	g := os.WriteFile
	_ = g
	var root *os.Root
	_ = root
	r.FormValue("x")
	syscall.Open("x", 0, 0)
	os.Open("x")
	os.ReadFile("x")
	syscall.RawSyscall(syscall.SYS_READ, 0, 0, 0)
	syscall.RawSyscall(syscall.SYS_OPENAT, 0, 0, 0)
	number := uintptr(syscall.SYS_READ)
	syscall.RawSyscall(number, 0, 0, 0)
}`
	set := token.NewFileSet()
	file, err := parser.ParseFile(set, "p.go", source, 0)
	if err != nil {
		t.Fatal(err)
	}
	root, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	build.Default.GOROOT = strings.TrimSpace(string(root)) // a test built with -trimpath has no GOROOT
	info := &types.Info{Uses: map[*ast.Ident]types.Object{}}
	config := types.Config{Importer: importer.Default()}
	if _, err := config.Check("p", set, []*ast.File{file}, info); err != nil {
		t.Fatal(err)
	}
	var got []string
	harmless := rawOnDescriptors([]*ast.File{file}, info)
	for _, use := range writes(info.Uses) {
		if harmless[use.id] {
			continue
		}
		got = append(got, use.name)
	}
	want := []string{"os.Create", "os.WriteFile", "os.Root", "(*net/http.Request).FormValue", "syscall.Open", "syscall.RawSyscall", "syscall.RawSyscall"}
	if !slices.Equal(got, want) {
		t.Errorf("found %v, want %v", got, want)
	}
}

func TestReportFailsOnHiddenSkips(t *testing.T) {
	smtptest.Slow(t)
	const (
		skip = `{"Action":"output","Package":"p","Test":"TestX","Output":"    x_test.go:1: REASON\n"}
{"Action":"skip","Package":"p","Test":"TestX"}
`
		ok = `{"Action":"output","Package":"p","Output":"ok  \tp\t0.1s\n"}
{"Action":"pass","Package":"p"}
`
		bad = `{"Action":"output","Package":"p","Test":"TestY","Output":"    y_test.go:1: boo\n"}
{"Action":"fail","Package":"p","Test":"TestY"}
{"Action":"output","Package":"p","Output":"FAIL\tp\t0.1s\n"}
{"Action":"fail","Package":"p"}
`
	)
	tool := buildReport(t)
	for name, c := range map[string]struct {
		events, want, outcomes string
		fails                  bool
	}{
		"pass":          {`{"Action":"pass","Package":"p","Test":"TestZ"}` + ok, "ok  \tp\t0.1s\n", "pass\n", false},
		"time":          {`{"Action":"pass","Package":"p","Test":"TestZ","Elapsed":1.5}` + ok, "ok  \tp\t0.1s\n", "took 1.5 p TestZ\npass\n", false},
		"allowed skip":  {strings.Replace(skip, "REASON", "race: slow", 1) + ok, "ok  \tp\t0.1s\n", "skip race: slow\n", false},
		"another":       {strings.Replace(skip, "REASON", "corpora: not set", 1) + ok, "ok  \tp\t0.1s\n", "skip corpora: not set\n", false},
		"hidden skip":   {skip + ok, "--- FAIL: TestX skipped itself: REASON\nFAIL\tp\nFAIL\n", "fail\n", true},
		"failure":       {bad, "    y_test.go:1: boo\nFAIL\tp\t0.1s\nFAIL\n", "fail\n", true},
		"early end":     {`{"Action":"fail","Package":"p"}`, "FAIL\n", "fail\n", true},
		"build failure": {`{"ImportPath":"p","Action":"build-output","Output":"p.go:1: no\n"}{"ImportPath":"p","Action":"build-fail"}`, "p.go:1: no\nFAIL\n", "", true},
		"cut off":       {skip, "", "", true},
		"not events":    {"go: no such thing", "", "", true},
	} {
		file := t.TempDir() + "/outcomes"
		command := exec.Command(tool, "-allow", "corpora:,race:", "-outcomes", file)
		command.Stdin = strings.NewReader(c.events)
		out, err := command.Output()
		if string(out) != c.want || (err != nil) != c.fails {
			t.Errorf("%s: printed %q with %v, want %q, failing %v", name, out, err, c.want, c.fails)
		}
		if got, _ := os.ReadFile(file); string(got) != c.outcomes {
			t.Errorf("%s: outcomes %q, want %q", name, got, c.outcomes)
		}
	}
}

func TestReportCountsPackagesWithTests(t *testing.T) {
	smtptest.Slow(t)
	command := exec.Command(buildReport(t), "-packages", "2")
	command.Stdin = strings.NewReader(`{"Action":"output","Package":"p","Output":"ok  \tp\t0.1s\n"}
{"Action":"pass","Package":"p"}
{"Action":"output","Package":"q","Output":"?   \tq\t[no test files]\n"}
{"Action":"skip","Package":"q"}
{"Action":"output","Package":"r","Output":"FAIL\tr\t0.2s\n"}
{"Action":"fail","Package":"r"}`)
	const want = "  1/2 ok  \tp\t0.1s\n  2/2 FAIL\tr\t0.2s\nFAIL\n"
	if out, err := command.Output(); string(out) != want || err == nil {
		t.Errorf("printed %q with %v, want %q and a failure", out, err, want)
	}
}

func buildReport(t *testing.T) string {
	t.Helper()
	tool := t.TempDir() + "/report"
	if out, err := exec.Command("go", "build", "-o", tool, ".ci/report.go").CombinedOutput(); err != nil {
		t.Fatalf("build: %v\n%s", err, out)
	}
	return tool
}
