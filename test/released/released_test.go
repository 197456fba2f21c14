package released

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sluice/internal/version"
)

// writers has, for each release, the one whose folder has the samples of its formats.
var writers = map[string]Release{
	"0.1.0": Second, "0.2.0": Second, "0.3.0": Third, "0.4.0": Fourth, "0.5.0": Fifth,
	"0.6.0": Sixth, "0.7.0": Seventh, "0.8.0": Eighth, "0.9.0": Ninth, "0.10.0": Tenth, "0.11.0": Eleventh,
	"0.12.0": Twelfth, "0.13.0": Thirteenth,
}

// wantSamples checks that each release of a group such as "0.5.0, 0.9.0: `a`, `b/*`" has each of its samples.
func wantSamples(t *testing.T, format, group string) {
	t.Helper()
	releases, patterns, _ := strings.Cut(group, ": ")
	for release := range strings.SplitSeq(releases, ", ") {
		writer, isReleased := writers[release]
		if !isReleased || patterns == "" {
			t.Errorf("%s: %q does not name releases and their samples", format, group)
			return
		}
		for pattern := range strings.SplitSeq(patterns, ", ") {
			if found, _ := filepath.Glob(writer.Path(t, strings.Trim(pattern, "`"))); len(found) == 0 {
				t.Errorf("%s: %s has no sample %s", format, release, pattern)
			}
		}
	}
}

func TestEachFormatHasAReleasedSample(t *testing.T) {
	page, err := os.ReadFile("../../docs/dev/formats.md")
	if err != nil {
		t.Fatal(err)
	}
	formats, _, _ := strings.Cut(string(page), "\n## Personal data\n")
	rows := 0
	for line := range strings.Lines(formats) {
		cells := strings.Split(strings.Trim(line, "| \n"), " | ")
		if !strings.HasPrefix(line, "| ") || cells[0] == "format" {
			continue
		}
		rows++
		if len(cells) != 5 {
			t.Errorf("%s: the row has %d cells, want 5, the second with the first release that knows the format", cells[0], len(cells))
			continue
		}
		since, sample := cells[1], cells[4]
		_, isReleased := writers[since]
		switch {
		case !isReleased && since != version.Number:
			t.Errorf("%s: %q is no release", cells[0], since)
		case strings.HasPrefix(sample, "none: "):
		case isReleased == (sample == "not released"):
			t.Errorf("%s: it exists since %s, but its sample is %s", cells[0], since, sample)
		case isReleased:
			for group := range strings.SplitSeq(since+": "+sample, "; ") {
				wantSamples(t, cells[0], group)
			}
		}
	}
	if rows < 60 {
		t.Errorf("only %d rows were found", rows)
	}
}
