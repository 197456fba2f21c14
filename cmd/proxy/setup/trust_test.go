package setup

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"sluice/policy"
	"sluice/stream/upstream"
	"sluice/test/smtptest"
)

// checkTrust returns the warnings about a server that two routes share.
func checkTrust(t *testing.T, address string, rt policy.Route) string {
	rt.TLS, rt.Servers = policy.TLSNone, []policy.Server{{Address: address}}
	other := rt
	rt.Name, other.Name = "y.test", "z.test"
	settings := upstream.Settings{Hostname: "mx.y.test", Routes: []*policy.Route{&rt, &other}}.WithDefaults()
	servers := upstream.New(nil, nil, nil)
	defer servers.Close()
	return fmt.Sprint(CheckTrust(t.Context(), servers, &settings, servers.Check(t.Context(), &settings, settings.Routes)))
}

func TestServerWithoutIdentityIsWarnedOf(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	for name, c := range map[string]struct {
		route    policy.Route
		offers   []string
		warnings int
	}{
		"none":                {policy.Route{}, []string{"XCLIENT ADDR"}, 1},
		"XFORWARD":            {policy.Route{Identity: policy.IdentityXFORWARD}, []string{"XFORWARD ADDR"}, 1},
		"XCLIENT not offered": {policy.Route{Identity: policy.IdentityXCLIENT}, nil, 1},
		"XCLIENT":             {policy.Route{Identity: policy.IdentityXCLIENT}, []string{"XCLIENT ADDR"}, 0},
		"LMTP":                {policy.Route{Protocol: policy.LMTP}, nil, 0},
	} {
		s := &smtptest.Server{Extensions: c.offers, LMTP: c.route.Protocol == policy.LMTP}
		address := (&fakeHost{t: t}).startServer(s)
		for range len(relayTries) + 1 { // a server that relays is asked each time
			if got := checkTrust(t, address, c.route); strings.Count(got, "may ban this host") != c.warnings || strings.Count(got, "would relay") != c.warnings {
				t.Errorf("%s: %s", name, got)
			}
		}
		for _, command := range s.Commands() {
			if command.Verb == "DATA" || command.Verb == "BDAT" || command.Verb == "RCPT" && !strings.HasSuffix(command.Line, ".invalid>") {
				t.Errorf("%s: it got %s", name, command.Line)
			}
		}
	}
	if got := checkTrust(t, smtptest.FreeAddr(t), policy.Route{}); got != "[]" {
		t.Errorf("a server that is down: %s", got)
	}
}

func TestRepeatedChecksEarnNoBan(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	s := &smtptest.Server{Hook: func(c smtptest.Command) (a smtptest.Answer) {
		if c.Verb == "RCPT" {
			a.Reply = "454 4.7.1 Relay access denied"
		}
		return a
	}}
	address, said := (&fakeHost{t: t}).startServer(s), ""
	for range 10 {
		said += checkTrust(t, address, policy.Route{})
	}
	refusals := strings.Count(fmt.Sprint(s.Commands()), "RCPT TO")
	if refusals == 0 || refusals >= 6 || strings.Count(said, "was not asked") != 10-refusals || strings.Contains(said, "would relay") {
		t.Errorf("%d refusals: %s", refusals, said)
	}
}

func TestTriesAreCountedByServerAndWeek(t *testing.T) {
	folder, monday := t.TempDir(), time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC)
	missing := filepath.Join(folder, "missing")
	for i, c := range []struct {
		server string
		day    int
		may    bool
	}{{"a:25", 0, true}, {"a:25", 1, true}, {"a:25", 6, false}, {"b:25", 6, true}, {"a:25", 7, true}} {
		if _, err := markTry(c.server, relayTries, monday.AddDate(0, 0, c.day), missing, folder); (err == nil) != c.may {
			t.Errorf("try %d: %v", i, err)
		}
	}
	if _, err := markTry("a:25", relayTries, monday, missing); err == nil {
		t.Error("a try that nothing counts")
	}
}
