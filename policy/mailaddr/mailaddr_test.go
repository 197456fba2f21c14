package mailaddr

import (
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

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

func TestNothingFoldsIntoASCII(t *testing.T) {
	isBeyond := func(r rune) bool { return r >= utf8.RuneSelf }
	for r := rune(utf8.RuneSelf); r <= unicode.MaxRune; r++ {
		if unicode.SimpleFold(r) == r && unicode.ToLower(r) == r && unicode.ToUpper(r) == r {
			continue
		}
		text := "A" + string(r) + "@y.test"
		normal, _ := Normal(text)
		for _, got := range []string{normal, Fold(text), Key(text), Lower(text)} {
			if !strings.ContainsFunc(got, isBeyond) || got[0] != 'a' || got != normal || Lower(got) != got {
				t.Errorf("%+q becomes %+q", text, got)
			}
		}
	}
}

func TestAccount(t *testing.T) {
	for text, want := range map[string]string{
		" KIM@Shop.test": "kim@shop.test", "JÖRG@BÜCHER.test": "jörg@xn--bcher-kva.test", "a@bu\u0308cher.test": "a@xn--bcher-kva.test",
		"K\u0130M@shop.test": "k\u0130m@shop.test", "\u212aim@shop.test": "\u212aim@shop.test", "a@straße.test": "a@xn--strae-oqa.test",
		"kim@\u017fhop.test": "", "kim@\uff53hop.test": "", "kim@sh\u00adop.test": "", "kim@shop\u3002test": "", "kim@\u212a.test": "",
		"kim@bücher.te\u017ft": "", "\u00a0kim@shop.test": "", "kim@shop.test\u2003": "", "kim": "",
	} {
		if got, err := Account(text); got != want || (err == nil) != (want != "") {
			t.Errorf("Account(%+q) = %+q, %v; want %+q", text, got, err, want)
		}
	}
}
