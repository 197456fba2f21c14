package console

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"sluice/console/internal/mail"
	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/policy/tally"
	"sluice/tracking"
)

// newSearchWorld has messages whose ids end in a letter. A is the one that the bounces are about.
func newSearchWorld(t *testing.T) (*world, *visitor) {
	w := newWorld(t)
	for letter, o := range map[string]*tracking.Outcome{
		"A": outcome(26*time.Hour, "", "rejected", "ann@partner.test", "eva@school.test"),
		"B": outcome(26*time.Hour, "", "rejected", "bob@museum.test", "tom@school.test"),
		"C": outcome(25*time.Hour, "", "delivered", "ann@partner.test", "tom@school.test"),
		"D": outcome(time.Hour, "", "delivered", "shop@bikes.test", "eva@school.test"),
	} {
		o.ID = "4F4HGT0NQ0Y6" + letter + ".1"
		w.ring.Add(o)
	}
	return w, w.as("user", "help@school.test")
}

var listedID = regexp.MustCompile(`(?:data-id="|"id":"|class="all">)4F4HGT0NQ0Y6(.)\.1`)

func lettersIn(page string) (letters string) {
	for _, m := range listedID.FindAllStringSubmatch(page, -1) {
		letters += m[1]
	}
	return letters
}

func TestSearchFindsWhatIsMeant(t *testing.T) {
	_, help := newSearchWorld(t)
	filler := strings.Repeat("The mail system could not help.\n", 9)
	for q, want := range map[string]string{
		"Die Nummer ist 4F4HGT0NQ0Y6A.1.": "A", "Ann Miller <ann@partner.test>": "CA", "Eva Lang eva@school.test": "DA",
		"Deine Nachricht an eva@school.test wurde nicht angenommen.": "A", "邮件未送达\n您发给eva@school.test的邮件被对方服务器拒收。": "A",
		"Warum ist die Mail von ann@partner.test nicht da?": "A", "Did tom@school.test get what ann@partner.test has sent?": "C",
		"Neither eva@school.test nor tom@school.test has got it": "BA",
		"Eva <eva@school.test>; Bob <bob@museum.test>":           "DBA",
		// After the forms of Exchange, Postfix, Exim, Yahoo, QQ, GMX and Gmail.
		"Von: Microsoft Outlook\nGesendet: 16.12.2026 13:06\nAn: Ann <ann@partner.test>\n\nEva Lang (eva@school.test)\n" + filler:               "A",
		"From: MAILER-DAEMON@partner.test\nTo: ann@partner.test\n\n<eva@school.test>: host mx.school.test said: 550 5.7.26 No\n" + filler:       "A",
		"The following address(es) failed:\n\n  eva@school.test\n    host mx [192.0.2.1]\nReturn-path: <ann@partner.test>\nCc: tom@school.test": "A",
		"Sorry, we were unable to deliver your message.\n\n<eva@school.test>:\n550: 5.7.1 Ask postmaster@school.test":                           "A",
		"原邮件信息：\n时 间：2026-12-16 20:06:30\n收件人：eva@school.test\n退信原因：拒收":                                                                         "A",
		"Folgende Adresse ist fehlgeschlagen:\n\n\"eva@school.test\":\nSMTP error\nFrom: ann@partner.test\nSubject: Fest am 3. Mai":             "A",
		"Tu mensaje para eva@sch=\nool.test no se entreg=C3=B3.\nTo: ann@partner.test":                                                          "A",
		"Not delivered (id=4F4HGT0NQ0ZZZ.1)\neva@school.test":                                                                                   "A",
		"eva@school.test 16.12.26": "A", "eva@school.test 12/16/2026": "A", "Wed, 16 Dec 2026 12:06:00 +0000": "BA",
		"eva@school.test since 15.12.2026": "DA", "eva@school.test before 17.12.2026": "A", "eva@school.test 15.12.2026 - 18.12.2026": "DA",
		"Seit dem 10.12. kommt nichts mehr bei eva@school.test an": "A", "shop@bikes.test, bob@museum.test": "DB",
		"ann@": "CA", "*museum*": "B", "bob%40museum.test": "B", "ann@partner.test->eva@school.test": "A",
		// Nothing, and never all mail.
		"eva@school.test invoice": "", "eva@school.test 15.12.2026": "", "Not delivered:\nnobody@school.test": "", "<>": "", ",;": "", "Blocked\nSee below": "",
		"Date: Tue, 1 Dec 2026 10:00:00 +0000\neva@school.test": "", filler: "",
	} {
		object, _ := json.Marshal(map[string]any{"q": q, "limit": 9})
		for how, r := range map[string]*httptest.ResponseRecorder{
			"GET": help.send("GET", "/mail?q="+url.QueryEscape(q), ""), "JSON": help.send("POST", "/mail", string(object)),
			"form": help.send("POST", "/mail", "q="+url.QueryEscape(q)), "text": help.do("POST", web.APIPath+"/mail", "text/plain", q),
			"page": help.get(help.press("/mail", "q", q).Header().Get("Location")),
		} {
			if got := lettersIn(text(r)); got != want || r.Code != http.StatusOK {
				t.Errorf("%q by %s: %d, %q, want %q", q, how, r.Code, got, want)
			}
		}
	}
}

