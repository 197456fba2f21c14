package mailaddr

import "testing"

func TestForms(t *testing.T) {
	for _, c := range []struct{ text, normal, fold, key string }{
		{"ann@y.test", "ann@y.test", "ann@y.test", "ann@y.test"},
		{"Ann@Y.test.", "ann@y.test", "ann@y.test", "ann@y.test"},
		{"JÖRG@BÜCHER.test", "jörg@xn--bcher-kva.test", "jörg@xn--bcher-kva.test", "jörg@xn--bcher-kva.test"},
		{"a@XN--BCHER-KVA.test", "a@xn--bcher-kva.test", "a@xn--bcher-kva.test", "a@xn--bcher-kva.test"},
		{"a@straße.test", "a@xn--strae-oqa.test", "a@xn--strae-oqa.test", "a@xn--strae-oqa.test"},
		{`"Ann"@y.test`, "ann@y.test", "ann@y.test", `"ann"@y.test`},
		{"A B@y.test", "", "a b@y.test", "a b@y.test"},
		// The full-width plus would become "+", which no domain has.
		{"a@x.test＋y.test", "", "a@x.test＋y.test", "a@x.test+y.test"},
		{"BÜCHER.test", "", "xn--bcher-kva.test", "bücher.test"},
		{"", "", "", ""},
	} {
		if got, err := Normal(c.text); got != c.normal || (err == nil) != (got != "") {
			t.Errorf("Normal(%q) = %q, %v; want %q", c.text, got, err, c.normal)
		}
		if fold, key := Fold(c.text), Key(c.text); fold != c.fold || key != c.key {
			t.Errorf("%q: Fold gives %q and Key %q, want %q and %q", c.text, fold, key, c.fold, c.key)
		}
	}
}
