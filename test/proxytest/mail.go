package proxytest

import (
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"testing"
	"time"

	"sluice/mail/wire"
	"sluice/test/smtptest"
)

// Lure is a text that somebody reports.
const Lure = "Dear customer, your parcel could not be delivered because nobody was at home yesterday afternoon.\r\n" +
	"Please confirm the street, the house number and a small fee for customs within two days, or else it goes back to the warehouse.\r\n" +
	"Our drivers are on the road from early morning until late in the evening, and will ring the bell twice before they leave.\r\n"

// MailOf returns a message with a text.
func MailOf(from, id, text string) string {
	return "Message-ID: <" + id + "@x.test>\r\nDate: Wed, 23 Dec 2026 12:00:00 +0000\r\nFrom: " + from + "\r\nTo: b@y.test\r\nSubject: news\r\n\r\n" + text
}

// Scanned returns a message without findings. body may begin with more header fields.
func Scanned(body string) string {
	return "From: Ann <ann@sender.test>\r\nTo: bob@y.test\r\nSubject: Docs\r\n" +
		"Date: " + time.Now().Format(time.RFC1123Z) + "\r\nMessage-ID: <1@sender.test>\r\nMIME-Version: 1.0\r\n" + body
}

// Path returns the path of a mailbox.
func Path(t testing.TB, text string) wire.Path {
	t.Helper()
	p, err := wire.ParsePath(text)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// GuardedMessage has all by which a retry is recognised.
const GuardedMessage = "Message-ID: <1@x.test>\r\nDate: Wed, 23 Dec 2026 12:00:00 +0000\r\nFrom: a@x.test\r\nSubject: once\r\n\r\nbody\r\n"

// LogIn returns a session at a relay listener, and the reply to AUTH.
func LogIn(t *testing.T, address, user, password string) (*smtptest.Client, string) {
	c := smtptest.Dial(t, address)
	t.Cleanup(func() { c.Close() })
	c.Hello()
	c.StartTLS(&tls.Config{InsecureSkipVerify: true})
	c.Do("EHLO client.test")
	return c, c.Do("AUTH PLAIN " + base64.StdEncoding.EncodeToString([]byte("\x00"+user+"\x00"+password)))
}

// SendOut sends a message in a session, and returns the last reply.
func SendOut(c *smtptest.Client, from, subject string) string {
	defer c.Do("RSET")
	for _, line := range []string{"MAIL FROM:<" + from + ">", "RCPT TO:<pat@far.test>"} {
		if reply := c.Do(line); reply[0] != '2' {
			return reply
		}
	}
	return c.Data(LetterFrom(from, subject))
}

// LetterFrom returns a message for pat@far.test.
func LetterFrom(from, subject string) string {
	return fmt.Sprintf("Message-ID: <%x@x.test>\r\nDate: %s\r\nFrom: %s\r\nTo: pat@far.test\r\nSubject: %s\r\n\r\nGood morning.\r\n",
		subject, time.Now().Format(time.RFC1123Z), from, subject)
}
