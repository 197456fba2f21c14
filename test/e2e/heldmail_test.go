package e2e

import (
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"sluice/cmd/proxy/cli"
	"sluice/test/smtptest"
)

// The server lists all mail, as the API does for a blank id.
func TestQuarantineDecidesOnlyAboutItsID(t *testing.T) {
	decided := make(chan string, 10)
	admin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			decided <- strings.Split(r.URL.Path, "/")[5]
			io.WriteString(w, `{}`)
			return
		}
		io.WriteString(w, `{"held": [{"id": "a", "where": "vault", "mail": "4F4HGT0NQ0Y68.1"}, {"id": "b", "where": "vault"},
			{"id": "c", "where": "vault", "mail": "4F4HGT0NQ0Y68.1"}, {"id": "d", "where": "vault", "mail": "4F4HGT0NQ0Y68.12"}]}`)
	}))
	defer admin.Close()
	for id, want := range map[string]string{"4f4hgt0nq0y68.1": "ac", "4F4HGT0NQ0Y68.12": "d", "c": "c", "4F4HGT0NQ0Y68": "", "": ""} {
		code, _, errs := command(t, "", "quarantine", "delete", id, "--admin", admin.Listener.Addr().String())
		got := ""
		for len(decided) > 0 {
			got += <-decided
		}
		if got != want || (code == cli.ExitDone) != (want != "") {
			t.Errorf("%q deletes %q, want %q: exit %d, %s", id, got, want, code, errs)
		}
	}
}

func TestReleaseGoesOnAfterAFailure(t *testing.T) {
	admin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch strings.TrimPrefix(r.URL.Path, "/-/api/v1/quarantine") {
		case "":
			io.WriteString(w, `{"held": [{"id": "a", "rcpt": "ann", "mail": "4F4HGT0NQ0Y68.1"}, {"id": "b", "rcpt": "bea", "mail": "4F4HGT0NQ0Y68.1"},
				{"id": "c", "rcpt": "cleo", "mail": "4F4HGT0NQ0Y68.1"}]}`)
		case "/a/release":
			io.WriteString(w, `{"failed": true, "reply": "Refused."}`)
		case "/b/release":
			http.Error(w, `{"error": "it has a virus"}`, http.StatusConflict)
		default:
			io.WriteString(w, `{"reply": "Delivered."}`)
		}
	}))
	defer admin.Close()
	code, out, errs := command(t, "", "quarantine", "release", "4F4HGT0NQ0Y68.1", "--admin", admin.Listener.Addr().String())
	if code != cli.ExitFailed || out != "ann: Refused.\ncleo: Delivered.\n" || !regexp.MustCompile(`ann: .*not delivered\nbea: .*virus`).MatchString(errs) {
		t.Errorf("exit %d\n%s%s", code, out, errs)
	}
}

func TestFromTraceToTagAndRelease(t *testing.T) {
	pods, files := clusterConfigs(t, 1, startHeld(t).Addr(), `quarantine: sender
thresholds: {tag: 70, quarantine: 80, reject: 90}
mailboxes:
  tag@y.test: {thresholds: {tag: 0.1}}
  shadow@y.test: {thresholds: {tag: 0.1}, shadow: true}
  held@y.test: {thresholds: {tag: 0.1, quarantine: 0.2}}
`)
	defer stopPods(startPods(t, files))
	run := func(args ...string) string {
		_, out, errs := command(t, "", append(args, "--admin", pods[0].admin)...)
		return out + errs
	}
	// send returns the id that trace prints for a sender's only message.
	send := func(from string, to ...string) string {
		c := smtptest.Dial(t, pods[0].smtp)
		c.Hello()
		c.Envelope(from, to...)
		c.Data("Subject: our offer\r\n\r\nIt has no Date and no From.\r\n")
		c.Quit()
		for deadline := time.Now().Add(patience); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
			if id := regexp.MustCompile(`^\w{13}\.1`).FindString(run("trace", "--from", from)); id != "" {
				return id
			}
		}
		t.Fatal("trace finds nothing from", from)
		return ""
	}
	tagged, watched := send("a@x.test", "tag@y.test", "plain@y.test"), send("b@x.test", "shadow@y.test")
	held := send("c@x.test", "held@y.test")
	for _, c := range [][2]string{
		{"trace", tagged + ` +delivered with a tag .*tag@y.test, plain@y.test \(delivered\)\n`},
		{"trace", watched + ` +delivered \(would be tagged\) .*shadow@y.test\n`},
		{"trace " + tagged, `plain@y.test +250 delivered.*\noutcome +delivered with a tag 250`},
		{"trace --copies " + tagged, tagged + ` +delivered with a tag`},
		{"trace " + watched, `outcome +delivered 250`},
		{"explain " + tagged, `Verdict: delivered with a tag, rule`},
		{"explain " + watched, `Verdict: delivered, rule`},
		{"quarantine release " + tagged, `no quarantined message was found`},
		{"quarantine release " + strings.ToLower(held), `^held@y.test: It will arrive`},
	} {
		if got := run(strings.Fields(c[0])...); !regexp.MustCompile(c[1]).MatchString(got) {
			t.Errorf("%s prints\n%swant %s", c[0], got, c[1])
		}
	}
}
