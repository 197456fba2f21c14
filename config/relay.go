package config

import (
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"time"

	"sluice/config/ineffective"
	"sluice/internal/textfile"
	"sluice/policy"
)

// Relay has the settings for outgoing mail that are the same for all senders.
type Relay struct {
	Clients         []RelayClient  `key:"clients" doc:"Mail servers that may send to any domain, at a listener with relay: true. A client must give every proof that its entry names."`
	Routes          []Route        `key:"routes" doc:"Which way outgoing mail takes. A route with a tenant is only for the mail of that tenant, and wins over one for the same domain without. tls is auto by default if mx is set. The keys recipient, contact, shadow, soft and spool are refused here. Unset: all domains by MX."`
	PrivateNetworks []netip.Prefix `key:"private_networks" doc:"Private networks to which the DNS of other people's domains may lead. Unset: only public addresses are contacted."`
	Patience        time.Duration  `key:"patience" default:"10s" min:"1ms" doc:"How long a domain may answer nobody. After that only one transaction waits for it, and others are deferred at once."`
	Ports           RelayPorts     `key:"ports" doc:"Ports of other people's servers, for tests."`
	DKIM            []SigningKey   `key:"dkim" doc:"Keys with which outgoing mail is signed."`
	Encrypt         []RecipientKey `key:"encrypt" doc:"Recipients whose mail is encrypted."`
	Decrypt         []TenantKey    `key:"decrypt" doc:"Keys with which incoming PGP/MIME mail is opened for scanning."`
}

type RelayClient struct {
	Name     string         `key:"name" needs:"yes" doc:"Name in the log, and the user name for AUTH."`
	Tenant   string         `key:"tenant" doc:"The tenant for whose domains it sends. Unset: the domains of routes without a tenant."`
	Networks []netip.Prefix `key:"networks" doc:"Where it connects from. Without a password or a field, a public network may be at most a /24 or a /48."`
	Password Secret         `key:"password" doc:"Password for AUTH PLAIN or LOGIN, which need TLS. From a file."`
	Field    RelayField     `key:"field" doc:"A header field that each message must have exactly once, for providers whose customers share addresses. It needs TLS, and is removed."`
}

type RelayField struct {
	Name  string `key:"name" needs:"yes" doc:"Name of the field, such as X-Relay-Key."`
	Value Secret `key:"value" needs:"yes" doc:"Its secret value, from a file."`
}

type RelayPorts struct {
	SMTP  int `key:"smtp" default:"25" min:"1" doc:"Port of MX hosts."`
	HTTPS int `key:"https" default:"443" min:"1" doc:"Port of MTA-STS policies."`
}

type SigningKey struct {
	Domain   string `key:"domain" needs:"yes" doc:"The domain that signs. Mail from its subdomains is signed too."`
	Selector string `key:"selector" needs:"yes" doc:"Name of the key in the DNS, before ._domainkey."`
	Key      string `key:"key" needs:"yes" file:"name" doc:"PEM file with the private key."`
}

type RecipientKey struct {
	Tenant string `key:"tenant" doc:"The tenant whose mail is encrypted. Unset: senders without a tenant."`
	To     string `key:"to" needs:"yes" doc:"An address, or a domain for all its addresses."`
	Key    string `key:"key" needs:"yes" file:"name" doc:"File with an OpenPGP public key or an S/MIME certificate."`
}

type TenantKey struct {
	Tenant string `key:"tenant" doc:"The tenant whose mail is opened. Unset: recipients without a tenant."`
	Key    string `key:"key" needs:"yes" file:"name" doc:"File with an OpenPGP private key."`
}

