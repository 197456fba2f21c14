package daemon

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"sluice/config"
	"sluice/config/tenant/provision"
	"sluice/mail/dkim/signing"
	"sluice/policy"
	"sluice/quarantine/vault"
	"sluice/test/proxytest"
)

// A providedHost is a program with provision.route, a vault, and a relay listener with TLS.
type providedHost struct {
	*smartHost
	folder  string
	answers strings.Builder // all but those that show a new secret
}

func startProvidedHost(t *testing.T) *providedHost {
	h := &providedHost{folder: t.TempDir()}
	cert, key := makeCertificate(t, t.TempDir(), "relay", "mx.test", time.Now().AddDate(1, 0, 0))
	h.smartHost = startHostWith(t, func(dns, remote string) string {
		return fmt.Sprintf(`hostname: mx.test
listeners: [{name: in, address: "127.0.0.1:0"}, {name: out, address: "127.0.0.2:0", relay: true, tls: {cert: %q, key: %q}}]
admin: {address: "127.0.0.3:0"}
dns: {servers: [%q], timeout: 1m}
auth: {enabled: false}
shutdown: {delay: 0s}
routes:
  - {tenant: school, domains: [school.test], servers: [{address: %[4]q}], tls: none}
  - {name: customers, servers: [{address: %[4]q}], tls: none, spool: {after: 1h}}
provision: {route: customers}
relay:
  clients: [{name: shop/taken, tenant: school, password: the-password-of-the-school-0123456789}]
  routes: [{domains: ["*"], servers: [{address: %[4]q}], tls: none}]
stores: [{name: a, url: "file://%s"}]
vault: {key: %s}
%s`, cert, key, dns, remote, h.folder, vaultKeyFile(t), storeSecret)
	})
	return h
}

// as sends "METHOD PATH BODY" with a token, and checks that the status and the answer have some texts.
func (h *providedHost) as(token, request string, texts ...string) string {
	h.t.Helper()
	parts := append(strings.SplitN(request, " ", 3), "")
	r, w := httptest.NewRequest(parts[0], "/api/v1"+parts[1], strings.NewReader(parts[2])), httptest.NewRecorder()
	r.Header.Set("Authorization", "Bearer "+token)
	r.Header.Set("Content-Type", "application/json")
	h.console.ServeHTTP(w, r)
	got := fmt.Sprint(w.Code, " ", w.Body)
	if !strings.Contains(got, `"made"`) {
		h.answers.WriteString(got)
	}
	if slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(got, text) }) {
		h.t.Errorf("%.200s: %.600s, want %q", request, got, texts)
	}
	return got[len("200 "):]
}

func (h *providedHost) operate(request string, texts ...string) string {
	h.t.Helper()
	return h.as(h.console.command.Token, request, texts...)
}

func (h *providedHost) relayAddress() string {
	for _, s := range h.sockets {
		if s.Name == "out" {
			return s.Addr().String()
		}
	}
	return ""
}

func (h *providedHost) wantReply(got, begins string) {
	h.t.Helper()
	if !strings.HasPrefix(got, begins) {
		h.t.Errorf("%s, want %s", got, begins)
	}
}

