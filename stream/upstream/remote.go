package upstream

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"sluice/mail/dns"
	"sluice/mail/dnsname"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream/tls/mtasts"
)

// A relayResolver looks up what outgoing mail needs. *dns.Resolver is one, and documents the methods.
type relayResolver interface {
	Resolver
	lenientResolver
	mtasts.Resolver
	LookupDANE(ctx context.Context, host string, port uint16) (records []dns.TLSA, base string, err error)
}

// Replies that only outgoing mail gets.
var (
	replyNullMX   = wire.Reply{Code: 556, Enhanced: "5.1.10", Text: "Recipient's domain says that it takes no mail"} // RFC 7505 section 4.1
	replyNoDomain = wire.Reply{Code: 550, Enhanced: "5.1.2", Text: "Recipient's domain does not exist or has no mail server"}
	replyLiteral  = wire.Reply{Code: 550, Enhanced: "5.1.2", Text: "Recipient needs a domain, not an IP address"}
	replyPrivate  = wire.Reply{Code: 550, Enhanced: "5.4.4", Text: "Recipient's server has no public address"}
	replyNoLookup = wire.Reply{Code: 451, Enhanced: "4.4.3", Text: "Recipient's server not found in the DNS at present"}
	replyLate     = wire.Reply{Code: 451, Enhanced: "4.4.1", Text: "Recipient's server is slow to answer, try again later"}
)

// A farRequest is what a Delivery of outgoing mail has besides. It is nil for incoming mail.
type farRequest struct {
	domain string // in A-labels
	route  *policy.Route
	noWait bool             // the transaction has other connections, so it must not wait for a slot
	found  func(*targetSet) // is told the domain's servers; may be nil
	stall  *stall           // watches the commit; nil before that
	// avoided is a server that has deferred the recipients or the message at avoidedIP. Others come first.
	avoided   string
	avoidedIP netip.Addr

	// Of the last search for a session.
	host      string        // the preferred server
	hosts     int           // how many servers there are
	authentic bool          // the servers' names come from the configuration or from authentic DNS
	refusal   error         // a greeting that refused us
	failed    string        // the server that has failed last, by formatServer; empty once there is a session
	sawLate   bool          // a server has not greeted in time
	patience  time.Duration // see session.patience

	// Of the last session.
	used     string // its server
	usedIP   netip.Addr
	hasTwin  bool   // see session.hasTwin
	name     string // of its server, by formatServer
	level    string // see Result.TLS
	fellBack bool   // it is in clear text although the server offers STARTTLS
}

func (far *farRequest) mustNotWait() bool { return far != nil && far.noWait }

// isAtTwin reports whether the only MX host has deferred, and is now asked at another address.
func (far *farRequest) isAtTwin() bool {
	return far != nil && far.avoided != "" && far.hosts == 1 && far.avoided == far.host
}

// allotPatience sets how long the next address may take to greet, if its host has so many. RFC 5321 section
// 4.5.3.2.1 asks for minutes, but a mute server must leave time for the others. So the only address has all the
// time. Several have Timeouts.Greeting each until one was late, and then half of what is left.
func (far *farRequest) allotPatience(addresses int, deadline time.Time) {
	switch {
	case far == nil:
	case far.hosts == 1 && addresses == 1:
		far.patience = time.Until(deadline)
	case far.sawLate:
		far.patience = time.Until(deadline) / 2
	default:
		far.patience = 0
	}
}

// noteFault notes that pl's host has failed, and whether it might have greeted with more patience.
func (far *farRequest) noteFault(pl *pool, fault *dialError) {
	if far != nil {
		far.failed = pl.formatServer(fault.ip)
		far.sawLate = far.sawLate || fault.stage == outsideTLS && errors.Is(fault, errLate)
	}
}

// note records what is needed of a session after it has ended.
func (far *farRequest) note(u *session, rt *policy.Route) {
	far.used, far.usedIP, far.hasTwin, far.level = u.pool.host.address, u.ip, u.hasTwin, u.level(rt)
	far.name, far.failed = u.pool.formatServer(u.ip), ""
	far.fellBack = u.tls == "" && u.ehlo.Ext.Has(wire.StartTLS) && rt.TLS != policy.TLSNone
}

// aLabels returns a domain as the DNS and certificates have it, or unchanged if it is invalid.
func aLabels(domain string) string {
	if !isASCII(domain) {
		if a, err := dnsname.ToASCII(domain); err == nil {
			return a
		}
	}
	return domain
}

// acquire is Servers.acquire for outgoing mail.
func (r *Relay) acquire(ctx context.Context, rt *policy.Route, req request) (*session, *targetSet, error) {
	p, far := r.servers, req.far
	req.dialling, far.sawLate = req.deadline, false
	for {
		set, err := r.targets(ctx, req.settings, rt, far)
		if err != nil {
			return nil, nil, err
		}
		far.host, far.refusal = set.first(), nil
		if far.found != nil {
			far.found(set)
		}
		req.renew = req.renew || far.isAtTwin() // its kept sessions may be with the avoided address
		hasty := !far.sawLate
		u, err := p.acquireFrom(ctx, set, &req)
		switch {
		case err == nil:
			far.note(u, rt)
			return u, set, nil
		case err == errRetired:
			p.sets.Delete(rt)
		case hasty && far.sawLate && ctx.Err() == nil && time.Until(req.deadline) > req.settings.Timeouts.Greeting:
			// Once more, now with patience.
		case err == errNoSlot && far.refusal != nil:
			return nil, set, far.refusal
		default:
			return nil, set, err
		}
	}
}

