package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"sluice/config"
	"sluice/test/smtptest"
)

// addressConfig has a value at an international domain for every key that holds an address or a domain.
// A contact must be in ASCII.
const addressConfig = `hostname: mx.test
listeners: [{name: in, address: "$in"}, {name: out, address: "$out", relay: true}]
admin: {address: "$admin"}
dns: {servers: ["$dns"], timeout: 1m}
auth: {enabled: false}
reputation: {enabled: false}
routes:
  - {domains: [bücher.test, old.bücher.test, shop.bücher.test, sub.bücher.test], servers: [{address: "$server"}], tls: none}
  - {domains: [plain.test], contact: desk@xn--bcher-kva.test, servers: [{address: "$server"}], tls: none}
  - {name: archive, recipient: archive@bücher.test, servers: [{address: "$server"}], tls: none}
contact: help@xn--bcher-kva.test
block: [bad@grün.test, blocked.test]
allow: [friend@grün.test, {sender: partner@grün.test, rules: [user.odd]}]
user_rules:
  - {name: odd, when: 'header("Subject") == "odd"', score: 50}
  - {name: keep, when: 'header("Subject") == "keep"', action: divert, route: archive}
rules: {headers.from_brand: {action: reject}, protected.name: {action: reject}}
sites: ["brand example bank = südbank.test"]
protected_names: [{name: Pat Miller, addresses: [pat@grün.test]}]
domain_settings: {sub.bücher.test: {block: [domain.test]}, old.bücher.test: {alias_of: bücher.test}}
mailboxes: {box@bücher.test: {block: [mailbox.test], digest: {to: ann@bücher.test}}}
aliases: {office@bücher.test: ann@bücher.test}
groups: [{name: g, members: [member@bücher.test], block: [group.test], banned: {links: [böse.test]}}]
admins: [admin@grün.test]
helpdesk: [helper@grün.test]
tenants:
  - name: shop
    domains: [shop.bücher.test]
    admins: [owner@grün.test]
    helpdesk: [clerk@grün.test]
    outage_address: it@grün.test
    block: [tenant.test]
    domain_settings: {shop.bücher.test: {block: [domain.test]}}
    mailboxes: {box@shop.bücher.test: {block: [mailbox.test]}}
    aliases: {office@shop.bücher.test: ann@shop.bücher.test}
reports: {spam: spam@report.bücher.test, ham: ham@report.bücher.test, traps: [trap@bücher.test]}
console:
  sender: filter@bücher.test
  operators: [root@grün.test]
  tokens: [{name: root, token: operator-0123456789, role: operator}]
relay:
  clients: [{name: own, networks: [127.0.0.1/32]}] # as one of a network, it would pass for a load balancer after so many sessions
  routes: [{domains: [grün.test, .grün.test], servers: [{address: "$server"}], tls: none}]
  dkim: [{domain: bücher.test, selector: s, key: "$dkim"}]
  encrypt: [{to: pat@grün.test, key: "$pgp"}, {to: secret.grün.test, key: "$pgp"}]
`