func TestProvidedSecrets(t *testing.T) {
	t.Parallel()
	h := startProvidedHost(t)
	const token, password = "a-given-token-0123456789", "a-given-password-0123456789"
	text, _ := sharedRSAKey()
	key, _ := signing.ParseKey("shop.test", "s1", text)
	pem, _ := json.Marshal(string(text))
	var result provision.Result
	_ = json.Unmarshal([]byte(h.operate(`PUT /tenants/shop {"domains": ["shop.test"], "tokens": [{"name": "given", "token": "`+token+`"}, {"name": "made", "role": "admin"}],
		"clients": [{"name": "given", "password": "`+password+`"}, {"name": "made"}], "dkim": [{"domain": "shop.test", "selector": "s1", "key": `+string(pem)+`}]}`, "200 ")), &result)
	admin, made := result.Made.Tokens["made"], result.Made.Passwords["shop/made"]

	h.as(token, "GET /settings/tenant:shop", "200 ")
	h.as(token, `PATCH /settings/tenant:shop {"greylist": "off"}`, "403 ")
	h.as(admin, `PATCH /settings/tenant:shop {"greylist": "off"}`, "200 ")
	h.as(admin, `PATCH /settings/tenant:shop {"clients": []}`, "403 ")
	for _, path := range []string{"/settings/tenant:school", "/settings/tenant:", "/tenants", "/status"} {
		h.as(admin, "GET "+path, "404 ")
	}
	h.operate(`PATCH /settings/tenant:school {"tokens": [{"name": "same", "token": "`+token+`"}]}`, "400 ", "in use")
	for body, want := range map[string]string{
		`"tokens": [{"name": "a", "token": "short"}]`:                                `"tokens[0].token"`,
		`"tokens": [{"name": "a"}, {"name": "a"}]`:                                   `"tokens[1].name"`,
		`"tokens": [{"name": "a", "tenant": "school", "token": "` + token + `"}]`:    "list like",
		`"clients": [{"name": "taken"}]`:                                             "configuration file",
		`"clients": [{"name": "a", "password": "${file:/etc/hostname}"}]`:            "name files",
		`"clients": [{"name": "a", "networks": ["0.0.0.0/0"]}]`:                      "open relay",
		`"clients": [{"name": "a", "networks": ["here"]}]`:                           `"clients[0].networks[0]"`,
		`"dkim": [{"domain": "school.test", "selector": "a"}]`:                       "not a domain of the tenant",
		`"dkim": [{"domain": "shop.test", "selector": "a", "key": "/etc/hostname"}]`: "o private key",
		`"dkim": [{"domain": "shop.test", "selector": "a", "algorithm": "ed25519"}]`: "RSA key too",
	} {
		h.operate("PUT /tenants/shop {"+body+"}", "400 ", want)
	}

	h.operate("GET /domains/shop.test", `"name":"s1._domainkey.shop.test","value":"`+key.Record+`","state":"missing"`)
	h.dns.Set(t, key.ZoneLine())
	h.operate("GET /domains/shop.test", key.Record+`","state":"found"`)
	c, reply := proxytest.LogIn(t, h.relayAddress(), "shop/given", password)
	h.wantReply(reply, "235 ")
	h.wantReply(proxytest.SendOut(c, "sue@shop.test", "signed"), "250 ")
	if got := h.signers(h.last()); got != "shop.test" {
		t.Errorf("signed by %q", got)
	}
	if reply := proxytest.SendOut(c, "head@school.test", "forged"); reply[0] == '2' {
		t.Error("the shop sends for the school")
	}
	other, reply := proxytest.LogIn(t, h.relayAddress(), "shop/made", made)
	h.wantReply(reply, "235 ")
	h.operate(`PUT /tenants/shop {"may": {"admins": ["outgoing"]}}`, "200 ")
	h.as(admin, `PATCH /settings/tenant:shop {"clients": [{"name": "given", "renew": true}, {"name": "made"}]}`, "200 ")
	h.wantReply(proxytest.SendOut(c, "sue@shop.test", "with the old password"), "4")
	h.wantReply(proxytest.SendOut(other, "sue@shop.test", "unchanged"), "250 ")
	h.operate(`PUT /tenants/shop?force=true {"clients": [{"name": "made", "networks": ["192.0.2.1"]}], "tokens": [{"name": "made"}]}`, "200 ")
	h.wantReply(proxytest.SendOut(other, "sue@shop.test", "from elsewhere"), "4")
	h.as(token, "GET /settings/tenant:shop", "401 ")

	h.operate("GET /changes", `"who":"token made"`, `"kind":"dkim","name":"s1"`)
	export, _ := h.site.Export("", h.console.At)
	if !strings.Contains(export, `Left out: "s1" of "shop.test"`) || !strings.Contains(export, "console.tokens") || !strings.Contains(export, "relay.clients") {
		t.Error(export)
	}
	h.operate("DELETE /tenants/shop", "200 ")
	h.as(admin, "GET /changes", "401 ")
	h.operate(`PUT /tenants/heir {"domains": ["shop.test"], "clients": [{"name": "office", "networks": ["127.0.0.0/24"]}]}`, "200 ")
	h.wantReply(h.send("out", "sue@shop.test", proxytest.LetterFrom("sue@shop.test", "of the heir"), "pat@far.test"), "250 ")
	if got := h.signers(h.last()); got != "" {
		t.Errorf("the next owner's mail is signed by %q", got)
	}

	h.Close()
	places := map[string]string{"answers": h.answers.String(), "export": export, "log": h.output.String()}
	_ = filepath.WalkDir(h.folder, func(path string, _ fs.DirEntry, _ error) error {
		content, _ := os.ReadFile(path)
		places["store"] += string(content)
		return nil
	})
	for place, content := range places {
		for _, secret := range []string{token, password, admin, made, strings.Split(string(text), "\n")[12]} {
			if strings.Contains(content, secret) || content == "" {
				t.Errorf("%s is empty, or has %q", place, secret)
			}
		}
	}
}

