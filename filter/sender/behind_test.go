package sender

import (
	"strings"
	"testing"

	"sluice/stream/mime"
)

// Whatever a header claims, its account leads back to the owner of From, and its writer ends in the author.
func FuzzAssume(f *testing.F) {
	for _, from := range []string{"Bo via Sign <dse@docusign.net>", `"(a) @b.test) " <no-reply@dropbox.com>`, "=?utf-8?q?a=0D=0Ab?= <service@paypal.com>", "a@shop.test", "MAILER-DAEMON"} {
		for _, replyTo := range []string{"", "bo@firm.test", `"a) @b"@gmail.com`, "\"a\r\n b\"@gmail.com", "a@b.test, c@d.test", "<>", "@"} {
			f.Add(from, replyTo)
		}
	}
	f.Fuzz(func(t *testing.T, from, replyTo string) {
		var h Header
		h.Take(mime.Field{Name: []byte("Reply-To"), Value: []byte(replyTo)}, nil)
		s, ifLearned := Assume([][]byte{[]byte(from)}, &h, nil)
		if s.For != "" && Carrier(s.Account()) != s.Name || strings.ContainsAny(s.For, "\r\n\x1b") {
			t.Errorf("%+v has the account %q", s, s.Account())
		}
		for _, writer := range []string{s.Writer(), ifLearned} {
			if writer != "" && !strings.HasSuffix(writer, s.Author) {
				t.Errorf("%+v has the writer %q", s, writer)
			}
		}
	})
}
