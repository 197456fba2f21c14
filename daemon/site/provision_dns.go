package site

import (
	"context"
	"net/netip"
	"slices"
	"strings"

	miekg "github.com/miekg/dns"

	"sluice/console/backend"
	"sluice/daemon/assemble"
	"sluice/mail/dkim/signing"
	"sluice/mail/dns"
	"sluice/tracking"
)

// CheckRecords returns the DNS records that a tenant needs for a domain, and whether they are there. It
// uses no cache, so that a record is found as soon as it is published.
func (s *Site) CheckRecords(ctx context.Context, tenant, domain string) []backend.DNSRecord {
	conf := s.conf()
	resolver := dns.New(conf.DNSSettings())
	defer resolver.Close()
	ctx, cancel := context.WithTimeout(ctx, askWait)
	defer cancel()
	all := checkMX(ctx, conf, resolver, domain)
	s.mx.Note(domain, stateOfMX(all))
	if s.Policy().Sends(tenant) || len(s.AddedKeys(domain)) > 0 {
		for _, r := range conf.Keyring.CheckDomain(ctx, resolver, signing.Sender{Domain: domain, Sources: conf.FindSourcesOfAllHosts(tenant)}) {
			all = append(all, senderRecord(r))
		}
	}
	return append(all, s.checkTLS(ctx, resolver, domain)...)
}

// checkMX returns a record for each host that a domain's MX records should name. Another name for one of
// its addresses does as well.
func checkMX(ctx context.Context, l *assemble.Loaded, resolver *dns.Resolver, domain string) (all []backend.DNSRecord) {
	published, err := resolver.LookupMX(ctx, domain)
	failed := assemble.IsUnanswered(err)
	if len(published) == 0 && !failed && slices.Contains(l.ListExchangers(), domain) {
		return nil // mail for a host's own name goes to its address (RFC 5321 section 5.1)
	}
	addresses := map[string][]netip.Addr{} // by the hosts that are published
	for _, mx := range published[:min(len(published), maxExchangers)] {
		host := strings.ToLower(strings.TrimSuffix(mx.Host, "."))
		addresses[host], err = assemble.LookUpHost(ctx, resolver, host)
		failed = failed || assemble.IsUnanswered(err)
	}
	ours := map[string]bool{}
	for _, host := range l.ListExchangers() {
		r := backend.DNSRecord{Purpose: "MX", Type: "MX", Name: domain, Value: "10 " + host + ".", State: "missing"}
		own, err := assemble.LookUpHost(ctx, resolver, host)
		if _, named := addresses[host]; !named && len(addresses) > 0 && assemble.IsUnanswered(err) {
			failed = true // those may be other names for it
		}
		if failed {
			r.State = "unknown"
		}
		for name, theirs := range addresses {
			if name == host || slices.ContainsFunc(theirs, func(a netip.Addr) bool { return slices.Contains(own, a) }) {
				r.State, ours[name] = "found", true
			}
		}
		all = append(all, r)
	}
	var others []string
	for name := range addresses {
		if !ours[name] && name != "" {
			others = append(others, name)
		}
	}
	slices.Sort(others)
	if len(others) > 0 && !failed {
		all[0].Note = "The MX records name " + strings.Join(others, ", ") + ". Mail that is sent there is not filtered here."
	}
	return all
}

// maxExchangers is how many MX records of a domain are looked at: 10, as for SPF (RFC 7208 section 4.6.4).
const maxExchangers = 10

// senderRecord returns a report about an SPF, DKIM or DMARC record for the console.
func senderRecord(r signing.Report) backend.DNSRecord {
	out := backend.DNSRecord{Purpose: r.Record, Type: "TXT", Name: r.Name, State: "wrong"}
	if r.Record == "DMARC" {
		out.Name = "_dmarc." + r.Name
	}
	if rr, err := miekg.NewRR(r.Publish); err == nil && rr != nil {
		if txt, is := rr.(*miekg.TXT); is {
			out.Value = strings.Join(txt.Txt, "")
		}
	}
	switch {
	case r.Problem == "":
		out.State = "found"
	case r.IsUnanswered():
		out.State = "unknown"
	case r.Missing && r.Record == "DKIM": // its Problem says no more than that
		out.State = "missing"
	case r.Missing:
		out.State, out.Note = "missing", tracking.Sentence(r.Problem)
	default:
		out.Note = tracking.Sentence(r.Problem)
	}
	return out
}
