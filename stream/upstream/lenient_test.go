package upstream

import (
	"fmt"
	"strings"
	"testing"

	"sluice/mail/wire"
	"sluice/test/smtptest"
)

func TestParseLeniently(t *testing.T) {
	const garbage = "malformed reply"
	for text, want := range map[string]string{
		"250 2.0.0 ok\r\n":                        "250 2.0.0 ok",
		"250 2.0.0 ok\n":                          "250 2.0.0 ok",
		"550\n":                                   "550  ",
		"250-mx\n250-SIZE\r\n250 DSN\r\r\n":       "250  mx\nSIZE\nDSN",
		"220-mx\r\n521 5.7.1 listed\r\n":          "521 5.7.1 listed",
		"220-mx\n421-4.7.0 too\n421 4.7.0 many\n": "421 4.7.0 too\nmany",
		"550-5.7.1 listed\r\n554 bye\r\n":         "554 5.7.1 listed\nbye",
		"451-4.7.1 later\r\n550 5.7.1 no\r\n":     "550 5.7.1 no",
		"554-no\r\n250 ok\r\n":                    garbage,
		"250-ok\r\n451-no\r\n250 ok\r\n":          garbage,
		"220-mx\r\n250 ok\r\n":                    garbage,
		"250-ok\r\n5 more\r\n":                    garbage,
		"hello\n554 no\n":                         garbage,
		"\n":                                      garbage,
		"250 o\x00k\n":                            garbage,
		strings.Repeat("250-x\n", wire.MaxReplyLines) + "250 x\n": garbage,
		"250 " + strings.Repeat("x", 3000) + "\n":                 garbage,
	} {
		r, n, err := parseLeniently([]byte(text + "421 next\n"))
		got := fmt.Sprint(r.Code, " ", r.Enhanced, " ", r.Text)
		if err != nil {
			got = err.Error()
		}
		if got != want || err == nil && n != len(text) {
			t.Errorf("%.60q: %q of %d octets, want %q", text, got, n, want)
		}
		for end := range len(text) {
			if _, _, err := parseLeniently([]byte(text[:end])); want != garbage && err != wire.ErrShort {
				t.Errorf("%q: %v, although more is to come", text[:end], err)
			}
		}
	}
}

func TestBareLineFeedsOfAStranger(t *testing.T) {
	s := startScripted(t, []string{
		"raw 220 mx\n", "> EHLO", "raw 250-mx\n250 SIZE\n", "> MAIL", "raw 250 ok\n", "> RCPT", "raw 250 ok\n",
		"> DATA", "raw 354 go on\n", "data", "raw 250 2.0.0 queued\n421 4.3.2 bye\n", "close",
	})
	o := newOutside(t)
	o.publish("y.test. 60 IN A " + o.place(s.addr()))
	wantReplies(t, o.send("pat@y.test"), "250 2.0.0 queued")
}

func TestRefusalInALaterLine(t *testing.T) {
	o := newOutside(t)
	screen := o.domain("screen.test", answering("greeting", smtptest.Answer{Reply: "220-mx ESMTP\r\n521 5.7.1 on list 17", CutAfter: true}))
	wantReplies(t, o.send("pat@screen.test"), "451 4.4.1 Recipient's server refused the connection: 521 5.7.1 on list 17")
	if r := sendIncoming(t, screen)("pat@y.test", letter); r != wire.ReplyUnreachable {
		t.Errorf("as the site's own server: %v", r)
	}
}

func TestOwnServerIsReadStrictly(t *testing.T) {
	o := newOutside(t)
	for _, reply := range []string{"250-2.0.0 ok\n250 2.0.0 ok", "250-one moment\r\n554 5.7.1 no"} {
		s := o.domain("y.test", answering(".", smtptest.Answer{Reply: reply}))
		if r := sendIncoming(t, s)("pat@y.test", letter); r != wire.ReplyUnconfirmed {
			t.Errorf("%q: %v", reply, r)
		}
	}
}

// Leniency changes no reply that is well formed, and makes no success of one that has a refusal in any line.
func FuzzParseLeniently(f *testing.F) {
	for _, seed := range []string{"250-a\r\n250 b\r\n", "250 ok\n", "220-mx\n521 5.7.1 no\r\n", "554-no\r\n250 ok\r\n", "451-a\r\r\n550\n"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		r, n, err := parseLeniently([]byte(text))
		if strict, size, strictErr := wire.ParseReply([]byte(text)); strictErr == nil && (err != nil || n != size || r.Code != strict.Code) {
			t.Fatalf("%q: %v of %d octets, %v; want %v of %d", text, r, n, err, strict, size)
		}
		if err != nil || r.Class() > 3 {
			return
		}
		for line := range strings.Lines(text[:n]) {
			if !strings.HasPrefix(line, fmt.Sprint(r.Code)) {
				t.Fatalf("%q is taken for %d", text[:n], r.Code)
			}
		}
	})
}
