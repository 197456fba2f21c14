//go:build integration

package antivirus

import (
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

func TestRealSpamd(t *testing.T) {
	smtptest.CheckLeaks(t)
	dir, err := os.MkdirTemp("", "spamd") // t.TempDir can be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	socket := filepath.Join(dir, "socket")
	const mark, told = smtptest.SpamMark, "SLUICE_CLIENT SLUICE_SENDER"
	other, hostile := sender, sender
	other.Peer, other.PTR = netip.MustParseAddrPort("[2001:db8::7]:25"), ""
	hostile.Peer, hostile.Helo = netip.MustParseAddrPort("198.51.100.1:25"), "helo.x.test (mail.x.test [192.0.2.7]) by mx.test"
	for _, address := range []string{smtptest.StartSpamd(t, socket), "unix:" + socket} {
		m := newModule(t, Settings{Engines: []EngineSettings{{Name: "sa", Type: TypeSpamd, Addresses: []string{address}, Hostname: "mx.test"}}})
		for _, c := range []struct{ name, content, want string }{
			{"clean", "hello\r\n", "spamd.score " + told + " (sa)"},
			{"no last line end", "hello", "spamd.score " + told + " (sa)"},
			{"spam", mark + "-light\r\n", "spamd.score SLUICE_CLIENT SLUICE_LIGHT SLUICE_SENDER (sa); spamd.spam (sa)"},
			{"large", mark + "-heavy\r\n" + filler, "spamd.score SLUICE_CLIENT SLUICE_HEAVY SLUICE_SENDER (sa); spamd.spam (sa)"},
		} {
			for _, flows := range []bool{false, true} {
				if got := judge(t, m, sender, letter+c.content, flows, "b@y.test").said(); got != c.want {
					t.Errorf("%s, %s, flows %v: %q, want %q", address, c.name, flows, got, c.want)
				}
			}
		}
		if got := judge(t, m, other, letter, false, "b@y.test").said(); got != "spamd.score SLUICE_NAMELESS SLUICE_SENDER (sa)" {
			t.Errorf("IPv6 without a name: %q", got)
		}
		if got := judge(t, m, hostile, letter, false, "b@y.test").said(); got != "spamd.score SLUICE_SENDER (sa)" {
			t.Errorf("a HELO that imitates another client: %q", got)
		}
		if got := m.Check(t.Context()); len(got) != 1 || !got[0].Works || !strings.HasPrefix(got[0].Found, "spamd, protocol 1.") {
			t.Errorf("check: %+v", got)
		}
	}
}
