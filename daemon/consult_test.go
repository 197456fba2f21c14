package daemon

import (
	"bytes"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/emersion/go-msgauth/dkim"

	"sluice/filter/literal"
	"sluice/test/llmtest"
	"sluice/test/proxytest"
	"sluice/test/released"
	"sluice/test/smtptest"
)

// consultBase is a configuration in which a message names its own points by a field. The site's own network is 127.9.0.0/16.
const consultBase = `hostname: mx.school.test
admin: {address: "127.0.0.1:0"}
listeners: [{name: in, address: "127.0.0.1:0"}, {name: out, address: "127.0.0.2:0", relay: true}]
dns: {servers: [%q], timeout: 1m}
shutdown: {delay: 0s}
auth: {exempt: [127.9.0.0/16]}
learned: {known_after: 0s, online: false}
quarantine: sender
console: {secret: 0123456789abcdef0123456789abcdef, address: "127.0.0.3:0", url: "https://mx.school.test"}
routes: [{domains: [school.test], servers: [{address: %[2]q}], tls: none}]
relay: {clients: [{name: office, networks: [127.9.0.1]}], routes: [{domains: ["*"], servers: [{address: %[2]q}], tls: none}]}
user_rules:
  - {name: four, when: 'header("x-points") contains "a"', score: 4.5}
  - {name: seven, when: 'header("x-points") contains "b"', score: 7}
  - {name: twelve, when: 'header("x-points") contains "c"', score: 12}
`

// firms is the number of senders: the n-th has the domain firmN.test, the network 127.1.N.0/24, SPF and a DKIM key.
const firms = 40

var firmKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

// A consultHost is a running program with a scripted model.
type consultHost struct {
	*smartHost
	model *llmtest.Scripted
}

// startConsultHost starts one. keys are further ones of the section llm. Without a script there is no such section.
func startConsultHost(t *testing.T, script llmtest.Script, keys, more string) consultHost {
	t.Helper()
	h := consultHost{model: llmtest.Start(t, script)}
	if script != nil {
		more += fmt.Sprintf("llm: {url: %q, model: m%s}\n", h.model.URL, keys)
	}
	h.smartHost = startHostWith(t, func(dns, remote string) string { return fmt.Sprintf(consultBase, dns, remote) + more })
	zone := []string{`school.test. IN TXT "v=spf1 ip4:127.1.0.1 -all"`, "school.test. IN MX 1 mx.school.test."}
	for n := range firms {
		zone = append(zone, fmt.Sprintf(`firm%d.test. IN TXT "v=spf1 ip4:127.1.%[1]d.1 -all"`, n), fmt.Sprintf("firm%d.test. IN MX 1 mx.school.test.", n),
			fmt.Sprintf(`s._domainkey.firm%d.test. IN TXT "v=DKIM1; k=ed25519; p=%s"`, n, base64.StdEncoding.EncodeToString(firmKey[32:])))
	}
	h.dns.Set(t, zone...)
	return h
}

// A firmLetter is a message of a firm. Only firm and subject are required.
type firmLetter struct {
	firm            int
	subject, points string
	from, client    string // in place of the firm's
	to              string // addresses with blanks between them; default: ann@school.test
	large           bool
	signed, altered bool
}

func (l firmLetter) write(t *testing.T) (from, message string) {
	if from = l.from; from == "" {
		from = fmt.Sprintf("bo@firm%d.test", l.firm)
	}
	message = fmt.Sprintf("From: Bo <%s>\r\nTo: <ann@school.test>\r\nDate: %s\r\nMessage-ID: <%x@firm.test>\r\nSubject: %s\r\nX-Points: %s\r\n\r\n"+
		"Hello Ann, the minutes of our meeting are in the usual folder.\r\n",
		from, consultDate, crc32.ChecksumIEEE([]byte(l.subject)), l.subject, l.points)
	if l.large {
		message += strings.Repeat("The review has moved to next week, as half of the team is away.\r\n", 6000)
	}
	if l.signed {
		var signed strings.Builder
		if err := dkim.Sign(&signed, strings.NewReader(message), &dkim.SignOptions{Domain: fmt.Sprintf("firm%d.test", l.firm), Selector: "s", Signer: firmKey}); err != nil {
			t.Fatal(err)
		}
		message = signed.String()
	}
	if l.altered {
		message += "More.\r\n"
	}
	return from, message
}

var consultDate, gtube = time.Now().Format(time.RFC1123Z), literal.GTUBE()

