package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"sluice/console"
	"sluice/daemon"
	"sluice/test/smtptest"
)

// fixedSeed is for a single pod at which a changed copy must match. Without a secret it draws the seed of its fingerprints.
const fixedSeed = "cluster: {secret: ssssssssssssssssssssssssssssssss}\n"

// changedLure is lure with other words in some places.
var changedLure = strings.NewReplacer("customer", "friend", "yesterday", "today", "small", "tiny", "twice", "once").Replace(lure) +
	"This text was put behind it, so that nobody knows it again.\r\n"

// sendBy sends a message by a pod and returns the reply to it.
func sendBy(t *testing.T, smtp, from, to, message string) string {
	t.Helper()
	c := smtptest.Dial(t, smtp)
	c.Hello()
	c.Envelope(from, to)
	defer c.Quit()
	return c.Data(message)
}

// reportBy reports a message by command, and returns the new state of its campaign.
func reportBy(t *testing.T, admin, message string, args ...string) string {
	t.Helper()
	code, out, errs := command(t, message, append([]string{"report", "--admin", admin, "-"}, args...)...)
	var r daemon.Reported
	if err := json.Unmarshal([]byte(out), &r); code != 0 || err != nil || r.File != "-" || len(r.Campaign) != 16 {
		t.Fatalf("report %q: %d %s%s", args, code, out, errs)
	}
	return r.State
}

// TestReportsOfAllPods: what is reported at one pod is refused by all, however it is changed, also
// after a hand-over. An answer that quotes it is delivered. One command undoes it.
func TestReportsOfAllPods(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	up := &smtptest.Server{}
	if err := up.Start(); err != nil {
		t.Fatal(err)
	}
	defer up.Close()
	members, files := clusterConfigs(t, 3, up.Addr(), "")
	pods := startPods(t, files)
	n := 0
	reply := func(m member, text string) string {
		n++
		return sendBy(t, m.smtp, "a@x.test", "b@y.test", mailOf("a@x.test", fmt.Sprint(n), text))
	}
	isRefused := func(m member) func() bool {
		return func() bool { return strings.HasPrefix(reply(m, changedLure), "550 5.7.1 [fuzzy.campaign]") }
	}
	if r := reply(members[2], lure); !strings.HasPrefix(r, "250 ") {
		t.Fatalf("before it is known: %s", r)
	}
	if state := reportBy(t, members[0].admin, mailOf("a@x.test", "r", lure), "--as", "spam"); state != "refuse" {
		t.Errorf("reported: %s", state)
	}
	for _, m := range members {
		smtptest.Await(t, patience, "the refusal at a pod", isRefused(m))
	}
	if line := pods[2].await("recognised_late"); line["id"] == "" || line["campaign"] == "" {
		t.Errorf("%v", line)
	}
	answer := "No, I have not ordered anything. Who are you?\r\n\r\n> " + strings.ReplaceAll(strings.TrimSuffix(lure, "\r\n"), "\r\n", "\r\n> ") + "\r\n"
	if r := reply(members[1], answer); !strings.HasPrefix(r, "250 ") {
		t.Errorf("an answer that quotes it: %s", r)
	}
	pods[0].signal(syscall.SIGUSR2)
	pid := int(pods[0].await("handed over")["pid"].(float64))
	pods[0].await("stopped")
	if !isRefused(members[0])() {
		t.Error("forgotten at a hand-over")
	}
	if state := reportBy(t, members[1].admin, mailOf("a@x.test", "r", lure), "--as", "spam", "--undo"); state != "none" {
		t.Errorf("undone: %s", state)
	}
	for _, m := range members {
		smtptest.Await(t, patience, "the end of the refusal at a pod", func() bool { return strings.HasPrefix(reply(m, lure), "250 ") })
	}
	_ = syscall.Kill(pid, syscall.SIGTERM)
	pods[0].gone()
	stopPods(pods[1:])
}

