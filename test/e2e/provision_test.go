package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"sluice/test/smtptest"
)

// startProvider starts the program with provision.route and a vault in a folder. server takes the mail.
func startProvider(t *testing.T, server string) *typedSite {
	s := &typedSite{smtp: smtptest.FreeAddr(t), admin: smtptest.FreeAddr(t), file: filepath.Join(t.TempDir(), "sluice.yaml"), dns: smtptest.StartDNS(t)}
	writeFile(t, s.file, fmt.Sprintf(`hostname: mx.test
listeners: [{address: %q}, {address: %q, relay: true}]
admin: {address: %q}
dns: {servers: [%q], timeout: 1m}
auth: {enabled: false}
routes:
  - {domains: [school.test], tenant: school, servers: [{address: %[5]q}], tls: none}
  - {name: customers, servers: [{address: %[5]q}], tls: none}
provision: {route: customers}
relay: {clients: [{name: school, tenant: school, networks: [127.0.0.1/32]}], routes: [{domains: ["*"], mx: true, tls: may}]}
stores: [{name: a, url: "file://%s"}]
vault: {key: %s}
quarantine: vault
copies: true
user_rules:
  - {name: offer, when: 'header("subject") contains "offer"', action: quarantine}
console:
  secret: %s
  tokens: [{name: root, token: operator-0123456789, role: operator}]
`, s.smtp, smtptest.FreeAddr(t), s.admin, s.dns.Addr, server, t.TempDir(), vaultKeyFile(t), strings.Repeat("s", 32)))
	s.child = start(t, nil, "run", "--config", s.file)
	s.await("ready")
	return s
}

// operate sends "METHOD PATH BODY" as an operator, and checks that the status and the answer have some texts.
func (s *typedSite) operate(request string, texts ...string) string {
	s.t.Helper()
	parts := append(strings.SplitN(request, " ", 3), "")
	got := s.call("operator", parts[0], "/api/v1"+parts[1], parts[2])
	for _, text := range texts {
		if !strings.Contains(got, text) {
			s.t.Fatalf("%s: %s, want %s", request, got, text)
		}
	}
	return got
}

// countRows returns how many messages a person sees under Mail, Held and Copies.
func (s *typedSite) countRows(address string) (counts [3]int) {
	s.t.Helper()
	var made struct{ Link string }
	_ = json.Unmarshal([]byte(s.operate(`POST /sign-in-links {"for": "`+address+`"}`, "200 ")[4:]), &made)
	client := http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	signedIn, err := client.Get(made.Link)
	if err != nil {
		s.t.Fatal(err)
	}
	signedIn.Body.Close()
	for i, path := range []string{"/mail", "/quarantine", "/copies?rcpt=sue@shop.test"} {
		r, _ := http.NewRequest("GET", "http://"+s.admin+"/api/v1"+path, nil)
		r.AddCookie(signedIn.Cookies()[0])
		answer, err := client.Do(r)
		if err != nil || answer.StatusCode != http.StatusOK {
			s.t.Fatal(path, answer, err)
		}
		var page struct{ Mail, Held, Copies []struct{} }
		_ = json.NewDecoder(answer.Body).Decode(&page)
		answer.Body.Close()
		counts[i] = len(page.Mail) + len(page.Held) + len(page.Copies)
	}
	return counts
}

func TestRecordsHaveAllHosts(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	s := startProvider(t, startRecorder(t, nil).Addr())
	text, err := os.ReadFile(s.file)
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, s.file, strings.Replace(string(text), "{route: customers}", "{route: customers, mx: [mx.test, mx2.test]}", 1))
	s.signal(syscall.SIGHUP)
	s.await("reloaded")
	s.dns.Set(t, "mx.test. 600 IN A 192.0.2.1", "mx2.test. 600 IN A 192.0.2.2")
	s.operate("GET /domains/school.test", `"10 mx2.test."`, `"value":"v=spf1 ip4:192.0.2.1 ip4:192.0.2.2 ~all"`)
}