// addressKeys show that a key has its effect, by the type and field of package config.
var addressKeys = map[string]func(*international){
	"Route.Domains":   func(s *international) { s.wantDelivery("ann@bücher.test", "news", "ann@bücher.test") },
	"Route.Recipient": func(s *international) { s.wantDelivery("ann@bücher.test", "keep", "archive@bücher.test") },
	"Config.Aliases":  func(s *international) { s.wantDelivery("office@bücher.test", "news", "ann@bücher.test") },
	"Tenant.Aliases":  func(s *international) { s.wantDelivery("office@shop.bücher.test", "news", "ann@shop.bücher.test") },

	"Config.DomainSettings": func(s *international) { s.wantBlock("a@domain.test", "ann@sub.bücher.test") },
	"Config.Mailboxes":      func(s *international) { s.wantBlock("a@mailbox.test", "box@bücher.test") },
	"Tenant.Domains":        func(s *international) { s.wantBlock("a@tenant.test", "ann@shop.bücher.test") },
	"Tenant.DomainSettings": func(s *international) { s.wantBlock("a@domain.test", "ann@shop.bücher.test") },
	"Tenant.Mailboxes":      func(s *international) { s.wantBlock("a@mailbox.test", "box@shop.bücher.test") },
	"Level.AliasOf":         func(s *international) { s.wantBlock("a@mailbox.test", "box@old.bücher.test") },
	"Level.Block":           func(s *international) { s.wantBlock("bad@grün.test", "ann@bücher.test") },
	"groupSection.Members":  func(s *international) { s.wantBlock("a@group.test", "member@bücher.test") },
	"bannedSection.Links": func(s *international) {
		s.want("[banned.link]", "a@x.test", "member@bücher.test", "Content-Type: text/plain; charset=utf-8\r\n\r\nhttps://böse.test/\r\n")
	},
	"Level.Contact": func(s *international) { s.want("250 ", "a@blocked.test", "help@bücher.test", "") },
	"Route.Contact": func(s *international) { s.want("250 ", "a@blocked.test", "desk@bücher.test", "") },
	"AllowEntry.Sender": func(s *international) {
		s.want("550 ", "other@grün.test", "ann@bücher.test", "Subject: odd\r\n")
		s.want("250 ", "friend@grün.test", "ann@bücher.test", "Subject: odd\r\n")
		s.want("250 ", "partner@grün.test", "ann@bücher.test", "Subject: odd\r\n")
	},
	"ProtectedName.Addresses": func(s *international) {
		s.want("[protected.name]", "a@x.test", "ann@bücher.test", "From: Pat Miller <other@grün.test>\r\n")
		s.want("250 ", "a@x.test", "ann@bücher.test", "From: Pat Miller <pat@grün.test>\r\n")
	},
	"Config.Sites": func(s *international) {
		s.want("[headers.from_brand]", "a@x.test", "ann@bücher.test", "From: Example Bank <a@grün.test>\r\n")
		s.want("250 ", "a@x.test", "ann@bücher.test", "From: Example Bank <a@südbank.test>\r\n")
	},

	"Reports.Spam":  func(s *international) { s.want("No attached message", "a@x.test", "spam@report.bücher.test", "") },
	"Reports.Ham":   func(s *international) { s.want("No attached message", "a@x.test", "ham@report.bücher.test", "") },
	"Reports.Traps": func(s *international) { s.want("550 5.1.1", "a@x.test", "trap@bücher.test", "") },

	"Console.Operators": func(s *international) { s.wantRole("root@grün.test") },
	"People.Admins":     func(s *international) { s.wantRole("admin@grün.test", "owner@grün.test") },
	"People.Helpdesk":   func(s *international) { s.wantRole("helper@grün.test", "clerk@grün.test") },
	"Digest.To": func(s *international) {
		s.wantAnswer(`"to":"ann@xn--bcher-kva.test"`, "GET", "/api/v1/settings/"+url.PathEscape(s.spell("box@bücher.test")), "")
	},
	"Tenant.OutageAddress": func(s *international) {
		s.wantAnswer(`"outage_address":"it@xn--grn-ioa.test"`, "GET", "/api/v1/settings/tenant:shop", "")
	},
	"Console.Sender": func(s *international) {
		n := len(s.server.Messages())
		s.wantAnswer("200 ", "POST", "/login", "address="+url.QueryEscape(s.spell("login@bücher.test")))
		smtptest.Await(s.t, patience, "a sign-in link", func() bool { return len(s.server.Messages()) > n })
		s.wantInLast("<filter@xn--bcher-kva.test>")
	},

	"acmeSettings.Contact": func(s *international) {
		file := acmeConfig(s.t, withACME, "", `agree: true, key: "`+makeTLSKey(s.t, "--ecdsa")+`", contact: `+s.spell("it@bücher.test"))
		if got := mustLoad(s.t, config.Source{File: "-", Stdin: strings.NewReader(file)}).Order.Contact; !strings.HasSuffix(got, "@xn--bcher-kva.test") {
			s.t.Errorf("the authority gets %s", got)
		}
	},

	"SigningKey.Domain": func(s *international) { s.wantOutgoing("bob@grün.test", "d=xn--bcher-kva.test") },
	"RecipientKey.To": func(s *international) {
		s.wantOutgoing("pat@grün.test", "multipart/encrypted")
		s.wantOutgoing("bob@secret.grün.test", "multipart/encrypted")
	},
}

