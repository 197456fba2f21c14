package config

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"sluice/policy"
	"sluice/policy/mailaddr"
)

// Tags in config.go check single values. The checks here compare several settings.

// check reports settings that contradict each other, reads the files that they name, and builds the
// policy.
func (l *File) check() {
	l.checkPresence()
	l.checkListeners()
	l.checkSockets()
	l.checkRoutes()
	l.checkRelay()
	l.checkReports()
	l.checkConsole()
	l.checkStores()
	l.checkACME()
	l.checkVault()
	l.checkModules()
	l.checkProvision()
	l.checkRest()
	l.checkRedisTLS()
	l.inheritMay()
	l.buildPolicy()
}

// Errorf reports an error in the setting at path.
func (l *File) Errorf(path, format string, args ...any) {
	l.problems.errorf(l.at(path), format, args...)
}

// Warnf reports a warning about the setting at path.
func (l *File) Warnf(path, format string, args ...any) {
	l.problems.warnf(l.at(path), format, args...)
}

// Faulty reports whether the setting at path has an error.
func (l *File) Faulty(path string) bool {
	at := l.at(path)
	return l.faulty[path] || slices.ContainsFunc(l.problems, func(p Problem) bool { return p.At == at && !p.Warning })
}

// Report reports err, which a package returned for its settings, unless it is nil. The paths in
// policy.Errors get the prefix. A setting that has an error already gets no second one.
func (l *File) Report(prefix string, err error) {
	all, ok := errors.AsType[policy.Errors](err)
	if err != nil && !ok {
		l.Errorf("", "%v", err)
	}
	for _, e := range all {
		if path := prefix + e.Path; !l.Faulty(path) {
			l.Errorf(path, "%q: %s", lastKey(path), e.Problem)
		}
	}
}

// checkPresence reports required settings of the top level that no source has set.
func (l *File) checkPresence() {
	for _, key := range []string{"hostname", "listeners", "routes"} {
		found := map[string]bool{"hostname": l.Hostname != "", "listeners": len(l.Listeners) > 0, "routes": len(l.Routes) > 0}
		switch {
		case found[key], l.faulty[key], l.faulty[""]:
		case l.isSet(key):
			l.Errorf(key, "%q is empty", key)
		default:
			l.problems.errorf(Position{File: l.name, Line: 1, Column: 1}, "key %q is missing", key)
		}
	}
}

func (l *File) checkListeners() {
	names := map[string]bool{}
	l.Certificates = make([][]tls.Certificate, len(l.Listeners))
	for i := range l.Listeners {
		c, path := &l.Listeners[i], fmt.Sprintf("listeners[%d]", i)
		if c.Name == "" {
			c.Name = defaultListenerName(c, i, names)
		}
		if names[c.Name] {
			l.Errorf(path+".name", "another listener is called %q", c.Name)
		}
		names[c.Name] = true
		l.Certificates[i] = l.listenerCertificates(c, path+".tls")
		for j, p := range c.ProxyProtocol.Trusted {
			if p.IsValid() && p.Bits() == 0 {
				l.Warnf(fmt.Sprintf("%s.proxy_protocol.trusted[%d]", path, j), "everybody may claim any address")
			}
		}
	}
}

// defaultListenerName returns smtp or smtps; if that is taken, the port is added, and then i.
func defaultListenerName(c *Listener, i int, taken map[string]bool) string {
	name := "smtp"
	if c.TLS.Implicit {
		name = "smtps"
	}
	if taken[name] {
		_, port, _ := net.SplitHostPort(string(c.Address))
		name += "-" + port
	}
	if taken[name] {
		name += fmt.Sprintf("-%d", i)
	}
	return name
}

func (l *File) checkRoutes() {
	for i := range l.Routes {
		r, path := &l.Routes[i], itemPath("routes", i)
		l.checkRoute(r, path)
		if r.TLS == "auto" {
			l.Errorf(path+".tls", "tls: auto is only for relay.routes")
		}
		if j := slices.Index(r.Domains, "*"); j >= 0 && !r.MX {
			l.Warnf(fmt.Sprintf("%s.domains[%d]", path, j), "mail for every domain goes to these servers; they must reject what is not theirs")
		}
	}
}

