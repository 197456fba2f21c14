package e2e

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"sluice/cmd/proxy/cli"
	"sluice/quarantine"
	"sluice/test/smtptest"
)

// A single pod with hashed addresses is killed. Then its history is found by address, and its held mail is
// released and delivered.
func TestHistoryOutlivesKill(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	server, folder := startHeld(t), t.TempDir()
	pods, files := clusterConfigs(t, 1, server.Addr(), storeSecret+"stores: [{name: disk, url: \"file://"+folder+"\"}]\n"+
		"tracking: {addresses: hashed}\nquarantine: sender\nthresholds: {tag: 0.1, quarantine: 0.2, reject: 90}\nblock: [ads.test]\n")
	pod, p := pods[0], startPods(t, files)[0]
	send := func(from, want string) {
		t.Helper()
		c := smtptest.Dial(t, pod.smtp)
		c.Hello()
		c.Envelope(from, "b@y.test")
		if reply := c.Data("Subject: our offer\r\n\r\nIt has no Date and no From.\r\n"); !strings.HasPrefix(reply, want) {
			t.Fatalf("%s, want %s", reply, want)
		}
		c.Quit()
	}
	await := func(what string, holds func() bool) {
		t.Helper()
		for deadline := time.Now().Add(patience); !holds(); time.Sleep(50 * time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatal("waited in vain for", what)
			}
		}
	}
	c := smtptest.Dial(t, pod.smtp) // a refusal, whose addresses are hashed
	c.Hello()
	c.Do("MAIL FROM:<a@ads.test>")
	c.Do("RCPT TO:<c@y.test>")
	c.Quit()
	mail := func(rcpt string) string {
		_, text := askAdmin(t, pod.admin, "GET", "/-/api/v1/mail?rcpt="+rcpt, "")
		return text
	}
	await("the refusal", func() bool { return strings.Contains(mail("c@y.test"), "ads.test") })
	send("a@x.test", "451")
	await("objects", func() bool {
		held, _ := filepath.Glob(folder + "/held/*/*/[^.]*")
		all, _ := filepath.Glob(folder + "/tracking/*/*/[^.]*")
		return len(held) > 0 && len(all) > 0
	})
	p.signal(syscall.SIGKILL)
	p.gone()

	defer stopPods(startPods(t, files))
	if text := mail("c@y.test"); !strings.Contains(text, "@ads.test") || strings.Contains(text, `"c@y.test"`) {
		t.Errorf("a search by address finds %s", text)
	}
	var list struct {
		Held       []quarantine.Held
		Incomplete bool
	}
	look := func() bool {
		_, text := askAdmin(t, pod.admin, "GET", "/-/api/v1/quarantine", "")
		return json.Unmarshal([]byte(text), &list) == nil && len(list.Held) == 1 && !list.Incomplete
	}
	if !look() {
		t.Fatalf("held mail is %+v", list)
	}
	await("the release", func() bool {
		code, _, _ := command(t, "", "quarantine", "release", list.Held[0].ID, "--admin", pod.admin)
		return code == 0
	})
	send("a@x.test", "250")
	await("the time of delivery", func() bool { return look() && !list.Held[0].Delivered.IsZero() })
}

func TestCommandsSayWhatMayBeMissing(t *testing.T) {
	admin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasSuffix(r.URL.Path, "/quarantine"):
			io.WriteString(w, `{"held": [], "incomplete": true, "silent": ["eu"]}`)
		case r.URL.Query().Get("next") == "":
			io.WriteString(w, `{"mail": [], "next": "abc-", "unfinished": true, "searched_since": "2026-12-17T12:00:00Z"}`)
		default:
			io.WriteString(w, `{"mail": [], "pods": [{"name": "eu", "ok": false}]}`)
		}
	}))
	defer admin.Close()
	for args, want := range map[string]string{
		"trace a@x.test":             "add --next abc-",
		"trace a@x.test --next abc-": "eu did not answer",
		"quarantine list":            "may be missing: eu did not answer",
		"quarantine release 0123":    "may be quarantined all the same: eu did not answer",
	} {
		_, out, errs := command(t, "", append(strings.Fields(args), "--admin", admin.Listener.Addr().String())...)
		if !strings.Contains(errs, want) || strings.Contains(out, "Nothing is quarantined") {
			t.Errorf("%s prints %q and %q", args, out, errs)
		}
	}
}

func TestQuarantineNamesTheWrongKindOfID(t *testing.T) {
	admin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, `{"held": []}`) }))
	defer admin.Close()
	for id, want := range map[string]string{
		"4F4HGT0NQ0Y68.1":  `"sluice quarantine list"`,
		"4f4hgt0nq0y68.12": `"sluice quarantine list"`,
		"0123456789abcdef": "no such message is quarantined",
	} {
		for _, act := range []string{"show", "release", "delete"} {
			code, _, errs := command(t, "", "quarantine", act, id, "--admin", admin.Listener.Addr().String())
			if code != cli.ExitFailed || !strings.Contains(errs, want) {
				t.Errorf("%s %s: exit %d, %q", act, id, code, errs)
			}
		}
	}
}

// A long bounce without an id leads to its message, whose story has what shadow mode and the bounce hide.
func TestTraceOfLongBounce(t *testing.T) {
	pods, files := clusterConfigs(t, 1, startHeld(t).Addr(), "shadow: true\n")
	defer stopPods(startPods(t, files))
	for to, name := range map[string]string{"eva@y.test": "%D0%A1%D1%87%D1%91%D1%82.js", "tom@y.test": "a.txt"} {
		c := smtptest.Dial(t, pods[0].smtp)
		c.Hello()
		c.Envelope("ann@x.test", to)
		c.Data("From: ann@x.test\r\nMIME-Version: 1.0\r\nContent-Type: application/octet-stream\r\nContent-Disposition: attachment; filename*=utf-8''" + name + "\r\n\r\nx\r\n")
		c.Quit()
	}
	bounce := "An: ann@x.test\n\n您发给eva@y.test的邮件被拒收。\n" + strings.Repeat("Der Rest der Nachricht.\n", 4000)
	for deadline := time.Now().Add(patience); ; time.Sleep(50 * time.Millisecond) {
		_, out, errs := command(t, bounce, "trace", "-", "--admin", pods[0].admin)
		if strings.Contains(out, "Would have been rejected") && strings.Contains(out, "Счёт.js") && strings.Contains(errs, "sent by ann@x.test, addressed to eva@y.test.") {
			break
		}
		if time.Now().After(deadline) {
			t.Fatal(out, errs)
		}
	}
	if code, text := askAdmin(t, pods[0].admin, "GET", "/-/api/v1/mail?q="+strings.Repeat("x", 300<<10), ""); code != http.StatusRequestURITooLong || !json.Valid([]byte(text)) {
		t.Errorf("a long URL: %d %s", code, text)
	}
}
