package mime

import (
	"net/mail"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

func TestMailboxes(t *testing.T) {
	type one struct{ name, local, domain string }
	for _, c := range []struct {
		list string
		want []one
	}{
		{"a@x.test", []one{{"", "a", "x.test"}}},
		{"<a@x.test>", []one{{"", "a", "x.test"}}},
		{"Ann Other <a@x.test>", []one{{"Ann Other", "a", "x.test"}}},
		{`"Other, Ann" <a@x.test>, b@y.test`, []one{{`"Other, Ann"`, "a", "x.test"}, {"", "b", "y.test"}}},
		{`"a \" <z@z.test>" <a@x.test>`, []one{{`"a \" <z@z.test>"`, "a", "x.test"}}},
		{"a@x.test (Ann (the) Other)", []one{{"Ann (the) Other", "a", "x.test"}}},
		{"(Ann) a@x.test", []one{{"Ann", "a", "x.test"}}},
		{"Ann (work) <a@x.test>", []one{{"Ann (work)", "a", "x.test"}}},
		{"friends: a@x.test, Bob <b@y.test>;", []one{{"", "a", "x.test"}, {"Bob", "b", "y.test"}}},
		{"undisclosed-recipients:;", []one{{"", "", ""}}},
		{"<@relay.test,@other.test:a@x.test>", []one{{"", "a", "x.test"}}},
		{"a@x.test.", []one{{"", "a", "x.test"}}},
		// A quote that does not close is an ordinary character.
		{`"Ann <a@x.test>`, []one{{`"Ann`, "a", "x.test"}}},
		{"Ann <a@x.test", []one{{"Ann", "a", "x.test"}}},
		{"no address", []one{{"", "no address", ""}}},
		{"", []one{{"", "", ""}}},
		{`"a@b"@x.test`, []one{{"", `"a@b"`, "x.test"}}},
	} {
		list := []byte(c.list)
		for i, want := range c.want {
			m, rest := NextMailbox(list)
			if got := (one{string(m.Name), string(m.Local), string(m.Domain)}); got != want {
				t.Errorf("%q, address %d: %+v, want %+v", c.list, i, got, want)
			}
			list = rest
		}
	}
}

// If the standard library accepts a list of addresses, ours returns the same addresses.
func FuzzMailbox(f *testing.F) {
	for _, list := range []string{
		"a@x.test", `"O, A" <a@x.test>, b@y.test (c)`, "g: a@x, b@y;", `(((`, `"\`, "<<>>", "a <@r:b@x>", ",,;:", "a@x (\\) b", `""@x`,
	} {
		f.Add(list)
	}
	f.Fuzz(func(t *testing.T, list string) {
		smtptest.LimitCPU(t)
		var ours []string
		n := 0
		for rest := []byte(list); len(rest) > 0; n++ {
			var m Mailbox
			before := len(rest)
			m, rest = NextMailbox(rest)
			if len(rest) >= before {
				t.Fatalf("%q: does not go on", list)
			}
			if !m.IsEmpty() {
				ours = append(ours, string(m.Local)+"@"+string(m.Domain))
			}
		}
		theirs, err := mail.ParseAddressList(list)
		// The two write comments and quoted local parts differently.
		if err != nil || strings.ContainsAny(list, "(\"\\\r\n:") {
			return
		}
		if len(ours) != len(theirs) {
			t.Fatalf("%q: %q, the library has %d", list, ours, len(theirs))
		}
		for i, a := range theirs {
			if !strings.EqualFold(ours[i], a.Address) {
				t.Errorf("%q: %q, the library has %q", list, ours[i], a.Address)
			}
		}
	})
}

// The cost of a field is proportional to its size, whatever it contains.
func BenchmarkMailbox(b *testing.B) {
	for name, unit := range map[string]string{"quotes": `\"`, "comments": `(\`, "angles": "<", "colons": ":", "mixed": `"<(:`} {
		list := []byte(`"` + strings.Repeat(unit, (4<<10)/len(unit)))
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(list)))
			for b.Loop() {
				NextMailbox(list)
			}
		})
	}
}
