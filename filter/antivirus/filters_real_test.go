//go:build integration

package antivirus

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

func TestRealRspamd(t *testing.T) {
	smtptest.CheckLeaks(t)
	addr := smtptest.StartRspamd(t, "")
	m := newModule(t, Settings{Engines: []EngineSettings{{Name: "spam", Type: TypeRspamd, Addresses: []string{addr}, Hostname: "mx.test"}}})
	const mark = smtptest.SpamMark
	for _, c := range []struct{ name, content, want string }{
		{"clean", "hello\r\n", "rspamd.score (spam)"},
		{"light", mark + "-light\r\n", "rspamd.score LIGHT=7.00 (spam); rspamd.add_header (spam)"},
		// Without greylisting, rspamd's own milter would accept this message, and so do we.
		{"grey", mark + "-grey\r\n", "rspamd.score GREY=5.00 (spam); rspamd.greylist (spam)"},
		{"heavy", mark + "-heavy " + mark + "-light\r\n", "rspamd.score HEAVY=20.00 LIGHT=7.00 (spam); rspamd.reject (spam)"},
		{"large and heavy", filler + mark + "-heavy\r\n", "rspamd.score HEAVY=20.00 (spam); rspamd.reject (spam)"},
		{"later", mark + "-soft\r\n", "rspamd.score (spam); rspamd.soft_reject (spam)"},
		{"virus", mark + "-virus\r\n", "antivirus.infected unnamed (spam); rspamd.score (spam); rspamd.reject (spam)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, flows := range []bool{false, true, false} {
				got := judge(t, m, sender, letter+c.content, flows, "b@y.test", `"c,d"@y.test`)
				if got.said() != c.want {
					t.Errorf("flows %v: %q, want %q", flows, got.said(), c.want)
				}
				want := []string{fmt.Sprintf("X-Told: ip=192.0.2.7 host=mail.x.test helo=helo.x.test from=a@x.test to=b@y.test,c,d@y.test"+
					" id=S.1 size=%d\r\n", len(letter+c.content))}
				if !slices.Equal(got.fields, want) {
					t.Errorf("flows %v: fields %q, want %q", flows, got.fields, want)
				}
			}
		})
	}
	if got := m.Check(t.Context()); len(got) != 1 || !got[0].Works || !strings.HasPrefix(got[0].Found, "rspamd/") {
		t.Errorf("check: %+v", got)
	}
}

// A message that rspamd does not accept must not keep it from getting other messages.
func TestRealRspamdTakesLess(t *testing.T) {
	smtptest.CheckLeaks(t)
	addr := smtptest.StartRspamd(t, "options { max_message = 1000000; }")
	m := newModule(t, Settings{Engines: []EngineSettings{{Name: "spam", Type: TypeRspamd, Addresses: []string{addr}}}})
	for range 2 * breakAfter {
		if got := judge(t, m, sender, large, false, "b@y.test").said(); got != "rspamd.failed cut (spam)" {
			t.Errorf("large: %q", got)
		}
	}
	if got := judge(t, m, sender, letter, false, "b@y.test").said(); got != "rspamd.score (spam)" {
		t.Errorf("small: %q", got)
	}
}

func TestRealOpenDKIM(t *testing.T) {
	smtptest.CheckLeaks(t)
	addr := smtptest.StartOpenDKIM(t)
	m := newModule(t, Settings{Engines: []EngineSettings{{Name: "dkim", Type: TypeMilter, Addresses: []string{addr}, Hostname: "mx.test"}}})
	ours := sender
	ours.Peer = netip.MustParseAddrPort("192.0.2.9:25")
	for _, body := range []string{"", "hello\r\n\r\n", filler} {
		signed := judge(t, m, ours, letter+body, false, "b@y.test")
		if len(signed.fields) != 1 || !strings.HasPrefix(signed.fields[0], "DKIM-Signature: ") || signed.said() != "" {
			t.Fatalf("signing: %q %q", signed.said(), signed.fields)
		}
		for _, flows := range []bool{false, true} {
			good := judge(t, m, sender, signed.fields[0]+letter+body, flows, "b@y.test")
			if len(good.fields) != 1 || !strings.HasPrefix(good.fields[0], "Authentication-Results: mx.test;\r\n\tdkim=pass ") || good.said() != "" {
				t.Errorf("flows %v: %q %q", flows, good.said(), good.fields)
			}
			bad := judge(t, m, sender, signed.fields[0]+letter+"x"+body, flows, "b@y.test")
			if got := bad.said(); got != "milter.reject at the end (dkim)" {
				t.Errorf("flows %v: broken: %q %q", flows, got, bad.fields)
			}
		}
	}
	if got := m.Check(t.Context()); len(got) != 1 || !got[0].Works {
		t.Errorf("check: %+v", got)
	}
}

func TestRealSpamAssassin(t *testing.T) {
	smtptest.CheckLeaks(t)
	addr := smtptest.StartSpamAssassin(t)
	m := newModule(t, Settings{Engines: []EngineSettings{{Name: "sa", Type: TypeMilter, Addresses: []string{addr}, Hostname: "mx.test"}}})
	const mark = smtptest.SpamMark
	for _, c := range []struct{ name, content, want, field string }{
		{"clean", "hello\r\n", "milter.score (sa)", "X-Spam-Status: No, score=0.0 "},
		{"light", mark + "-light\r\n", "milter.spam (sa); milter.score SLUICE_LIGHT (sa); milter.change body (sa)", "X-Spam-Status: Yes, score=7.0 "},
		{"heavy", mark + "-heavy\r\n", "milter.reject at the end (sa); milter.spam (sa); milter.score SLUICE_HEAVY (sa)", "X-Spam-Status: Yes, score=20.0 "},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, flows := range []bool{false, true} {
				got := judge(t, m, sender, letter+c.content, flows, "b@y.test", "c@y.test")
				if got.said() != c.want {
					t.Errorf("flows %v: %q, want %q", flows, got.said(), c.want)
				}
				if all := strings.Join(got.fields, ""); !strings.Contains(all, c.field) {
					t.Errorf("flows %v: fields %q", flows, all)
				}
			}
		})
	}
}

const letter = "From: <a@x.test>\r\nTo: b@y.test\r\nSubject: x\r\nDate: Mon, 01 Jun 2026 10:00:00 +0000\r\nMessage-ID: <1@x.test>\r\n\r\n"
