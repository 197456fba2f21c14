package e2e

import (
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"sluice/cmd/proxy/cli"
	"sluice/cmd/proxy/demo"
	"sluice/filter/literal"
	"sluice/test/smtptest"
)

// The demo is the first that anybody sees: every outcome is as its table says,
// and each table fits a screen.
func TestDemo(t *testing.T) {
	smtptest.Unraced(t, "TestDemoInbox runs the same")
	smtptest.Long(t)
	t.Parallel()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(self, "demo", "--once", "--listen", "127.0.0.1:0")
	cmd.Env = append(os.Environ(), asProgram+"=1")
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	first, second, _ := strings.Cut(string(out), "\nVAULT")
	if a, b := strings.Count(first, "\n"), strings.Count(second, "\n"); a > 24 || b > 11 {
		t.Errorf("%d and %d lines", a, b)
	}
	for _, want := range []string{"released", "1 restored", "Spooled", "dkim=pass", "[outgoing.suspended]", "tagged [llm.fraud]", "scripted language model"} {
		if !strings.Contains(second, want) {
			t.Errorf("no %q in\n%s", want, second)
		}
	}
	shown := regexp.MustCompile("(?m)^MESSAGE [^`]*").FindString(page(t, "../../README.md"))
	for line := range strings.SplitSeq(strings.TrimSpace(shown), "\n") {
		if line == "" || !strings.Contains(first, line) {
			t.Errorf("the README shows %q, but the demo prints\n%s", line, first)
		}
	}
	for line := range strings.Lines(string(out)) {
		if len(strings.TrimSpace(line)) > 120 {
			t.Errorf("%d columns: %s", len(line), line)
		}
	}
}

func TestDemoNamesAWrongAddress(t *testing.T) {
	for _, address := range []string{"", "2525", "127.0.0.1:99999"} {
		code, _, said := command(t, "", "demo", "--once", "--listen", address)
		if code != cli.ExitFailed || !strings.Contains(said, "--listen: ") {
			t.Errorf("%q: exit %d: %s", address, code, said)
		}
	}
}

// sluice scan judges the demo's files as the demo does.
func TestDemoFiles(t *testing.T) {
	smtptest.Unraced(t, "there is one goroutine")
	for name, c := range map[string]struct{ body, want string }{
		"eicar":  {demo.Attaching("a.txt", []byte(literal.EICAR())), "literal.eicar in 2"},
		"zipped": {demo.Attaching("a.zip", demo.ZipWithEICAR()), "literal.eicar in 2/1"},
		"bomb":   {demo.Attaching("a.zip", demo.ZipBomb()), "archive.bomb in 2"},
		"macro":  {demo.Attaching("a.xlsx", demo.MacroWorkbook()), "office.autorun in 2"},
		"hidden": {demo.HiddenProgram(), "attachment.banned in 1"},
		"clean":  {demo.Attaching("a.zip", demo.ZipText("a.txt", "Good news.")), ""},
	} {
		header := "From: <sender@elsewhere.test>\r\nTo: <demo@example.test>\r\nSubject: " + name + "\r\nMessage-ID: <" + name + "@elsewhere.test>\r\n"
		code, out, _ := command(t, header+c.body, "scan", "-")
		refused := strings.Contains(strings.Join(strings.Fields(out), " "), "reject "+c.want)
		if want := map[bool]int{true: exitRefused, false: cli.ExitDone}[c.want != ""]; code != want || refused != (c.want != "") {
			t.Errorf("%s: exit %d, want %q\n%s", name, code, c.want, out)
		}
	}
}

// startDemo returns the URL of Ann's inbox, and the link that signs the operator in.
func startDemo(t *testing.T) (inbox, link string) {
	p := start(t, nil, "demo", "--listen", "127.0.0.1:0")
	for inbox == "" {
		select {
		case line := <-p.other:
			link += regexp.MustCompile(`http://\S+/login/\S+`).FindString(line)
			inbox = regexp.MustCompile(`http://\S+/demo/inbox`).FindString(line)
		case <-time.After(patience):
			t.Fatal("the demo prints no inbox")
		}
	}
	return inbox, link
}

