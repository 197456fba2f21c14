package setup

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"sluice/mail/dns"
	"sluice/policy"
	"sluice/stream/upstream"
	"sluice/test/smtptest"
)

const wrongConnector = "550 5.7.51 TenantInboundAttribution; Recipient has a restricted partner connector"

// startRefusing starts a server that does not relay, and gives a reply to each command that contains a text.
func startRefusing(t *testing.T, text, reply string) *smtptest.Server {
	t.Setenv("TMPDIR", t.TempDir())
	s := &smtptest.Server{Hook: func(c smtptest.Command) (a smtptest.Answer) {
		switch {
		case c.Verb == "DATA" || c.Verb == "BDAT":
			t.Error("the check sends a message")
		case strings.Contains(c.Line, ".invalid"):
			a.Reply = "554 5.7.1 Relay access denied"
		case strings.Contains(c.Line, text):
			a.Reply = reply
		}
		return a
	}}
	(&fakeHost{t: t}).startServer(s)
	return s
}

// checkRecipients asks a server that two routes share all that check-config does.
func checkRecipients(t *testing.T, address, tlsName string) ([]RecipientProblem, []TrustWarning) {
	rt := policy.Route{Name: "y", Domains: []string{"*", "y.test"}, TLS: policy.TLSNone, TLSName: tlsName, Servers: []policy.Server{{Address: address}}}
	other := rt
	other.Name, other.Domains = "z", []string{"x.test", "z.test"}
	settings := upstream.Settings{Hostname: "mx.y.test", Routes: []*policy.Route{&rt, &other}}.WithDefaults()
	servers := upstream.New(nil, nil, nil)
	defer servers.Close()
	reached := servers.Check(t.Context(), &settings, settings.Routes)
	return CheckRecipients(t.Context(), servers, nil, &settings, reached), CheckTrust(t.Context(), servers, &settings, reached)
}

func TestCheckQuotesRefusals(t *testing.T) {
	for _, c := range []struct {
		at, reply, want string
		works           bool
	}{
		{"RCPT", wrongConnector, `postmaster@y.test with "` + wrongConnector, false},
		{"@z.test", "554 5.7.1 Relay access denied", `postmaster@z.test with "554 5.7.1 Relay`, false},
		{"MAIL", "550 Go away", "Go away", false},
		{"RCPT", "450 4.7.25 No PTR record", "450 4.7.25 No PTR record", true},
		{"RCPT", "421 4.7.0 Not you", "Not you", true},
		{"MAIL", "421 4.7.0 Not you", "Not you", true},
		{"RCPT", "550 5.4.1 Recipient address rejected: Access denied", "", true},
		{"RCPT", "550 No such user", "", true},
		{"RCPT", "550 5.1.1 The domain has no such address", "", true},
		{"RCPT", "", "", true},
	} {
		got, _ := checkRecipients(t, startRefusing(t, c.at, c.reply).Addr(), "")
		if len(got) != min(len(c.want), 1) || len(got) == 1 && (got[0].Works != c.works || !strings.Contains(got[0].Problem, c.want)) {
			t.Errorf("%s at %s: %v", c.reply, c.at, got)
		}
	}
	if got, _ := checkRecipients(t, smtptest.FreeAddr(t), ""); len(got) > 0 {
		t.Errorf("a server that is down: %v", got)
	}
}

func TestPostmastersAreOfferedWithinTheAllowance(t *testing.T) {
	for _, c := range []struct {
		name, reply, tlsName string
		offers, unasked      int
	}{
		{"sound", "", "", 3*10 + 2, 0},
		{"refusing", wrongConnector, "", 5, 7},
		{"Microsoft", wrongConnector, "mail.protection.outlook.com", 3 * 10, 0},
	} {
		s, said := startRefusing(t, "RCPT", c.reply), ""
		for range 10 {
			said += fmt.Sprint(checkRecipients(t, s.Addr(), c.tlsName))
		}
		offers := strings.Count(fmt.Sprint(s.Commands()), "RCPT TO")
		if offers != c.offers || strings.Count(said, "not asked whether it accepts") != c.unasked || strings.Contains(said, "fail2ban") != (c.tlsName == "") {
			t.Errorf("%s: %d offers: %s", c.name, offers, said)
		}
	}
}

