package e2e

import (
	"fmt"
	"html"
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"sluice/test/smtptest"
)

// A formSite is a running program with a store, and without provision.route.
type formSite struct {
	*typedSite
	sent int
}

func startFormSite(t *testing.T, settings, tokens string) *formSite {
	smtptest.Long(t)
	t.Parallel()
	s := &typedSite{smtp: smtptest.FreeAddr(t), admin: smtptest.FreeAddr(t), file: filepath.Join(t.TempDir(), "sluice.yaml"), dns: smtptest.StartDNS(t)}
	writeFile(t, s.file, fmt.Sprintf(`hostname: mx.test
listeners: [{address: %q}]
admin: {address: %q}
dns: {servers: [%q], timeout: 1m}
auth: {enabled: false}
stores: [{name: a, url: "file://%s"}]
console: {secret: %s, tokens: [{name: root, token: operator-0123456789, role: operator}%s]}
%s`, s.smtp, s.admin, s.dns.Addr, t.TempDir(), strings.Repeat("s", 32), tokens, strings.ReplaceAll(settings, "SERVER", startRecorder(t, nil).Addr())))
	s.child = start(t, nil, "run", "--config", s.file)
	s.await("ready")
	return &formSite{typedSite: s}
}

// press sends a form in a role, and checks the status and a text of the page.
func (s *formSite) press(role, path string, status int, want string, fields ...string) string {
	s.t.Helper()
	form := url.Values{}
	for i := 0; i < len(fields); i += 2 {
		form.Add(fields[i], fields[i+1])
	}
	r, _ := http.NewRequest("POST", "http://"+s.admin+path, strings.NewReader(form.Encode()))
	r.Header.Set("Authorization", "Bearer "+role+"-0123456789")
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		s.t.Fatal(err)
	}
	defer answer.Body.Close()
	raw, _ := io.ReadAll(answer.Body)
	if page := string(raw); answer.StatusCode != status || !strings.Contains(html.UnescapeString(page), want) || strings.Contains(page, "<i>") {
		s.t.Fatalf("%s %q: %d, want %d with %q:\n%s", path, fields, answer.StatusCode, status, want, page)
	}
	return string(raw)
}

func (s *formSite) undo(role, page string, status int) {
	s.t.Helper()
	s.press(role, "/changes", status, "", "time", html.UnescapeString(regexp.MustCompile(`name="time" value="([^"]+)"`).FindStringSubmatch(page)[1]))
}

// send sends a message with a subject and an attachment, and checks the beginning of the reply.
func (s *formSite) send(want, from, to, subject, file string) string {
	s.t.Helper()
	s.sent++
	c := smtptest.Dial(s.t, s.smtp)
	defer c.Quit()
	c.Hello()
	c.Send("MAIL FROM:<" + from + ">")
	c.Want("250 *")
	if c.Send("RCPT TO:<" + to + ">"); subject == "" {
		c.Want(want + "*")
		return ""
	}
	c.Want("250 *")
	reply := c.Data(fmt.Sprintf("From: %s\r\nSubject: %s\r\nMessage-ID: <%d@x.test>\r\nMIME-Version: 1.0\r\nContent-Disposition: attachment; filename=%s\r\n\r\nText\r\n", from, subject, s.sent, file))
	if !strings.HasPrefix(reply, want) {
		s.t.Fatalf("%q with %s from %s to %s: %s, want %s", subject, file, from, to, reply, want)
	}
	return reply
}

func TestFormsWithoutTenants(t *testing.T) {
	s := startFormSite(t, `routes: [{domains: [school.test], servers: [{address: "SERVER"}], tls: none}]
attachments: {ban: {extensions: [abc]}}
groups: [{name: finance, members: [sue@school.test]}]
user_rules: [{name: old, when: 'header("subject") matches "^old"', action: reject}]
`, "")
	const ann, all, phrase = "ann@school.test", "/rules/tenant:", `=1+1 <i>" or true or "\ ${file:x}`
	s.awaitPage("/rules/school.test", `value="abc"`, true)
	s.press("operator", all, 400, "“tar.gz”", "setting", "attachments", "ban.extensions", "abc, tar.gz")
	s.press("operator", all, 400, "“ABC”: both banned and allowed.", "setting", "attachments", "ban.extensions", "abc", "allow.extensions", "xyz ABC")
	page := s.press("operator", all, 200, "Saved", "setting", "attachments", "default", "on", "ban.extensions", "abc *.XYZ")
	s.send("55", "a@x.test", ann, "files", "a.xyz")
	s.undo("operator", page, 200)
	s.send("250", "a@x.test", ann, "files", "a.xyz")

	id := regexp.MustCompile(`[0-9A-Z]{13}\.\d+`).FindString(s.send("55", "a@x.test", ann, "program", "a.exe"))
	s.awaitPage("/mail/"+id, "Accept such files from this sender", true)
	s.press("operator", "/rules/school.test", 400, "Only the configuration file", "setting", "exception", "name", "a@x.test", "rules", "antivirus.virus")
	s.press("operator", "/rules/school.test", 200, "Saved", "setting", "exception", "name", "a@x.test", "rules", "attachment.banned")
	s.send("55", "b@x.test", ann, "program", "a.exe")

	s.press("operator", all, 200, "=Ann <i>Lee", "setting", "protected_name", "name", "=Ann\r\n<i>Lee", "addresses", ann)
	s.press("operator", all, 400, "not a domain", "setting", "rule", "name", "a", "test", "domain", "value", "a b", "action", "reject")
	s.press("operator", all, 200, "Saved", "setting", "rule", "name", "Odd phrase", "test", "subject", "value", phrase, "action", "reject")
	s.press("operator", all, 200, "Saved", "setting", "rule", "name", "bank", "for", "group:/finance", "action", "defer",
		"test", "domain", "value", "Bank.test", "test", "no_tls", "value", "")
	s.awaitPage(all+"?edit=old", "matches &#34;^old&#34;</textarea>", true)
	s.press("operator", all, 200, "Saved", "setting", "rule", "edit", "yes", "name", "old", "when", `header("subject") matches "^older"`, "action", "reject")

	s.send("451 4.7.1 Relay", "a@x.test", "ann@new.test", "", "")
	s.press("operator", "/domains/new.test", 200, "Mail for this domain is accepted")
	s.press("operator", "/settings/new.test?section=domains", 400, "STARTTLS", "was.tls", "", "tls", "verify")
	for range 2 {
		s.send("250", "a@x.test", ann, "program", "a.exe")
		s.send("55", "a@x.test", ann, "Re: "+strings.ToUpper(phrase), "a.txt")
		s.send("4", "a@bank.test", "sue@school.test", "", "")
		s.send("250", "a@bank.test", ann, "old", "a.txt")
		s.send("55", "a@x.test", "ann@new.test", "older", "a.txt")
		s.send("250", "a@x.test", "ann@new.test", "hello", "a.txt")
		s.signal(syscall.SIGKILL)
		s.gone()
		s.child = start(t, nil, "run", "--config", s.file)
		s.await("ready")
		s.awaitPage("/settings/tenant:?section=domains", "/domains/new.test", true)
	}
	s.press("operator", "/domains/new.test", 200, "Settings", "do", "remove", "domain", "new.test")
	s.send("451 4.7.1 Relay", "a@x.test", "ann@new.test", "", "")
}

