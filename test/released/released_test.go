package released

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sluice/internal/version"
)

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
		writer, isReleased := map[string]Release{
			"0.1.0": Second, "0.2.0": Second, "0.3.0": Third, "0.4.0": Fourth, "0.5.0": Fifth,
			"0.6.0": Sixth, "0.7.0": Seventh, "0.8.0": Eighth, "0.9.0": Ninth, "0.10.0": Tenth, "0.11.0": Eleventh,
			"0.12.0": Twelfth,
		}[since]
		switch {
		case !isReleased && since != version.Number:
			t.Errorf("%s: %q is no release", cells[0], since)
		case strings.HasPrefix(sample, "none: "):
		case isReleased == (sample == "not released"):
			t.Errorf("%s: it exists since %s, but its sample is %s", cells[0], since, sample)
		case isReleased:
			for pattern := range strings.SplitSeq(sample, ", ") {
				if found, _ := filepath.Glob(writer.Path(t, strings.Trim(pattern, "`"))); len(found) == 0 {
					t.Errorf("%s: there is no sample %s", cells[0], pattern)
				}
			}
		}
	}
	if rows < 60 {
		t.Errorf("only %d rows were found", rows)
	}
}