func TestSearchSaysHowItWasRead(t *testing.T) {
	_, help := newSearchWorld(t)
	for q, want := range map[string]string{
		"eva@school.test 05/12/2026":                            "Searched for mail from or to eva@school.test dated 5 December 2026 or dated 12 May 2026 (Europe/Berlin).",
		"ann@partner.test just cannot write to eva@school.test": "Searched for rejected mail sent by ann@partner.test, addressed to eva@school.test. No message has the other words",
		"id=4F4HGT0NQ0ZZZ.1\neva@school.test":                   "No message has the id 4F4HGT0NQ0ZZZ.1.",
		"ESTRANGEMENTS":                                         "No message has the id ESTRANGEMENTS.",
		"Party on 3 May\neva@school.test":                       "No such mail is from the date in the text",
		"To: ann@partner.test\n\n<x@school.test>: no":           "There is no such mail to x@school.test.",
	} {
		wantTexts(t, text(help.get(help.press("/mail", "q", q).Header().Get("Location"))), []string{want})
	}
	const bounce = "/mail?q=Refused%0Aeva%40school.test"
	wantTexts(t, text(help.get(bounce)), []string{`shown=refused&amp;verdict=all" aria-current`, "verdict=all"})
	if got := lettersIn(text(help.get(bounce + "&verdict=all"))); got != "DA" {
		t.Errorf("the tab All has %s", got)
	}
}

func TestSearchGetsPastBusyAddresses(t *testing.T) {
	w, help := newSearchWorld(t)
	for i := range mail.TryLimit {
		w.ring.Add(outcome(time.Minute, fmt.Sprintf("4F4HGT0NQ0ZZZ.%d", i+1), "rejected", "win@prize.test", "eva@school.test"))
	}
	if got := text(help.do("POST", web.APIPath+"/mail", "text/plain", "To: ann@partner.test\n\neva@school.test failed")); lettersIn(got) != "A" || strings.Contains(got, "prize") {
		t.Errorf("%.500s", got)
	}
}

func TestPagesOfSeveralReadings(t *testing.T) {
	_, help := newSearchWorld(t)
	got := ""
	for next, turn := "", 0; turn == 0 || next != "" && turn < 9; turn++ {
		answer := text(help.send("GET", "/mail?limit=1&q=17.12.2026+2026-12-16+14.12.&next="+next, ""))
		var page mail.MailPage
		if err := json.Unmarshal([]byte(answer), &page); err != nil {
			t.Fatal(err)
		}
		got, next = got+lettersIn(answer), page.Next
	}
	if answer := text(help.send("GET", "/mail?limit=1&verdict=all&q=Neither+eva@school.test+nor+tom@school.test+has+it", "")); got != "DCBA" || lettersIn(answer) != "D" {
		t.Errorf("%s\n%s", got, answer)
	}
}

func TestTooMuchNamesTheLimit(t *testing.T) {
	w := newWorld(t)
	w.fill()
	ops := w.as("operator", "")
	large := `{"q":"` + strings.Repeat("x", web.MaxBody) + `"}`
	for _, e := range endpoints {
		if e.Method == "GET" || e.Path == web.ReportsPath || strings.HasPrefix(e.Path, web.MailboxesPath) { // see TestMailboxesByAPI
			continue
		}
		path := regexp.MustCompile(`\{\w+\}`).ReplaceAllString(e.Path, "school.test")
		if e.API && e.Path != web.LearningPath { // its limit is in TestUploadsThatTeachNothing
			if r := ops.send(e.Method, path, large); r.Code != http.StatusRequestEntityTooLarge || !strings.HasPrefix(text(r), `{"error":"This is too much at once. The limit is 1 MiB`) {
				t.Errorf("%s %s: %d", e.Method, path, r.Code)
			}
		}
		if e.Page != "" {
			if r := ops.press(path, "q", large); r.Code != http.StatusRequestEntityTooLarge {
				t.Errorf("the page %s: %d", path, r.Code)
			}
		}
	}
	for _, path := range []string{"/mail", "/lists/school.test"} { // without Content-Length
		r, out := httptest.NewRequest("POST", w.URL+web.APIPath+path, io.MultiReader(strings.NewReader(large))), httptest.NewRecorder()
		r.Header.Set("Authorization", "Bearer r00t")
		if w.ServeHTTP(out, r); out.Code != http.StatusRequestEntityTooLarge {
			t.Errorf("%s in chunks: %d", path, out.Code)
		}
	}
	for query, want := range map[string]int{"q=" + strings.Repeat("x", web.MaxURL): http.StatusRequestURITooLong, "q=a;b": http.StatusBadRequest} {
		if r := ops.send("GET", "/mail?"+query, ""); r.Code != want || !strings.HasPrefix(text(r), `{"error":`) {
			t.Errorf("%.9s: %d", query, r.Code)
		}
	}
}