// otherKeys are texts whose description speaks of addresses, but which hold none.
var otherKeys = strings.Fields(`Brand.Name Level.Quarantine Level.Language AllowEntry.Rules UserRule.Text Rule.Text Route.Name
	Reputation.ASN Cluster.Advertise Cluster.Peers LDAP.Filter LDAP.Addresses OIDC.Claim Provision.Route RelayClient.Tenant
	SigningKey.Selector RecipientKey.Tenant Spool.Bounce`)

// TestAddressKeysAreTried notices a new key that may hold an address.
func TestAddressKeysAreTried(t *testing.T) {
	speaks, seen := regexp.MustCompile(`(?i)address|mailbox|domain|sender`), map[reflect.Type]bool{}
	var walk func(reflect.Type)
	walk = func(of reflect.Type) {
		seen[of] = true
		for field := range of.Fields() {
			value, isText := field.Type, false
			for slices.Contains([]reflect.Kind{reflect.Pointer, reflect.Slice, reflect.Map}, value.Kind()) {
				isText, value = isText || value.Kind() == reflect.Map, value.Elem()
			}
			isText = (isText || value == reflect.TypeFor[string]()) && field.Tag.Get("oneof") == ""
			name := of.Name() + "." + field.Name
			if isText && speaks.MatchString(field.Tag.Get("check")+field.Tag.Get("doc")) && addressKeys[name] == nil && !slices.Contains(otherKeys, name) {
				t.Errorf("add %s to addressKeys, or to otherKeys if it holds no address", name)
			}
			if value.Kind() == reflect.Struct && value.PkgPath() == of.PkgPath() && !seen[value] {
				walk(value)
			}
		}
	}
	walk(reflect.TypeFor[config.Config]())
}

var (
	withUmlaut = regexp.MustCompile(`[\w.@]*ü[\w.]*`)
	toALabels  = strings.NewReplacer("bücher", "xn--bcher-kva", "grün", "xn--grn-ioa", "südbank", "xn--sdbank-3ya").Replace
)

// spellings rewrite the addresses and domains in a text that have an umlaut.
var spellings = map[string]func(string) string{
	"U-labels": func(text string) string { return text },
	"A-labels": toALabels,
	"capitals": func(text string) string { return withUmlaut.ReplaceAllStringFunc(text, strings.ToUpper) },
	"A-labels,capitals": func(text string) string {
		return withUmlaut.ReplaceAllStringFunc(text, func(s string) string { return strings.ToUpper(toALabels(s)) })
	},
}

// TestAddressHasOneForm: every key has its effect, however the file spells an address, and however mail and people do.
func TestAddressHasOneForm(t *testing.T) {
	smtptest.Long(t)
	dkim, pgp := makeSigningKey(t), makeRecipientKey(t)
	for inFile, spell := range spellings {
		t.Run(inFile, func(t *testing.T) {
			s := startInternational(t, strings.NewReplacer("$dkim", dkim, "$pgp", pgp).Replace(spell(addressConfig)))
			for inUse, spell := range spellings {
				for key, try := range addressKeys {
					if key == "Console.Sender" && inUse != inFile {
						continue // a mailbox gets only a few links
					}
					t.Run(key+" for "+inUse, func(t *testing.T) { s.t, s.spell = t, spell; try(s) })
				}
			}
		})
	}
}

// makeRecipientKey returns the file of a public OpenPGP key.
func makeRecipientKey(t *testing.T) string {
	var key strings.Builder
	e, err := openpgp.NewEntity("", "", "pat@z.test", &packet.Config{Algorithm: packet.PubKeyAlgoEdDSA})
	if err != nil || e.Serialize(&key) != nil {
		t.Fatal("no key", err)
	}
	file := filepath.Join(t.TempDir(), "key")
	writeFile(t, file, key.String())
	return file
}

// An international is a running program with addressConfig.
type international struct {
	t              *testing.T
	spell          func(string) string // for mail and requests
	in, out, admin string
	server         *smtptest.Server
	sent           int
}

