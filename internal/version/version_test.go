package version

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestVersion(t *testing.T) {
	for text, want := range map[string]string{
		"0123456789abcdef 1798104600\n": Number + "+20261224093000.0123456",
		"$Format:%H %ct$\n":             Number,
		"0123456789abcdef":              Number,
		"":                              Number,
	} {
		if got := ParseCommit(text).Version(); got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}

func TestIsBeforePrevious(t *testing.T) {
	for printed, want := range map[string]bool{
		"v" + Previous: false, "v" + Previous + "+20261224093000.0123456.changed": false, "v" + Number: false, "v10.0.0": false,
		"v0.11.0+20261224093000.0123456": true, "v0.9.0": true, "v0.0.0-20260101000000-d1e4c584": true, "(devel)": true, "": true,
	} {
		if got := IsBeforePrevious(printed); got != want {
			t.Errorf("%q: %v", printed, got)
		}
	}
}

func TestChartAndNotesHaveTheNumber(t *testing.T) {
	var major, minor, patch int
	if _, err := fmt.Sscanf(Number+"\n", "%d.%d.%d\n", &major, &minor, &patch); err != nil {
		t.Fatalf("%s is not three numbers: %v", Number, err)
	}
	for _, c := range []struct{ file, first, want string }{
		{"CHANGELOG.md", `^## \[?(\d[\d.]+)`, Number},
		{"UPGRADING.md", `^## From \S+ to (\d+\.\d+)`, fmt.Sprintf("%d.%d", major, minor)},
		{"UPGRADING.md", `^## From (\S+) to`, Previous},
		{"deploy/packages/postinstall", `^previous=v(\S+)`, Previous},
		{"deploy/chart/Chart.yaml", `^appVersion: (\S+)`, Number},
		{"deploy/chart/Chart.yaml", `^version: (\S+)`, fmt.Sprintf("%d.%d.%d", major+1, minor, patch)},
	} {
		if m := regexp.MustCompile("(?m)" + c.first).FindStringSubmatch(read(t, "../../"+c.file)); m == nil || m[1] != c.want {
			t.Errorf("%s has %q, want %s", c.file, m, c.want)
		}
	}
}

// Prose may name earlier releases. Names of files and images, tags and printed versions are of this one.
func TestManualHasTheNumber(t *testing.T) {
	named := regexp.MustCompile(`(?:sluice(?:-chart)?[-_:]v?|(?:sluice|tag|origin|:7946) +v|TAG=v)(\d+\.\d+\.\d+)`)
	found := 0
	for pattern := range strings.FieldsSeq("README.md CONTRIBUTING.md Dockerfile docs/*.md docs/*/*.md deploy/*/*.yaml") {
		files, _ := filepath.Glob("../../" + pattern) // the patterns are valid
		for _, file := range files {
			text := strings.ReplaceAll(read(t, file), "helm.sh/chart=sluice-", "") // this label selects an earlier chart's objects
			for _, m := range named.FindAllStringSubmatch(text, -1) {
				if found++; m[1] != Number {
					t.Errorf("%s has %q, but this tree builds %s", file, m[0], Number)
				}
			}
		}
	}
	if found == 0 {
		t.Error("the manual names no version")
	}
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
