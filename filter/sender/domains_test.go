package sender

import (
	"strings"
	"testing"
)

func TestDomains(t *testing.T) {
	for value, want := range map[string]string{
		"Ann <ann@X.test.>":                         "x.test",
		`"bo@y.test" <ann@x.test> (was bo@z.test)`:  "x.test",
		"Ann @ home <ann@x.test>":                   "x.test",
		"kim@y.test: ann@x.test;":                   "y.test x.test",
		"kim(Kim Boss)@y.test":                      "y.test",
		"<(>)kim@ y (a)\r\n . test>":                "y.test",
		"<kim@y.te st>":                             "y.te y.test",
		"<kim@y\v.test>":                            "y.test",
		`kim@y.test"a"b`:                            "y.test",
		`"Kim <kim@y.test> <ann@x.test>`:            "y.test x.test",
		"<kim@=?utf-8?q?y.test?=/>":                 "? y.test",
		`=?utf-8?q?"?= <kim@y.test> " <ann@x.test>`: "x.test y.test",
		"=?utf-8?q?Kim_=3Ckim=40y.test=3E?=":        "y.test",
		"Doe, jo@y.test <ann@x.test>":               "aside:y.test x.test",
		"Dinner @ St. Mary <ann@x.test>":            "words:st.mary x.test",
		"kim@y.test, Ann <ann@x.test>":              "y.test x.test",
		"Ann <ann@x.test> Reply-To: jo@y.test":      "x.test aside:y.test",
		"jo@y.test: form <ann@x.test>":              "aside:y.test x.test",
		"kim@y.test: <ann@x.test>;":                 "y.test x.test",
		"kim@y.test <ann>":                          "y.test",
		"kim@y(a).test <ann@x.test>":                "aside:y.test x.test",
		"<@[(]:kim@y.test> ) <ann@x.test>":          "? x.test y.test",
		"<kim@=?utf-8?q?y.test?==?utf-8?q?x?=>":     "y.testx y.test",
		"<'kim@y.test'> <ann@x.test>":               "y.test x.test",
		`<kim@"y.test"> <ann@x.test>`:               "y.test x.test",
		"<kim@y.test\u200e> <ann@x.test>":           "y.test x.test",
		"<kim@y.test!> <ann@x.test>":                "? x.test",
		"<kim@,y.test> <ann@x.test>":                "y.test x.test",
		"kim@[192.0.2.1]":                           "?",
	} {
		var got []string
		for _, d := range ReadFrom([][]byte{[]byte(value)}).Fields[0].Domains() {
			switch {
			case d.Name == "":
				d.Name = "?"
			case d.IsWords:
				d.Name = "words:" + d.Name
			case d.IsAside:
				d.Name = "aside:" + d.Name
			}
			got = append(got, d.Name)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q: %q, want %q", value, got, want)
		}
	}
}