// begin sends a letter without waiting for the reply to its end.
func (h consultHost) begin(l firmLetter) *smtptest.Client {
	h.t.Helper()
	from, message := l.write(h.t)
	if l.client == "" {
		l.client = fmt.Sprintf("127.1.%d.1", l.firm)
	}
	if l.to == "" {
		l.to = "ann@school.test"
	}
	c := smtptest.Dial(h.t, h.sockets[0].Addr().String(), l.client)
	c.Hello()
	c.Envelope(from, strings.Fields(l.to)...)
	c.Send("DATA")
	c.Want("354 *")
	c.Write(message + ".\r\n")
	return c
}

// post makes one attempt. It returns the class of a refusal, or else for each recipient "inbox" or "tagged".
func (h consultHost) post(l firmLetter) string {
	h.t.Helper()
	before, c := len(h.remote.Messages()), h.begin(l)
	defer c.Close()
	reply := c.Reply()
	if c.Do("QUIT"); reply[0] != '2' { // by now the modules have the outcome
		return reply[:1] + "xx"
	}
	fates := map[string]string{}
	for _, m := range h.remote.Messages()[before:] {
		for _, to := range m.To {
			if fates[to] = "inbox"; bytes.Contains(m.Content, []byte("\nX-Spam-Flag: YES")) {
				fates[to] = "tagged"
			}
		}
	}
	var all []string
	for to := range strings.FieldsSeq(l.to) {
		all = append(all, fates[to])
	}
	if all == nil {
		return fates["ann@school.test"]
	}
	return strings.Join(all, " ")
}

// want posts a letter, and checks its fate and the number of requests that it causes.
func (h consultHost) want(l firmLetter, fate string, requests int) {
	h.t.Helper()
	before := len(h.model.Excerpts())
	if got, made := h.post(l), len(h.model.Excerpts())-before; got != fate || made != requests {
		h.t.Errorf("%s: %s after %d requests, want %s after %d", l.subject, got, made, fate, requests)
	}
}

func TestWhoseMailTheModelReads(t *testing.T) {
	h := startConsultHost(t, llmtest.Say("spam"), "", `thresholds: {tag: 6, quarantine: 10, reject: 15}
greylist: {mode: doubt}
allow: [firm2.test]
mailboxes:
  bea@school.test: {rules: {llm.spam: {off: true}, llm.fraud: {off: true}}}
  cem@school.test: {rules: {llm.spam: {off: true}}}
  dan@school.test: {allow: [firm3.test]}
`)
	h.want(firmLetter{firm: 1, subject: "A stranger"}, "tagged", 1)
	if header := string(h.last()); !strings.Contains(header, "llm.spam") {
		t.Errorf("the header does not name the rule:\n%s", header)
	}
	h.want(firmLetter{firm: 1, subject: "A tag has not made it known"}, "tagged", 1)
	h.want(firmLetter{firm: 1, subject: "A stranger", to: "eve@school.test"}, "tagged", 0)
	h.want(firmLetter{firm: 2, subject: "Allowed"}, "inbox", 0)
	h.want(firmLetter{firm: 3, subject: "Allowed by one", to: "dan@school.test ann@school.test"}, "inbox tagged", 1)
	h.want(firmLetter{firm: 4, subject: "Turned off", to: "bea@school.test"}, "inbox", 0)
	h.want(firmLetter{firm: 5, subject: "Turned off by one", to: "ann@school.test bea@school.test"}, "inbox inbox", 0)
	h.want(firmLetter{firm: 6, subject: "Only one rule is off", to: "cem@school.test"}, "inbox", 1)
	h.want(firmLetter{firm: 7, subject: "For the postmaster", to: "postmaster@school.test"}, "inbox", 0)
	h.want(firmLetter{firm: 8, subject: "Rejected", points: "bc"}, "5xx", 0)
	h.want(firmLetter{firm: 0, subject: "Our own domain", from: "news@school.test"}, "inbox", 0)
	h.want(firmLetter{firm: 9, subject: "Our own network", client: "127.9.0.7"}, "inbox", 0)
	h.want(firmLetter{firm: 4, subject: "Known by now"}, "inbox", 0)
	h.want(firmLetter{firm: 4, subject: "Known, and large", large: true}, "inbox", 0)
	h.want(firmLetter{firm: 11, subject: "Large, for two", large: true, to: "ann@school.test eve@school.test"}, "tagged tagged", 1)
	h.want(firmLetter{firm: 3, subject: "A tag would part them", large: true, to: "dan@school.test ann@school.test"}, "inbox inbox", 0)

	_, own := firmLetter{subject: "Outgoing", from: "ann@school.test"}.write(t)
	if reply := h.sendFrom("127.9.0.1", "out", "ann@school.test", "bo@firm10.test", own); reply[0] != '2' {
		t.Fatal(reply)
	}
	if excerpts := strings.Join(h.model.Excerpts(), "\n"); strings.Contains(excerpts, "Outgoing") {
		t.Error(excerpts)
	}
	smtptest.Await(t, smtptest.Patience, "the log", func() bool { return strings.Contains(h.output.String(), `"detail":"remembered"`) })
	if log := h.output.String(); !strings.Contains(log, `{"name":"llm","result":"spam"`) || strings.Contains(log, "usual folder") {
		t.Error(log)
	}
}

