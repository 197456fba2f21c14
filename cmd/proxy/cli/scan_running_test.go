package cli

import (
	"encoding/json"
	"strings"
	"testing"

	"sluice/daemon/site"
)

func TestScanUsesTheRunningSite(t *testing.T) {
	src := goodConfig(t, "")
	h := startHost(t, src)
	h.Ask("POST /-/lists?list=block&entry=command.test&for=1h")
	for path, body := range map[string]string{
		"/lists/y.test":      `{"add":{"block":["pest.test"]}}`,
		"/lists/ann@y.test":  `{"add":{"block":["ex@x.test"]}}`,
		"/mailboxes/tenant:": `{"add":[{"address":"ann@y.test","addresses":["lee@y.test"]}]}`,
	} {
		if _, err := (adminFlags{Admin: h.Admin}).ask(&app{ctx: t.Context()}, "POST", consoleAPI+path, nil, strings.NewReader(body)); err != nil {
			t.Fatal(path, err)
		}
	}
	want := func(flags string, code int, said string) {
		t.Helper()
		args := append([]string{"scan", "--config", src.File, "--set", "admin.address=" + h.Admin, "-"}, strings.Fields(flags)...)
		got, out, errs := command(t, mailOf("a@x.test", "1", "Hello\r\n"), args...)
		if got != code || !strings.Contains(errs, said) || said == "" && errs != "" {
			t.Errorf("%s: exit code %d, want %d and %q:\n%s%s", flags, got, code, said, out, errs)
		}
	}
	for _, blocked := range []string{"a@command.test", "a@pest.test", "ex@x.test --rcpt ann@y.test", "ex@x.test --rcpt lee@y.test"} {
		want("--rcpt bea@y.test --from "+blocked, 0, "Settings: only "+src.File)
		want("--running --rcpt bea@y.test --from "+blocked, 5, "with the running site's changes")
	}
	want("--running --rcpt bea@y.test --from ex@x.test", 0, "differs from the one")
	want("--json", 0, "")
	want("--quiet", 0, "")

	for _, answer := range []string{`{"format":2}`, `{"format":1,"records":"CQk="}`} {
		var e site.Excerpt
		if err := json.Unmarshal([]byte(answer), &e); err != nil {
			t.Fatal(err)
		}
		if _, err := e.LayOver(mustLoad(t, src)); err == nil {
			t.Errorf("%s is taken", answer)
		}
	}
	h.Stop()
	want("--running", 1, "does not answer")
}
