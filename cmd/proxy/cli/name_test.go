package cli

import (
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// The installed program is sluice, so no document, help text, hint or comment calls a command by the
// name of the folder cmd/proxy.
func TestProgramHasOneName(t *testing.T) {
	smtptest.Unraced(t, "one goroutine reads documents")
	_, help, _ := command(t, "", "--help")
	if !strings.HasPrefix(help, "Usage: sluice ") {
		t.Errorf("the help begins with %.30q", help)
	}
	words := []string{"--help", "COMMAND"}
	for _, c := range newParser().Model.Children {
		words = append(words, c.Name)
	}
	if !slices.Contains(words, "check-config") {
		t.Fatalf("found only the commands %v", words)
	}
	call := regexp.MustCompile(`(?m)(?:^|[^/\w-])(?:(?:[Tt]he|a) )?proxy (?:` + strings.Join(words, "|") + `)(?:$|[^\w-])|"proxy: `)
	noun := regexp.MustCompile(`\b([Tt]he|a) proxy `)
	// The author of stored changes is data that older pods compare.
	stored := regexp.MustCompile(`[Ll]ink(Name|Author) = "proxy console"`)
	texts := []string{".go", ".md", ".html", ".yaml", ".yml", ".json", ".toml", ".txt", ".service", ".tpl", ".sh"}

	err := filepath.WalkDir("../../..", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains([]string{".git", "testdata", "dist", "out"}, entry.Name()):
			return fs.SkipDir
		case entry.IsDir() || entry.Name() == "name_test.go" || !slices.Contains(texts, filepath.Ext(path)):
			return nil
		}
		for line := range strings.Lines(page(t, path)) {
			if !strings.Contains(line, "proxy") || stored.MatchString(line) {
				continue
			}
			for _, found := range call.FindAllString(line, -1) {
				if !noun.MatchString(found) {
					t.Errorf("%s: the program is called sluice: %s", path, strings.TrimSpace(line))
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