// checkRoute checks a route of incoming or outgoing mail.
func (l *File) checkRoute(r *Route, path string) {
	proven := r.TLS == "verify" || r.TLS == "pin" || r.TLS == "dane"
	if (r.Auth.Username == "") != (r.Auth.Password == "") && !l.faulty[path+".auth"] {
		l.Errorf(path+".auth", "username and password belong together")
	}
	if r.Auth.Username != "" && !proven {
		l.Errorf(path+".auth", "auth needs tls: verify, pin or dane; %q does not prove who gets the password", r.TLS)
	}
	if r.Name == policy.AtSender {
		l.Warnf(path+".name", "quarantine: sender has mail stay with its sender, it does not go to this route; use another name")
	}
	if r.Implicit && r.TLS == "none" {
		l.Errorf(path+".implicit_tls", "implicit_tls and tls: none contradict each other")
	}
	if (r.TLSName != "" || r.CA != "") && !proven && r.TLS != "auto" {
		l.warnIneffective(path+".tls", "tls_name and ca have no effect with tls: %s", r.TLS)
	}
	if r.MX && r.Identity != "none" {
		l.Warnf(path+".identity", "servers found by MX hardly take identity: %s", r.Identity)
	}
	if !r.MX && l.isSet(path+".max_connections") && r.MaxConns != policy.DefaultMaxConnections {
		l.Errorf(path+".max_connections", "only for mx: true; set max_connections of each server instead")
	}
	if r.MaxMessage > l.Limits.MaxMessage {
		l.Errorf(path+".max_message", "%s is more than limits.max_message, %s", r.MaxMessage, l.Limits.MaxMessage)
	}
	for j, s := range r.Servers {
		l.checkServer(r, s, itemPath(path+".servers", j)+".address")
	}
}

// Greylists reports whether any level turns greylisting on.
func (l *File) Greylists() bool { return l.greylists }

// eachAddress calls f for each address that receives reports: with its path, and in lower case.
func (c *Reports) eachAddress(f func(path, address string)) {
	if c.Spam != "" {
		f("reports.spam", mailaddr.Lower(c.Spam))
	}
	if c.Ham != "" {
		f("reports.ham", mailaddr.Lower(c.Ham))
	}
	for i, trap := range c.Traps {
		f(fmt.Sprintf("reports.traps[%d]", i), mailaddr.Lower(trap))
	}
}

func (l *File) checkReports() {
	seen := map[string]bool{}
	l.Reports.eachAddress(func(path, address string) {
		if seen[address] {
			l.Errorf(path, "this address stands here twice")
		}
		seen[address] = true
	})
	token := l.Reports.Token
	if l.Fingerprint.Memory == 0 && (len(seen) > 0 || token != "") {
		l.Errorf("reports", "without memory (fingerprint.memory: 0) nothing can be learned from reports")
	}
	if token != "" && len(token) < leastKey {
		l.Warnf("reports.token", "a token of %d bytes can be guessed; %s", len(token), MakeSecret)
	}
}

func (l *File) checkConsole() {
	c := &l.Console
	for i, t := range c.Tokens {
		l.checkTenant(t.Tenant, fmt.Sprintf("console.tokens[%d].tenant", i))
		if t.Role == "operator" && t.Tenant != "" {
			l.warnIneffective(fmt.Sprintf("console.tokens[%d].role", i),
				`the token %q has a tenant, so it is only an admin of %q; write "role: admin", or leave out the tenant to make it an operator`, t.Name, t.Tenant)
		}
	}
	l.ConsoleCertificate = l.certificate(c.TLS, "console.tls")
	l.checkWebhook()
	u, err := url.Parse(string(c.URL))
	if err != nil || c.URL == "" {
		return
	}
	// Behind a reverse proxy all requests come from this host, which /-/… trusts.
	if c.Address == "" && !isLoopback(u.Hostname()) {
		l.Errorf("console.url", "people from elsewhere need an address of their own: set console.address")
	}
	if strings.Trim(u.Path, "/")+u.RawQuery != "" {
		l.Errorf("console.url", "the console needs a name of its own; write %q", u.Scheme+"://"+u.Host)
	}
}

