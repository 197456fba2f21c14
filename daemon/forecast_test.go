package daemon

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// reviewBase is a configuration in which a message names its own points: before the data by its sender's domain, and
// after it by a field.
const reviewBase = `hostname: mx.school.test
admin: {address: "127.0.0.1:0"}
listeners: [{name: in, address: "127.0.0.1:0"}]
dns: {servers: [%q], timeout: 1m}
shutdown: {delay: 0s}
auth: {enabled: false, exempt: []}
reputation: {enabled: false}
quarantine: sender
console: {secret: 0123456789abcdef0123456789abcdef, address: "127.0.0.3:0", url: "https://mx.school.test"}
routes: [{domains: [school.test, clinic.test], servers: [{address: %q}], tls: none}]
user_rules:
  - {name: early4, when: 'from_domain startsWith "e4"', score: 4}
  - {name: early16, when: 'from_domain startsWith "e16"', score: 16}
  - {name: late3, when: 'header("x-points") contains "a"', score: 3}
  - {name: late6, when: 'header("x-points") contains "b"', score: 6}
  - {name: late12, when: 'header("x-points") contains "e"', score: 12}
  - {name: good, when: 'header("x-points") contains "c"', score: -7}
  - {name: hold, when: 'header("x-points") contains "d"', action: quarantine}
`

func startReviewHost(t *testing.T, more string) shadowHost {
	h := startHostWith(t, func(dns, remote string) string { return fmt.Sprintf(reviewBase, dns, remote) + more })
	return shadowHost{h, signIn(t, h.Proxy, "operator", "")}
}

// A listedMail is a message of GET /mail.
type listedMail struct {
	ID, From, Verdict, Would, Subject string
	WouldDelay                        bool `json:"would_delay"`
}

func (u consoleUser) listMail(query string) []listedMail {
	u.t.Helper()
	var page struct{ Mail []listedMail }
	if err := json.Unmarshal(u.want(http.StatusOK, "GET /mail?limit=1000&"+query), &page); err != nil {
		u.t.Fatal(err)
	}
	return page.Mail
}

// randomSettings returns settings that bear on verdicts.
func randomSettings(r *rand.Rand) string {
	one := func(choices ...string) string { return choices[r.IntN(len(choices))] }
	return fmt.Sprintf("thresholds: {greylist: %s, tag: %s, quarantine: %s, reject: %s}\ngreylist: {mode: %s, delay: 1s}\n",
		one("2", "4"), one("5", "6", "0"), one("8", "10", "0"), one("12", "15", "19"), one("doubt", "doubt", "doubt", "all", "off")) +
		one("", "", "", "soft: true\n") + one("", "", "lookahead: 0\n") +
		one("", "mailboxes: {tom@school.test: {thresholds: {tag: 3}, greylist: off}}\n") +
		one("", "allow: [e16-3.test, e4-4.test]\nblock: [e0-5.test]\n") +
		one("", "", "rules: {greylist.passed: {score: 2}}\n", "rules: {user.early4: {action: tag}}\n", "rules: {greylist.new: {off: true}}\n")
}

