package signing

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"blitiri.com.ar/go/spf"
	"github.com/miekg/dns"
	"golang.org/x/sync/errgroup"

	"sluice/mail/dkim"
)

// A Source is how receivers see this host.
type Source struct {
	Name    string     // in EHLO
	Address netip.Addr // to which connections are bound; invalid: any
}

// A Sender is a domain in whose name mail leaves.
type Sender struct {
	Domain  string
	Sources []Source // none: only smart hosts, whose addresses are not known
}

// A Report says whether a record fits.
type Report struct {
	Record  string `json:"record"` // SPF, DKIM, DMARC or PTR
	Name    string `json:"name"`
	Works   bool   `json:"works"`
	Problem string `json:"problem,omitempty"` // with Works: a warning
	Publish string `json:"publish,omitempty"` // a line for a zone file
	Missing bool   `json:"-"`                 // no such record is published; set by CheckDomain
}

func (r Report) String() string {
	text := r.Record + " of " + r.Name + ": "
	switch {
	case r.Problem == "":
		return text + "fits"
	case r.Works:
		text += "warning: "
	}
	if r.Publish != "" {
		return text + r.Problem + "; publish: " + r.Publish
	}
	return text + r.Problem
}

const unanswered = "not checked, as the DNS does not answer"

// CheckRecords returns a Report for the PTR record of each address, then for the SPF and DMARC records
// of each sender, then for each key.
func (r *Keyring) CheckRecords(ctx context.Context, resolver Resolver, senders []Sender) (all []Report) {
	c := &recordCheck{resolver: resolver, addresses: map[Source][]netip.Addr{}}
	for _, s := range senders {
		for _, source := range s.Sources {
			if _, known := c.addresses[source]; !known {
				all = append(all, c.checkSource(ctx, source)...)
			}
		}
	}
	found := make([][]Report, len(senders))
	var running errgroup.Group
	running.SetLimit(lookupsAtOnce)
	for i, s := range senders {
		running.Go(func() error {
			found[i] = append(c.checkSPF(ctx, s), c.checkDMARC(ctx, s.Domain))
			if keys, _ := r.findKeys(s.Domain); len(keys) == 0 {
				found[i] = append(found[i], Report{Record: "DKIM", Name: s.Domain, Works: true, Problem: "relay.dkim has no key for it, so its mail is not signed"})
			}
			return nil
		})
	}
	_ = running.Wait() // none fails
	r.look(ctx, resolver)
	return slices.Concat(all, slices.Concat(found...), r.reportKeys())
}

// CheckHostNames returns a Report for the SPF record of each name in EHLO, which receivers ask about mail with the
// null reverse-path (RFC 7208 section 2.4). A fault is a warning, as signed bounces do without.
func CheckHostNames(ctx context.Context, resolver Resolver, sources []Source) (all []Report) {
	c := &recordCheck{resolver: resolver, addresses: map[Source][]netip.Addr{}}
	var names []Sender
	for _, s := range sources {
		if _, known := c.addresses[s]; known {
			continue
		}
		c.checkSource(ctx, s)
		i := slices.IndexFunc(names, func(n Sender) bool { return strings.EqualFold(n.Domain, s.Name) })
		if i < 0 {
			i, names = len(names), append(names, Sender{Domain: strings.ToLower(s.Name)})
		}
		names[i].Sources = append(names[i].Sources, s)
	}
	for _, name := range names {
		for _, r := range c.checkSPF(ctx, name) {
			if !r.Works {
				r.Works, r.Problem = true, r.Problem+", so receivers may reject bounces and notices"
			}
			all = append(all, r)
		}
	}
	return all
}

func (r *Keyring) reportKeys() (all []Report) {
	faults := r.Faults()
	for _, k := range r.keys {
		report := Report{Record: "DKIM", Name: k.Name(), Works: true}
		i := slices.IndexFunc(faults, func(f Fault) bool { return f.Key == k })
		switch seen := k.seen.Load(); {
		case seen == nil || seen.Status == dkim.TempError:
			report.Works, report.Problem = false, unanswered
		case seen.Testing:
			report.Problem, report.Publish = "with t=y receivers ignore the signatures", k.ZoneLine()
		case seen.Status == dkim.Pass:
		case i < 0:
			report.Problem = seen.Reason + "; a later key has replaced this one, so remove it from relay.dkim"
		case faults[i].Signs:
			report.Works, report.Problem, report.Publish = false, seen.Reason+", so its signatures fail", k.ZoneLine()
		default:
			report.Problem, report.Publish = seen.Reason+", so it does not sign yet", k.ZoneLine()
		}
		all = append(all, report)
	}
	return all
}