// checkWebhook quotes no part of the URL.
func (l *File) checkWebhook() {
	const path = "console.webhook"
	if !l.isSet(path) || l.faulty[path] {
		return
	}
	u, err := url.Parse(string(l.Console.Webhook))
	switch {
	case l.Console.Webhook == "":
		l.Warnf(path, `"webhook" is empty, so no webhook is told of problems`)
	case err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Hostname() == "":
		l.Errorf(path, `"webhook": want a URL such as https://HOST/PATH, on one line`)
	case u.Scheme == "http" && !isLoopback(u.Hostname()):
		l.Warnf(path, `"webhook": without https, anybody on the way can read the problems and this URL`)
	}
}

func isLoopback(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && ip.IsLoopback()
}

func (l *File) checkStores() {
	if len(l.Stores) > 0 && len(l.Console.Secret) == 0 {
		l.Errorf("stores", "what is kept there is sealed with console.secret, which is missing; %s", MakeSecret)
	}
	for i, s := range l.Stores {
		path := fmt.Sprintf("stores[%d]", i)
		if slices.ContainsFunc(l.Stores[:i], func(other Store) bool { return other.Name == s.Name }) {
			l.Errorf(path+".name", "another store is called %q", s.Name)
		}
		if u, err := url.Parse(string(s.URL)); err == nil && u.Scheme == "http" && !isLoopback(u.Hostname()) {
			l.Warnf(path+".url", "without TLS others on the way can delete or hold back what is kept; they cannot read it")
		}
	}
}

// longestTarpit is the longest wait for a refusal: a minute. Senders wait five minutes (RFC 5321
// section 4.5.3.2.3), but meanwhile nobody else can use the session.
const longestTarpit = time.Minute

// manyRecipients is the largest limits.recipients without a warning: 1,000, the default of
// Postfix. Packages tracking and reports have room for that many.
const manyRecipients = 1000

func (l *File) checkRest() {
	if c := &l.Cluster; len(c.Secret) == 0 && (len(c.Peers) > 0 || c.Redis != "") && !l.faulty["cluster.secret"] {
		l.Errorf("cluster.secret", `"peers" and "redis" need a secret that all pods share; %s, and secret: "${file:PATH}" reads it from a file`, MakeSecret)
	}
	if t := l.Connection.Tarpit; t > longestTarpit {
		l.Errorf("connection.tarpit", "%s is too long; want at most %s", FormatDuration(t), FormatDuration(longestTarpit))
	}
	address, network := &l.Connection.PerAddress, &l.Connection.PerNet
	for key, of := range map[string][2]Rate{
		"sessions":   {address.Sessions, network.Sessions},
		"messages":   {address.Messages, network.Messages},
		"recipients": {address.Recipients, network.Recipients},
	} {
		if a, n := of[0], of[1]; n.Most > 0 && a.Most > n.Most && a.Per <= n.Per {
			l.warnIneffective("connection.per_address."+key, "%s is never reached: its network may have no more than %s", a, n)
		}
	}
	if n := l.Limits.Recipients; n > manyRecipients {
		l.Warnf("limits.recipients", "%d is obeyed, but those beyond %d may not find the message in the console, be told that it is quarantined, or report it", n, manyRecipients)
	}
	if l.Lookahead > l.Limits.Memory {
		l.Errorf("lookahead", "%s is more than limits.memory, %s", l.Lookahead, l.Limits.Memory)
	}
	if l.Hostname != "" && !strings.Contains(string(l.Hostname), ".") {
		l.Warnf("hostname", "%q has no domain; mail servers reject such a name (RFC 5321 section 4.1.1.1)", l.Hostname)
	}
}