// Outgoing has the fields of policy.OutgoingLevel.
type Outgoing struct {
	PerSender   *Rate              `key:"per_sender" doc:"Recipients of one sender. 0: no limit. Unset at all levels: 500/1h."`
	PerTenant   *Rate              `key:"per_tenant" doc:"Recipients of all senders of a tenant; not for domains and mailboxes. 0: no limit. Unset at all levels: 10000/1h."`
	Suspend     Suspend            `key:"suspend" doc:"When a sender's account counts as stolen, and its mail is deferred."`
	Leak        Leak               `key:"leak" doc:"Data loss prevention (DLP)."`
	Thresholds  OutgoingThresholds `key:"thresholds" doc:"The score from which outgoing mail is rejected."`
	Rules       map[string]Rule    `key:"rules" doc:"As rules for incoming mail. The actions are deliver, defer and reject."`
	UserRules   []UserRule         `key:"user_rules" doc:"As user_rules for incoming mail, with the same three actions."`
	Attachments Attachments        `key:"attachments" doc:"Files that must not be sent. Unset at all levels: the built-in list."`
	Shadow      bool               `key:"shadow" default:"false" doc:"Compute and log every verdict, but deliver all mail of clients. It lets nobody else send."`
	Soft        bool               `key:"soft" default:"false" doc:"Answer 4xx where policy would reject with 5xx."`
}

type Suspend struct {
	Unknown *int `key:"unknown" min:"0" doc:"Unknown recipients within an hour, if they are 30 % of the sender's. 0: never. Unset at all levels: 20."`
	Refused *int `key:"refused" min:"0" doc:"Messages within an hour that were rejected as spam or malware. Those for the same recipients count once. 0: never. Unset at all levels: 5."`
}

type Leak struct {
	Cards *int     `key:"cards" min:"0" doc:"Reject a message with so many different numbers of payment cards. 0 or unset at all levels: never."`
	IBANs *int     `key:"ibans" min:"0" doc:"The same for IBANs."`
	Words []string `key:"words" doc:"Reject a message with one of these words or phrases, in any case. Those of all levels apply."`
}

type OutgoingThresholds struct {
	Reject *float64 `key:"reject" doc:"Reject with 5xx. 0: never. Unset at all levels: 15."`
}

// Relays reports whether a listener takes outgoing mail.
func (c *Config) Relays() bool {
	return slices.ContainsFunc(c.Listeners, func(l Listener) bool { return l.Relay })
}

// checkRelay reports what is wrong with the settings under relay, as far as package policy does not.
func (l *File) checkRelay() {
	r := &l.Relay
	switch {
	case len(r.Clients) > 0 && !l.Relays():
		l.warnIneffective("relay.clients", "no listener has relay: true, so these cannot send")
	case len(r.Clients) == 0 && l.Relays() && l.Provision.Route == "" && !l.faulty["relay.clients"]:
		l.Warnf("listeners", "a listener has relay: true, but without relay.clients nobody may send")
	}
	for i := range r.Clients {
		l.checkRelayClient(&r.Clients[i], fmt.Sprintf("relay.clients[%d]", i))
	}
	for i := range r.Routes {
		l.checkRelayRoute(&r.Routes[i], fmt.Sprintf("relay.routes[%d]", i))
	}
	if len(r.Routes) > 0 && !slices.ContainsFunc(r.Routes, func(rt Route) bool { return rt.Tenant == "" && slices.Contains(rt.Domains, "*") }) {
		l.Warnf("relay.routes", `mail to domains without a route is rejected; {domains: ["*"], mx: true} delivers it`)
	}
	for key, port := range map[string]int{"smtp": r.Ports.SMTP, "https": r.Ports.HTTPS} {
		if port > 65535 {
			l.Errorf("relay.ports."+key, "%q: %d is no port", key, port)
		}
	}
	if l.Relays() && l.Limits.MaxMessage >= l.Limits.Memory/2 {
		l.Warnf("limits.memory", "an outgoing message is held whole in half of limits.memory, so it cannot have limits.max_message, %s", l.Limits.MaxMessage)
	}
}