// Stopped mail of its domain keeps a correspondent from being a known sender.
func TestAnswersToOurMailAreNotSent(t *testing.T) {
	h := startConsultHost(t, llmtest.Say("spam"), "", "")
	_, own := firmLetter{subject: "Question", from: "ann@school.test"}.write(t)
	if reply := h.sendFrom("127.9.0.1", "out", "ann@school.test", "bo@firm1.test", own); reply[0] != '2' {
		t.Fatal(reply)
	}
	h.want(firmLetter{firm: 1, subject: gtube, from: "other@firm1.test"}, "5xx", 0)
	h.want(firmLetter{firm: 1, subject: "To a colleague", to: "eve@school.test"}, "tagged", 1)
	h.want(firmLetter{firm: 1, subject: "An answer"}, "inbox", 0)
	h.want(firmLetter{firm: 1, subject: "A large answer", large: true, signed: true}, "inbox", 0)
}

func TestFailingDNSSendsNoKnownSendersMailToTheModel(t *testing.T) {
	h := startConsultHost(t, llmtest.Say("spam"), "", "thresholds: {tag: 20}\n")
	released.VouchForSender(h.pod, "", "firm1.test")
	h.dns.Set(t, ". SERVFAIL")
	h.want(firmLetter{firm: 1, subject: "Known"}, "inbox", 0)
	h.want(firmLetter{firm: 0, subject: "Our own domain", from: "news@school.test"}, "4xx", 0)
	h.want(firmLetter{firm: 2, subject: "A stranger"}, "tagged", 1)
}

func TestGreylistedMailIsAskedAboutWhenItComesAgain(t *testing.T) {
	const settings = "greylist: {mode: doubt, delay: 1s}\nthresholds: {greylist: 3, tag: 20}\nrules: {llm.fraud: {action: reject}}\n"
	h := startConsultHost(t, llmtest.Say("spam"), "", settings)
	letter := firmLetter{firm: 1, subject: "Doubtful", points: "a"}
	h.want(letter, "4xx", 0)
	smtptest.Await(t, smtptest.Patience, "the end of greylisting", func() bool { return h.post(letter) == "tagged" })

	shadow := startConsultHost(t, llmtest.Say("spam"), "", settings+"shadow: true\n")
	shadow.want(letter, "inbox", 1)
	var listed []listedMail
	smtptest.Await(t, smtptest.Patience, "the history", func() bool { listed = signIn(t, shadow.Proxy, "operator", "").listMail(""); return len(listed) > 0 })
	if listed[0].Would != "marked" || !listed[0].WouldDelay {
		t.Errorf("the forecast is %+v", listed[0])
	}
}

func TestLargeMessagesAreAskedAboutBeforeTheyFlow(t *testing.T) {
	h := startConsultHost(t, llmtest.Say("spam"), "", "thresholds: {tag: 20}\n")
	h.want(firmLetter{firm: 1, subject: "Large", large: true}, "tagged", 1)
	h.want(firmLetter{firm: 2, subject: "Large and signed", large: true, signed: true, client: "127.2.0.1"}, "tagged", 1)

	h.model.Follow(llmtest.Say("good"))
	h.want(firmLetter{firm: 3, subject: "Becomes known"}, "inbox", 1)
	h.model.Follow(llmtest.Say("fraud"))
	forged := firmLetter{firm: 3, subject: "Forged", large: true, signed: true, altered: true, client: "127.2.0.1"}
	h.want(forged, "4xx", 1)
	if all := h.model.Excerpts(); !strings.Contains(all[len(all)-1], `"from_authenticated":false`) {
		t.Error(all[len(all)-1])
	}
	h.want(forged, "tagged", 0)

	h.model.Follow(llmtest.Fail(500, ""))
	h.want(firmLetter{firm: 4, subject: "No answer at the window", large: true}, "inbox", 1)
}