func readDemoPage(t *testing.T, browser *http.Client, url string) string {
	t.Helper()
	answer, err := browser.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// Ann finds her held mail in a digest, and has it delivered by one form, without a sign-in.
// Opening the form changes nothing.
func TestDemoInbox(t *testing.T) {
	smtptest.Long(t)
	inbox, link := startDemo(t)
	jar, _ := cookiejar.New(nil) // it cannot fail
	browser := http.Client{Jar: jar}
	read := func(url string) string {
		t.Helper()
		return readDemoPage(t, &browser, url)
	}
	if page := read(link); !strings.Contains(page, "Verdict is right") || strings.Contains(page, `aria-label="Problems"`) {
		t.Errorf("the link does not open on mail to review, or with a banner:\n%s", page)
	}
	console, _, _ := strings.Cut(link, "/login/")
	if page := read(console + "/status"); !strings.Contains(page, "sender_suspended") || strings.Contains(page, "mail_unrouted") {
		t.Errorf("Status lacks the suspended sender, or shows the demo's test of relaying:\n%s", page)
	}
	browser.Jar = nil
	deliver := regexp.MustCompile(`<a href="(http://[^"]+/q/[^"]+)"[^>]*>Deliver</a>`).FindStringSubmatch(html.UnescapeString(read(inbox)))
	if deliver == nil {
		t.Fatalf("no digest in\n%s", read(inbox))
	}
	const arrived = "<h2>Your account</h2>"
	if page := read(deliver[1]); !strings.Contains(page, "Deliver to my inbox") || strings.Contains(read(inbox), arrived) {
		t.Fatalf("before it is released:\n%s", page)
	}
	answer, err := http.PostForm(deliver[1], nil)
	if err != nil {
		t.Fatal(err)
	}
	answer.Body.Close()
	if !strings.Contains(read(inbox), arrived) {
		t.Error("the message has not arrived at once")
	}
	// The demo has released one too. Neither a release nor its delivery is a report or another message.
	api := strings.Replace(inbox, "/demo/inbox", "/-/api/v1", 1)
	held := read(api + "/quarantine?limit=1000")
	want := fmt.Sprintf(`"held":%d,.*"released":2,"reported_spam":1,"reported_ham":0,.*"outgoing":1,`, strings.Count(held, `"where":"vault"`))
	if _, total, _ := strings.Cut(read(api+"/overview?days=3"), `"total"`); !regexp.MustCompile(want).MatchString(total) {
		t.Errorf("the overview: %s, want %s", total, want)
	}
	if !strings.Contains(read(api+"/overview?days=3"), `"tags":1,`) || !strings.Contains(read(api+"/settings/tenant:"), `"model":"scripted`) {
		t.Error("the overview has no tag of a model, or the model is not named as scripted")
	}
	// The day's mail has something for each view of the console, however the rules change.
	if !strings.Contains(held, `"state":"asked"`) || !strings.Contains(read(api+"/mail?since=24h&verdict=held"), `"phishing":true`) {
		t.Errorf("no request or no phishing in %s", held)
	}
	lure := regexp.MustCompile(`"id":"([^"]+)"`).FindStringSubmatch(read(api + "/mail?q=revised+working+hours"))[1]
	if wave := read(api + "/mail?verdict=delivered&copies_of=" + lure); strings.Count(wave, `"ticked":true`) != 9 || strings.Count(wave, `"ticked":false`) != 1 {
		t.Errorf("the wave that got through: %s", wave)
	}
	for query, least := range map[string]int{
		"verdict=delivered": 100, "verdict=marked": 5, "verdict=held": 10, "verdict=waiting": 1, "verdict=refused": 10, "until=12h": 50,
		"min_score=4&max_score=11": 15, "min_score=4&max_score=5.99": 1, "min_score=9&max_score=11": 1,
		"q=auth.author": 50, "q=auth.dkim_fail": 1, "q=auth.spf_softfail": 1, "q=auth.forged": 1,
	} {
		if n := strings.Count(read(api+"/mail?since=24h&limit=1000&"+query), `"id":`); n < least {
			t.Errorf("%s: %d messages, want at least %d", query, n, least)
		}
	}
}
