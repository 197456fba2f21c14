package config

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/policy"
)

// relayConfig returns a configuration with two tenants and a relay listener without TLS.
func relayConfig(t *testing.T, extra string) Source {
	t.Helper()
	file := filepath.Join(t.TempDir(), "sluice.yaml")
	writeFile(t, file, `hostname: mx.test
listeners: [{address: "127.0.0.1:2525", relay: true}]
routes:
  - {tenant: school, domains: [school.test], servers: [{address: "127.0.0.1:9"}]}
  - {tenant: firm, domains: [firm.test, .firm.test], servers: [{address: "127.0.0.1:9"}]}
`+strings.ReplaceAll(extra, "FILE", file))
	return Source{File: file}
}

func TestRelayMistakes(t *testing.T) {
	client := func(keys string) string { return "relay: {clients: [{name: a, tenant: school" + keys + "}]}" }
	route := func(keys string) string { return `relay: {routes: [{domains: ["*"], ` + keys + "}]}" }
	for text, want := range map[string]string{ // "": no error
		client(", networks: [203.0.113.0/24, 10.0.0.0/8, \"2001:db8::/48\", \"fd00::/8\"]"): "",
		client(""):                                                       "without a proof",
		client(", networks: []"):                                         "without a proof",
		client(", networks: [0.0.0.0/0]"):                                "wider than /24",
		client(", networks: [203.0.112.0/23]"):                           "wider than /24",
		client(", networks: [10.0.0.0/7]"):                               "wider than /24",
		client(`, networks: ["2001:db8::/47"]`):                          "wider than /24",
		client(`, networks: ["::/0"]`):                                   "wider than /24",
		client(`, networks: [10.0.0.1], password: ""`):                   `"password" is empty`,
		client(", password: long-enough-to-be-safe"):                     "needs TLS",
		client(", field: {name: X-K, value: v}"):                         "field needs networks",
		client(`, networks: [10.0.0.1], field: {name: "X K", value: v}`): "not the name of a header field",
		client(`, networks: [10.0.0.1], field: {name: X-K}`):             `key "value" is missing`,

		"relay: {clients: [{name: a, tenant: shool, networks: [10.0.0.1]}]}":                                               "no tenant has this name",
		"relay: {clients: [{name: a, networks: [10.0.0.1]}]}":                                                              "needs a tenant",
		"relay: {clients: [{name: a, tenant: firm, networks: [10.0.0.1]}, {name: a, tenant: firm, networks: [10.0.0.2]}]}": "another client has this name",

		route("mx: true"): "",
		route(`servers: [{address: "h.test:25"}], tls: auto`):              "needs mx: true",
		route("mx: true, tls: verify, auth: {username: u, password: p}"):   "would get the password",
		route(`servers: [{address: "h.test:25"}], max_connections: 3`):     "only for mx: true",
		route("mx: true, shadow: true"):                                    "only for the routes of incoming mail",
		route(`mx: true}, {domains: ["*"], mx: true`):                      "the same domain for the same tenant",
		route(`servers: [{address: "127.0.0.1:2525"}]`):                    "our own listener",
		"relay: {ports: {smtp: 70000}}":                                    "no port",
		"relay: {dkim: [{domain: school.test, selector: s1, key: FILE}]}":  "",
		"relay: {dkim: [{domain: school.test, selector: s 1, key: FILE}]}": "no name in the DNS",
		"relay: {encrypt: [{tenant: firm, to: \"@\", key: FILE}]}":         "not an address",
		"relay: {decrypt: [{tenant: firm, key: FILE.gone}]}":               "no such file",

		"outgoing: {rules: {literal.gtube: {action: tag}}}":                    "only deliver, defer or reject",
		"outgoing: {user_rules: [{name: a, when: size > 1, action: discard}]}": "only deliver, defer or reject",
		"outgoing: {leak: {words: [\"-\"]}}":                                   "needs a letter",
		"outgoing: {thresholds: {tag: 5}}":                                     `unknown key "tag"`,
		"mailboxes: {a@firm.test: {outgoing: {per_tenant: 1/1h}}}":             "only for a tenant",
	} {
		_, found := Load(relayConfig(t, text+"\n"), noModules)
		if errs, _ := found.Split(); !strings.Contains(errs.Error(), want) || want == "" && len(errs) > 0 {
			t.Errorf("%s: %q, want %q", text, errs, want)
		}
	}
}