type recordCheck struct {
	resolver  Resolver
	addresses map[Source][]netip.Addr // that receivers see
}

// checkSource finds the addresses that receivers see, and checks their PTR records. Behind NAT only
// the DNS knows them.
func (c *recordCheck) checkSource(ctx context.Context, s Source) (all []Report) {
	addresses, err := c.findAddresses(ctx, s.Name)
	if bound := s.Address.Unmap(); isPublishable(bound) {
		addresses, err = []netip.Addr{bound}, nil
	} else if bound.IsValid() {
		addresses = slices.DeleteFunc(addresses, func(a netip.Addr) bool { return a.Is4() != bound.Is4() })
	}
	isInner := len(addresses) > 0 && !slices.ContainsFunc(addresses, isPublishable) // as with split DNS
	if !isInner {
		addresses = slices.DeleteFunc(addresses, func(a netip.Addr) bool { return !isPublishable(a) })
	}
	c.addresses[s] = addresses
	switch {
	case isInner:
		return []Report{{Record: "PTR", Name: s.Name, Works: true, Problem: "not checked, as this name has no public address here"}}
	case isUnanswered(err):
		all = append(all, Report{Record: "PTR", Name: s.Name, Problem: unanswered})
	case len(addresses) == 0:
		all = append(all, Report{Record: "PTR", Name: s.Name, Problem: "this name has no address, so neither PTR nor SPF records are checked; give it the address from which mail leaves"})
	}
	for _, a := range addresses {
		all = append(all, c.checkPTR(ctx, a, strings.ToLower(s.Name)))
	}
	return all
}

// carrierNAT has the inner addresses of providers, and of some VPNs (RFC 6598).
var carrierNAT = netip.MustParsePrefix("100.64.0.0/10")

// isPublishable reports whether receivers can see an address: it is not loopback, link-local, private or unspecified.
func isPublishable(a netip.Addr) bool {
	return a.IsGlobalUnicast() && !a.IsPrivate() && !carrierNAT.Contains(a)
}

// formatTerm returns the SPF term for an address of a source. The source's name stands for one that cannot be published.
func formatTerm(s Source, a netip.Addr) string {
	switch {
	case !isPublishable(a):
		return "a:" + strings.ToLower(s.Name)
	case a.Is4():
		return "ip4:" + a.String()
	}
	return "ip6:" + a.String()
}

func (c *recordCheck) findAddresses(ctx context.Context, host string) (all []netip.Addr, err error) {
	found, err := c.resolver.LookupIPAddr(ctx, host)
	for _, one := range found {
		if a, ok := netip.AddrFromSlice(one.IP); ok {
			all = append(all, a.Unmap())
		}
	}
	return all, err
}

// checkPTR checks that an address has a name which leads back to it (RFC 8601 section 3).
func (c *recordCheck) checkPTR(ctx context.Context, a netip.Addr, helo string) Report {
	reverse, _ := dns.ReverseAddr(a.String())
	r := Report{Record: "PTR", Name: a.String(), Problem: "no record, for which many receivers reject mail", Publish: reverse + " IN PTR " + helo + "."}
	names, err := c.resolver.LookupAddr(ctx, a.String())
	failed := isUnanswered(err)
	for _, name := range names {
		name = strings.ToLower(strings.TrimSuffix(name, "."))
		back, err := c.findAddresses(ctx, name)
		switch leads := slices.Contains(back, a); {
		case leads && name == helo:
			return Report{Record: "PTR", Name: a.String(), Works: true}
		case leads:
			r.Works, r.Problem = true, fmt.Sprintf("it names %s, but EHLO says %s", name, helo)
		case isUnanswered(err):
			failed = true
		case !r.Works:
			r.Problem = fmt.Sprintf("it names %s, which does not have this address", name)
			if name == helo {
				r.Publish = helo + ". IN " + map[bool]string{true: "A ", false: "AAAA "}[a.Is4()] + a.String()
			}
		}
	}
	if failed && !r.Works {
		r.Problem, r.Publish = unanswered, ""
	}
	return r
}

