package stream_test

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// acceptVerbosely accepts recipients with a reply as long as a large provider's.
func acceptVerbosely(c smtptest.Command) (a smtptest.Answer) {
	if c.Verb == "RCPT" {
		a.Reply = "250 2.1.5 OK " + strings.Repeat("x", 50)
	}
	return a
}

// Exim hangs on a TLS record of more than 4,096 octets.
func TestRepliesComeInSmallRecords(t *testing.T) {
	t.Parallel()
	s := startSluice(t, startServer(t, acceptVerbosely), listenTLS(false))
	c := s.dial()
	wantReply(t, c.Do("STARTTLS"), "220")
	secure := tls.Client(c.Conn(), smtptest.TheCA().ClientConfig("mx.test"))
	defer secure.Close()
	record := make([]byte, 16<<10)
	ask := func(commands string, replies int) {
		t.Helper()
		if _, err := secure.Write([]byte(commands)); err != nil {
			t.Fatal(err)
		}
		for got := []byte("\n"); bytes.Count(got, []byte("\n250 ")) < replies || got[len(got)-1] != '\n'; {
			n, err := secure.Read(record) // returns one record
			if err != nil || n > 4096 {
				t.Fatalf("a record of %d octets: %v", n, err)
			}
			got = append(got, record[:n]...)
		}
	}
	ask("EHLO client.test\r\n", 1)
	envelope := "MAIL FROM:<a@x.test>\r\n"
	for i := range 100 {
		envelope += fmt.Sprintf("RCPT TO:<p%d@y.test>\r\n", i)
	}
	ask(envelope, 101)
}
