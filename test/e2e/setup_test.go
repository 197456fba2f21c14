package e2e

import (
	"path/filepath"
	"strings"
	"testing"

	"sluice/cmd/proxy/cli"
)

func TestVersionFlag(t *testing.T) {
	_, want, _ := command(t, "", "version")
	if code, got, errs := command(t, "", "--version"); code != cli.ExitDone || got != want {
		t.Errorf("exit %d, %q, want %q\n%s", code, got, want, errs)
	}
}

func TestSetupUsage(t *testing.T) {
	for args, want := range map[string]string{
		"setup":                            "name the domain",
		"setup localhost":                  "a name with a dot",
		"setup y.test --move-postfix":      "needs --apply",
		"setup y.test --way-back":          "leave out the domains",
		"setup y.test --store=all":         "--store: want mail, settings or nothing",
		"setup --llm-url ollama:11434":     "--llm-url: want http://",
		"setup --llm-url no --llm-model m": "leave out --llm-model",
		"setup --llm-key sk-walrus":        "--llm-key: no such file or directory; want a file",
		"setup --llm-read all":             "--llm-read: want strangers or regulars",
		"setup --llm-send all":             "--llm-send: want text or header",
	} {
		if code, _, errs := command(t, "", strings.Fields(args)...); code != cli.ExitUsage || !strings.Contains(errs, want) {
			t.Errorf("%s: exit %d, %s", args, code, errs)
		}
	}
}

func TestCommandsFindTheInstalledFile(t *testing.T) {
	installedConfig := filepath.Join(t.TempDir(), "sluice.yaml")
	writeFile(t, installedConfig, "hostname: installed.test\nlisteners: [{address: \"127.0.0.1:0\"}]\nadmin: {address: \"127.0.0.1:1\"}\n"+
		"routes: [{domains: [y.test], servers: [{address: \"127.0.0.1:9\"}], tls: none}]\nblock: [foe.test]\n")
	for args, want := range map[string]string{
		"check-config":                          installedConfig + ": good",
		"config dump":                           "installed.test",
		"config dump --config " + exampleConfig: "mx.example.test",
		"healthcheck":                           "127.0.0.1:1/",
		"scan --quiet --from a@foe.test -":      "deliver",
	} {
		message := "From: a@foe.test\r\nTo: b@y.test\r\nDate: Mon, 5 Jan 2026 10:00:00 +0000\r\nMessage-ID: <1@foe.test>\r\nSubject: Agenda\r\n\r\nUntil Monday.\r\n"
		var out strings.Builder
		cli.Run(t.Context(), "", installedConfig, strings.Fields(args), strings.NewReader(message), &out, &out)
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s: %q is not in\n%s", args, want, &out)
		}
	}
}