func TestProvidedKeys(t *testing.T) {
	t.Parallel()
	h := startProvidedHost(t)
	s := h.site
	h.operate(`PUT /tenants/shop {"domains": ["shop.test"], "quarantine": "vault", "thresholds": {"quarantine": 10}, "copies": true,
		"user_rules": [{"name": "offer", "when": "header('subject') contains 'offer'", "action": "quarantine"}], "attachments": {"ban": {"extensions": ["abc"]}},
		"outgoing": {"per_sender": "7/1h", "suspend": {"unknown": 3}}, "contact": "https://shop.test/help", "may": {"users": ["none"]},
		"protected_names": [{"name": "Sue Smith", "addresses": ["sue@shop.test"]}], "sensitivity": "relaxed"}`, "200 ")
	h.operate(`PUT /tenants/bar {"domains": ["bar.test"], "spool": false, "rules": {"no.such": {"score": 1}}}`, "200 ", "there is no rule")
	in := s.Policy()
	if got := in.SenderScope("shop", policy.Mailbox{}).Outgoing(); got.PerSender.Most != 7 || got.SuspendUnknown != 3 || got.PerTenant.Most != 10000 {
		t.Errorf("limits: %+v", got)
	}
	shop, _ := s.Tenant("shop")
	bar, _ := s.Tenant("bar")
	if len(shop.May.Users) != 0 || len(bar.May.Users) != 4 || len(shop.May.Admins) != 4 || shop.Contact != "https://shop.test/help" {
		t.Errorf("%+v and %+v", shop, bar)
	}
	if !s.KeepsCopies("tenant:shop") || s.KeepsCopies("tenant:bar") || !s.KeepsCopies("tenant:") || !s.Spools("tenant:shop") || s.Spools("tenant:bar") {
		t.Error("the console is wrong about copies or spools")
	}
	h.operate(`PATCH /settings/boss@bar.test {"copies": true}`, "200 ")
	h.operate(`PUT /tenants/bar {"spool": {"keep": "2d"}}`, "200 ")
	if got := s.Policy().Route("bar.test").Spool; got == nil || got.Keep != 48*time.Hour || got.After != 5*time.Minute || !s.KeepsCopies("tenant:bar") {
		t.Errorf("spool: %+v; or no copies", got)
	}

	send := func(subject string) {
		t.Helper()
		h.wantReply(h.send("in", "a@x.test", proxytest.LetterFrom("a@x.test", subject), "sue@shop.test"), "250 ")
	}
	send("an offer")
	send("readable")
	identity, _ := age.GenerateX25519Identity()
	h.operate(`PUT /tenants/shop {"seal_to": "`+identity.Recipient().String()+`"}`, "200 ")
	send("sealed away")
	h.shelving.vault.Settle(t.Context())
	h.operate("GET /quarantine?rcpt=sue@shop.test", "an offer")
	if got := h.operate("GET /copies?rcpt=sue@shop.test", "readable"); strings.Contains(got, "sealed away") {
		t.Errorf("vault.key opens a copy under seal_to: %s", got)
	}
	h.operate("DELETE /vault/sue@shop.test", "200 ", `"held":1,"copies":2`)

	for body, want := range map[string]string{
		`"copies": "yes"`: `"field":"copies"`, `"quarantine": "nowhere"`: "no route", `"quarantine": null`: "quarantine",
		`"outgoing": {"per_sendr": 1}`: `"field":"outgoing.per_sendr"`, `"contact": "${file:/etc/hostname}"`: "name files",
		`"user_rules": [{"name": "a", "when": "(", "score": 1}]`: `"field":"user_rules[0].when"`, `"may": {"admins": ["operate"]}`: `"may.admins[0]"`,
		`"seal_to": ["` + identity.String() + `"]`: "not a public key", `"spool": {"bounce": "nowhere"}`: `"spool.bounce"`,
		`"rules": {"literal.gtube": {"action": "divert"}}`: "route", `"allow": ["file:/etc/hostname"]`: "no such setting",
	} {
		h.operate("PUT /tenants/shop {"+body+"}", "400 ", want)
	}
	h.operate(`PATCH /settings/shop.test {"outgoing": {"per_tenant": "1/1h"}}`, "400 ", "for a tenant")
	if export, _ := s.Export("", h.console.At); !strings.Contains(export, "unknown: 3\n") || !strings.Contains(export, "copies: true") || !strings.Contains(export, "Left out: the spool") {
		t.Error(export)
	}
}

// A new key of a tenant needs a decision: it can be set at run time, or the documentation says why not.
func TestEveryKeyOfATenantIsProvided(t *testing.T) {
	otherwise := strings.Fields("name domains brand thresholds subject_mark allow block banned language digest admins helpdesk second_factor recipients ldap oidc domain_settings mailboxes aliases alias_of outage_address")
	for _, f := range reflect.VisibleFields(reflect.TypeFor[config.Tenant]()) {
		key := f.Tag.Get("key")
		if _, is := provision.FindKey("tenant:shop", key); !is && !f.Anonymous && !slices.Contains(otherwise, key) {
			t.Errorf("a provisioned tenant cannot have %s", key)
		}
	}
}

func TestWaitingMailKeepsItsTenant(t *testing.T) {
	folder := t.TempDir()
	p := newTestProgram(t, goodConfig(t, fmt.Sprintf("%svault: {key: %s}\nstores: [{name: a, url: \"file://%s\"}]\n", storeSecret, vaultKeyFile(t), folder)))
	defer p.shelving.vault.Close(t.Context())
	w := p.shelving.vault.Begin(vault.Waiting)
	_, _ = w.Write([]byte(proxytest.GuardedMessage)) // Commit has its error
	if _, err := w.Commit(t.Context(), vault.Card{Tenant: "shop", Mailbox: "sue@xn--bcher-kva.test"}); err != nil {
		t.Fatal(err)
	}
	for of, want := range map[[2]string]bool{{"shop", ""}: true, {"shop", "xn--bcher-kva.test"}: true, {"shop", "shop.test"}: false, {"bar", ""}: false} {
		if got, err := p.site.HasWaitingMail(t.Context(), of[0], of[1]); got != want || err != nil {
			t.Errorf("%q: %t, %v", of, got, err)
		}
	}
}