// The same mail goes to an installation in shadow mode, and to one with protection, where its senders retry. The
// forecasts, their counts and "Try it" of the first say what the second has done.
func TestShadowModeForecastsTheFinalVerdict(t *testing.T) {
	smtptest.Slow(t)
	seen := map[string]bool{}
	for seed := range uint64(8) {
		r := rand.New(rand.NewPCG(seed, 1))
		settings := randomSettings(r)
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			shadow, protected := startReviewHost(t, settings+"shadow: true\n"), startReviewHost(t, settings)
			const messages = 30
			attempts := sendToBoth(t, r, messages, shadow, protected)
			smtptest.Await(t, smtptest.Patience, "the history", func() bool {
				return len(shadow.ops.listMail("")) == messages && len(protected.ops.listMail("")) == attempts
			})
			final, greylisted, counts := map[string]string{}, map[string]bool{}, map[string]int{}
			for _, ending := range []string{"waiting", "delivered", "marked", "held", "refused"} {
				for _, m := range protected.ops.listMail("verdict=" + ending) {
					final[m.From], greylisted[m.From] = ending, greylisted[m.From] || m.Verdict == "greylisted"
				}
			}
			for _, m := range shadow.ops.listMail("") {
				if would := cmp.Or(m.Would, "delivered"); would != final[m.From] || m.WouldDelay != greylisted[m.From] {
					t.Errorf("%s would be %s, delayed %t; it was %s, greylisted %t\n%s", m.From, would, m.WouldDelay, final[m.From], greylisted[m.From], settings)
				}
				if counts[final[m.From]]++; greylisted[m.From] {
					counts["delayed"]++
				}
				seen[fmt.Sprint(final[m.From], " ", greylisted[m.From])] = true
			}
			if t.Failed() {
				return
			}
			shadow.awaitChecklist(fmt.Sprintf(`"rejected":%d,"quarantined":%d,"tagged":%d,"deferred":%d,"delayed":%d,`,
				counts["refused"], counts["held"], counts["marked"], counts["waiting"], counts["delayed"]))
			var tried struct{ Before, After map[string]int }
			_ = json.Unmarshal(shadow.ops.want(http.StatusOK, `POST /what-if {"owner": "tenant:", "thresholds": {"greylist": 0, "tag": 1, "quarantine": 2}}`), &tried)
			if tried.Before["quarantine"] != counts["held"] || tried.After["quarantine"] < counts["held"]+min(1, counts["marked"]) {
				t.Errorf("with quarantine from 2: %+v, for %v", tried, counts)
			}
		})
	}
	for _, want := range []string{"delivered false", "delivered true", "marked true", "held true", "held false", "refused false", "refused true", "waiting false"} {
		if !seen[want] && !t.Failed() {
			t.Errorf("no seed has the case %q", want)
		}
	}
}

// sendToBoth sends random messages once to the first host, and to the second until they are no longer greylisted. It returns
// the number of these attempts. Each has a sender and a network of its own, so that none teaches anything about another.
func sendToBoth(t *testing.T, r *rand.Rand, messages int, once, again shadowHost) (attempts int) {
	var waiting []func(shadowHost) string
	for n := range messages {
		from := fmt.Sprintf("x@e%d-%d.test", []int{0, 0, 0, 4, 4, 16}[r.IntN(6)], n)
		to, points := []string{"ann@school.test", "tom@school.test"}[r.IntN(2)], []string{"-", "a", "b", "b", "ab", "ab", "c", "ac", "d", "ae"}[r.IntN(10)]
		message := fmt.Sprintf("From: <%s>\r\nTo: <%s>\r\nDate: %s\r\nMessage-ID: <%d@any.test>\r\nSubject: Minutes\r\nX-Points: %s\r\n\r\nSee you on Monday.\r\n",
			from, to, time.Now().Format(time.RFC1123Z), n, points)
		send := func(h shadowHost) string { return h.sendFrom(fmt.Sprintf("127.1.%d.1", n), "in", from, to, message) }
		if reply := send(once); reply[0] != '2' {
			t.Fatalf("in shadow mode: %s", reply)
		}
		waiting = append(waiting, send)
	}
	pace := time.Tick(400 * time.Millisecond)
	smtptest.Await(t, smtptest.Patience, "the end of greylisting", func() bool {
		attempts += len(waiting)
		if waiting = slices.DeleteFunc(waiting, func(send func(shadowHost) string) bool { return !strings.Contains(send(again), "[greylist.new]") }); len(waiting) > 0 {
			<-pace
		}
		return len(waiting) == 0
	})
	return attempts
}