// checkSPF checks that a domain allows all addresses from which its mail leaves. If none is known, it only reports a
// missing record, and advises one with the hosts' names.
func (c *recordCheck) checkSPF(ctx context.Context, s Sender) []Report {
	report := func(problem, publish string) []Report {
		return []Report{{Record: "SPF", Name: s.Domain, Works: problem == "", Problem: problem, Publish: publish}}
	}
	var missing, unplaced []string // terms
	for _, source := range s.Sources {
		if term := formatTerm(source, netip.Addr{}); len(c.addresses[source]) == 0 && !slices.Contains(unplaced, term) {
			unplaced = append(unplaced, term)
		}
		for _, a := range c.addresses[source] {
			result, err := spf.CheckHostWithSender(a.AsSlice(), source.Name, "postmaster@"+s.Domain, spf.WithContext(ctx), spf.WithResolver(c.resolver))
			term := formatTerm(source, a)
			switch {
			case result == spf.TempError:
				return report(unanswered, "")
			case result == spf.PermError:
				return report(fmt.Sprintf("receivers cannot use the record: %q", err), "")
			case result != spf.Pass && !slices.Contains(missing, term):
				missing = append(missing, term)
			}
		}
	}
	hasAddress := slices.ContainsFunc(s.Sources, func(source Source) bool { return len(c.addresses[source]) > 0 })
	if hasAddress && len(missing) == 0 {
		return report("", "")
	}
	texts, err := c.resolver.LookupTXT(ctx, s.Domain)
	i, terms := slices.IndexFunc(texts, spfVersion.MatchString), strings.Join(missing, " ")
	switch {
	case !hasAddress && (len(s.Sources) == 0 || i >= 0 || isUnanswered(err)):
		return nil
	case isUnanswered(err):
		return report(unanswered, "")
	case i >= 0:
		lacks := report("the record lacks "+terms, formatTXT(s.Domain, "v=spf1 "+terms+texts[i][len("v=spf1"):]))
		if isSure := slices.ContainsFunc(missing, func(term string) bool { return strings.HasPrefix(term, "ip") }); !isSure {
			lacks[0].Works, lacks[0].Problem = true, "this host's public address is not known here; unless the record has it, it lacks "+terms
		}
		return lacks
	}
	terms = strings.Join(slices.Concat(missing, unplaced), " ")
	none := report("no record (add all others who send for the domain)", formatTXT(s.Domain, "v=spf1 "+terms+" ~all"))
	none[0].Missing = true
	return none
}

var (
	spfVersion   = regexp.MustCompile(`(?i)^v=spf1( |$)`)
	dmarcVersion = regexp.MustCompile(`^[vV][ \t]*=[ \t]*DMARC1[ \t]*(;|$)`)
	dmarcPolicy  = regexp.MustCompile(`(?i);[ \t]*p[ \t]*=[ \t]*(none|quarantine|reject)[ \t]*(;|$)`)
)

// checkDMARC checks that a domain or one above it has a policy.
func (c *recordCheck) checkDMARC(ctx context.Context, domain string) Report {
	for name := domain; strings.Contains(name, "."); _, name, _ = strings.Cut(name, ".") {
		texts, err := c.resolver.LookupTXT(ctx, "_dmarc."+name)
		texts = slices.DeleteFunc(texts, func(text string) bool { return !dmarcVersion.MatchString(text) })
		switch {
		case isUnanswered(err):
			return Report{Record: "DMARC", Name: domain, Problem: unanswered}
		case len(texts) > 1:
			return Report{Record: "DMARC", Name: domain, Problem: "_dmarc." + name + " has several records, so receivers use none"}
		case len(texts) == 1 && !dmarcPolicy.MatchString(texts[0]):
			return Report{Record: "DMARC", Name: domain, Problem: "_dmarc." + name + " needs p=none, p=quarantine or p=reject"}
		case len(texts) == 1:
			return Report{Record: "DMARC", Name: domain, Works: true}
		}
	}
	return Report{Record: "DMARC", Name: domain, Works: true, Problem: "no record, which large providers demand of bulk senders", Publish: formatTXT("_dmarc."+domain, "v=DMARC1; p=none"), Missing: true}
}

// isUnanswered reports whether a look-up has failed, rather than found nothing.
func isUnanswered(err error) bool {
	e, ok := errors.AsType[*net.DNSError](err)
	return err != nil && (!ok || !e.IsNotFound)
}
