package wire

import (
	"errors"
	"strings"
	"testing"
)

// oddSenders are malformed arguments of MAIL that real programs send.
var oddSenders = []struct {
	arg  string
	from string // as sent to the server; empty: refused
	// differs says why Postfix replies differently; empty: it does not.
	differs string
}{
	{"FROM:a@x.test", "<a@x.test>", ""},
	{"FROM: a@x.test SIZE=1", "<a@x.test>", ""},
	{"from:  <a@x.test>  ", "<a@x.test>", ""},
	{"FROM:<  a@x.test\t>", "<a@x.test>", ""},
	{"FROM:< >", "<>", ""},
	{"FROM:<Ann Smith <a@x.test>>", "<a@x.test>", ""},
	{`FROM:"Ann Smith"<a@x.test>`, "<a@x.test>", ""},
	{`FROM:<"Smith, Ann <b>" <a@x.test>>`, "<a@x.test>", ""},
	{"FROM:<<a@x.test>>", "<a@x.test>", ""},
	{"FROM:<a@x.test (Ann (S.))>", "<a@x.test>", ""},
	{"FROM:<(Ann) a@x.test>", "<a@x.test>", ""},
	{"FROM:a@x.test(Ann)", "<a@x.test>", ""},
	{`FROM:"a@x.test"`, "<a@x.test>", ""},
	{`FROM:<"a@x.test">`, "<a@x.test>", ""},
	{"FROM:a@x.test;", "<a@x.test>", ""},
	{"FROM:<a@x.test,>", "<a@x.test>", ""},
	{"FROM:a@x.test>", "<a@x.test>", ""},
	{"FROM:<a@x.test>>", "<a@x.test>", ""},
	{"FROM:<a@x.test.>", "<a@x.test>", ""},
	{"FROM:<a.@x.test>", `<"a."@x.test>`, ""},
	{"FROM:<@r.test,@s.test:a@x.test>", "<a@x.test>", ""},
	{"FROM:@r.test:a@x.test", "<a@x.test>", ""},
	{"FROM:<a@b.test@x.test>", `<"a@b.test"@x.test>`, ""},
	{"FROM:<mailto:a@x.test>", `<"mailto:a"@x.test>`, ""},
	{"FROM:<root>", "<root>", ""},
	{"FROM:scanner", "<scanner>", ""},
	{"FROM:<postmaster>", "<postmaster>", ""},
	{"FROM:<a@x.test> AUTH=<>", "<a@x.test>", ""},
	{"FROM:<a@x.test> RET=HDRS ENVID=a BODY=8BITMIME SIZE=5 SMTPUTF8", "<a@x.test>", ""},

	{"FROM:Ann <a@x.test>", "", ""},
	{"FROM:<a@x.test> Ann", "", ""},
	{"FROM:<a@x.test> <b@x.test>", "", ""},
	{"FROM:<a@x.test>,<b@x.test>", "", ""},
	{"FROM:<a@x.test,b@x.test>", "", ""},
	{"FROM:<a@x.test>SIZE=1", "", ""},
	{"FROM:<a@x.test", "", ""},
	{"FROM:<<a@x.test>", "", ""},
	{"FROM:<Ann a@x.test>", "", ""},
	{"FROM:<a b>", "", ""},
	{"FROM:<a@x.test..>", "", ""},
	{"FROM:<a@-x.test>", "", ""},
	{"FROM:<a@>", "", ""},
	{"FROM <a@x.test>", "", ""},
	{"FROM:<a@x.test> FOO=1", "", ""},
	{"FROM:<a@x.test> ENVID=a+zz", "", ""},

	{"FROM:<a\x1bb@x.test>", "", "no controls"},
	{`FROM:<"a>b"@x.test>`, "", "servers that look for the first bracket"},
	{"FROM:<" + strings.Repeat("a", maxLocal+1) + "@x.test>", "", "lengths are bounded"},
	{"FROM:<@x.test>", "", "no local part"},
	{"FROM:<a@x.test> SIZE=1 SIZE=2", "", "which of them counts?"},
}

func TestOddSenders(t *testing.T) {
	for _, test := range oddSenders {
		m, err := ParseMail([]byte(test.arg), 0)
		if got := string(m.From.AppendTo(nil)); (err == nil) != (test.from != "") || err == nil && got != test.from {
			t.Errorf("%q: %s, %v; want %s", test.arg, got, err, test.from)
		}
	}
}

func TestOddRecipients(t *testing.T) {
	tests := []struct {
		arg, to string
		err     error
	}{
		{"TO: b@y.test", "<b@y.test>", nil},
		{"TO:<Bob <b@y.test.>>", "<b@y.test>", nil},
		{"TO:<b@y.test> NOTIFY=NEVER ORCPT=rfc822;b@y.test", "<b@y.test>", nil},
		{"TO:< >", "", ErrPath},
		{"TO:<b>", "", ErrPath},
		// Postfix and Exim accept routes in local parts only from clients that they trust.
		{"TO:<b@z.test@y.test>", "", ErrRouting},
		{`TO:<"b@z.test"@y.test>`, "", ErrRouting},
		{"TO:<b%z.test@y.test>", "", ErrRouting},
		{"TO:<z.test!b@y.test>", "", ErrRouting},
	}
	for _, test := range tests {
		r, err := ParseRcpt([]byte(test.arg), 0)
		if got := string(r.To.AppendTo(nil)); !errors.Is(err, test.err) || err == nil && got != test.to {
			t.Errorf("%q: %s, %v", test.arg, got, err)
		}
		if r.Notify != "" || r.ORcpt != "" {
			t.Errorf("%q: what was not offered is kept", test.arg)
		}
	}
}
