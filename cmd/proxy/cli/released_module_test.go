package cli

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"sluice/test/released"
	"sluice/test/smtptest"
)

// splitFrames returns a set with a line for each frame, or for each key of one that has a JSON object.
func splitFrames(t *testing.T, text string) names {
	n := names{}
	for text != "" {
		head, rest, _ := strings.Cut(text, "\n")
		kind, digits, _ := strings.Cut(head, " ")
		length, err := strconv.Atoi(digits)
		if err != nil || length > len(rest) {
			t.Fatalf("no frame: %q", text)
		}
		var object map[string]json.RawMessage
		if json.Unmarshal([]byte(rest[:length]), &object) != nil {
			n.add(kind, rest[:length])
		}
		for key, value := range object {
			n.add(kind, string(object["path"]), string(object["method"]), key, string(value))
		}
		text = rest[length:]
	}
	return n
}

// Modules get all that they got from the release, and their answers count.
func TestReleasedModuleRuns(t *testing.T) {
	smtptest.Long(t)
	r, dir := released.Second, t.TempDir()
	settings := released.First.Read(t, "sluice.yaml") + "modules:\n"
	for _, name := range []string{"first", "second"} {
		settings += fmt.Sprintf("  - {name: %s, command: [sh, %q, %[1]s, %[3]q], settings: {a: b}, workers: 1, deadline: 20s}\n", name, r.Path(t, "module.sh"), dir+"/frames")
	}
	writeFile(t, dir+"/sluice.yaml", settings)
	_, out, errs := command(t, "", "scan", "--json", "--config", dir+"/sluice.yaml", "--online", "--ip", "192.0.2.1", "--helo", "client.partner.test",
		"--from", "info@partner.test", "--rcpt", "ann@school.test", r.Path(t, "module.eml"))
	if !strings.Contains(out, `"rule":"first.seen","score":0.5`) || !strings.Contains(out, `"rule":"second.seen","score":0.5`) {
		t.Errorf("got %s%s", out, errs)
	}
	text, err := os.ReadFile(dir + "/frames")
	if err != nil {
		t.Fatal(err)
	}
	got := splitFrames(t, string(text))
	for _, want := range slices.Sorted(maps.Keys(splitFrames(t, r.Read(t, "module-frames")))) {
		if !got[want] {
			t.Errorf("no module gets %q any more", want)
		}
	}
}