func TestLargePrivateNetworkIsWarnedOf(t *testing.T) {
	_, found := Load(relayConfig(t, "relay: {clients: [{name: a, tenant: school, networks: [172.16.0.0/12]}]}\n"), noModules)
	if errs, warnings := found.Split(); len(errs) > 0 || !strings.Contains(warnings.Error(), "Docker") {
		t.Error(found)
	}
}

func TestDomainThatTheFileLacks(t *testing.T) {
	const stores = "stores: [{name: a, url: \"file:///var/lib/sluice\"}]\nconsole: {secret: 0123456789abcdef0123456789abcdef}\n"
	for _, c := range []struct {
		domain, more string
		warned       bool
	}{{"school.test", "", false}, {"outlet.test", "", true}, {"outlet.test", stores, false}, {"schol.test", stores, true}} {
		for _, setting := range []string{
			"relay: {dkim: [{domain: DOMAIN, selector: s1, key: FILE}]}", "domain_settings: {DOMAIN: {soft: true}}",
			"mailboxes: {ann@DOMAIN: {soft: true}}", "groups: [{name: staff, members: [ann@DOMAIN]}]",
		} {
			if c.domain == "school.test" && strings.HasPrefix(setting, "groups") {
				continue // its tenant has groups of its own
			}
			_, found := Load(relayConfig(t, strings.Replace(setting, "DOMAIN", c.domain, 1)+"\n"+c.more), noModules)
			if errs, warnings := found.Split(); len(errs) > 0 || strings.Contains(warnings.Error(), c.domain) != c.warned {
				t.Errorf("%s, %+v: %v", setting, c, found)
			}
		}
	}
	// The console cannot add this one.
	if _, found := Load(relayConfig(t, "tenants: [{name: a, domains: [outlet.test]}]\n"+stores), noModules); !strings.Contains(found.Error(), "outlet.test") {
		t.Errorf("a tenant's domain without a route: %v", found)
	}
}

// Whoever may send a PROXY header can claim any client's address.
func TestRelayTrustsFewBalancers(t *testing.T) {
	s := relayConfig(t, "relay: {clients: [{name: a, tenant: school, networks: [10.0.0.1]}]}\n")
	for trusted, refused := range map[string]bool{"10.1.0.0/16": false, "0.0.0.0/0": true} {
		s.Environ = []string{"SLUICE_LISTENERS__0__PROXY_PROTOCOL__TRUSTED=" + trusted}
		_, found := Load(s, noModules)
		if errs, _ := found.Split(); strings.Contains(errs.Error(), "open relay") != refused {
			t.Errorf("%s: %q", trusted, errs)
		}
	}
}

func TestRelayRoutes(t *testing.T) {
	if rt := mustLoad(t, relayConfig(t, "")).Policy.RelayRoute("firm", "far.test"); !rt.MX || rt.TLS != policy.TLSAuto {
		t.Errorf("the default: %+v", rt)
	}
	if rt := mustLoad(t, relayConfig(t, `relay: {routes: [{domains: ["*"], mx: true, max_connections: 3}]}`)).Policy.RelayRoute("firm", "far.test"); rt.MaxConnections != 3 {
		t.Errorf("max_connections: %+v", rt)
	}
	if rt := mustLoad(t, goodConfig(t, "")).Policy.RelayRoute("", "far.test"); rt != nil {
		t.Errorf("without a relay listener: %+v", rt)
	}
	p := mustLoad(t, relayConfig(t, `relay:
  routes:
    - {domains: ["*"], mx: true, tenant: firm}
    - {domains: ["*"], mx: true}
    - {domains: [.bank.test], mx: true, tls: verify}
    - {name: own, domains: [www.bank.test], mx: true, tenant: school}
`)).Policy
	for _, c := range [][3]string{
		{"firm", "far.test", "relay:firm:*"}, {"school", "far.test", "relay:*"}, {"", "far.test", "relay:*"},
		{"firm", "www.bank.test", "relay:.bank.test"}, {"school", "WWW.bank.test", "own"},
	} {
		if rt := p.RelayRoute(c[0], c[1]); rt.Name != c[2] || (rt.TLS == policy.TLSAuto) == (c[2] == "relay:.bank.test") {
			t.Errorf("%q: %s with TLS %d", c, rt.Name, rt.TLS)
		}
	}
}