// TestReportByMail: a user forwards a newsletter that he no longer wants. Others still get it,
// as long as it comes from its author.
func TestReportByMail(t *testing.T) {
	t.Parallel()
	up := &smtptest.Server{}
	if err := up.Start(); err != nil {
		t.Fatal(err)
	}
	defer up.Close()
	names := smtptest.StartDNS(t, `news.test. 60 IN TXT "v=spf1 ip4:127.0.0.1 -all"`, `y.test. 60 IN TXT "v=spf1 ip4:127.0.0.1 -all"`)
	members, files := clusterConfigs(t, 1, up.Addr(), fixedSeed+fmt.Sprintf("dns: {servers: [%q], timeout: 1m}\nreports: {spam: spam@report.test, ham: ham@report.test, traps: [old@y.test]}\n", names.Addr))
	text, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, files[0], strings.Replace(string(text), "auth: {enabled: false}", "auth: {exempt: []}", 1))
	pods := startPods(t, files)
	smtp := members[0].smtp
	want := func(what, reply, begins string) {
		t.Helper()
		if !strings.HasPrefix(reply, begins) {
			t.Errorf("%s: %s, want %s", what, reply, begins)
		}
	}
	last := func() string {
		all := up.Messages()
		return string(all[len(all)-1].Content)
	}
	want("the newsletter", sendBy(t, smtp, "a@news.test", "b@y.test", mailOf("a@news.test", "1", lure)), "250 ")
	delivered := last()
	if !strings.Contains(delivered, "\r\nX-Sluice-Receipt: v1\r\n") {
		t.Fatalf("no receipt:\n%s", delivered)
	}
	forwarded := "From: b@y.test\r\nSubject: Fwd: news\r\nContent-Type: message/rfc822\r\n\r\n" + delivered
	want("copied into the text", sendBy(t, smtp, "b@y.test", "spam@report.test", mailOf("b@y.test", "2", delivered)), "550 5.6.0 No attached message")
	want("by somebody else", sendBy(t, smtp, "c@y.test", "spam@report.test", strings.Replace(forwarded, "b@y.test", "c@y.test", 1)), "550 5.7.1 ")
	want("as an attachment", sendBy(t, smtp, "b@y.test", "spam@report.test", forwarded), "250 2.0.0 Thank you")
	want("the next one, to others", sendBy(t, smtp, "a@news.test", "c@y.test", mailOf("a@news.test", "3", changedLure)), "250 ")
	if got := last(); strings.Contains(got, "fuzzy.") {
		t.Errorf("it suffers from the report:\n%s", got)
	}
	want("a copy from elsewhere", sendBy(t, smtp, "a@else.test", "c@y.test", mailOf("a@news.test", "4", changedLure)), "250 ")
	if got := last(); !strings.Contains(got, "fuzzy.similar=5.00") {
		t.Errorf("it has no score:\n%s", got)
	}
	large := forwarded + strings.Repeat(strings.Repeat("x", 70)+"\r\n", 10_000)
	want("one larger than the window", sendBy(t, smtp, "b@y.test", "spam@report.test", large), "250 2.0.0 Thank you")
	other := strings.NewReplacer("e", "a", "o", "u").Replace(lure) // other words
	want("mail to a trap", sendBy(t, smtp, "a@else.test", "old@y.test", mailOf("a@else.test", "5", other)), "550 5.1.1 ")
	smtptest.Await(t, patience, "a score for what the trap got", func() bool {
		want("the same to a user", sendBy(t, smtp, "a@more.test", "c@y.test", mailOf("a@more.test", "6", other)), "250 ")
		return strings.Contains(last(), "fuzzy.similar=5.00")
	})
	want("a report that it is none", sendBy(t, smtp, "b@y.test", "ham@report.test", forwarded), "250 2.0.0 Thank you")
	stopPods(pods)
}

// TestReportFolder: all messages in a user's Junk folder count as the word of one user.
func TestReportFolder(t *testing.T) {
	members, files := clusterConfigs(t, 1, "127.0.0.1:9", fixedSeed)
	pods := startPods(t, files)
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "1"), strings.ReplaceAll(mailOf("a@x.test", "1", lure), "\r\n", "\n"))
	writeFile(t, filepath.Join(dir, "2"), mailOf("a@x.test", "2", strings.ToUpper(changedLure)))
	code, out, errs := command(t, "", "report", "--as", "spam", "--by", "b@y.test", "--admin", members[0].admin, dir)
	if code != 0 || strings.Count(out, `"state":"score"`) != 2 || !strings.Contains(out, `{"file":"`+filepath.Join(dir, "1")+`","campaign":"`) {
		t.Errorf("%d %s%s", code, out, errs)
	}
	stopPods(pods)
}

// traceReport reports a message at other pods than the one that has delivered it.
func (g *together) traceReport() {
	text := strings.NewReplacer("e", "i", "a", "y").Replace(lure) // other words
	if reply := sendBy(g.t, g.members[0].smtp, "a@trace.test", "trace@y.test", mailOf("a@trace.test", "1", text)); !strings.HasPrefix(reply, "250 ") {
		g.t.Fatal(reply)
	}
	delivered := g.delivered("trace@y.test")[0].Content
	g.await("the sender at another pod", func() bool {
		_, out, _ := command(g.t, string(delivered), "report", "--admin", g.members[1].admin, "--as", "spam", "--by", "trace@y.test", "-")
		return strings.Contains(out, `"traced":true`)
	})
	body, _ := json.Marshal(map[string]any{"as": "ham", "message": delivered, "mailbox": "other@y.test"})
	g.await("a report in the console that disputes it", func() bool {
		var done console.Reported
		g.api(2, "POST /reports", string(body), &done)
		return done.State == "disputed"
	})
}
