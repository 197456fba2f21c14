package cli

import "testing"

// SpamAssassin packs spam into reports; what counts is the message inside.
func TestUnwrapped(t *testing.T) {
	const report = "From: ann@sender.test\r\nX-Spam-Flag: YES\r\nContent-Type: multipart/mixed; boundary=\"----------=_6B2\"\r\n\r\n" +
		"This is a multi-part message in MIME format.\r\n\r\n------------=_6B2\r\nContent-Type: text/plain\r\n\r\nSpam detection software\r\n\r\n" +
		"------------=_6B2\r\nContent-Type: message/rfc822; x-spam-type=original\r\nContent-Description: original message before SpamAssassin\r\n\r\n"
	spam := scanned("\r\nclick now, cheap watches\r\n")
	for _, content := range []string{spam, "", "\r\n", "; x-spam-type=original\r\n"} {
		if got := unwrapped([]byte(content)); string(got) != content {
			t.Errorf("%q became %q", content, got)
		}
	}
	if got := unwrapped([]byte(report + spam + "\r\n------------=_6B2--\r\n\r\n--\r\nMore.\r\n")); string(got) != spam {
		t.Errorf("got %q", got)
	}
}
