//go:build integration

package e2e

import (
	"strings"
	"testing"

	"sluice/filter/antivirus"
	"sluice/test/smtptest"
)

// TestI3RealFilters has a real rspamd, OpenDKIM and SpamAssassin judge mail, as they do
// for Postfix: their verdicts are applied, their header fields are added at the top, and
// the rest of the message is unchanged.
func TestI3RealFilters(t *testing.T) {
	smtptest.CheckLeaks(t)
	m, err := antivirus.New(antivirus.Settings{Engines: []antivirus.EngineSettings{
		{Name: "rspamd", Type: antivirus.TypeRspamd, Addresses: []string{smtptest.StartRspamd(t, "")}, Hostname: "mx.test"},
		{Name: "dkim", Type: antivirus.TypeMilter, Addresses: []string{smtptest.StartOpenDKIM(t)}, Hostname: "mx.test"},
		{Name: "sa", Type: antivirus.TypeMilter, Addresses: []string{smtptest.StartSpamAssassin(t)}, Hostname: "mx.test", ScoreFactor: new(0.0)},
	}})
	if err != nil {
		t.Fatal(err)
	}
	f := startFront(t, m, 256<<10, nil)
	const mark, signature = smtptest.SpamMark, "DKIM-Signature: v=1; a=rsa-sha256; d=x.test; s=s; h=from; bh=eA==; b=eA==\r\n"
	for _, c := range []struct {
		name, message, reply string
		fields               []string
	}{
		{"clean", scanned(plain), "250 ", []string{"X-Sluice-Verdict: deliver;", "X-Told: ip=127.0.0.1 ", "X-Spam-Status: No,"}},
		{"spam", scanned("\r\n" + mark + "-light\r\n"), "250 ",
			[]string{"X-Sluice-Verdict: tag; rule=rspamd.add_header; score=7.00", "X-Spam-Flag: YES", "X-Spam: Yes", "X-Spam-Status: Yes,"}},
		{"much of it", scanned("\r\n" + mark + "-heavy\r\n"), "550 5.7.1 [rspamd.reject] Refused", nil},
		{"later", scanned("\r\n" + mark + "-soft\r\n"), "451 4.7.1 [rspamd.soft_reject] Come back later", nil},
		{"a virus", scanned("\r\n" + mark + "-virus\r\n"), "550 5.7.1 [antivirus.infected] ", nil},
		{"a broken signature", signature + scanned(plain), "550 5.7.0 [milter.reject] bad DKIM signature data", nil},
	} {
		before := len(f.server.Messages())
		if got := f.send(t, []byte(c.message)); !strings.HasPrefix(got, c.reply) {
			t.Errorf("%s: %q, want %q", c.name, got, c.reply)
		}
		delivered := f.server.Messages()[before:]
		if len(delivered) != strings.Count(c.reply, "250") {
			t.Errorf("%s: delivered %d times", c.name, len(delivered))
		}
		for _, m := range delivered {
			head, same := strings.CutSuffix(string(m.Content), c.message)
			if !same {
				t.Errorf("%s: the message was changed: %q", c.name, m.Content)
			}
			for _, field := range c.fields {
				if !strings.Contains(head, "\r\n"+field) {
					t.Errorf("%s: no %q in\n%s", c.name, field, head)
				}
			}
		}
	}
}
