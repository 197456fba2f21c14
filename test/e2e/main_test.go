package e2e

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"sluice/cmd/proxy/cli"
	"sluice/cmd/proxy/setup"
	"sluice/filter/plugin"
	"sluice/test/proxytest"
	"sluice/test/smtptest"
)

// asProgram in the environment makes the test binary be the program, so that
// a hand-over has an executable to start.
const asProgram = "PROXY_TEST_AS_PROGRAM"

// asVersion in the environment is the version of that program, but not of its successor.
const asVersion = "PROXY_TEST_AS_VERSION"

func TestMain(m *testing.M) {
	smtptest.StretchLimits()
	plugin.ServeIfWorker()
	if os.Getenv(asProgram) != "" {
		version, installedConfig := os.Getenv(asVersion), proxytest.NotInstalled
		os.Unsetenv(asVersion)
		if filepath.Base(os.Args[0]) == "sluice" { // only a test that installs the program may see an installation
			installedConfig = setup.ConfigFile
		}
		os.Exit(cli.Run(context.Background(), version, installedConfig, os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
	}
	goleak.VerifyTestMain(m)
}

func TestExitCodes(t *testing.T) {
	const good = "hostname: mx.test\nlisteners: [{address: \"127.0.0.1:0\"}]\n" +
		"routes: [{domains: [y.test], servers: [{address: \"127.0.0.1:9\"}], tls: none}]\n"
	const warned = good + "soft: true\nshadow: true\n"
	for _, c := range []struct {
		name, stdin string
		args        []string
		want        int
	}{
		{"no command", "", nil, cli.ExitUsage},
		{"unknown command", "", []string{"serve"}, cli.ExitUsage},
		{"unknown flag", "", []string{"run", "--port", "25"}, cli.ExitUsage},
		{"no file", "", []string{"run"}, cli.ExitUsage},
		{"help", "", []string{"--help"}, cli.ExitDone},
		{"help of a command", "", []string{"check-config", "--help"}, cli.ExitDone},
		{"version", "", []string{"version"}, cli.ExitDone},
		{"good", good, []string{"check-config", "-"}, cli.ExitDone},
		{"bad", good + "x: 1\n", []string{"check-config", "-"}, cli.ExitFailed},
		{"warned", warned, []string{"check-config", "-"}, cli.ExitDone},
		{"warned, strict", warned, []string{"check-config", "--strict", "-"}, cli.ExitWarnings},
		{"bad, strict", warned + "x: 1\n", []string{"check-config", "--strict", "-"}, cli.ExitFailed},
		{"servers not reachable", good + "auth: {enabled: false}\n", []string{"check-config", "--connect", "-"}, cli.ExitFailed},
		{"run with a bad file", "", []string{"run", "--config", "../../daemon/assemble/testdata/config/unknown-keys.yaml"}, cli.ExitFailed},
		{"set", good, []string{"check-config", "--set", "limits.sessions=0", "-"}, cli.ExitFailed},
		{"nobody there", "", []string{"healthcheck", "--admin", "127.0.0.1:1"}, cli.ExitFailed},
	} {
		code, stdout, stderr := command(t, c.stdin, c.args...)
		if code != c.want {
			t.Errorf("%s: exit %d, want %d\n%s%s", c.name, code, c.want, stdout, stderr)
		}
	}
}

// A command prints its own answer and nothing else: no library writes to standard
// error while the process starts, before our log exists.
func TestNothingBeforeTheAnswer(t *testing.T) {
	smtptest.Long(t)
	cmd := exec.CommandContext(t.Context(), os.Args[0], "version")
	cmd.Env = append(os.Environ(), asProgram+"=1")
	out, err := cmd.CombinedOutput()
	if err != nil || !strings.HasPrefix(string(out), "sluice ") || strings.Count(string(out), "\n") != 1 {
		t.Errorf("%v\n%s", err, out)
	}
}

// GTUBE is stored in pieces, but printed as one string.
func TestGtube(t *testing.T) {
	code, out, _ := command(t, "", "gtube")
	if code != 0 || len(strings.TrimSpace(out)) != 68 || !strings.Contains(out, "GTUBE") {
		t.Errorf("exit %d, %q", code, out)
	}
}

func TestCheckConfigJSON(t *testing.T) {
	_, out, _ := command(t, "hostnme: x\n", "check-config", "--json", "-")
	want := `{"file":"-","line":1,"column":1,"severity":"error","message":"unknown key \"hostnme\"; nearest \"hostname\""}` + "\n"
	if !strings.HasPrefix(out, want) && !strings.Contains(out, want) {
		t.Errorf("got\n%s\nwant\n%s", out, want)
	}
}
