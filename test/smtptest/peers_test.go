//go:build integration

package smtptest_test

import (
	"fmt"
	"net"
	"net/smtp"
	"slices"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// The tests of package stream put Sluice between two such Postfixes, of which one sends through its
// queue to the other.
func TestPostfixToPostfix(t *testing.T) {
	server := smtptest.StartPostfix(t, smtptest.PostfixOptions{})
	sender := smtptest.StartPostfix(t, smtptest.PostfixOptions{Hostname: "sender.test", Relay: server.Addr})
	body := "X-Ledger: 1\r\n\r\n.\r\n..dots\r\n" + strings.Repeat("long", 3000) + "\r\n8 bit \xff\r\n"
	if err := smtp.SendMail(sender.Addr, nil, "a@x.test", []string{"b@y.test"}, []byte(body)); err != nil {
		t.Fatal(err)
	}
	got := server.AwaitDelivered(1)
	if content := smtptest.Content(got[0], "X-Ledger: "); string(content) != body {
		t.Errorf("got %d octets %.80q, want %d", len(content), content, len(body))
	}
	sender.AwaitQuiet()
	server.AwaitQuiet()
	if n := len(server.Delivered()); n != 1 {
		t.Errorf("%d messages", n)
	}
}

// The attack tests rely on the effect of ForbidBareNewline.
func TestPostfixBareNewlineSwitch(t *testing.T) {
	for forbid, want := range map[bool]int{false: 2, true: 1} {
		server := smtptest.StartPostfix(t, smtptest.PostfixOptions{ForbidBareNewline: forbid})
		c, err := net.Dial("tcp", server.Addr)
		if err != nil {
			t.Fatal(err)
		}
		envelope := "MAIL FROM:<a@x.test>\r\nRCPT TO:<b@y.test>\r\nDATA\r\n"
		fmt.Fprint(c, "EHLO x\r\n"+envelope+"X-Ledger: 1\r\n\r\none\n.\r\n"+envelope+"X-Ledger: 2\r\n\r\ntwo\r\n.\r\nQUIT\r\n")
		buf := make([]byte, 512)
		for err == nil {
			_, err = c.Read(buf)
		}
		c.Close()
		server.AwaitQuiet()
		if got := len(server.Delivered()); got != want && !(forbid && got == 0) {
			t.Errorf("forbidding %v: %d messages, want %d", forbid, got, want)
		}
	}
}

func TestSMTPSourceToSinkThroughHAProxy(t *testing.T) {
	sink := smtptest.SMTPSink(t)
	front := smtptest.StartHAProxy(t, sink, "")
	smtptest.SMTPSource(t, front, "-m", "20", "-s", "4", "-l", "5000")
}

func TestEximToExim(t *testing.T) {
	server := smtptest.StartExim(t, smtptest.EximOptions{Recipient: "deny recipients = bad@y.test\n message = not here\naccept"})
	sender := smtptest.StartExim(t, smtptest.EximOptions{Relay: server.Addr})
	if err := smtp.SendMail(sender.Addr, nil, "a@x.test", []string{"b@y.test", "bad@y.test", "c@y.test"}, []byte("Subject: 1\r\n\r\n")); err != nil {
		t.Fatal(err)
	}
	sender.AwaitDelivered(1)
	server.AwaitDelivered(2)
	if copies := server.Copies(); len(copies["b@y.test"]) != 1 || len(copies["c@y.test"]) != 1 {
		t.Errorf("copies are %v", copies)
	}
	if bounced := sender.Bounced(); len(bounced) != 1 || !slices.Equal(bounced["bad@y.test"], []string{"550 not here"}) {
		t.Errorf("bounces are %v", bounced)
	}
}