// With tracking.subjects a subject is one short line of text in the console, for its own tenant, until its mailbox is erased.
// It is never in the log.
func TestSubjectsInTheHistory(t *testing.T) {
	const tenants = "tenants: [{name: school, domains: [school.test]}, {name: clinic, domains: [clinic.test]}]\ngreylist: off\n"
	subjects := map[string]string{
		`<script>alert("canary")</script>`:                  `<script>alert("canary")</script>`,
		"canary Grüße 🎉":                                    "canary Grüße 🎉",
		"=?windows-1251?q?canary_=D1=F7=B8=F2?=":            "canary Счёт",
		`=HYPERLINK("http://canary.test")`:                  `=HYPERLINK("http://canary.test")`,
		"=?utf-8?q?canary=00=1B[31m=0D=0Ared=E2=80=AEtxt?=": "canary [31m redtxt",
		"canary" + strings.Repeat("\r\n 123456789", 1000):   "canary" + strings.Repeat(" 123456789", 19) + " 12…",
	}
	for _, keeps := range []bool{false, true} {
		h := startReviewHost(t, fmt.Sprintf("%stracking: {subjects: %t}\n", tenants, keeps))
		var want []string
		for sent, shown := range subjects {
			h.deliverFrom(farServer, "in", "x@far.test", "ann@school.test", strings.Replace(letterOf("x@far.test"), "Fees", sent, 1))
			want = append(want, shown)
		}
		h.deliverFrom(farServer, "in", "x@far.test", "tom@school.test", letterOf("x@far.test"))
		smtptest.Await(t, smtptest.Patience, "the history", func() bool { return len(h.ops.listMail("")) == len(subjects)+1 })
		var got []string
		for _, m := range signIn(t, h.Proxy, "admin", "school").listMail("q=canary") {
			got = append(got, m.Subject)
		}
		slices.Sort(got)
		if slices.Sort(want); keeps && !slices.Equal(got, want) || !keeps && got != nil {
			t.Errorf("subjects %t: %q", keeps, got)
		}
		if keeps {
			h.wantTextOnly("/mail", "&lt;script&gt;alert")
			h.wantTextOnly("/mail/"+h.ops.listMail("q=script")[0].ID, "&lt;script&gt;alert")
		}
		clinic := signIn(t, h.Proxy, "admin", "clinic")
		clinic.want(http.StatusNotFound, "DELETE /vault/ann@school.test")
		if found := clinic.listMail("q=canary"); len(found) > 0 || strings.Contains(h.output.String(), "canary") {
			t.Errorf("another tenant or the log has a subject: %v\n%s", found, h.output)
		}
		h.ops.want(http.StatusOK, "DELETE /vault/ann@school.test")
		if all := fmt.Sprint(h.ops.listMail("")); strings.Contains(all, "canary") || strings.Contains(all, "Fees") != keeps || len(h.ops.listMail("q=canary")) > 0 {
			t.Errorf("after erasing: %s", all)
		}
	}
}

// wantTextOnly checks that a page has some markup as text, and no script but its own.
func (h shadowHost) wantTextOnly(path, escaped string) {
	r, out := httptest.NewRequest("GET", path, nil), httptest.NewRecorder()
	r.Header.Set(h.ops.field, h.ops.text)
	if h.console.ServeHTTP(out, r); !strings.Contains(out.Body.String(), escaped) || strings.Count(out.Body.String(), "<script") != strings.Count(out.Body.String(), `<script src="/static/`) {
		h.t.Errorf("%s:\n%s", path, out.Body)
	}
}

func TestForwardingIsAllowedInTheConsole(t *testing.T) {
	h := startShadowHost(t, "")
	h.ops.want(http.StatusOK, `POST /protection {"on":true}`)
	h.wantVerdicts('5', '5')
	h.ops.want(http.StatusOK, `POST /forwarding {"on":true}`)
	h.wantVerdicts('5', '2')
	text, err := h.site.Export("", h.console.At)
	if err != nil || !strings.Contains(text, "outgoing.sender") || strings.Count(text, "shadow: false") != 2 || h.hasProblem("Forwarded mail is rejected") {
		t.Error(text, err, h.status.report(t.Context()).Problems)
	}
	h.ops.want(http.StatusOK, `POST /forwarding {"on":false}`)
	h.wantVerdicts('5', '5')
}
