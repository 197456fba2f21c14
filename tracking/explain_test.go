package tracking

import "testing"

func TestExplain(t *testing.T) {
	for rule, want := range map[string]string{
		"":                    "",
		"learned.score":       "learned.",
		"links.mixed":         "links.mixed",
		"links.redirector":    "links.",
		"headers.from_brand":  "headers.from_brand",
		"headers.from_stray":  "headers.from_",
		"headers.no_date":     "headers.",
		"antivirus.heuristic": "antivirus.heuristic",
		"antivirus.other":     "antivirus.",
		"list.allowed":        "", // a whole name is no beginning of others
		"cards.size":          "limit.",
		"smtp.size":           "smtp.size",
		"_":                   "",
		"..":                  "",
	} {
		if got := Explain(rule); got.rule != want || (got.Why == "") != (want == "") {
			t.Errorf("%s: %+v, want that of %q", rule, got, want)
		}
	}
	if got := Explain("links.failed"); got.Why != unchecked.Why {
		t.Errorf("a module that failed: %+v", got)
	}
}
