package auth

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/sender"
	"sluice/mail/wire"
)

// A From passes only if all mail programs show one domain. Each domain that one of them shows has its policy applied.
func TestOtherReadingsOfFrom(t *testing.T) {
	to := []filter.Recipient{{To: wire.PathOf("ann", "y.test")}}
	read := func(values ...string) authors {
		var fields [][]byte
		for _, value := range values {
			fields = append(fields, []byte(value))
		}
		return findAuthors(sender.ReadFrom(fields), to)
	}
	for _, value := range []string{"kim@y.test: bo@x.test;", "kim(Kim)@y.test", "<kim@y . test>", "<(>)kim@y.test>", "kim@y.test bo@x.test",
		"kim@y.test <bo@x.test>", "kim @ y.test <bo@x.test>", "kim@y.test: bo@mail.y.test;", "<kim@.y.test> <bo@x.test>"} {
		if a := read(value); a.only() != "" || !slices.Contains(a.domains, "y.test") {
			t.Errorf("%q: %+v", value, a)
		}
	}
	for value, want := range map[string]string{
		"guest@z.test <form@x.test>": "x.test", "Doe, guest@z.test <form@x.test>": "x.test", "Dinner @ St. Mary <bo@x.test>": "x.test",
		`"kim@y.test" <bo@x.test>`: "x.test", "Sales: bo@x.test;": "x.test", "<kim@y.test!> <bo@x.test>": "", "info@y.test <news@mail.y.test>": "mail.y.test",
	} {
		if a := read(value); a.only() != want {
			t.Errorf("%q: %+v, want %q", value, a, want)
		}
	}
	var names strings.Builder
	for i := range 30 {
		fmt.Fprintf(&names, "a@z%d.test ", i)
	}
	if a := read(names.String() + "kim@y.test <bo@x.test>"); !a.tooMany {
		t.Errorf("behind many names: %+v", a)
	}
	if a := read(append(make([]string, 200), "kim@y.test")...); !a.tooMany {
		t.Errorf("behind many empty fields: %+v", a)
	}
}
