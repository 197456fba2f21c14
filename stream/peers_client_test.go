//go:build integration

package stream_test

import (
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"strings"
	"testing"

	"sluice/policy"
	"sluice/test/smtptest"
)

// If a Postfix blocks one client, only that client is refused, whatever session to Postfix is used:
// neither a client that uses the same session later, nor one that used it before.
func TestPostfixBlocksOneClient(t *testing.T) {
	t.Parallel()
	const listed, friend, other = "127.0.3.66", "127.0.3.7", "127.0.3.8"
	for name, c := range map[string]struct {
		identity policy.Identity
		settings map[string]string
		refusal  string // to RCPT
	}{
		"XCLIENT":           {policy.IdentityXCLIENT, map[string]string{"smtpd_authorized_xclient_hosts": "127.0.0.1"}, "554 5.7.1 "},
		"XCLIENT, all may":  {policy.IdentityXCLIENT, map[string]string{"smtpd_authorized_xclient_hosts": "127.0.0.0/8"}, "554 5.7.1 "},
		"XCLIENT, at once":  {policy.IdentityXCLIENT, map[string]string{"smtpd_authorized_xclient_hosts": "127.0.0.1", "smtpd_delay_reject": "no"}, "451 4.7.1 "},
		"PROXY v2":          {policy.IdentityProxyV2, map[string]string{"smtpd_upstream_proxy_protocol": "haproxy"}, "554 5.7.1 "},
		"PROXY v2, at once": {policy.IdentityProxyV2, map[string]string{"smtpd_upstream_proxy_protocol": "haproxy", "smtpd_delay_reject": "no"}, "451 4.7.1 "},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.settings["smtpd_client_restrictions"] = "check_client_access inline:{{" + listed + " = REJECT listed}}"
			postfix := smtptest.StartPostfix(t, smtptest.PostfixOptions{Settings: c.settings})
			sluice := startBetween(t, postfix.Addr, func(s *config) { s.Identity = c.identity })
			for i, from := range []string{listed, friend, listed, other, friend, friend, listed, listed, other} {
				s := dial(t, sluice.addr, from)
				s.say("EHLO client.test", "250")
				s.say("MAIL FROM:<a@x.test>", "250")
				if from == listed {
					if reply := s.say("RCPT TO:<b@y.test>", c.refusal); !strings.Contains(reply, "listed") {
						t.Errorf("%d: %q", i, reply)
					}
				} else {
					s.say("RCPT TO:<b@y.test>", "250")
					if reply := s.data("Subject: x\r\n\r\n"); !strings.HasPrefix(reply, "250") {
						t.Errorf("%d: %q", i, reply)
					}
				}
				s.say("QUIT", "221")
			}
		})
	}
}

// A Postfix that only accepts mail from clients with a known certificate gets ours.
func TestPostfixKnowsOurCertificate(t *testing.T) {
	t.Parallel()
	ca := smtptest.NewCA()
	known, unknown := ca.Certificate("mx.test"), ca.Certificate("mx.test")
	fingerprint := strings.ReplaceAll(fmt.Sprintf("% X", sha256.Sum256(known.Leaf.Raw)), " ", ":")
	postfix := smtptest.StartPostfix(t, smtptest.PostfixOptions{Settings: map[string]string{
		"smtpd_tls_security_level":     "encrypt",
		"smtpd_tls_chain_files":        smtptest.KeyPairFile(t, ca.Certificate("server.test")),
		"smtpd_tls_ask_ccert":          "yes",
		"smtpd_tls_fingerprint_digest": "sha256",
		"relay_clientcerts":            "inline:{{" + fingerprint + " = mx.test}}",
		"smtpd_client_restrictions":    "permit_tls_clientcerts, reject",
	}})
	for name, c := range map[string]struct {
		cert *tls.Certificate
		code string
	}{"known": {&known, "250"}, "unknown": {&unknown, "554"}, "none": {nil, "554"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sluice := startBetween(t, postfix.Addr, func(s *config) {
				s.Route.TLS, s.TLSName, s.Roots, s.ClientCert = policy.TLSVerify, "server.test", ca.Pool(), c.cert
			})
			s := dial(t, sluice.addr, "127.0.0.1")
			s.say("EHLO client.test", "250")
			s.say("MAIL FROM:<a@x.test>", "250")
			s.say("RCPT TO:<b@y.test>", c.code)
			s.say("QUIT", "221")
		})
	}
}
