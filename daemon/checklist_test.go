package daemon

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"sluice/console/backend"
	"sluice/filter/literal"
	"sluice/mail/dkim/signing"
	"sluice/policy"
	"sluice/test/smtptest"
)

// A shadowHost runs in shadow mode for school.test, whose server knows only ann@.
type shadowHost struct {
	*smartHost
	ops consoleUser
}

func startShadowHost(t *testing.T, more string) shadowHost {
	key := makeSigningKey(t, signing.RSA)
	school := &smtptest.Server{Hook: func(c smtptest.Command) (a smtptest.Answer) {
		if strings.HasPrefix(c.Line, "RCPT") && !strings.Contains(c.Line, "<ann@school.test>") {
			a.Reply = "550 5.1.1 No such user"
		}
		return a
	}}
	if err := school.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(school.Close)
	h := startHostWith(t, func(dns, remote string) string {
		return fmt.Sprintf(`hostname: mx.school.test
shadow: true
outgoing: {shadow: true, thresholds: {reject: 14}}
admin: {address: "127.0.0.1:0"}
listeners: [{name: in, address: "127.0.0.1:0"}, {name: out, address: "127.0.0.2:0", relay: true}]
dns: {servers: [%q], timeout: 1m}
shutdown: {delay: 0s}
auth: {exempt: [127.0.2.9/32]}
greylist: off
quarantine: sender
thresholds: {tag: 20, quarantine: 30, reject: 90}
user_rules: [{name: fees, when: 'header("subject") contains "Fees"', score: 50}]
console: {secret: 0123456789abcdef0123456789abcdef, address: "127.0.0.3:0", url: "https://mx.school.test", operators: [ann@school.test]}
routes:
  - {domains: [school.test, foreign.test], servers: [{address: %q}], tls: none}
  - {domains: [all.test], servers: [{address: %[3]q}], tls: none}
  - {domains: [plain.test], servers: [{address: %[3]q}], tls: verify}
relay:
  clients: [{name: school, networks: [%[4]s]}]
  routes: [{domains: ["*"], servers: [{address: %[3]q}], tls: none}]
  dkim: [{domain: school.test, selector: s, key: %[5]q}]
%[6]s`, dns, school.Addr(), remote, schoolServer, key, more)
	})
	h.remote = school
	h.publishForwardingZone("school.test. IN MX 10 mx.school.test.")
	return shadowHost{h, signIn(t, h.Proxy, "operator", "")}
}

// awaitChecklist has the tests run until the checklist has some texts.
func (h shadowHost) awaitChecklist(texts ...string) {
	h.t.Helper()
	var got string
	for end := time.Now().Add(smtptest.Patience); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		if got = string(h.ops.want(http.StatusOK, "GET /checklist")); !strings.Contains(got, `"tested"`) {
			continue
		}
		for len(texts) > 0 && strings.Contains(got, texts[0]) {
			texts = texts[1:]
		}
		if len(texts) == 0 {
			return
		}
		h.ops.want(http.StatusOK, `POST /checklist {"do":"test"}`)
	}
	h.t.Fatalf("%q is not in %s", texts[0], got)
}

// wantVerdicts sends GTUBE in, and forwards a message out. Each reply must begin with a digit.
func (h shadowHost) wantVerdicts(in, out byte) {
	h.t.Helper()
	gotIn := h.sendFrom(farServer, "in", "x@far.test", "ann@school.test", letterOf("x@far.test")+literal.GTUBE()+"\r\n")
	gotOut := h.sendFrom(schoolServer, "out", "x@other.test", "pat@far.test", letterOf("x@other.test"))
	if gotIn[0] != in || strings.TrimPrefix(gotOut, "RCPT ")[0] != out {
		h.t.Errorf("in: %s, want %c; out: %s, want %c", gotIn, in, gotOut, out)
	}
}

func (h shadowHost) rewrite(old, text string) {
	h.t.Helper()
	writeFile(h.t, h.options.Source.File, strings.Replace(page(h.t, h.options.Source.File), old, text, 1))
	if _, err := h.reload(); err != nil {
		h.t.Fatal(err)
	}
}

