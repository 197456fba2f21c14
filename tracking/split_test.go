package tracking

import (
	"fmt"
	"testing"
)

func TestSplitGivesEachGroupOnlyItsOwn(t *testing.T) {
	o := &Outcome{
		Verdict: "delivered", Code: 250, Reply: "250 queued",
		To:       []Recipient{{Address: "tom", Code: 552, Verdict: "refused_by_server"}, {Address: "bea", Code: 250}, {Address: "cy", Code: 250}},
		Findings: []Finding{{Rule: "list.allow"}, {Rule: "common"}}, About: map[int][]int{0: {1}},
	}
	before, got := fmt.Sprint(*o), ""
	for _, p := range o.Split() {
		got += fmt.Sprintf("%s %d %q %d %d; ", p.Verdict, p.Code, p.Reply, len(p.To), len(p.Findings))
		if again := p.Split(); len(again) != 1 || again[0] != p {
			t.Errorf("recipients who fared alike are split: %v", again)
		}
	}
	if got != `refused_by_server 552 "" 1 1; delivered 250 "250 queued" 2 2; ` || fmt.Sprint(*o) != before {
		t.Errorf("%s of %v", got, *o)
	}
}
