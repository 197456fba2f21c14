package e2e

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"sluice/cmd/proxy/cli"
	"sluice/config"
	"sluice/console/lesson"
	"sluice/test/smtptest"
)

func TestLearnDryRun(t *testing.T) {
	m := writeLesson("a@firm.test", false, 1)
	t.Chdir(files(t, map[string]string{"m/cur/1": m, "m/.Junk/cur/1": m, "m/.Trash/cur/1": m, "a,b/1": m, "c/1": m, "old.pst": "!BDN", "none/a.pdf": aPDF}))
	for _, c := range []struct {
		args string
		code int
		want string
	}{
		{"m", cli.ExitDone, "spam 1 a junk folder m/.Junk good 1 no special name m left out - trash m/.Trash"},
		// A flag takes all that a pattern of the shell has found.
		{"m --spam a,b c --sent=m/.Trash", cli.ExitDone, "Found 3 junk messages, 1 good one and 1 sent one."},
		{"--spam a,b --ham m --spam c", cli.ExitDone, "Found 2 junk messages, 1 good one and"},
		{"c old.pst", cli.ExitFailed, "and give that folder. old.pst"},
		{"none", cli.ExitFailed, "found no mail"},
		{"", cli.ExitUsage, "name a folder"},
		{"m --since 6m", cli.ExitUsage, "--since: want days"},
		{"m --spam --json", cli.ExitUsage, "expected folder"},
	} {
		code, out, errs := command(t, "", strings.Fields("learn --dry-run "+c.args)...)
		if got := strings.Join(strings.Fields(out+errs), " "); code != c.code || !strings.Contains(got, c.want) {
			t.Errorf("%s: %d, no %q in %s", c.args, code, c.want, got)
		}
	}
}

// The command and the console's API teach the same process.
func TestLearnAndUndo(t *testing.T) {
	smtptest.Long(t)
	tree, junk := map[string]string{"ann/cur/0:2,T": "deleted", "ann/cur/1800000000.x": "\x1f\x8b\x08"}, ""
	for i := range 40 {
		tree[fmt.Sprintf("ann/cur/%d:2,S", i)] = writeLesson(fmt.Sprintf("a@firm%d.test", i), false, i)
		junk += "From - Mon Dec 21 10:00:00 2026\r\n" + writeLesson(fmt.Sprintf("a@shop%d.test", i), true, i)
	}
	tree["bob/Junk"], tree["sluice.yaml"] = junk, "listeners: [{address: '127.0.0.1:0'}]\nadmin: {address: '127.0.0.1:0'}\nhostname: mx.y.test\n"+
		"routes: [{domains: [y.test], servers: [{address: '127.0.0.1:9'}]}]\n"
	dir := files(t, tree)
	h := startHost(t, config.Source{File: filepath.Join(dir, "sluice.yaml")})
	learn := func(flags ...string) (int, string, string) {
		return command(t, "", append([]string{"learn", dir, "--admin", h.Admin, "--since", "all"}, flags...)...)
	}
	code, out, errs := learn()
	if code != cli.ExitFailed || !strings.Contains(errs, "1800000000.x") || !strings.Contains(out, "of 40 junk messages, and 0 of 40 good ones.") ||
		!strings.Contains(out, "learned.keep") || !strings.Contains(h.Ask("GET /metrics"), "sluice_learned_active 1") {
		t.Fatalf("%d: %s%s", code, out, errs)
	}
	var undone lesson.Result
	_, out = askAdmin(t, h.Admin, "POST", "/-/api/v1/learning?do=undo&name=Junk", junk)
	if err := json.Unmarshal([]byte(out), &undone); err != nil || undone.Learned == nil || undone.Learned.Changed != 40 ||
		!strings.Contains(h.Ask("GET /-/api/v1/changes"), "undone for 40 junk messages") {
		t.Fatalf("upload: %s", out)
	}
	_, out, _ = learn("--undo", "--json")
	if err := json.Unmarshal([]byte(out), &undone); err != nil || undone.Learned.Taken.Good != 40 || undone.Learned.Taken.Spam != 0 {
		t.Errorf("undo: %s", out)
	}
	if code, _, errs := learn("--tenant", "nobody"); code != cli.ExitFailed || !strings.Contains(errs, "no such tenant") {
		t.Errorf("%d: %s", code, errs)
	}
}
