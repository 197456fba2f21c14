package upstream

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"sluice/mail/dns"
	"sluice/mail/wire"
	"sluice/policy"
)

// A CheckResult is what Check found at one server of a route.
type CheckResult struct {
	Route   string `json:"route"`
	Server  string `json:"server"`            // host:port, or a domain whose MX was not found
	Works   bool   `json:"works"`             // mail can be delivered there
	Found   string `json:"found,omitempty"`   // what the server offers; empty if it does not work
	Problem string `json:"problem,omitempty"` // empty: none
	Remedy  string `json:"remedy,omitempty"`  // for the problem
}

// String returns the result as one line.
func (r CheckResult) String() string {
	found := slices.DeleteFunc([]string{r.Found, r.Problem, r.Remedy}, func(s string) bool { return s == "" })
	return r.Route + ": " + r.Server + ": " + strings.Join(found, "; ")
}

// Check opens a session to every server of the routes, as for mail, closes it again, and
// returns a result for each server. For a route by MX it checks the servers of the
// domains that the route names, as those of a wildcard are not known.
func (p *Servers) Check(ctx context.Context, settings *Settings, routes []*policy.Route) []CheckResult {
	var results []CheckResult
	var pools []*pool // of the results; nil: there is no server to ask
	added := map[*pool]bool{}
	add := func(r CheckResult, pl *pool) { results, pools, added[pl] = append(results, r), append(pools, pl), true }
	for _, rt := range routes {
		domains := knownDomains(rt)
		if len(domains) == 0 {
			add(CheckResult{Route: rt.Name, Server: "MX", Works: true, Found: "looked up for each recipient"}, nil)
		}
		for _, domain := range domains {
			set, err := p.targets(ctx, settings, rt, domain)
			if e, failed := errors.AsType[*wire.ReplyError](err); failed {
				add(CheckResult{
					Route: rt.Name, Server: domain, Problem: e.Err.Error(), Remedy: "correct the domain's MX records, or name its servers",
				}, nil)
				continue
			}
			for pl := range set.pools() {
				if !added[pl] {
					add(CheckResult{Route: rt.Name, Server: pl.host.address}, pl)
				}
			}
		}
	}
	several(len(results), func(i int) {
		if pools[i] != nil {
			p.check(ctx, settings, pools[i], &results[i])
		}
	})
	return results
}

// several calls f with 0 to n-1, up to eight at once, and waits for all calls. A panic ends only
// the call in which it occurs.
func several(n int, f func(i int)) {
	var running sync.WaitGroup
	room := make(chan struct{}, 8)
	for i := range n {
		room <- struct{}{}
		running.Go(func() {
			defer func() {
				<-room
				if recover() != nil {
					panics.Inc()
				}
			}()
			f(i)
		})
	}
	running.Wait()
}

// check opens a session to a server and fills in r.
func (p *Servers) check(ctx context.Context, settings *Settings, pl *pool, r *CheckResult) {
	until := time.Now().Add(settings.Timeouts.ConnectAll)
	limited, cancel := context.WithDeadline(ctx, until)
	defer cancel()
	u, fault := p.dial(ctx, limited, pl, &request{settings: settings, deadline: until, dialling: until})
	if fault != nil {
		r.Problem, r.Remedy = fault.reason(pl), remedy(fault)
		return
	}
	defer u.close()
	r.Works, r.Found = true, u.offers()
	limit := pl.route.Largest(settings.MaxMessage)
	switch size := u.ehlo.Size; {
	case pl.route.Identity == policy.IdentityXCLIENT && !u.ehlo.Ext.Has(wire.XClient):
		r.Problem, r.Remedy = "XCLIENT is not offered to us", "let the server trust this host (Postfix: smtpd_authorized_xclient_hosts)"
	case pl.route.Identity == policy.IdentityXFORWARD && !u.ehlo.Ext.Has(wire.XForward):
		r.Problem, r.Remedy = "XFORWARD is not offered to us", "let the server trust this host (Postfix: smtpd_authorized_xforward_hosts)"
	case pl.route.ClientCert != nil && !u.certAsked:
		r.Problem, r.Remedy = "the server does not ask for our client certificate", "let it ask (Postfix: smtpd_tls_ask_ccert = yes), or leave out client_cert"
	case size > 0 && size < limit:
		r.Problem = fmt.Sprintf("the server takes %d bytes, we take %d", size, limit)
		r.Remedy = "raise the server's limit (Postfix: message_size_limit), or set max_message for the route"
	}
}

// offers describes the session for operators: TLS, and the server's extensions that matter to us.
func (u *session) offers() string {
	words := []string{"clear text"}
	if u.tls != "" {
		words[0] = u.tls
	}
	if u.certAsked && u.pool.route.ClientCert != nil {
		words = append(words, "client certificate")
	}
	for _, e := range []struct {
		ext  wire.Extensions
		name string
	}{{wire.Pipelining, "PIPELINING"}, {wire.Chunking, "CHUNKING"}, {wire.SMTPUTF8, "SMTPUTF8"}, {wire.DSN, "DSN"}} {
		if u.ehlo.Ext.Has(e.ext) {
			words = append(words, e.name)
		}
	}
	switch id := u.pool.route.Identity; {
	case id == policy.IdentityXCLIENT && u.ehlo.Ext.Has(wire.XClient):
		words = append(words, "XCLIENT")
	case id == policy.IdentityXFORWARD && u.ehlo.Ext.Has(wire.XForward):
		words = append(words, "XFORWARD")
	}
	if u.ehlo.Size > 0 {
		words = append(words, fmt.Sprint("SIZE ", u.ehlo.Size))
	}
	return strings.Join(words, ", ")
}