func TestShadowModeIsShown(t *testing.T) {
	w, help := newSearchWorld(t)
	wantTexts(t, text(help.get("/mail")), nil, "Would have been")
	o := outcome(0, "4F4HGT0NQ0Y6E.1", "delivered", "win@prize.test", "eva@school.test")
	o.Rule, o.Score, o.Threshold, o.To[0].Weight.Action = "links.mismatch", 20, 15, policy.Reject
	w.ring.Add(o)
	const reason = "Would have been rejected: its links do not go where they claim to"
	wantTexts(t, text(help.get("/mail")), []string{">Rejected*<", "Its links do not go where they claim to", "* Forecast. Shadow mode let it through."})
	wantTexts(t, text(help.get("/mail/"+o.ID)), []string{reason + ". Shadow mode let it through.", `class="verdict refused"`, "<b>Delivered</b>"})
	answer := text(help.send("GET", "/mail?verdict=shadow", ""))
	describedBy(t)(question{method: "GET", path: "/mail"}, "200", answer)
	if got := lettersIn(text(help.send("GET", "/mail?verdict=Shadow", ""))); got != "E" {
		t.Errorf("with a capital: %q", got)
	}
	if lettersIn(answer) != "E" || !strings.Contains(answer, `"would":"refused"`) {
		t.Error(answer)
	}
}

func TestStoryQuotesOnlyServers(t *testing.T) {
	for server, quoted := range map[string]bool{"vault": false, "192.0.2.7:25": true} {
		w, help := newSearchWorld(t)
		o := outcome(0, "4F4HGT0NQ0Y6E.1", "quarantined", "win@prize.test", "eva@school.test")
		o.Server, o.Reply = server, "250 2.0.0 Accepted"
		w.ring.Add(o)
		if page := text(help.get("/mail/" + o.ID)); strings.Contains(page, "The server said") != quoted || !strings.Contains(page, "<b>Quarantined</b>") {
			t.Errorf("quarantined at %s: %s", server, page)
		}
	}
}

func TestLinesOfAStoryAddUp(t *testing.T) {
	w, help := newSearchWorld(t)
	o := outcome(0, "4F4HGT0NQ0Y6E.1", "delivered", "ann@partner.test", "eva@school.test")
	o.Score, o.To[0].Score, o.Excused = 1.4, 1.4, []tracking.Finding{{Rule: "text.stock", Note: tally.Note{Given: 3.5, Why: "known"}}}
	o.Findings = []tracking.Finding{
		{Rule: "links.elsewhere", Score: 0.4, Note: tally.Note{Given: 1.6, Why: tally.LayoutCap}},
		{Rule: "links.short", Score: 1.2, Note: tally.Note{Given: 1.2, Why: tally.Shadow}},
	}
	w.ring.Add(o)
	wantTexts(t, text(help.get("/mail/"+o.ID)), []string{"Signs of layout count 1.6 at most", "Does not apply, as the sender is known.", "<b>0.4</b>"})
	answer := text(help.send("GET", "/mail/"+o.ID, ""))
	describedBy(t)(question{method: "GET", path: "/mail/{id}"}, "200", answer)
	wantTexts(t, answer, []string{
		`"links.elsewhere","given":1.6,"counted":0.4,`, `"links.short","given":1.2,"counted":0,`, `"text.stock","given":3.5,"counted":0,`, `"rule":"","given":0,"counted":1,`,
	})
}

func TestStoryNamesTheFile(t *testing.T) {
	w, help := newSearchWorld(t)
	o := outcome(0, "4F4HGT0NQ0Y6E.1", "rejected", "ann@partner.test", "eva@school.test")
	o.Rule, o.Findings = "attachment.banned", []tracking.Finding{{Module: "attachment", Rule: "attachment.banned", File: "Счёт за <b>март.js"}}
	w.ring.Add(o)
	wantTexts(t, text(w.as("user", "eva@school.test").get("/mail/"+o.ID)), []string{"The file is <bdi>Счёт за &lt;b&gt;март.js</bdi>"})
	answer := text(help.send("GET", "/mail/"+o.ID, ""))
	describedBy(t)(question{method: "GET", path: "/mail/{id}"}, "200", answer)
	wantTexts(t, answer, []string{`"file":"Счёт за `})
}

func TestReadingIsTranslated(t *testing.T) {
	_, help := newSearchWorld(t)
	help.headers["Accept-Language"] = "de"
	wantTexts(t, text(help.get("/mail?q=id%3D4F4HGT0NQ0ZZZ.1%0Aeva%40school.test%0A16.12.2026")),
		[]string{"Gesucht wurde nach abgelehnten E-Mails an eva@school.test vom 16. Dezember 2026 (Europe/Berlin). Keine Nachricht hat die Nummer 4F4HGT0NQ0ZZZ.1."})
}
