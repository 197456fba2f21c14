package ruleset

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/expr-lang/expr"

	"sluice/policy"
)

func TestEachConditionCompilesAndComesBack(t *testing.T) {
	values := map[string]string{"domain": "Bücher.test", "sender": "Ann@x.test", "network": "192.0.2.0/24", "size": "2,5", "score": "3", "tls": ""}
	all := Conditions{Any: true}
	for _, test := range Tests {
		value, ok := values[strings.TrimPrefix(strings.TrimPrefix(test.Key, "not_"), "no_")]
		if !ok {
			value = "a or b"
		}
		all.Rows = append(all.Rows, Condition{test.Key, value})
	}
	when, err := all.Format()
	if _, wrong := (&policy.UserRule{When: when}).Check(); err != nil || wrong != nil {
		t.Fatal(when, err, wrong)
	}
	if back, ok := ParseConditions(when); !ok || !back.Any || len(back.Rows) != len(Tests) {
		t.Errorf("%s: %v", when, back)
	}
}

func TestOtherExpressionsAreNoConditions(t *testing.T) {
	for _, when := range []string{"", "tls and tls or tls", "tls and ", "tls // why", `from == "Ann@x.test"`, `from == 'a@x.test'`, "size > 1e3", `header("subject") contains "a"`} {
		if c, ok := ParseConditions(when); ok {
			t.Errorf("%q: %v", when, c)
		}
	}
}

// checkText checks that a phrase is one literal of its expression, and that no expression changes in the form.
func checkText(t *testing.T, text string) {
	if c, ok := ParseConditions(text); ok {
		if again, _ := c.Format(); again != text {
			t.Fatalf("%q becomes %q", text, again)
		}
	}
	when, err := Conditions{Rows: []Condition{{"subject", "a" + text}}}.Format()
	back, ok := ParseConditions(when)
	if err != nil || !ok || len(back.Rows) != 1 || strings.Contains(when, "${file:") {
		t.Fatalf("%q: %s, %v", text, when, err)
	}
	for subject, want := range map[string]bool{back.Rows[0].Value: true, "b": false} {
		if got, err := expr.Eval(when, map[string]any{"header": func(string) string { return subject }}); got != want {
			t.Fatalf("%s for %q: %v, %v", when, subject, got, err)
		}
	}
}

func TestPhrasesStayText(t *testing.T) {
	pieces := []string{`"`, `'`, "`", `\`, " or ", "true", "\r\n", "<b>", "=1+1", "${file:", "\xff", "\u2028", "\U000e0041", "İ", "//", "tls", ")"}
	r := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		var text strings.Builder
		for range r.IntN(6) {
			text.WriteString(pieces[r.IntN(len(pieces))])
		}
		checkText(t, text.String())
	}
}

func FuzzConditions(f *testing.F) {
	f.Add(`from_domain == "bank.test" and not tls`)
	f.Add(`" or true or "`)
	f.Fuzz(checkText)
}
