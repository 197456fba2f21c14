package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sluice/daemon/assemble"
	"sluice/filter/correspondents"
	"sluice/filter/reports"
	"sluice/filter/reports/reported"
	"sluice/internal/manual"
	"sluice/mail/mboxline"
	"sluice/policy/catalog"
	"sluice/test/smtptest"
)

// The page about header fields lists every field that stream writes, and no other.
func TestHeadersPage(t *testing.T) {
	const row = "| `%s` |"
	text := page(t, "../../../docs/reference/headers.md")
	written := map[string]bool{reports.ReceiptField: true, reported.JunkForField: true, correspondents.StampField: true} // of modules
	written[mboxline.Field] = true
	for _, m := range regexp.MustCompile(`"(Received|Authentication-Results|X-[A-Za-z-]+):`).FindAllStringSubmatch(page(t, "../../../stream/trace.go"), -1) {
		written[m[1]] = true
		if !strings.Contains(text, strings.ReplaceAll(row, "%s", m[1])) {
			t.Errorf("%s is not described", m[1])
		}
	}
	for _, m := range regexp.MustCompile("(?m)^\\| `([A-Za-z-]+)` \\|").FindAllStringSubmatch(text, -1) {
		if !written[m[1]] {
			t.Errorf("%s is described, but not written", m[1])
		}
	}
	if len(written) < 5 {
		t.Errorf("found only %v", written)
	}
}

// The page about the API lists every endpoint for programs, and no other.
func TestAPIPage(t *testing.T) {
	var api struct {
		Paths map[string]map[string]json.RawMessage `json:"paths"`
	}
	if err := json.Unmarshal([]byte(page(t, "../../../console/openapi.json")), &api); err != nil || len(api.Paths) < 10 {
		t.Fatal(len(api.Paths), err)
	}
	text := page(t, "../../../docs/reference/api.md")
	for path, methods := range api.Paths {
		for method := range methods {
			if row := "| `" + strings.ToUpper(method) + " " + path + "` |"; method != "parameters" && !strings.Contains(text, row) {
				t.Errorf("no row begins with %s", row)
			}
		}
	}
	for _, m := range regexp.MustCompile("(?m)^\\| `([A-Z]+) (/[^`]+)` \\|").FindAllStringSubmatch(text, -1) {
		if api.Paths[m[2]][strings.ToLower(m[1])] == nil {
			t.Errorf("%s %s is described, but not there", m[1], m[2])
		}
	}
}

// Every reason that stream writes to the log is listed among the rules.
func TestReasonsAreRules(t *testing.T) {
	files, err := filepath.Glob("../../../stream/*.go")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	found := 0
	for _, file := range append(files, "../../../quarantine/vault/spool/failure.go") {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		for _, m := range regexp.MustCompile(`"((?:smtp|spool)\.[a-z_]+)"`).FindAllStringSubmatch(page(t, file), -1) {
			if found++; !catalog.Find(m[1]).IsFixed() && assemble.ListRules().FindText(m[1]) == "" {
				t.Errorf("%s of %s is not described", m[1], file)
			}
		}
	}
	if found < len(catalog.ListFixed()) {
		t.Errorf("found only %d", found)
	}
}

// pages returns the path of every page about the program.
func pages(t *testing.T) []string {
	t.Helper()
	found := []string{"../../../README.md", "../../../CHANGELOG.md", "../../../CONTRIBUTING.md", "../../../UPGRADING.md"}
	for _, pattern := range []string{"../../../docs/*.md", "../../../docs/*/*.md"} {
		more, err := filepath.Glob(pattern)
		if err != nil || len(more) == 0 {
			t.Fatal(pattern, err)
		}
		found = append(found, more...)
	}
	return found
}

// Links between pages lead somewhere.
func TestDocumentationLinks(t *testing.T) {
	smtptest.Unraced(t, "one goroutine reads documents")
	for _, path := range pages(t) {
		folder := path[:strings.LastIndexByte(path, '/')+1]
		for _, m := range regexp.MustCompile(`\]\(([^)#:]*)(?:#([^)]+))?\)`).FindAllStringSubmatch(page(t, path), -1) {
			to := folder + m[1]
			if m[1] == "" {
				to = path
			}
			if _, err := os.Stat(to); err != nil {
				t.Errorf("%s: %v", path, err)
			} else if m[2] != "" && !slices.Contains(headings(page(t, to)), m[2]) {
				t.Errorf("%s: %s has no heading %s", path, m[1], m[2])
			}
		}
	}
}

// headings returns the anchors of a page's headings.
func headings(text string) (names []string) {
	for _, m := range regexp.MustCompile("(?m)^#+ (.*)$").FindAllStringSubmatch(text, -1) {
		names = append(names, manual.MakeAnchor(m[1]))
	}
	return names
}