func TestChecklistTestsLive(t *testing.T) {
	h := startShadowHost(t, "mailboxes: {lax@school.test: {rules: {literal.eicar: {off: true}}}}\n")
	h.ops.want(http.StatusOK, `POST /checklist {"do":"virus"}`)
	h.ops.want(http.StatusConflict, `POST /checklist {"do":"virus","to":"lax@school.test"}`)
	h.ops.want(http.StatusConflict, `POST /checklist {"do":"digest","to":"nobody@school.test"}`)
	if n := len(h.remote.Messages()); n > 0 {
		t.Fatalf("%d messages were delivered", n)
	}
	for n := range 2 {
		h.ops.want(http.StatusOK, `POST /checklist {"do":"digest"}`)
		if len(h.remote.Messages()) != n+1 || !strings.Contains(string(h.last()), "A sample") {
			t.Fatalf("%d messages, the last:\n%s", len(h.remote.Messages()), h.last())
		}
	}
	h.awaitChecklist(`"ok":true,"text":"The server of school.test answers, and rejects unknown`, `"ok":false,"text":"The server of all.test accepts mail for addresses that do not exist`,
		"does not accept mail for postmaster@foreign.test. Check", "gets no mail for plain.test: ", "STARTTLS", "No message has arrived yet",
		"Published for school.test: MX, ", `"SPF of school.test is not tested`, `MX at all.test is missing. Publish this MX record:","copy":"10 mx.school.test."`, "No message is scanned for viruses",
		"The list for ", `"name":"digest","title":"You have seen a digest","state":"done"`)

	h.deliverFrom(schoolServer, "out", "ann@school.test", "pat@far.test", letterOf("ann@school.test"))
	smtptest.Await(t, smtptest.Patience, "pat to be known, which happens after the reply", func() bool {
		h.deliverFrom(farServer, "in", "pat@far.test", "ann@school.test", strings.Replace(letterOf("pat@far.test"), "Fees", "Hello", 1))
		time.Sleep(50 * time.Millisecond) // for the log, and to stay below limits of rates
		return strings.Contains(h.output.String(), "replies.known")
	})
	h.deliverFrom(farServer, "in", "pat@far.test", "ann@school.test", letterOf("pat@far.test"))
	h.deliverFrom(farServer, "in", "sam@far.test", "ann@school.test", letterOf("sam@far.test"))
	h.wantVerdicts('2', '2')
	h.ops.want(http.StatusOK, `POST /mailboxes/tenant: {"add":["ann@school.test"]}`)
	h.awaitChecklist(`"rejected":1,"quarantined":2,`, `"from":"pat@far.test"`, `"from":"x@other.test"`, "A message from "+farServer, "Addresses in the list for ")
	var l struct {
		Seen struct{ Correspondents, Outgoing []struct{ From string } }
	}
	if err := json.Unmarshal(h.ops.want(http.StatusOK, "GET /checklist"), &l); err != nil || fmt.Sprint(l.Seen) != "{[{pat@far.test}] [{x@other.test}]}" {
		t.Error(l, err)
	}
	if !h.hasProblem("answers, but gets no mail") {
		t.Error(h.status.report(t.Context()).Problems)
	}
}

func TestSwitchProtection(t *testing.T) {
	h := startShadowHost(t, "")
	h.wantVerdicts('2', '2')
	h.ops.want(http.StatusOK, `POST /protection {"on":true}`)
	h.wantVerdicts('5', '5')
	if h.hasProblem("this is shadow mode") || h.hasProblem("outgoing.shadow is not") || !h.hasProblem("Protection ends when Sluice stops") {
		t.Error(h.status.report(t.Context()).Problems)
	}
	smtptest.Await(t, smtptest.Patience, "the line in the trail", func() bool { return strings.Contains(h.output.String(), `"kind":"protection"`) })
	if text, err := h.site.Export("", h.console.At); err != nil || strings.Count(text, "shadow: false") != 2 || !strings.Contains(text, "reject: 14") {
		t.Error(text, err)
	}
	h.ops.want(http.StatusOK, `POST /protection {"on":false}`)
	h.wantVerdicts('2', '2')
	if !h.hasProblem("this is shadow mode") {
		t.Error(h.status.report(t.Context()).Problems)
	}

	// The switch outlasts other changes of the file. A key that was taken out counts when it is put back.
	h.ops.want(http.StatusOK, `POST /protection {"on":true}`)
	h.rewrite("reject: 90", "reject: 91")
	h.wantVerdicts('5', '5')
	h.rewrite("\nshadow: true", "\nshadow: false")
	smtptest.Await(t, smtptest.Patience, "the record to follow the file", func() bool {
		r, _ := h.site.Book().Get(policy.Everybody, backend.ProtectionKind, "")
		return r.Value == "outgoing.shadow"
	})
	h.wantVerdicts('5', '5')
	h.rewrite("\nshadow: false", "\nshadow: true")
	h.wantVerdicts('2', '5')
}

func TestSecondDomainSignsAsItsDigest(t *testing.T) {
	h := startShadowHost(t, "")
	open := func(path string) string {
		r, out := httptest.NewRequest("GET", path, nil), httptest.NewRecorder()
		r.Header.Set(h.ops.field, h.ops.text)
		h.console.ServeHTTP(out, r)
		return out.Body.String()
	}
	if page := open("/status"); !strings.Contains(page, `<a href="/checklist">Open Checklist`) || !strings.Contains(page, "stop spam in incoming and outgoing mail.") {
		t.Error(page)
	}
	h.ops.want(http.StatusOK, `POST /protection {"on": true}`)
	h.sendFrom(farServer, "in", "pat@far.test", "bob@all.test", "From: pat@far.test\r\n\r\n"+literal.GTUBE()+"\r\n")
	var list struct{ Mail []struct{ ID string } }
	smtptest.Await(t, smtptest.Patience, "the message", func() bool {
		return json.Unmarshal(h.ops.want(http.StatusOK, "GET /mail?from=pat@far.test"), &list) == nil && len(list.Mail) > 0
	})
	name := h.site.Plan("bob@all.test").Title
	for path, want := range map[string]string{"/e/": ">" + name + "</p>", "/mail/": "Kind regards<br>" + name} {
		if page := open(path + list.Mail[0].ID); name != "all.test" || !strings.Contains(page, want) {
			t.Errorf("no %q in %s", want, page)
		}
	}
}