func TestOperatorsActionsForTheModelsWords(t *testing.T) {
	h := startConsultHost(t, llmtest.Say("good"), "", "rules: {llm.good: {score: -5}, llm.fraud: {action: quarantine}}\n")
	h.want(firmLetter{firm: 1, subject: "Saved", points: "b"}, "inbox", 1)
	h.model.Follow(llmtest.Say("fraud"))
	h.want(firmLetter{firm: 1, subject: "Being saved has not made it known"}, "4xx", 1)

	operator := signIn(t, h.Proxy, "operator", "")
	var page struct{ Held []struct{ ID string } }
	smtptest.Await(t, smtptest.Patience, "the quarantine", func() bool {
		return json.Unmarshal(operator.want(http.StatusOK, "GET /quarantine?rcpt=ann@school.test"), &page) == nil && len(page.Held) > 0
	})
	h.want(firmLetter{firm: 2, subject: "Unproven", client: "127.2.0.1", from: "bo@elsewhere.test"}, "4xx", 1)
	smtptest.Await(t, smtptest.Patience, "the second message", func() bool {
		return json.Unmarshal(operator.want(http.StatusOK, "GET /quarantine?rcpt=ann@school.test"), &page) == nil && len(page.Held) > 1
	})
	for _, held := range page.Held {
		operator.want(http.StatusOK, "POST /quarantine/"+held.ID+`/release {"rcpt": "ann@school.test"}`)
	}
	h.want(firmLetter{firm: 2, subject: "Unproven", client: "127.2.0.1", from: "bo@elsewhere.test"}, "inbox", 0)
}

// What other modules learn must not depend on the model, except that its tag makes nobody known.
func TestAnswersChangeNoReputation(t *testing.T) {
	learned := func(script llmtest.Script) (all string) {
		h := startConsultHost(t, script, "", "rules: {llm.good: {score: -3}, llm.spam: {score: 3}}\n")
		for n, l := range []firmLetter{{}, {points: "a"}, {points: "b"}, {to: "postmaster@school.test ann@school.test"}} {
			l.firm, l.subject = n+1, "First"
			h.post(l)
			for range 4 { // the score for these depends on all that was counted before
				h.post(firmLetter{firm: l.firm, subject: gtube})
			}
			all += fmt.Sprintf("%.2f %.2f\n", h.senders.standing(fmt.Sprintf("firm%d.test", l.firm)), h.senders.standing(fmt.Sprintf("127.1.%d.1", l.firm)))
		}
		return all
	}
	if with, without := learned(llmtest.Say("spam")), learned(nil); with != without {
		t.Errorf("with the model:\n%s\nwithout:\n%s", with, without)
	}
}

// randomAnswers answers each excerpt by its hash, with any word, nonsense, error or delay.
func randomAnswers(seed uint64) llmtest.Script {
	scripts := []llmtest.Script{
		llmtest.Say("spam"), llmtest.Say("spam"), llmtest.Say("fraud"), llmtest.Say("fraud"), llmtest.Say("good"), llmtest.Say("good"), llmtest.Say("bulk"),
		llmtest.Say("unsure"), llmtest.Say("250 ok\r\n"), llmtest.Fail(400, ""), llmtest.Fail(500, ""), llmtest.Fail(200, "{"), llmtest.Fail(401, ""),
		func(_ http.ResponseWriter, r llmtest.Request) { <-r.Context().Done() },
		func(http.ResponseWriter, llmtest.Request) { panic(http.ErrAbortHandler) },
	}
	return func(w http.ResponseWriter, r llmtest.Request) {
		if strings.Contains(r.Excerpt, "appointment") { // the test request
			llmtest.Say("good")(w, r)
			return
		}
		scripts[(uint64(crc32.ChecksumIEEE([]byte(r.Excerpt)))+seed)%uint64(len(scripts))](w, r)
	}
}

