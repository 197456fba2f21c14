package quarantine

import (
	"fmt"
	"strings"
	"testing"
)

func TestWhichRowsHaveActions(t *testing.T) {
	for _, c := range []struct {
		known int
		full  bool
		want  string
	}{{0, false, "AAAAA---A"}, {7, false, "AAAAAAA-A"}, {0, true, "AAAAAAAAA"}} {
		held, got := make([]Held, 9), ""
		for i := range held {
			held[i] = Held{Score: float64(i), known: i < c.known, ByRule: i == 8}
		}
		for _, r := range layOut(held, &Plan{Full: c.full}).rows {
			got += map[bool]string{false: "A", true: "-"}[r.short]
		}
		if got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestShortRowsLeadToTheirPages(t *testing.T) {
	inBothQuarantines(t, func(t *testing.T, _ *vaulted, d *Desk, hold func(kept), digest func(string) string) {
		for i := range 7 {
			hold(kept{subject: fmt.Sprint("offer", i), from: fmt.Sprintf("a@shop%d.test", i)})
		}
		first, rest, _ := strings.Cut(digest("15 08:00"), "Probably spam (2)")
		wantIn(t, rest, []string{"a@shop5.test\nhttps://filter.example.test/q/review/"}, "Deliver", "Allow", "Block")
		if l := openAfter(t, d, rest, "offer6\nfrom a@shop6.test\n"); l.Held.Subject != "offer6" {
			t.Errorf("the link leads to %+v", l.Held)
		}
		stored := strings.HasSuffix(t.Name(), InVault)
		if strings.Count(first, "Deliver: ") != 5 || strings.Contains(first, "Read it first") != stored || strings.Contains(first, "Their senders") == stored {
			t.Error(first)
		}
	})
}
