package daemon

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"sluice/config"
	"sluice/test/smtptest"
)

// A correctedSite has two tenants and a store, and can be started again.
type correctedSite struct {
	*smartHost
	source     config.Source
	file, disk string
	stop       func()
}

func startCorrectedSite(t *testing.T, more string) *correctedSite {
	smtptest.Long(t)
	h := &smartHost{t: t, dns: smtptest.StartDNS(t), remote: &smtptest.Server{}}
	if err := h.remote.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(h.remote.Close)
	spf := ` IN TXT "v=spf1 ip4:` + farServer + ` -all"`
	h.dns.Set(t, "far.test."+spf, "other.test."+spf, "school.test."+spf)
	s := &correctedSite{smartHost: h, source: config.Source{File: filepath.Join(t.TempDir(), "sluice.yaml")}, disk: t.TempDir(), stop: func() {}}
	s.file = fmt.Sprintf(`hostname: mx.school.test
admin: {address: "127.0.0.1:0"}
listeners: [{name: in, address: "127.0.0.1:0"}]
dns: {servers: [%q], timeout: 1m}
shutdown: {delay: 0s}
auth: {exempt: [127.0.2.9/32]}
greylist: off
thresholds: {tag: 30, reject: 90}
console: {secret: 0123456789abcdef0123456789abcdef, address: "127.0.0.3:0", url: "http://localhost"}
stores: [{name: disk, url: "file://%s"}]
routes: [{domains: [school.test, firm.test], servers: [{address: %q}], tls: none}]
tenants: [{name: school, domains: [school.test], aliases: {head@school.test: ann@school.test}}, {name: firm, domains: [firm.test]}]
%s`, h.dns.Addr, s.disk, h.remote.Addr(), more)
	s.restart()
	return s
}

func (s *correctedSite) restart() {
	s.stop()
	writeFile(s.t, s.source.File, s.file)
	p, err := New(s.t.Context(), mustLoad(s.t, s.source), Options{Source: s.source, Log: &logBuffer{}})
	if err != nil {
		s.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- p.Serve(ctx) }()
	s.Proxy, s.stop = p, sync.OnceFunc(func() {
		cancel()
		<-ended
		p.Close()
	})
	s.t.Cleanup(s.stop)
	smtptest.Await(s.t, smtptest.Patience, "readiness", func() bool { return p.unready.Load() == nil })
}

// A sentMail has the reply to a message and, unless that refuses it, the last one that the server got.
type sentMail struct{ id, reply, delivered string }

// want sends the text with a number, and checks which rule decides about it.
func (s *correctedSite) want(rule, from, to string, text uint64, fields ...string) (m sentMail) {
	s.t.Helper()
	message := fmt.Sprintf("From: %s\r\nTo: %s\r\nDate: %s\r\nSubject: Notice\r\nMessage-ID: <%d@far.test>\r\n%s\r\n", from, to, time.Now().Format(time.RFC1123Z), rand.Int(), strings.Join(fields, ""))
	for i, random := 0, rand.New(rand.NewPCG(text, 0)); i < 60; i++ {
		message += fmt.Sprintf("w%c%c%c\r\n", 'a'+random.IntN(26), 'a'+random.IntN(26), 'a'+random.IntN(26))
	}
	var list struct{ Mail []struct{ ID, Rule string } }
	latest := func() string {
		json.Unmarshal(signIn(s.t, s.Proxy, "operator", "").want(200, "GET /mail?limit=1"), &list)
		return fmt.Sprint(list)
	}
	before := latest()
	if m.reply = s.sendFrom(farServer, "in", from, to, message); m.reply[0] == '2' && len(s.remote.Messages()) > 0 {
		m.delivered = string(s.last())
	}
	smtptest.Await(s.t, smtptest.Patience, "its story", func() bool { return latest() != before })
	if m.id = list.Mail[0].ID; list.Mail[0].Rule != rule {
		s.t.Errorf("text %d from %s to %s: %q, want %q", text, from, to, list.Mail[0].Rule, rule)
	}
	return m
}