func startInternational(t *testing.T, text string) *international {
	s := &international{
		in: smtptest.FreeAddr(t), out: smtptest.FreeAddr(t), admin: smtptest.FreeAddr(t),
		server: &smtptest.Server{Extensions: []string{"8BITMIME", "SMTPUTF8"}},
	}
	if err := s.server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.server.Close)
	dns, file := smtptest.StartDNS(t), filepath.Join(t.TempDir(), "sluice.yaml")
	writeFile(t, file, strings.NewReplacer("$in", s.in, "$out", s.out, "$admin", s.admin, "$dns", dns.Addr, "$server", s.server.Addr()).Replace(text))
	_, zone, errs := command(t, "", "dkim", "records", "--config", file)
	if zone == "" {
		t.Fatal(errs)
	}
	dns.Set(t, strings.Split(strings.TrimSpace(zone), "\n")...)
	start(t, nil, "run", "--config", file).await("ready")
	return s
}

// send returns the first reply that refuses a message, or else the one to its end.
func (s *international) send(listener, from, to, fields string) string {
	c := smtptest.Dial(s.t, listener)
	defer c.Close()
	c.Hello()
	for _, line := range []string{"MAIL FROM:<" + from + "> SMTPUTF8", "RCPT TO:<" + to + ">"} {
		if reply := c.Do(s.spell(line)); reply[0] != '2' {
			return reply
		}
	}
	if !strings.HasPrefix(fields, "From:") {
		fields += "From: " + from + "\r\n"
	}
	s.sent++
	return c.Data(s.spell(fmt.Sprintf("%sTo: %s\r\nMessage-ID: <%d@x.test>\r\nDate: Wed, 23 Dec 2026 12:00:00 +0000\r\n\r\nHello\r\n", fields, to, s.sent)))
}

func (s *international) want(inReply, from, to, fields string) {
	s.t.Helper()
	if reply := s.send(s.in, from, to, fields); !strings.Contains(reply, inReply) {
		s.t.Fatalf("from %s to %s: %s, want %s", from, to, reply, inReply)
	}
}

func (s *international) wantBlock(from, to string) {
	s.t.Helper()
	s.want("[list.block]", from, to, "")
}

func (s *international) last() smtptest.Message {
	all := s.server.Messages()
	return all[len(all)-1]
}

func (s *international) wantDelivery(to, subject, mailbox string) {
	s.t.Helper()
	s.want("250 ", "a@x.test", to, "Subject: "+subject+"\r\n")
	if got := s.last().To; len(got) != 1 || toALabels(strings.ToLower(got[0])) != toALabels(mailbox) {
		s.t.Errorf("mail to %s goes to %s, want %s", to, got, mailbox)
	}
}

func (s *international) wantInLast(text string) {
	s.t.Helper()
	if content := string(s.last().Content); !strings.Contains(strings.ToLower(content), text) {
		s.t.Errorf("no %q in\n%s", text, content)
	}
}

func (s *international) wantOutgoing(to, inContent string) {
	s.t.Helper()
	if reply := s.send(s.out, "ann@bücher.test", to, "Subject: news\r\n"); reply[0] != '2' {
		s.t.Fatalf("to %s: %s", to, reply)
	}
	s.wantInLast(inContent)
}

// wantRole checks addresses at a foreign domain, which get a sign-in link only if they have a role.
func (s *international) wantRole(addresses ...string) {
	s.t.Helper()
	s.wantAnswer("has no role", "POST", "/api/v1/sign-in-links", s.spell(`{"for": "other@grün.test"}`))
	for _, address := range addresses {
		s.wantAnswer("/login/", "POST", "/api/v1/sign-in-links", s.spell(`{"for": "`+address+`"}`))
	}
}

func (s *international) wantAnswer(text, method, path, body string) {
	s.t.Helper()
	r, _ := http.NewRequestWithContext(s.t.Context(), method, "http://"+s.admin+path, strings.NewReader(body))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if strings.HasPrefix(path, "/api/") {
		r.Header.Set("Authorization", "Bearer operator-0123456789")
		r.Header.Set("Content-Type", "application/json")
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		s.t.Fatal(err)
	}
	defer answer.Body.Close()
	content, _ := io.ReadAll(answer.Body)
	if got := fmt.Sprint(answer.StatusCode, " ", string(content)); !strings.Contains(got, text) {
		s.t.Fatalf("%s %s %s: %s, want %s", method, path, body, got, text)
	}
}