func (l *File) checkRelayClient(c *RelayClient, path string) {
	for at, secret := range map[string]Secret{".password": c.Password, ".field.value": c.Field.Value} {
		switch {
		case !l.isSet(path+at) || l.faulty[path+at]:
			continue
		case secret == "": // an empty file must not remove a proof
			l.Errorf(path+at, "%q is empty", lastKey(path+at))
		case len(secret) < leastKey:
			l.Warnf(path+at, "%d bytes can be guessed; %s", len(secret), MakeSecret)
		}
		if l.Relays() && !slices.ContainsFunc(l.Listeners, func(c Listener) bool { return c.Relay && c.TLS.Offered() }) {
			l.Errorf(path+at, "%q needs TLS, but no listener with relay: true has a certificate", lastKey(path+at))
		}
	}
	if c.Password != "" || len(c.Networks) == 0 {
		return
	}
	for i, p := range c.Networks {
		if c.Field.Name == "" && p.IsValid() && !policy.IsWide(p) && p.Addr().Is4() && p.Bits() < 24 {
			l.Warnf(fmt.Sprintf("%s.networks[%d]", path, i), "behind NAT, Docker or a balancer, strangers come from such a network too; name the servers, or add a password")
		}
	}
	for i, listener := range l.Listeners {
		for j, p := range listener.ProxyProtocol.Trusted {
			if at := fmt.Sprintf("listeners[%d].proxy_protocol.trusted[%d]", i, j); listener.Relay && p.IsValid() && policy.IsWide(p) && !l.Faulty(at) {
				l.Errorf(at, "anybody in this network could claim the address of client %q (open relay); name only your balancers", c.Name)
			}
		}
	}
}

func (l *File) checkRelayRoute(r *Route, path string) {
	if r.MX && !l.isSet(path+".tls") {
		r.TLS = "auto"
	}
	if r.TLS == "auto" && !r.MX {
		l.Errorf(path+".tls", "tls: auto needs mx: true, as DANE and MTA-STS are about a domain's MX hosts")
	}
	if r.MX && r.Auth.Username != "" {
		l.Errorf(path+".auth", "with mx: true the servers of other people would get the password")
	}
	for key, set := range map[string]bool{
		"recipient": r.Recipient != "", "contact": r.Contact != "", "shadow": r.Shadow, "soft": r.Soft, "spool": l.isSet(path + ".spool"),
	} {
		if set {
			l.Errorf(path+"."+key, "%q is only for the routes of incoming mail", key)
		}
	}
	l.checkRoute(r, path)
}

// relaySettings returns the clients and routes for package policy.
func (l *File) relaySettings() (out policy.RelaySettings) {
	for _, c := range l.Relay.Clients {
		out.Clients = append(out.Clients, policy.RelayClient{
			Name: c.Name, Tenant: c.Tenant, Networks: c.Networks, Password: string(c.Password),
			FieldName: c.Field.Name, FieldValue: string(c.Field.Value),
		})
	}
	for i := range l.Relay.Routes {
		out.Routes = append(out.Routes, l.route(&l.Relay.Routes[i], fmt.Sprintf("relay.routes[%d]", i)))
	}
	// Without a relay listener, not even our own mail goes to other people's servers unless a route says so.
	if len(out.Routes) == 0 && l.Relays() {
		out.Routes = []policy.Route{{Domains: []string{"*"}, MX: true, TLS: policy.TLSAuto}}
	}
	return out
}