// move reports a message as a mail server does for a move to Junk, or out of it.
func (s *correctedSite) move(m sentMail, as, by string) (done Reported) {
	s.t.Helper()
	out := httptest.NewRecorder()
	s.reports.serveReport(out, httptest.NewRequest("POST", "/-/reports?as="+as+"&by="+by, strings.NewReader(m.delivered)))
	if json.Unmarshal(out.Body.Bytes(), &done) != nil {
		s.t.Fatal(out.Body)
	}
	return done
}

// see asks for a page, "METHOD PATH FORM", which must have some texts, and none of those that begin with "!".
func (u consoleUser) see(request string, texts ...string) string {
	u.t.Helper()
	parts := append(strings.SplitN(request, " ", 3), "")
	r, out := httptest.NewRequest(parts[0], parts[1], strings.NewReader(parts[2])), httptest.NewRecorder()
	r.Header.Set(u.field, u.text)
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	u.p.console.ServeHTTP(out, r)
	head, page, _ := strings.Cut(out.Body.String(), "<main")
	page = cmp.Or(page, head)
	if slices.ContainsFunc(texts, func(text string) bool { return strings.HasPrefix(text, "<title>") }) {
		page = out.Body.String()
	}
	for _, text := range texts {
		if words, lacks := strings.CutPrefix(text, "!"); out.Code != 200 || strings.Contains(page, words) == lacks {
			u.t.Errorf("%s: %d, want %q in %s", request, out.Code, text, page)
		}
	}
	return page
}

const annAtSchool, bobAtSchool, evaAtFirm, farNews = "ann@school.test", "bob@school.test", "eva@firm.test", "news@far.test"

func TestReportProtectsItsReporter(t *testing.T) {
	for addresses, shown := range map[string]string{"full": farNews, "hashed": "…@far.test"} {
		t.Run(addresses, func(t *testing.T) {
			s := startCorrectedSite(t, "tracking: {addresses: "+addresses+"}\nreports: {keep: 1d}\n")
			first := s.want("", farNews, annAtSchool, 1)
			s.restart()
			signIn(t, s.Proxy, "operator", "").see("GET /status", "No move to or from")
			id := s.move(first, "spam", "Ann").ID // a system user
			s.file = strings.Replace(s.file, "name: school", "name: college", 1)
			s.restart()
			signIn(t, s.Proxy, "operator", "").see("GET /status", "The last move")
			again := s.want("reports.sender", farNews, "head@school.test", 2)
			s.want("reports.copy", "a@other.test", "ann+shop@school.test", 1)
			s.want("", farNews, bobAtSchool, 1)
			s.want("", "bills@far.test", annAtSchool, 3)
			ann := signIn(t, s.Proxy, "user", annAtSchool)
			ann.see("GET /reports", shown, first.id, "Later messages affected: 2")
			ann.see("GET /mail/"+again.id, "/reports/"+id)
			ann.see("GET /lists/"+annAtSchool, shown)
			signIn(t, s.Proxy, "user", bobAtSchool).see("GET /reports", "!"+id)

			for i, end := range []func(){
				func() { s.move(again, "ham", annAtSchool) },
				func() { ann.see("POST /lists/"+annAtSchool+" remove_reported="+id, "Undone", "!"+shown) },
				func() {
					signIn(t, s.Proxy, "helpdesk", "college").see("POST /mail/"+again.id+"/report as=ham", "Reported")
				},
				func() { signIn(t, s.Proxy, "admin", "college").want(200, "DELETE /vault/"+annAtSchool) },
				func() { // the erasure has ended her session
					signIn(t, s.Proxy, "user", annAtSchool).want(200, "POST /lists/"+annAtSchool+` {"add": {"allow": ["far.test"]}}`)
				},
			} {
				s.move(first, "spam", annAtSchool)
				again = s.want("reports.sender", farNews, annAtSchool, uint64(100+i))
				end()
				s.want("", farNews, annAtSchool, 1)
			}
		})
	}
}

func TestSomeAuthorsAreNotTagged(t *testing.T) {
	s := startCorrectedSite(t, "")
	for i, c := range [][2]string{{bobAtSchool, ""}, {"a@unproven.test", ""}, {farNews, "List-Id: <talk.far.test>\r\n"}} {
		s.move(s.want("", c[0], annAtSchool, uint64(i), c[1]), "spam", annAtSchool)
		s.want("reports.copy", c[0], annAtSchool, uint64(i), c[1])
		s.want("", c[0], annAtSchool, uint64(10+i), c[1])
	}
}

