//go:build integration

package upstream

import (
	"crypto/sha256"
	"encoding/pem"
	"fmt"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// A real Unbound validates zones that ldns has signed, and a real Postfix is the MX of all of them.
func TestDANEWithUnboundAndPostfix(t *testing.T) {
	ca := smtptest.NewCA()
	cert, other := ca.Certificate("ta.signed.test"), ca.Certificate("other.test")
	anchor, _ := pem.Decode(ca.PEM())
	cert.Certificate = append(cert.Certificate, anchor.Bytes)
	trusted := fmt.Sprintf("2 0 1 %x", sha256.Sum256(anchor.Bytes))
	right, wrong := fmt.Sprintf("%x", smtptest.Pin(cert)), fmt.Sprintf("%x", smtptest.Pin(other))
	host := func(name string, tlsa ...string) string {
		text := fmt.Sprintf("%s. 60 IN MX 10 %[1]s.\n%[1]s. 60 IN A 127.0.1.1", name)
		for _, r := range tlsa {
			text += fmt.Sprintf("\n_25._tcp.%s. 60 IN TLSA %s", name, r)
		}
		return text
	}
	o := &outside{t: t}
	o.start(smtptest.StartUnbound(t,
		smtptest.UnboundZone{Name: "signed.test.", Signed: true, Records: []string{
			host("ee.signed.test", "3 1 1 "+right), host("ta.signed.test", trusted), host("misnamed.signed.test", trusted),
			host("wrong.signed.test", "3 1 1 "+wrong), host("rolling.signed.test", "3 1 1 "+wrong, "3 1 1 "+right), host("without.signed.test"),
			"alias.signed.test. 60 IN MX 10 mx.alias.signed.test.", "mx.alias.signed.test. 60 IN CNAME ta.signed.test.",
			"out.signed.test. 60 IN MX 10 mx.out.signed.test.", "mx.out.signed.test. 60 IN CNAME unsigned.test.",
			"_25._tcp.mx.out.signed.test. 60 IN TLSA 3 1 1 " + right,
		}},
		smtptest.UnboundZone{Name: "bogus.test.", Signed: true, Records: []string{host("bogus.test", "3 1 1 "+wrong)},
			Forge: func(zone string) string { return strings.ReplaceAll(zone, wrong, right) }},
		smtptest.UnboundZone{Name: "moved.test.", Signed: true, Records: []string{host("moved.test")},
			Forge: func(zone string) string { return strings.ReplaceAll(zone, "10 moved.test.", "10 unsigned.test.") }},
		smtptest.UnboundZone{Name: "unsigned.test.", Records: []string{host("unsigned.test", "3 1 1 "+wrong)}},
	))
	postfix := smtptest.StartPostfix(t, smtptest.PostfixOptions{Settings: map[string]string{
		"smtpd_tls_security_level": "may", "smtpd_tls_chain_files": smtptest.KeyPairFile(t, cert), "virtual_mailbox_domains": "static:all",
	}})
	o.place(postfix.Addr)
	for domain, want := range map[string]string{
		"ee.signed.test": "dane", "ta.signed.test": "dane", "rolling.signed.test": "dane", "alias.signed.test": "dane", "out.signed.test": "dane",
		"without.signed.test": "encrypted", "unsigned.test": "encrypted",
		"misnamed.signed.test": "451 4.7.5", "wrong.signed.test": "451 4.7.5", "bogus.test": "451 4.7.5", "moved.test": "451 4.4.3",
		"typo.signed.test": "550 5.1.2",
	} {
		if got := o.level(domain); got != want {
			t.Errorf("%s: %s, want %s", domain, got, want)
		}
	}
	if got := postfix.AwaitDelivered(7); len(got) != 7 {
		t.Errorf("Postfix has %d messages, want 7", len(got))
	}
}