// remedies has what an operator can do about an error, the most specific errors first.
var remedies = []struct {
	err    error
	remedy string
}{
	{errPrivate, "name the server in the route, if it belongs to this installation"},
	{errNoStartTLS, "let the server offer STARTTLS, or set tls: may or tls: none for the route"},
	{errInjected, "look for who changes the connection on its way"},
	{errNeedsCert, "set client_cert for the route, and let the server know that certificate"},
	{errOurCert, "let the server know the certificate or its CA; it must be in force and made for clients"},
	{errPin, "put the SHA-256 of the server's public key in pins"},
	{errNoTLSA, "publish TLSA records under DNSSEC and use a resolver that validates, or set tls: verify"},
	{errDANE, "publish the TLSA record of the server's certificate"},
	{errPlainAuth, "set tls: verify, pin or dane for the route"},
	{errNoAuth, "let the server offer AUTH PLAIN, or remove auth from the route"},
	{errLoop.Err, "point the route to the recipient's own server"},
}

// remedy returns what an operator can do about a fault.
func remedy(fault *dialError) string {
	for _, r := range remedies {
		if errors.Is(fault, r.err) {
			return r.remedy
		}
	}
	if dns.IsNotFound(fault) {
		return "correct the server's name"
	}
	if _, is := errors.AsType[x509.HostnameError](fault); is {
		return "set tls_name to a name that the certificate has"
	}
	if _, is := errors.AsType[x509.UnknownAuthorityError](fault); is {
		// ca would replace all other roots, and a public CA's keys change.
		if e, is := errors.AsType[*tls.CertificateVerificationError](fault); is && IsFromPublicCA(e.UnverifiedCertificates[0]) {
			return "the certificate is from a public CA, so leave out ca and pins; " + DescribeRootRemedy(e.UnverifiedCertificates)
		}
		return "set ca to the file of the CA that signed the certificate, or tls: pin"
	}
	if e, is := errors.AsType[x509.CertificateInvalidError](fault); is && e.Reason == x509.Expired {
		return "renew the server's certificate"
	}
	if e, is := errors.AsType[*refusal](fault); is {
		if e.what == ourCredentials {
			return "correct username and password"
		}
		if e.reply.Code == 421 && strings.HasPrefix(e.reply.Enhanced, "4.3.") { // Postfix, when it has waited in vain
			return remedyFor[dialBanner]
		}
		return "let the server accept this host"
	}
	return remedyFor[fault.result]
}

var remedyFor = map[dialResult]string{
	dialDNS:     "look at the resolver",
	dialRefused: "start the mail server, or correct address and port",
	dialTimeout: "let the firewalls on the way pass the port, or correct address and port",
	dialTLS:     "look at the server's TLS settings",
	dialBanner:  "look at the server's log; if it expects a PROXY header, set identity",
}

// probeDomains is the largest number of domains that are probed for a route by MX: 8.
const probeDomains = 8

// Probe asks the servers of the routes in the background which extensions they offer, so that Offer
// is right for the first clients, too. It returns at once. routes are all that are in force. A server
// is asked once for all routes with the same terms, and not again while its offer is known.
func (p *Servers) Probe(ctx context.Context, settings *Settings, routes []*policy.Route) {
	due := p.named.follow(routes, &p.lessons)
	p.running.Go(func() { p.probeEach(ctx, settings, due) })
}

func (p *Servers) probeEach(ctx context.Context, settings *Settings, due []namedServer) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(p.ctx, cancel)()
	several(len(due), func(i int) {
		s := &due[i]
		defer p.named.asked(s.key)
		if !s.route.MX {
			if pl, err := p.pool(s.route, s.server, false); err == nil {
				p.probe(ctx, settings, pl)
			}
			return
		}
		domains := knownDomains(s.route)
		for _, domain := range domains[:min(len(domains), probeDomains)] {
			set, err := p.targets(ctx, settings, s.route, domain)
			if err != nil {
				continue // the first mail will show the error
			}
			for pl := range set.pools() {
				p.probe(ctx, settings, pl)
			}
		}
	})
}

// knownDomains returns the domains whose servers are known before there is mail: for a route
// by MX, the domains without a wildcard; for any other route, only "", which stands for all.
func knownDomains(rt *policy.Route) []string {
	switch {
	case !rt.MX:
		return []string{""}
	case !rt.Recipient.IsNull():
		return []string{rt.Recipient.Domain}
	}
	return slices.DeleteFunc(slices.Clone(rt.Domains), policy.IsPattern)
}

// probe sends EHLO and QUIT to a server, to learn its offer. If a session to the server is kept,
// the offer is known already, and the session stays open.
func (p *Servers) probe(ctx context.Context, settings *Settings, pl *pool) {
	r := &request{settings: settings, probe: true, deadline: time.Now().Add(settings.Timeouts.ConnectAll)}
	began := p.now()
	u, err := p.try(ctx, pl, r)
	switch {
	case err != nil:
	case u.born.Before(began): // it was kept
		p.release(u)
	default:
		// Nobody needs the session yet, and it would use up one of the server's connections.
		u.unbind()
		u.close()
		pl.host.releaseProbe()
	}
}