// checkRelayReach reports clients, routes and keys that are for nobody, and key files that cannot be
// read. It needs the policy.
func (l *File) checkRelayReach() {
	r := &l.Relay
	checkKey := func(path, tenant, file string) {
		if tenant != "" && l.Policy.SenderScope(tenant, policy.Mailbox{}).Tenant != tenant {
			l.Errorf(path+".tenant", `"tenant": no tenant has this name`)
		}
		if _, err := textfile.ReadKey(file); err != nil && !l.Faulty(path+".key") {
			l.Errorf(path+".key", "%v", err)
		}
	}
	for i, c := range r.Clients {
		if len(l.Policy.Scope(policy.Mailbox{}).TenantDomains()) == 0 && c.Tenant == "" {
			l.Errorf(fmt.Sprintf("relay.clients[%d]", i), "client %q needs a tenant, as no route without one names a domain for which it could send", c.Name)
		}
	}
	for i, rt := range r.Routes {
		for j, domain := range rt.Domains {
			if !policy.IsPattern(domain) && l.Policy.Receives(policy.Mailbox{Domain: domain}) {
				l.warnIneffective(fmt.Sprintf("relay.routes[%d].domains[%d]", i, j), "has no effect: mail for %s goes by routes", domain)
			}
		}
	}
	for i, k := range r.DKIM {
		path := fmt.Sprintf("relay.dkim[%d]", i)
		checkKey(path, "", k.Key)
		_, wrong := policy.NormalDomain(k.Domain)
		_, ours := l.Policy.HolderOf(k.Domain)
		_, below := l.Policy.HolderOf("x." + k.Domain)
		switch {
		case l.Faulty(path + ".domain"):
		case wrong != nil:
			l.Errorf(path+".domain", `"domain": %v`, wrong)
		case !ours && !below:
			l.warnOfDomain(path+".domain", "no tenant and no route of this file has", k.Domain)
		}
		if (!IsDomain(k.Selector) || strings.ContainsFunc(k.Selector, func(r rune) bool { return r > '~' })) && !l.Faulty(path+".selector") {
			l.Errorf(path+".selector", `"selector": %q is no name in the DNS`, k.Selector)
		}
		if slices.ContainsFunc(r.DKIM[:i], func(o SigningKey) bool {
			return strings.EqualFold(o.Domain, k.Domain) && strings.EqualFold(o.Selector, k.Selector)
		}) {
			l.Errorf(path+".selector", "another key of this domain has this selector")
		}
	}
	for i, k := range r.Encrypt {
		path := fmt.Sprintf("relay.encrypt[%d]", i)
		checkKey(path, k.Tenant, k.Key)
		_, err := policy.NormalDomain(k.To)
		if strings.Contains(k.To, "@") {
			_, err = policy.ParseMailbox(k.To)
		}
		if err != nil && !l.Faulty(path+".to") {
			l.Errorf(path+".to", `"to": %v`, err)
		} else if ineffective.HasStar(k.To) {
			l.warnIneffective(path+".to", StarInAddress+", so this mail leaves unencrypted; write %q for every recipient there", policy.DomainOf(k.To))
		}
	}
	for i, k := range r.Decrypt {
		checkKey(fmt.Sprintf("relay.decrypt[%d]", i), k.Tenant, k.Key)
	}
}

// outgoing returns a level's settings for outgoing mail, or nil if it has none.
func (l *File) outgoing(c *Outgoing, path string, lists *listReader) *policy.OutgoingLevel {
	if !l.isSet(path) {
		return nil
	}
	level := l.level(&Level{Rules: c.Rules, UserRules: c.UserRules, Attachments: c.Attachments}, path, lists)
	if len(level.Rules) == 0 {
		level.Rules = nil
	}
	out := policy.OutgoingLevel{
		PerSender: (*policy.Rate)(c.PerSender), PerTenant: (*policy.Rate)(c.PerTenant),
		SuspendUnknown: c.Suspend.Unknown, SuspendRefused: c.Suspend.Refused,
		LeakCards: c.Leak.Cards, LeakIBANs: c.Leak.IBANs, LeakWords: append([]string(nil), c.Leak.Words...),
		Reject: c.Thresholds.Reject, Rules: level.Rules, UserRules: level.UserRules, Attachments: level.Attachments,
		Shadow: c.Shadow, Soft: c.Soft,
	}
	if reflect.ValueOf(out).IsZero() { // only defaults were written, as in a dump
		return nil
	}
	return &out
}
