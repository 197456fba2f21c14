package console

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"sluice/console/internal/web"
)

func TestLargeRequestGivesUpItsTurn(t *testing.T) {
	w := newWorld(t)
	for range 2 {
		if r := w.as("operator", "").send("POST", "/lists/school.test", "{}"+strings.Repeat(" ", web.LargeBody)); r.Code != http.StatusOK {
			t.Errorf("a large request by itself: %d", r.Code)
		}
	}
}

func TestEveryImportHasTheSameLimits(t *testing.T) {
	w, it := newListedWorld(t)
	ops, cells := w.as("operator", ""), strings.Repeat("x,", 200_001)
	const lists, school, limit = "/lists/tenant:school", "/settings/tenant:school", "200,000 cells"
	for _, path := range []string{lists, schoolBoxes, school} {
		it.importText(path, map[string]string{"to": "block", "file": cells}).want(413, limit)
		typed := map[string][]string{lists: {"to", "block", "entries", cells}, schoolBoxes: {"pasted", cells}, school: {"preview", "yes", "aliases", cells}}
		if r := it.press(path, typed[path]...); r.Code != 413 {
			t.Errorf("%s without a file: %d", path, r.Code)
		}
	}
	ops.wantAnswer(413, limit, "POST", lists, `{"paste": {"block": "`+cells+`"}}`)
	ops.wantAnswer(413, limit, "POST", lists, `{"add": {"allow": ["`+cells+`"]}}`)
	ops.wantAnswer(413, limit, "PATCH", school, `{"admins": ["`+cells+`"]}`)
	if r := it.press(web.ReportsPath, "as", strings.Repeat("x", web.MaxBody)); r.Code != 413 {
		t.Errorf("a large report without a file: %d", r.Code)
	}
	var words strings.Builder
	for i := range 1001 {
		fmt.Fprintf(&words, `"word%d",`, i)
	}
	ops.wantAnswer(400, "1000 words", "PATCH", school, `{"banned": {"words": [`+words.String()+`""]}}`) // the wrong one is not reached
}
