package released

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestEachFormatHasAReleasedSample(t *testing.T) {
	page, err := os.ReadFile("../../../docs/dev/formats.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := 0
	for line := range strings.Lines(string(page)) {
		cells := strings.Split(strings.Trim(line, "| \n"), " | ")
		if !strings.HasPrefix(line, "| ") || cells[0] == "format" {
			continue
		}
		rows++
		if len(cells) != 5 {
			t.Errorf("%s: the row has %d cells, want 5", cells[0], len(cells))
		} else if cells[4] != "not released" && !strings.HasPrefix(cells[4], "none: ") {
			for pattern := range strings.SplitSeq(cells[4], ", ") {
				if found, _ := filepath.Glob(Second.Path(t, strings.Trim(pattern, "`"))); len(found) == 0 {
					t.Errorf("%s: there is no sample %s", cells[0], pattern)
				}
			}
		}
	}
	if rows < 60 {
		t.Errorf("only %d rows were found", rows)
	}
}