// The same mail goes to a site with a model and to one without. Whatever the server does, the model adds tags and nothing else.
func TestTheModelOnlyAddsTags(t *testing.T) {
	smtptest.Slow(t)
	seen := map[string]bool{}
	for seed := range uint64(6) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 2))
			one := func(choices ...string) string { return choices[r.IntN(len(choices))] }
			settings := one("", "thresholds: {tag: 6, quarantine: 10, reject: 15}\n", "thresholds: {reject: 8}\n") + one("", "soft: true\n") +
				one("", "subject_mark: \"[SPAM]\"\n") + one("", "greylist: {mode: doubt}\n") +
				"mailboxes: {tom@school.test: {thresholds: {tag: 3}}, bea@school.test: {allow: [firm1.test, firm2.test, firm3.test, firm4.test]}}\n"
			with, without := startConsultHost(t, randomAnswers(seed), ", deadline: 300ms", settings), startConsultHost(t, nil, "", settings)
			for n := 1; n < firms; n++ {
				l := firmLetter{
					firm: n, subject: "Minutes " + strings.Repeat("x", n), points: one("-", "-", "-", "-", "a", "b", "c", "bc"), signed: r.IntN(2) == 0,
					to: one("ann@school.test", "tom@school.test", "ann@school.test tom@school.test", "bea@school.test ann@school.test", "ann@school.test postmaster@school.test"),
				}
				got, plain := strings.Fields(with.post(l)), strings.Fields(without.post(l))
				if !slices.EqualFunc(got, plain, func(a, b string) bool { seen[b+" "+a] = true; return a == b || a == "tagged" && b == "inbox" }) {
					t.Errorf("%+v: %s, and without the model %s\n%s", l, got, plain, settings)
				}
			}
		})
	}
	for _, want := range []string{"inbox tagged", "inbox inbox", "tagged tagged", "4xx 4xx", "5xx 5xx"} {
		if !seen[want] && !t.Failed() {
			t.Errorf("no seed has the case %q", want)
		}
	}
}

// With 8 MiB, ten small messages may wait. The others, and mail of a known sender, pass while the model is silent.
func TestWaitingForTheModelKeepsNoMailOut(t *testing.T) {
	const waiting, senders = 10, 30
	h := startConsultHost(t, llmtest.Say("good"), ", deadline: 2m, at_once: 100", "limits: {memory: 8MiB}\n")
	h.want(firmLetter{firm: senders, subject: "Becomes known"}, "inbox", 1)
	answer := make(chan struct{})
	release := sync.OnceFunc(func() { close(answer) })
	defer release()
	h.model.Follow(func(w http.ResponseWriter, r llmtest.Request) { <-answer; llmtest.Say("spam")(w, r) })
	var clients []*smtptest.Client
	for n := range senders {
		clients = append(clients, h.begin(firmLetter{firm: n, subject: "Waits"}))
		smtptest.Await(t, smtptest.Patience, "a request or a delivery", func() bool { return len(h.model.Excerpts())+len(h.remote.Messages()) == n+3 })
	}
	if n := len(h.model.Excerpts()) - 1; n != waiting {
		t.Errorf("%d messages wait, want %d", n, waiting)
	}
	h.want(firmLetter{firm: senders, subject: "Known"}, "inbox", 0)
	release()
	for _, c := range clients {
		c.Want("250 *")
	}
	h.want(firmLetter{firm: senders + 1, subject: "There is room again"}, "tagged", 1)
}

func TestAStopDoesNotWaitForTheModel(t *testing.T) {
	h := startConsultHost(t, func(_ http.ResponseWriter, r llmtest.Request) { <-r.Context().Done() }, ", deadline: 2m", "")
	c := h.begin(firmLetter{firm: 1, subject: "Waits"})
	smtptest.Await(t, smtptest.Patience, "the request", func() bool { return len(h.model.Excerpts()) == 1 })
	h.server.StopAccepting() // the program stops when its listeners do
	c.Want("250 *")
}

func TestAFailingModelIsAProblemUntilItsSettingsAreMended(t *testing.T) {
	h := startConsultHost(t, func(w http.ResponseWriter, r llmtest.Request) {
		if r.Header.Get("Authorization") == "Bearer canary-right" {
			llmtest.Say("spam")(w, r)
		} else {
			llmtest.Fail(401, "Incorrect API key provided: canary-wrong")(w, r)
		}
	}, ", key: canary-wrong", "")
	if fate := h.post(firmLetter{firm: 1, subject: "First"}); fate != "inbox" {
		t.Error(fate)
	}
	var gauges strings.Builder
	h.writeMetrics(&gauges)
	shown := fmt.Sprint(h.status.report(t.Context()).Problems, h.output.String(), gauges.String())
	if !h.hasProblem("Correct llm.key") || !strings.Contains(shown, "\nsluice_llm_paused 1\n") || strings.Contains(shown, "canary") {
		t.Error(shown)
	}
	file := h.options.Source.File
	writeFile(t, file, strings.Replace(proxytest.ReadFile(t, file), "canary-wrong", "canary-right", 1))
	if _, err := h.reload(); err != nil {
		t.Fatal(err)
	}
	if fate := h.post(firmLetter{firm: 2, subject: "Second"}); fate != "tagged" || h.hasProblem("language model") {
		t.Error(fate, h.status.report(t.Context()).Problems)
	}
}