func TestNewWeekEarnsNoSixthRefusal(t *testing.T) {
	folder, sunday := t.TempDir(), time.Date(2026, 1, 4, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct{ day, want int }{{0, 5}, {1, 0}, {8, 5}} {
		now, got := sunday.AddDate(0, 0, c.day), 0
		for i := range 10 {
			if mark, err := markTry("a:25", [][]int{relayTries, postmasterTries}[i%2], now, folder); err == nil && os.Chtimes(mark, now, now) == nil {
				got++
			}
		}
		_, err := markTry("a:25", postmasterTries, now, folder)
		if got != c.want || err == nil {
			t.Fatalf("day %d: %d tries, %v", c.day, got, err)
		}
		_, named, _ := strings.Cut(err.Error(), "remove ")
		_ = os.Remove(named)
		if mark, err := markTry("a:25", postmasterTries, now, folder); err != nil || os.Chtimes(mark, sunday, sunday) != nil {
			t.Errorf("day %d, without %s: %v", c.day, named, err)
		}
	}
}

func TestDomainsByMXGoToTheirOwnServers(t *testing.T) {
	h := newHost(t)
	h.names.Set(t, "a.test. 60 IN MX 10 mx.a.test.", "a.test. 60 IN MX 20 down.a.test.")
	resolver := dns.New(h.DNS)
	defer resolver.Close()
	got := groupDomains(t.Context(), resolver, []*policy.Route{{MX: true, Domains: []string{"a.test", "b.test"}}},
		[]upstream.CheckResult{{Server: "mx.a.test:25", Works: true}, {Server: "down.a.test:25"}, {Server: "b.test:25", Works: true}})
	if a, b := got["mx.a.test:25"], got["b.test:25"]; len(got) != 2 || len(a) != 1 || len(b) != 1 || a[0].name != "a.test" {
		t.Error(got)
	}
}

func TestSetupNamesTheProvidersStepBeforeTheMX(t *testing.T) {
	for name, step := range map[string]string{"y-test.mail.protection.office365.us": "needs a connector", "smtp.google.com": "inbound gateway"} {
		t.Run(name, func(t *testing.T) {
			h := newHost(t)
			h.names.Set(t, name+". 60 IN A 127.0.0.1")
			a := Answers{Domains: []string{"y.test"}, Store: storeNothing, Hostname: "mx.y.test", ClearText: yes, Identity: noIdentity, Server: strings.Replace(h.server, "127.0.0.1", name, 1)}
			plan, out := h.mustSetup(a, false, ""), h.mustSetup(a, true, "")
			before, _, hasMX := strings.Cut(out, " IN MX ")
			certain, _, _ := strings.Cut(before, "Note: ") // notes give way on a full screen
			wantWords(t, certain, step)
			if !hasMX || strings.Count(before, step) != 1 || !strings.Contains(plan, step) || strings.Contains(plan, "XCLIENT") || countLines(recordLines.ReplaceAllString(out, "")) > screenLines {
				t.Error(plan, out)
			}
		})
	}
}

func TestSetupQuotesARefusalAndGoesOn(t *testing.T) {
	h := newHost(t)
	line, _ := json.Marshal(RecipientProblem{Server: "a:25", Recipient: "postmaster@y.test", Problem: wrongConnector})
	h.outputs[thisProgram+" check-config"] = `{"route":"y.test","works":true}` + "\n" + string(line)
	wantWords(t, h.mustSetup(h.answers(), true, ""), "Fix this before the MX moves: a:25: "+wrongConnector)
}