// targets returns the servers of a route, for a route by MX those of the domain (RFC 5321 section 5.1).
func (r *Relay) targets(ctx context.Context, settings *Settings, rt *policy.Route, far *farRequest) (*targetSet, error) {
	if !rt.MX {
		far.authentic, far.hosts = true, len(rt.Servers)
		return r.servers.targets(ctx, settings, rt, "")
	}
	if strings.HasPrefix(far.domain, "[") {
		return nil, &wire.ReplyError{Reply: replyLiteral}
	}
	var mx []*net.MX
	var err error
	if rt.TLS == policy.TLSAuto || rt.TLS == policy.TLSDANE {
		mx, far.authentic, err = r.resolver.LookupExchangers(ctx, far.domain)
	} else {
		mx, err = r.resolver.LookupAnyExchangers(ctx, far.domain)
	}
	switch {
	case dns.IsNotFound(err):
		if _, err := r.resolver.LookupHost(ctx, far.domain); dns.IsNotFound(err) {
			return nil, &wire.ReplyError{Reply: replyNoDomain, Err: &serverError{&lookupError{"address", err}, far.domain}}
		}
	case err != nil, len(mx) == 0: // none: no host has a valid name
		return nil, &wire.ReplyError{Reply: replyNoLookup, Err: &lookupError{"MX", err}}
	case !slices.ContainsFunc(mx, func(m *net.MX) bool { return m.Host != "." }):
		return nil, &wire.ReplyError{Reply: replyNullMX}
	}
	list, err := r.servers.readExchangers(settings.Hostname, far.domain, mx, err)
	if err != nil {
		return nil, err
	}
	port := strconv.Itoa(int(cmp.Or(settings.Relay.SMTPPort, smtpPort)))
	for i := range list {
		host, _, _ := net.SplitHostPort(list[i].Address)
		list[i].Address = net.JoinHostPort(strings.ToLower(host), port)
	}
	if rest := slices.DeleteFunc(slices.Clone(list), func(s policy.Server) bool { return s.Address == far.avoided }); len(rest) > 0 {
		list = rest
	}
	far.hosts = len(list)
	return r.servers.targetSet(rt, list, far.authentic && rt.TLS == policy.TLSDANE)
}

// first returns the address of the preferred server, the same one whatever order the DNS gave.
func (s *targetSet) first() string {
	return slices.MinFunc(s.groups[0].pools, func(a, b *pool) int { return cmp.Compare(a.host.address, b.host.address) }).host.address
}

var errNotPublic = errors.New("no address is public or in relay.private_networks")

// addresses returns the addresses of an MX host that may be contacted. IPv4 comes first, as large
// providers refuse mail from an IPv6 address without a PTR record.
func (r *Relay) addresses(ctx context.Context, pl *pool, req *request) ([]netip.Addr, *dialError) {
	found, err := []netip.Addr{pl.ip}, error(nil) // QUIRK: some MX records have an address for a name
	if !pl.ip.IsValid() {
		found, err = r.resolver.LookupHost(ctx, pl.name)
	}
	found = slices.DeleteFunc(found, func(a netip.Addr) bool { return !req.settings.Relay.allows(a) })
	if err == nil && len(found) == 0 {
		return nil, dialFault(dialPrivate, replyPrivate, errNotPublic)
	}
	source := pl.route.SourceAddress.Unmap()
	if source.IsValid() {
		found = slices.DeleteFunc(found, func(a netip.Addr) bool { return a.Is4() != source.Is4() })
	}
	if len(found) == 0 || err != nil && !source.IsValid() && !slices.ContainsFunc(found, netip.Addr.Is4) {
		return nil, dialFault(dialDNS, replyNoLookup, &lookupError{"address", cmp.Or[error](err, errFamily)})
	}
	if i := slices.Index(found, req.far.avoidedIP); i >= 0 {
		// It comes last, but stays: if the others are dead, that must not count against the host.
		// Chance gives each of the others its turn.
		others := slices.Delete(found, i, i+1)
		rand.Shuffle(len(others), func(a, b int) { others[a], others[b] = others[b], others[a] })
		found = append(others, req.far.avoidedIP)
	} else if good := pl.good.Load(); good != nil {
		if i := slices.Index(found, *good); i > 0 {
			found[0], found[i] = found[i], found[0]
		}
	}
	sortIPv4First(found)
	return found, nil
}

const (
	// quoteBegins begins the text of a reply that quotes a server's refusal to talk to us.
	quoteBegins = "Recipient's server refused "
	// quoteOctets is the length of the quotation: 300 octets, which leaves room for an id in one line.
	quoteOctets = 300
)

// quote puts the server's words into the reply, which stays a 451: after a 421 or a hang-up the
// client would hold back its other mail, too.
func (e *refusal) quote(fault *dialError, server string) {
	if fault.result == dialBanner && e.what != ourCredentials {
		words := strconv.Itoa(e.reply.Code) + " " + e.reply.Enhanced + " " + strings.ReplaceAll(e.reply.Text, "\n", " ")
		fault.Reply.Text = quoteBegins + e.what + ": " + words[:min(len(words), quoteOctets)]
		e.server = server
	}
}

func isQuote(r wire.Reply) bool { return strings.HasPrefix(r.Text, quoteBegins) }