func TestRelayDumpLoadsAgain(t *testing.T) {
	s := relayConfig(t, `relay:
  clients: [{name: a, tenant: firm, networks: [10.0.0.1]}]
  routes: [{domains: ["*"], mx: true}]
outgoing: {per_sender: "0", suspend: {unknown: 0}, attachments: {default: false}}
`)
	before := mustLoad(t, s)
	writeFile(t, s.File, before.Dump(true))
	after := mustLoad(t, s).Policy
	if after.SenderScope("firm", policy.Mailbox{}).ID() != before.Policy.SenderScope("firm", policy.Mailbox{}).ID() || after.RelayRoutes()[0].TLS != policy.TLSAuto {
		t.Errorf("another policy after\n%s", before.Dump(true))
	}
}

func TestSenderChoosesSettings(t *testing.T) {
	p := mustLoad(t, relayConfig(t, `shadow: true
soft: true
thresholds: {tag: 1, reject: 2}
rules: {literal.gtube: {off: true}}
block: [firm.test]
aliases: {all@firm.test: news@firm.test, out@firm.test: news@school.test}
outgoing: {leak: {words: [heron]}, suspend: {refused: 0}}
mailboxes: {news@school.test: {outgoing: {per_sender: 1/1h}}}
tenants:
  - name: school
  - name: firm
    outgoing: {per_sender: 20/1h, thresholds: {reject: 8}, leak: {words: [crane]}}
    domain_settings: {.firm.test: {outgoing: {per_sender: 30/1h}}}
    mailboxes: {news@firm.test: {outgoing: {per_sender: "0"}}}
`)).Policy
	for from, most := range map[policy.Mailbox]int{
		{Local: "a", Domain: "firm.test"}: 20, {Local: "a", Domain: "sub.firm.test"}: 30, {Local: "News+x", Domain: "FIRM.test"}: 0,
		{Local: "all", Domain: "firm.test"}: 0, {Local: "out", Domain: "firm.test"}: 20, {Local: "news", Domain: "school.test"}: 20, {}: 20,
	} {
		sc := p.SenderScope("firm", from)
		if l := sc.Outgoing(); l.PerSender.Most != most || l.PerTenant != (policy.Rate{Most: 10000, Per: time.Hour}) || sc.Tenant != "firm" ||
			l.SuspendUnknown != 20 || l.SuspendRefused != 0 || !slices.Equal(l.LeakWords, []string{"heron", "crane"}) {
			t.Errorf("%s: %+v", from.AppendTo(nil), l)
		}
	}
	for _, c := range []struct {
		tenant  string
		finding policy.Finding
		want    policy.Action
	}{
		{"firm", policy.Finding{Rule: "a.b", Score: 7}, policy.Deliver}, {"firm", policy.Finding{Rule: "a.b", Score: 8}, policy.Reject},
		{"school", policy.Finding{Rule: "a.b", Score: 14}, policy.Deliver}, {"school", policy.Finding{Rule: "a.b", Score: 15}, policy.Reject},
		{"firm", policy.Finding{Rule: "literal.gtube", Force: policy.Reject}, policy.Reject},
		{"firm", policy.Finding{Rule: "a.b", Force: policy.Tag}, policy.Deliver},
		{"firm", policy.Finding{Rule: "a.b", Force: policy.Quarantine}, policy.Defer},
	} {
		from := policy.Mailbox{Local: "postmaster", Domain: c.tenant + ".test"}
		if d := p.Decide(&policy.Case{Scope: p.SenderScope(c.tenant, from), Sender: from, Findings: []policy.Finding{c.finding}}); d.Action != c.want {
			t.Errorf("%+v: %s", c, d.Action)
		}
	}
}

// A route for "*" must not make every domain ours: its tenant could send as anybody.
func TestStarHoldsNoDomain(t *testing.T) {
	p := mustLoad(t, relayConfig(t, `  - {tenant: school, domains: ["*"], servers: [{address: "127.0.0.1:9"}]}`+"\n")).Policy
	_, ours := p.HolderOf("far.test")
	if firm, _ := p.HolderOf("a.firm.test"); ours || firm != "firm" || p.Receives(policy.Mailbox{Local: "a", Domain: "far.test"}) {
		t.Errorf("far.test is ours: %t; a.firm.test is of %q", ours, firm)
	}
}
