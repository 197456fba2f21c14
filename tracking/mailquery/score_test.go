package mailquery

import (
	"fmt"
	"strings"
	"testing"
)

func TestCutScores(t *testing.T) {
	show := func(p *float64) any {
		if p == nil {
			return "-"
		}
		return *p
	}
	for text, want := range map[string]string{
		"score>5":                         `"" 5.001 -`,
		"ann@y.test Score >= 7,5 invoice": `"ann@y.test invoice" 7.5 -`,
		"score>3 points<6 score>=2":       `"" 3.001 5.999`,
		"score:<=-1":                      `"" - -1`,
		"score=6.8":                       `"" 6.75 6.849`,
		"highscore>5":                     `"highscore>5" - -`,
		"score>five":                      `"score>five" - -`,
		"score>1e400":                     `"score>1e400" - -`,
		"a bounce\nwith score=7 in it":    `"a bounce\nwith score=7 in it" - -`,
	} {
		rest, least, most := CutScores(text)
		if got := fmt.Sprintf("%q %v %v", rest, show(least), show(most)); got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
	for _, text := range []string{"", "NaN", "Inf", "0x10", "1e3", "5 points", "1_0"} {
		if _, ok := ReadScore(text); ok {
			t.Errorf("%q is a score", text)
		}
	}
}

func FuzzCutScores(f *testing.F) {
	f.Add("ann@y.test score>5 points <= 7,5")
	f.Fuzz(func(t *testing.T, text string) {
		rest, least, most := CutScores(text)
		if _, a, b := CutScores(rest); a != nil || b != nil {
			t.Errorf("%q still has a condition", rest)
		}
		if least == nil && most == nil && rest != text || len(strings.Fields(rest)) > len(strings.Fields(text)) {
			t.Errorf("%q has become %q", text, rest)
		}
	})
}