func TestProvisionedTenant(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	ours, theirs := startRecorder(t, nil), startRecorder(t, nil)
	s := startProvider(t, ours.Addr())
	send := func(subject, want string) {
		t.Helper()
		g := &together{t: t, members: []member{{smtp: s.smtp}}}
		g.wantReply(want, 0, "a@x.test", "sue@shop.test", subject)
	}
	send("too early", "451 4.7.1 Relay")
	s.operate(`PUT /tenants/shop {"domains": ["shop.test"], "servers": ["`+smtptest.FreeAddr(t)+`"]}`, "400 ")
	s.operate(`PUT /tenants/shop {"domains": ["shop.test"], "servers": ["`+theirs.Addr()+`"], "admins": ["it@shop.test"]}`, "200 ")
	s.operate(`PATCH /settings/shop.test {"servers": ["`+smtptest.FreeAddr(t)+`"]}`, "400 ")
	send("hello", "250 ")
	send("an offer", "250 ")
	if got := s.operate("GET /status", "200 "); strings.Contains(got, "Servers were changed") {
		t.Errorf("the status asks for servers in the file: %s", got)
	}
	if got := s.call("operator", "GET", "/-/settings?tenant=shop", ""); !strings.Contains(got, "name: shop") || !strings.Contains(got, "- shop.test") {
		t.Errorf("export: %s", got)
	}

	s.operate("GET /domains/shop.test", `"value":"10 mx.test.","state":"missing"`)
	s.dns.Set(t, "shop.test. 600 IN MX 5 in.shop.test.", "shop.test. 600 IN MX 9 old.test.", "in.shop.test. 600 IN A 192.0.2.1", "mx.test. 600 IN A 192.0.2.1",
		"broken.test. SERVFAIL", `_dmarc.school.test. 600 IN TXT "v=DMARC1; p=reject"`, `_sluice.new.test. 600 IN TXT "tenant=shop " "host=127.0.0.1"`)
	s.operate("GET /domains/shop.test", `"state":"found","note":"The MX records name old.test.`)
	s.operate("GET /domains/new.test?tenant=shop", `host=127.0.0.1","state":"found"`)
	s.operate("GET /domains/broken.test?tenant=shop", `host=127.0.0.1","state":"unknown"`, `mx.test.","state":"unknown"`)
	s.operate("GET /domains/school.test", `"value":"v=spf1 ip4:192.0.2.1 ~all","state":"missing"`, `"_dmarc.school.test","value":"","state":"found"`)

	for _, address := range []string{"sue@shop.test", "it@shop.test"} {
		smtptest.Await(t, patience, "the mail of "+address, func() bool { n := s.countRows(address); return n[0] >= 2 && n[1] == 1 && n[2] == 1 })
	}
	s.operate("DELETE /tenants/shop", "200 ")
	send("too late", "451 4.7.1 Relay")
	s.operate(`PUT /tenants/heir {"domains": ["shop.test"], "admins": ["it@shop.test"]}`, "200 ")
	for _, address := range []string{"sue@shop.test", "it@shop.test"} {
		if n := s.countRows(address); n != [3]int{} {
			t.Errorf("the next owner's %s sees %v earlier messages", address, n)
		}
	}
	send("welcome", "250 ")
	if a, b := countVerb(theirs, "DATA")+countVerb(theirs, "BDAT"), countVerb(ours, "DATA")+countVerb(ours, "BDAT"); a == 0 || a != b {
		t.Errorf("%d messages for the tenant's server, %d for that of provision.route", a, b)
	}
}

// provisionTenant: a tenant is in force on all pods, has its domain alone, and outlives them. The row has pods of its
// own, as it needs a store.
func (g *together) provisionTenant() {
	t := g.t
	server := startHeld(t)
	folder := filepath.Join(t.TempDir(), "store")
	if err := os.Mkdir(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	own := &together{t: t, whole: t, server: server}
	own.members, own.files = clusterConfigs(t, 2, server.Addr(), fmt.Sprintf("%sprovision: {route: customers}\nstores: [{name: a, url: \"file://%s\"}]\n%s", storeSecret, folder, togetherSettings))
	for _, file := range own.files {
		text := strings.Replace(page(t, file), "tls: none}", fmt.Sprintf("tls: none}, {name: customers, servers: [{address: %q}], tls: none}", server.Addr()), 1)
		writeFile(t, file, g.apart(text))
	}
	own.pods = startPods(t, own.files)
	own.awaitAll()
	const from = "a@x.test"
	own.api(0, "PUT /tenants/shop", `{"domains": ["shop.test"]}`, nil)
	own.awaitReply("451 4.7.1 [", 1, from, "sue@shop.test", "our offer")
	own.awaitHeld(0, "sue@shop.test", 1)
	own.api(1, "DELETE /tenants/shop", "", nil)
	own.awaitReply("451 4.7.1 Relay", 0, from, "sue@shop.test", "hello")
	own.api(0, "PUT /tenants/heir", `{"domains": ["shop.test"]}`, nil)
	own.awaitHeld(0, "sue@shop.test", 0)

	for pod := range own.pods {
		own.stop(pod, syscall.SIGKILL)
	}
	own.start(1)
	own.wantReply("250 ", 1, from, "sue@shop.test", "after the restart")
	own.stop(1, syscall.SIGTERM)
}

// apart returns a configuration for pods that share the way of g, but not its memory.
func (g *together) apart(text string) string {
	if g.redis == nil {
		return text
	}
	before, rest, _ := strings.Cut(text, "cluster: {")
	_, after, _ := strings.Cut(rest, "\n")
	return fmt.Sprintf("%scluster: {secret: %s, redis: %q, redis_wait: 5s}\n%s", before, strings.Repeat("p", 32), g.redis.URL, after)
}
