package stream_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"sluice/stream"
	"sluice/test/smtptest"
)

// shakeHands returns a client that makes a handshake, with a change to a configuration that works.
func shakeHands(change func(*tls.Config)) func(net.Conn) {
	return func(c net.Conn) {
		config := smtptest.TheCA().ClientConfig("mx.test")
		change(config)
		_ = tls.Client(c, config).Handshake()
	}
}

// An interrupter sends a client's hello. When the server answers, it calls then instead of reading.
type interrupter struct {
	net.Conn
	then func(net.Conn)
}

func (c interrupter) Read(p []byte) (int, error) {
	_, _ = c.Conn.Read(p[:1])
	c.then(c.Conn)
	return 0, net.ErrClosed
}

func afterHello(then func(net.Conn)) func(net.Conn) {
	return func(c net.Conn) { shakeHands(func(*tls.Config) {})(interrupter{c, then}) }
}

func writeOctets(octets string) func(net.Conn) {
	return func(c net.Conn) { _, _ = c.Write([]byte(octets)) }
}

// The record of a session says why its handshake has failed, after STARTTLS and with implicit TLS.
// Most causes are known only by the texts of crypto/tls, so this also notices if Go changes one.
func TestFailedHandshakeIsRecorded(t *testing.T) {
	for name, c := range map[string]struct {
		rule   string
		client func(net.Conn)
	}{
		"TLS 1.0": {"smtp.tls_version", shakeHands(func(c *tls.Config) { c.MinVersion, c.MaxVersion = tls.VersionTLS10, tls.VersionTLS10 })},
		"SSL 2":   {"smtp.tls_version", writeOctets("\x80\x2e\x01\x00\x02")},
		"old cipher": {"smtp.tls_cipher", shakeHands(func(c *tls.Config) {
			c.MaxVersion, c.CipherSuites = tls.VersionTLS12, []uint16{tls.TLS_RSA_WITH_AES_128_CBC_SHA}
		})},
		"unknown authority": {"smtp.tls_certificate", shakeHands(func(c *tls.Config) { c.RootCAs = x509.NewCertPool() })},
		"other name":        {"smtp.tls_certificate", shakeHands(func(c *tls.Config) { c.MaxVersion, c.ServerName = tls.VersionTLS12, "canary.test" })},
		"alert in clear":    {"smtp.tls_certificate", afterHello(writeOctets("\x15\x03\x03\x00\x02\x02\x30"))},
		"hangs up":          {"smtp.tls_closed", afterHello(func(c net.Conn) { c.Close() })},
		"plain text":        {"smtp.tls_plaintext", writeOctets("EHLO canary.test\r\n")},
		"silence":           {"smtp.tls_timeout", func(net.Conn) {}},
		"malformed hello":   {"smtp.tls_failed", writeOctets("\x16\x03\x01\x00\x0a\x01\x00\x00\x06canary")},
	} {
		for _, implicit := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", implicit ", implicit), func(t *testing.T) {
				s := startSluice(t, startServer(t, nil), listenTLS(implicit), func(conf *config) {
					if name == "silence" {
						conf.Setup.Timeouts.SenderTLS = 100 * time.Millisecond
					}
				})
				client := smtptest.Dial(t, s.addr)
				defer client.Close()
				if !implicit {
					client.Hello()
					wantReply(t, client.Do("STARTTLS"), "220")
				}
				c.client(client.Conn())
				r := s.records(1)[0]
				if r.Rule != c.rule || r.Verdict != stream.NoMessage || r.TLS != "" || r.Code != 0 || strings.Contains(fmt.Sprint(r), "canary") {
					t.Errorf("%+v, want the rule %s", r, c.rule)
				}
			})
		}
	}
}

// A session that has had a transaction has a record of its own all the same.
func TestFailedHandshakeAfterTransaction(t *testing.T) {
	s := startSluice(t, startServer(t, nil), listenTLS(false))
	c := s.dial()
	for _, line := range []string{"MAIL FROM:<a@x.test>", "RSET", "STARTTLS"} {
		wantReply(t, c.Do(line), "2")
	}
	c.Close()
	if r := s.records(2)[1]; r.ID != "" || r.Rule != "smtp.tls_closed" {
		t.Errorf("%+v", r)
	}
}

// A balancer that only connects and closes does not fill the log.
func TestHealthCheckOfImplicitTLSIsNotRecorded(t *testing.T) {
	s := startSluice(t, startServer(t, nil), listenTLS(true))
	check := smtptest.Dial(t, s.addr)
	check.HalfClose()
	check.Closed() // which comes after a record
	check.Close()
	if all := s.records(0); len(all) > 0 {
		t.Errorf("%+v", all)
	}
}