func TestTickTagsAndRejectingIsAChoice(t *testing.T) {
	s := startCorrectedSite(t, "learned: {known_after: 0s}\nrules: {learned.starter: {off: true}}\n")
	ops, help := signIn(t, s.Proxy, "operator", ""), signIn(t, s.Proxy, "helpdesk", "school")
	first := s.want("", farNews, annAtSchool, 1)
	help.see("POST /mail do=spam&id="+first.id, "Nothing is rejected")
	tagged := s.want("reports.staff", farNews, bobAtSchool, 1)
	s.want("", farNews, evaAtFirm, 1)
	s.move(tagged, "ham", bobAtSchool)
	s.want("", farNews, bobAtSchool, 1)
	help.see("POST /mail do=spam&undo=true&id="+first.id, "Undone")
	s.want("", farNews, annAtSchool, 1)

	report := regexp.MustCompile(`/reports/\w+`).FindString(ops.see("POST /mail/"+first.id+"/report as=spam", "Reject its copies"))
	s.want("reports.staff", farNews, evaAtFirm, 1)
	s.restart()
	ops = signIn(t, s.Proxy, "operator", "")
	ops.see("GET "+report, "for every mailbox", "is a known sender")
	ops.see("POST "+report+"/reject", "rejected for everybody")
	rejected := s.want("fuzzy.campaign", farNews, annAtSchool, 1)
	ops.see("GET /mail/"+rejected.id, "Report as spam") // it has a sketch

	s.restart()
	ops = signIn(t, s.Proxy, "operator", "")
	ops.see("GET /mail/"+first.id, "too old", `!name="as"`)
	ops.see("GET /mail?open="+rejected.id, "too old to teach", `value="ham" accesskey`)
	ops.see("POST /mail as=spam&id="+tagged.id, "too old to teach", "✓ Reviewed", "!1 message reported")
	signIn(t, s.Proxy, "helpdesk", "school").see("GET /mail/"+rejected.id, "Reported by an operator", "!"+report, "Ask an operator", `!/report"`)
	ops.see("GET /mail/"+rejected.id, report, "Later messages affected: 1", "too old to teach")
	ops.see("POST /mail/"+rejected.id+"/report as=ham", "is wanted")
	ops.see("GET /api/v1/mail/"+s.want("", farNews, annAtSchool, 1).id, "!fuzzy.", "!reputation.bad")
	if stored, _ := filepath.Glob(s.disk + "/origins*"); stored != nil {
		t.Errorf("without reports.keep: %v", stored)
	}
}

func TestMailInTheVaultCanBeReported(t *testing.T) {
	s := startCorrectedSite(t, "vault: {key: "+vaultKeyFile(t)+"}\nquarantine: vault\ncopies: true\n"+
		`user_rules: [{name: odd, when: 'header("x-odd") != ""', action: quarantine}]`)
	stored := []sentMail{s.want("", farNews, annAtSchool, 0), s.want("user.odd", "a@other.test", annAtSchool, 1, "X-Odd: yes\r\n")}
	s.restart()
	ann := signIn(t, s.Proxy, "user", annAtSchool)
	for i, m := range stored {
		ann.see("GET /mail/"+m.id, "Report as spam")
		ann.see("POST /mail/"+m.id+"/report as=spam", "further mail from this address")
		s.want("reports.copy", "b@far.test", annAtSchool, uint64(i))
	}
}

// Setup begins with shadow mode, in which mail gets no X-Sluice-Id.
func TestMoveInShadowModeCountsAfterwards(t *testing.T) {
	s := startCorrectedSite(t, "shadow: true\n")
	s.move(s.want("", farNews, annAtSchool, 1), "spam", "ann")
	s.file = strings.Replace(s.file, "shadow: true", "", 1)
	s.restart()
	tagged := s.want("reports.sender", farNews, annAtSchool, 2)
	s.restart() // now nothing proves its sender
	s.move(tagged, "ham", "ann")
	s.want("", farNews, annAtSchool, 3)
}
