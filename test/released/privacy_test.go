package released

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var (
	linkTarget = regexp.MustCompile(`\]\([^)]*\)|[\[\]]`)
	numbered   = regexp.MustCompile(`\b(kind|register|call)s? (\d+(?:(?:, | and | to )\d+)*)`)
	numberSpan = regexp.MustCompile(`(\d+)(?: to (\d+))?`)
	storedName = regexp.MustCompile("`([a-z]+/|X-Sluice-[A-Za-z]+)")
)

// readColumn returns the cells below a heading in all tables of a page, without the markup of links.
func readColumn(t *testing.T, pattern, heading string) (column []string) {
	t.Helper()
	paths, _ := filepath.Glob(pattern)
	if len(paths) != 1 {
		t.Fatalf("%s: found %q", pattern, paths)
	}
	page, err := os.ReadFile(paths[0])
	if err != nil {
		t.Fatal(err)
	}
	at := -1
	for line := range strings.Lines(linkTarget.ReplaceAllString(string(page), "")) {
		cells := strings.Split(line, "|")
		if !strings.HasPrefix(line, "|") {
			at = -1
		} else if at < 0 {
			at = slices.Index(cells, " "+heading+" ")
		} else if !strings.HasPrefix(line, "|-") {
			column = append(column, strings.TrimSpace(cells[at]))
		}
	}
	return column
}

// findIdentifiers returns the prefixes in stores, header fields, and numbers such as "call 52" that a text names.
func findIdentifiers(text string) (found []string) {
	for _, m := range storedName.FindAllStringSubmatch(text, -1) {
		found = append(found, m[1])
	}
	for _, m := range numbered.FindAllStringSubmatch(text, -1) {
		for _, span := range numberSpan.FindAllStringSubmatch(m[2], -1) {
			first, _ := strconv.Atoi(span[1])
			last, _ := strconv.Atoi(span[2])
			for n := first; n <= max(first, last); n++ {
				found = append(found, m[1]+" "+strconv.Itoa(n))
			}
		}
	}
	return found
}

// Whatever is stored or sent has a format, so the page on privacy is complete only if each format is assigned to one of
// its rows: by its identifiers, or by words of its description if it has none.
func TestPrivacyPageCoversEachFormat(t *testing.T) {
	page, err := os.ReadFile("../../docs/privacy.md")
	if err != nil {
		t.Fatal(err)
	}
	privacy := linkTarget.ReplaceAllString(string(page), "")
	rows := readColumn(t, "../../docs/*/formats.md", "row of Privacy")
	if len(rows) < 30 {
		t.Errorf("only %d rows were found", len(rows))
	}
	for _, row := range rows {
		if !strings.Contains(privacy, "\n| "+row+" |") && !strings.Contains(privacy, "\n| "+row+":") {
			t.Errorf("docs/privacy.md has no row %q", row)
		}
	}
	listed := strings.Join(readColumn(t, "../../docs/*/formats.md", "formats"), ", ")
	identifiers, names := findIdentifiers(listed), strings.Split(listed, ", ")
	formats := readColumn(t, "../../docs/*/formats.md", "format")
	if len(formats) < 60 {
		t.Errorf("only %d formats were found", len(formats))
	}
	for _, format := range formats {
		wanted := findIdentifiers(format)
		for _, id := range wanted {
			if !slices.Contains(identifiers, id) {
				t.Errorf("formats.md#personal-data does not name %s (%s)", id, format)
			}
		}
		isNamed := func(name string) bool { return name != "" && strings.Contains(format, name) }
		if len(wanted) == 0 && !slices.ContainsFunc(names, isNamed) {
			t.Errorf("formats.md#personal-data does not name the format %q", format)
		}
	}
}
