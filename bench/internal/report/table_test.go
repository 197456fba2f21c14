package report

import (
	"strings"
	"testing"
)

func TestTableAligns(t *testing.T) {
	tab := &Table{Head: []string{"", "n"}}
	tab.Add("Größe", "1")
	tab.Rule()
	tab.Add("x", "1000")
	var b strings.Builder
	tab.Write(&b)
	want := "            n\n  ───────────\n  Größe     1\n  ───────────\n  x      1000\n"
	if b.String() != want {
		t.Errorf("got\n%s\nwant\n%s", b.String(), want)
	}
}
