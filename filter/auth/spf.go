package auth

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"blitiri.com.ar/go/spf"

	"sluice/filter"
	"sluice/filter/sender"
	"sluice/mail/dkim"
	"sluice/mail/wire"
)

const methodSPF = "spf"

// CheckSender checks whether the client may send for the domain of the reverse-path, or that of
// HELO for the null path (RFC 7208 section 2.4). It publishes the result on ch.
func (m Module) CheckSender(ctx context.Context, s *filter.Session, e *filter.Envelope, ch *filter.Channel) {
	if s.Provenance.IsHandedOver() {
		publishSPF(ch, e, vouch(s, e))
		return
	}
	client := s.Address()
	if m.exempts(client) {
		return
	}
	publishSPF(ch, e, m.checkSPF(ctx, client, s.Helo, e.From.Local(), e.From.Domain()))
}

// checkSPF returns whether client may send for local@domain, or for helo if domain is empty.
func (m Module) checkSPF(ctx context.Context, client netip.Addr, helo, local, domain string) filter.Identity {
	if domain == "" {
		local, domain = "postmaster", helo
	}
	i := filter.Identity{Method: methodSPF, Domain: dkim.Domain(domain), Result: string(spf.None)}
	if strings.Contains(i.Domain, ".") { // RFC 7208 section 4.3; an address literal is no domain
		m.askSPF(ctx, &i, client, helo, local)
	}
	return i
}

// checkHop returns the result of SPF for the client of the relay at peer. rewritten reports that the
// relay has put a reverse-path of its own in place of that client's, about which nothing is known.
func (m Module) checkHop(ctx context.Context, peer netip.Addr, hop sender.Hop, from wire.Path) (i filter.Identity, rewritten bool) {
	local, domain := sender.BeforeSRS(from)
	i = m.checkSPF(ctx, hop.Addr, hop.Helo, local, domain)
	if i.Result == string(spf.Pass) || domain == "" || domain != from.Domain() {
		return i, false
	}
	return i, sender.IsRewritten(from) || m.checkSPF(ctx, peer, "", local, domain).Authenticates
}

// publishSPF publishes a result of SPF, with its findings.
func publishSPF(ch *filter.Channel, e *filter.Envelope, i filter.Identity) {
	property := "smtp.mailfrom"
	if e.From.Domain() == "" {
		property = "smtp.helo"
	}
	ch.Authenticated(resultText(&i, property, i.Domain))
	filter.Identities.Publish(ch, i)
	if rule := ofSPF[spf.Result(i.Result)]; rule != "" {
		ch.Publish(Rules.Finding(rule, i.Reason))
	}
	if i.Result == string(spf.Pass) && !i.Authenticates {
		ch.Publish(Rules.Finding(ruleSPFOpen, ""))
	}
}

// ofSPF has the rules for those results that have one.
var ofSPF = map[spf.Result]string{
	spf.Fail: ruleSPFFail, spf.SoftFail: ruleSPFSoftFail, spf.PermError: ruleSPFError, spf.TempError: ruleTempError,
}

// askSPF checks whether client may send for i.Domain, and stores the result in i.
func (m Module) askSPF(ctx context.Context, i *filter.Identity, client netip.Addr, helo, local string) {
	ctx, cancel := m.limited(ctx)
	defer cancel()
	w := &witness{Resolver: m.Resolver}
	// QUIRK: the library takes the first "@" for the one before the domain.
	path := strings.ReplaceAll(local, "@", "_") + "@" + i.Domain
	result, err := spf.CheckHostWithSender(client.AsSlice(), helo, path, spf.WithContext(ctx), spf.WithResolver(w))
	if w.failed && result != spf.Pass {
		// For "ptr", the library takes a failed look-up for no match. That may lead to "-all".
		result = spf.TempError
	}
	i.Result = string(result)
	switch result {
	case spf.Pass:
		i.Authenticates = !forEverybody(w.records)
	case spf.PermError:
		i.Reason = spfReason(err)
	}
}

// spfReason describes the fault of a record, without quoting it as err does.
func spfReason(err error) string {
	switch {
	case errors.Is(err, spf.ErrLookupLimitReached):
		return "more than 10 look-ups" // RFC 7208 section 4.6.4
	case errors.Is(err, spf.ErrVoidLookupLimitReached):
		return "more than 2 look-ups without an answer"
	case errors.Is(err, spf.ErrMultipleRecords):
		return "more than one record"
	case errors.Is(err, spf.ErrNoResult):
		return "an included domain has no record"
	}
	return "malformed record"
}

// A witness is a Resolver that also stores the TXT records it returns, for forEverybody.
type witness struct {
	Resolver
	records []string
	failed  bool // a look-up of names or addresses has failed
}

func (w *witness) LookupAddr(ctx context.Context, addr string) ([]string, error) {
	found, err := w.Resolver.LookupAddr(ctx, addr)
	w.failed = w.failed || err != nil && !isNotFound(err)
	return found, err
}

func (w *witness) LookupIPAddr(ctx context.Context, host string) ([]net.IPAddr, error) {
	found, err := w.Resolver.LookupIPAddr(ctx, host)
	w.failed = w.failed || err != nil && !isNotFound(err)
	return found, err
}

func (w *witness) LookupTXT(ctx context.Context, name string) ([]string, error) {
	found, err := w.Resolver.LookupTXT(ctx, name)
	w.records = append(w.records, found...)
	return found, err
}

const (
	// widest is the number of IPv4 addresses from which on an SPF record proves nothing: 2^25, a
	// /7. The largest mail providers have less than a million.
	widest = 1 << 25
	// widestIP6 is the longest IPv6 prefix that makes an SPF record worthless, in bits: 12, the
	// whole allocation of a regional registry.
	widestIP6 = 12
)

// forEverybody reports whether SPF records, those of includes among them, allow so many clients
// that a pass proves nothing.
func forEverybody(records []string) bool {
	clients := 0
	for _, text := range records {
		terms := strings.Fields(strings.ToLower(text))
		if len(terms) == 0 || terms[0] != "v=spf1" {
			continue
		}
		for _, term := range terms[1:] {
			term = strings.TrimPrefix(term, "+")
			end := strings.IndexAny(term+"/", ":/")
			ip4, ip6, _ := strings.Cut(term[strings.IndexByte(term+"/", '/'):], "//") // "/24//64"
			switch term[:end] {
			case "all":
				return true
			case "exists":
				if !strings.Contains(term, "%") { // the same answer for each client
					return true
				}
				continue
			case "ip6":
				ip4, ip6 = "", strings.TrimPrefix(ip4, "/")
			case "ip4", "a", "mx":
			default:
				continue
			}
			if n, err := strconv.Atoi(strings.TrimPrefix(ip4, "/")); err == nil && n >= 0 && n <= 32 {
				clients += 1 << (32 - n)
			}
			if n, err := strconv.Atoi(ip6); err == nil && n <= widestIP6 {
				return true
			}
		}
	}
	return clients >= widest
}