func TestFormsOfCustomers(t *testing.T) {
	s := startFormSite(t, `routes:
  - {domains: [shop.test, firm.test], servers: [{address: "SERVER"}]}
  - {name: other, servers: [{address: "SERVER"}]}
user_rules: [{name: ours, when: 'size > 9000000', action: reject}]
tenants:
  - {name: shop, domains: [shop.test], may: {admins: [rules, servers, domains]}}
  - {name: firm, domains: [firm.test]}
`, ", {name: shop, token: shop-token-0123456789, role: admin, tenant: shop}, {name: firm, token: firm-token-0123456789, role: admin, tenant: firm}")
	const shop, firm = "shop-token", "firm-token"
	for _, form := range [][]string{
		{"setting", "rule", "name", "a", "test", "tls", "value", "", "action", "tag"},
		{"setting", "exception", "name", "x.test", "rules", "banned.link"}, {"setting", "attachments", "default", "on"},
	} {
		s.press(firm, "/rules/tenant:firm", 403, "", form...)
		s.press(shop, "/rules/tenant:firm", 404, "", form...)
		s.press(shop, "/rules/tenant:", 404, "", form...)
		s.undo(firm, s.press("operator", "/rules/tenant:firm", 200, "Saved", form...), 403)
		s.undo(shop, s.press(shop, "/rules/tenant:shop", 200, "Saved", form...), 200)
	}
	s.press(firm, "/rules/tenant:firm", 200, "Saved", "setting", "protected_name", "name", "Ann Lee")
	s.press(shop, "/rules/tenant:shop", 403, "", "setting", "protected_name", "name", "Ann Lee")
	s.press(shop, "/rules/shop.test", 409, "Another rule", "setting", "rule", "edit", "yes", "name", "ours", "when", "false", "action", "tag")
	s.press(shop, "/rules/shop.test", 400, "Only an operator", "setting", "rule", "name", "a", "when", "true", "action", "divert", "route", "other")

	s.press(firm, "/settings/tenant:firm?section=domains", 403, "", "was.tls", "", "tls", "may")
	s.operate(`PATCH /settings/tenant:shop {"tls": "pin"}`, "400 ", "verify, may or none")
	s.operate(`PATCH /settings/tenant:shop {"tls": "verify"}`, "400 ", "STARTTLS")
	s.press(shop, "/settings/tenant:shop?section=domains", 200, "Saved", "was.tls", "", "tls", "may")
	s.operate("GET /settings/shop.test", `"tls":"may"`)
	s.press(shop, "/domains/new.test?tenant=shop", 409, "Prove that")
	s.dns.Set(t, `_sluice.new.test. 600 IN TXT "tenant=shop host=127.0.0.1"`)
	s.press(shop, "/domains/new.test?tenant=shop", 200, "Mail for this domain is accepted")
	s.send("250", "a@x.test", "a@shop.test", "hello", "a.txt")
	s.send("250", "a@x.test", "a@new.test", "hello", "a.txt")
	s.send("4", "a@x.test", "a@firm.test", "", "")
}

func TestNewTenantWithoutSTARTTLS(t *testing.T) {
	s := startFormSite(t, "routes: [{name: customers, servers: [{address: \"SERVER\"}]}]\nprovision: {route: customers}\n", "")
	form := []string{"name", "shop", "domains", "shop.test", "servers", startRecorder(t, nil).Addr()}
	s.press("operator", "/tenants", 400, "not with the TLS that is demanded here", form...)
	s.press("operator", "/tenants", 200, "Mail for this domain is accepted", append(form, "tls", "may")...)
	s.send("250", "a@x.test", "a@shop.test", "hello", "a.txt")
	s.operate(`PUT /tenants/shop {"tls": null}`, "200 ", "cannot be asked about shop.test")
	s.send("4", "a@x.test", "a@shop.test", "", "")
}
