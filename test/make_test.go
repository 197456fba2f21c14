package test_test

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// A checkout is a folder with the scripts of "make demo" and a small module.
type checkout struct {
	t      *testing.T
	folder string
}

func newCheckout(t *testing.T) checkout {
	smtptest.Long(t)
	c := checkout{t, filepath.Join(t.TempDir(), "my checkout")}
	if err := os.CopyFS(c.folder+"/.ci", os.DirFS(".ci")); err != nil {
		t.Fatal(err)
	}
	c.write("go.mod", "module small\n\ngo 1.26.8\n")
	return c
}

func (c checkout) write(name, text string) {
	c.t.Helper()
	name = filepath.Join(c.folder, name)
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		c.t.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(text), 0o700); err != nil {
		c.t.Fatal(err)
	}
}

// want runs shell commands, whose whole output must match the pattern.
func (c checkout) want(commands string, code int, pattern string) {
	c.t.Helper()
	shell := exec.Command("bash", "-c", commands)
	shell.Dir = c.folder
	out, err := shell.CombinedOutput()
	if shell.ProcessState.ExitCode() != code || !regexp.MustCompile(`^`+pattern+`$`).Match(out) {
		c.t.Errorf("%s printed %q with %v, want %q with %d", commands, out, err, pattern, code)
	}
}

func TestMakeDemoShowsProgress(t *testing.T) {
	c := newCheckout(t)
	var imports strings.Builder
	for n := range 9 {
		c.write(fmt.Sprintf("p%d/p.go", n), "package p; type T"+rand.Text()+" int") // so no build cache has it
		fmt.Fprintf(&imports, "import _ \"small/p%d\"\n", n)
	}
	c.write("cmd/proxy/main.go", "package main\n"+imports.String()+`import "os"
		func main() { println(os.Args[1], os.Args[2]); os.Exit(3) }`)

	const begin, end = `Compiling Sluice.*\n`, `\ndemo --once\n`
	c.want(".ci/demo --once", 3, begin+`(Compiling package [2468] of 10 .*\n){4}Compiling package 10 of 10 .*\n`+end)
	c.want(".ci/demo --once", 3, begin+end)

	// The program of the last run must not start.
	c.write("p0/p.go", "package p; var _ = missing")
	c.want(".ci/demo --once", 1, begin+`(?s:.*)undefined: missing\n`)
}

func TestMakeHelpListsEveryTarget(t *testing.T) {
	smtptest.Long(t)
	makefile, err := os.ReadFile("Makefile")
	if err != nil {
		t.Fatal(err)
	}
	help, err := exec.Command("make", "help").Output()
	if err != nil {
		t.Fatal(err)
	}
	for target := range strings.FieldsSeq(string(regexp.MustCompile(`\.PHONY:(.*)`).FindSubmatch(makefile)[1])) {
		if !regexp.MustCompile(`(?m)^` + target + ` +\S`).Match(help) {
			t.Errorf("%s is not listed: end its line with ## and what it does", target)
		}
	}
}

func TestMakeNamesTheGoThatItNeeds(t *testing.T) {
	c := newCheckout(t)
	c.want("mkdir tools && ln -s $(type -P bash dirname grep sed sort) tools", 0, "")
	const check, sentence = `PATH=$PWD/tools GOTOOLCHAIN=auto .ci/need-go`, `Sluice needs Go 1.26.8 or later, but %s: get it from \S+\n`
	c.want(check, 1, fmt.Sprintf(sentence, `there is no "go" in PATH`))

	for _, row := range []struct{ installed, fetched, fault string }{
		{"go1.26.8", "", ""},
		{"go1.26.10", "", ""},
		{"go1.27rc1", "", ""},
		{"go1.22.2", "go1.26.8", ""},
		{"go1.26.7", "", ".*/go is 1.26.7"},
		{"go1.9.7", "go1.9.7", ".*/go is 1.9.7"},
		{"", "", `".*/go version" fails`},
	} {
		c.write("tools/go", fmt.Sprintf(`#!/bin/sh
			if [ $GOTOOLCHAIN = local ]; then v=%s; else v=%s; fi
			[ -n "$v" ] && echo go version $v linux/amd64`, row.installed, row.fetched))
		if row.fault == "" {
			c.want(check, 0, "")
		} else {
			c.want(check, 1, fmt.Sprintf(sentence, row.fault))
		}
	}
}

func TestCIGoesOnAfterAFailureAndTakesStages(t *testing.T) {
	c := newCheckout(t)
	c.write("tools/make", "#!/bin/sh\necho made $1; [ $1 != \"$BROKEN\" ]")
	c.write("tools/apt-get", "#!/bin/sh\n") // for a machine without a C compiler
	const run = `PATH=$PWD/tools:$PATH .ci/run`
	const all = `made demo\nmade test\nmade peers\nmade slow\nmade integration\nmade race\nmade race-compile\nmade lint\n`
	c.want(run, 0, all+`( +\d+ s  \w+\n){6}\d+ s in all\n`)
	for _, stage := range []string{"demo", "test", "slow", "integration", "race", "lint"} {
		c.want("BROKEN="+stage+" "+run, 1, all+`(?s:.*) s  `+stage+`: FAILED\n(?s:.*)`)
	}
	c.want("BROKEN=test "+run+" slow", 0, `made slow\n +\d+ s  slow\n\d+ s in all\n`)
	c.want(run+" test fuzz", 2, `There is no stage "fuzz".*\n`)
}

func TestCITakesANewerGoOnlyForTheRaceDetector(t *testing.T) {
	c := newCheckout(t)
	for _, program := range []string{"tools/apt-get", ".ci/need-go", ".ci/peers"} {
		c.write(program, "#!/bin/sh\n")
	}
	c.write("tools/make", "#!/bin/sh\n[ $1 = peers ] || .ci/test ${1#test}")
	c.write("tools/go", `#!/bin/sh
		case $* in
		'build -o '*) cp tools/apt-get "$3" ;;
		build*) ;;
		*-race*) echo "with the detector: $GOTOOLCHAIN" >>calls ;;
		test*) echo "without: $GOTOOLCHAIN" >>calls ;;
		esac`)
	const tag = "//go:build integration\n"
	c.write("a/slow_test.go", "smtptest."+"Slow(t); go "+"func") // in pieces, as .ci/test searches this file too
	c.write("a/peer_test.go", tag)
	c.write("a/redis_test.go", tag+"StartRedis")
	c.want(`PATH=$PWD/tools:$PATH GOTOOLCHAIN=auto .ci/run test integration race >log 2>&1 || cat log; LC_ALL=C sort calls | uniq -c`,
		0, ` *3 with the detector: go1\.27\.\d+\n *3 without: auto\n`)
}
