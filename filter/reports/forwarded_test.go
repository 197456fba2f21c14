package reports

import (
	"encoding/base64"
	"strings"
	"testing"
)

// original is a message as it lies in a mailbox: its server's fields, ours, and the sender's.
const original = "Return-Path: <a@x.test>\r\nReceived: from mx.test\r\nReceived: from x.test by mx.test (Sluice)\r\n" +
	"X-Sluice-Id: abc.1\r\nX-Sluice-Receipt: v1\r\n AAAA\r\n BBBB\r\nX-Sluice-Id: forged\r\nX-Sluice-Receipt: v1 CCCC\r\n" +
	"Subject: hello\r\n\r\nbody\r\n"

// readReport returns the messages that a report has.
func readReport(report string) []*forwarded {
	l := newLetter()
	l.parser.Write([]byte(report))
	l.parser.Close()
	return l.found
}

// TestForwarded finds the reported message in reports of different mail programs.
func TestForwarded(t *testing.T) {
	with := func(boundary string, parts ...string) string {
		return "Content-Type: multipart/mixed; boundary=\"" + boundary + "\"\r\n\r\n--" + boundary + "\r\n" +
			strings.Join(parts, "\r\n--"+boundary+"\r\n") + "\r\n--" + boundary + "--\r\n"
	}
	mixed := func(parts ...string) string { return "From: b@y.test\r\n" + with("=_1", parts...) }
	const note = "Content-Type: text/plain\r\n\r\nSpam!\r\n"
	encoded := base64.StdEncoding.EncodeToString([]byte(original))
	header, _, _ := strings.Cut(original, "\r\n\r\n")
	for _, c := range []struct {
		name, report string
		want         int
	}{
		{"Thunderbird", mixed(note, "Content-Type: message/rfc822; charset=UTF-8; name=\"hello.eml\"\r\nContent-Disposition: attachment\r\n\r\n"+original), 1},
		{"alone", "Subject: Fwd\r\nContent-Type: message/rfc822\r\n\r\n" + original, 1},
		{"base64", mixed("Content-Type: message/rfc822\r\nContent-Transfer-Encoding: base64\r\n\r\n" + encoded), 1},
		{"a file without a type", mixed(note, "Content-Type: application/octet-stream\r\nContent-Transfer-Encoding: base64\r\nContent-Disposition: attachment; filename=\"hello.EML\"\r\n\r\n"+encoded), 1},
		{"three at once", mixed(note, "Content-Type: message/rfc822\r\n\r\n"+original, "Content-Type: message/rfc822\r\n\r\n"+original, "Content-Type: message/rfc822\r\n\r\n"+original), 3},
		// RFC 5965, with the header alone as its section 2 allows.
		{"feedback report", strings.Replace(mixed(note, "Content-Type: message/feedback-report\r\n\r\nFeedback-Type: abuse\r\nVersion: 1\r\n",
			"Content-Type: text/rfc822-headers\r\n\r\n"+header), "multipart/mixed", "multipart/report; report-type=feedback-report", 1), 1},
		{"through a list, which adds a footer", mixed(with("=_2", note, "Content-Type: message/rfc822\r\n\r\n"+original), note), 1},
		// One wrong header line above ours used to hide our fields.
		{"out of an mbox file", mixed("Content-Type: message/rfc822\r\n\r\nFrom a@x.test Wed Dec 23 20:00:00 2026\r\n" + original), 1},
		{"a line without a name", mixed("Content-Type: message/rfc822\r\n\r\nReceived from nowhere\r\n" + original), 1},
		{"a name beyond ASCII", mixed("Content-Type: message/rfc822\r\n\r\nX-F\xc3\xbcr: us\r\n" + original), 1},
		{"a report with such a line", "Subject: Fwd\r\nno field\r\n" + mixed("Content-Type: message/rfc822\r\n\r\n"+original), 1},
		// QUIRK: Outlook writes encoded words where RFC 2231 wants none.
		{"a file with an encoded name", mixed("Content-Type: application/octet-stream;\r\n name=\"=?utf-8?B?R2V3aW5uLmVtbA==?=\"\r\nContent-Transfer-Encoding: base64\r\n\r\n" + encoded), 1},
		{"base64 with blanks", mixed("Content-Type: message/rfc822\r\nContent-Transfer-Encoding: base64 (by hand)\r\n\r\n" + strings.ReplaceAll(encoded, "A", "A\r\n\t")), 1},
		{"what came with it", mixed("Content-Type: message/rfc822\r\n\r\n" + strings.Replace(mixed("Content-Type: message/rfc822\r\n\r\n"+original), "From:", "X-Sluice-Id: abc.1\r\nX-Sluice-Receipt: v1AAAABBBB\r\nFrom:", 1)), 1},
		{"inline", "Subject: Fwd\r\n\r\n> " + strings.ReplaceAll(original, "\r\n", "\r\n> "), 0},
		{"a picture", mixed(note, "Content-Type: image/png; name=hello.png\r\n\r\nx"), 0},
		{"nothing", "", 0},
	} {
		found := readReport(c.report)
		if len(found) != c.want {
			t.Errorf("%s: %d messages, want %d", c.name, len(found), c.want)
			continue
		}
		for _, f := range found {
			if f.id != "abc.1" || strings.Join(strings.Fields(f.receipt), "") != "v1AAAABBBB" {
				t.Errorf("%s: %+v", c.name, f)
			}
		}
	}
}

// FuzzForwarded: reading a report always ends, and finds no more messages than allowed.
func FuzzForwarded(f *testing.F) {
	f.Add("Content-Type: multipart/mixed; boundary=a\r\n\r\n--a\r\nContent-Type: message/rfc822\r\n\r\n" + original + "\r\n--a--\r\n")
	f.Add("Content-Type: multipart/mixed; boundary=a\r\n\r\n--a\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\n\r\n--b--\r\n--a--\r\n")
	f.Fuzz(func(t *testing.T, report string) {
		if found := readReport(report); len(found) > mostForwarded {
			t.Errorf("%d messages", len(found))
		}
	})
}
