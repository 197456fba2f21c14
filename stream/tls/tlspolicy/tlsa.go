package tlspolicy

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"

	miekg "github.com/miekg/dns"

	"sluice/mail/dns"
	"sluice/stream/tls/dane"
)

// ZoneLine returns the TLSA record for a host that has a public key, given in DER. It holds as long as the key stays.
func ZoneLine(host string, publicKey []byte) string {
	return fmt.Sprintf("_25._tcp.%s. IN TLSA 3 1 1 %x", host, sha256.Sum256(publicKey))
}

// CheckHost returns a Report about the TLSA records of one of our hosts, unless it has none.
func (c *Checker) CheckHost(ctx context.Context, host string) []Report {
	r := Report{Record: "TLSA", Name: host, Works: true, State: Unknown}
	records, base, err := c.Resolver.LookupDANE(ctx, host, 25)
	authentic := len(records) > 0
	if err == nil && !authentic {
		base = host
		records, err = c.lookUpUnconfirmed(ctx, host)
	}
	if err != nil {
		r.Problem = "not checked, as the DNS does not answer"
		return []Report{r}
	}
	if len(records) == 0 {
		return nil
	}
	usable, chains := slices.DeleteFunc(records, func(r dns.TLSA) bool { return !dane.Usable(r) }), c.listChains(host)
	misfit := slices.IndexFunc(chains, func(chain []*x509.Certificate) bool { return !dane.Accepts(usable, []string{base, host}, chain) })
	switch {
	case misfit < 0:
		r.State = Found
		return []Report{r}
	case !c.OffersTLS():
		r.Works, r.Problem = false, "it demands TLS, but the listener has no certificate; give it one, or remove the record"
	case len(usable) == 0: // senders then demand only TLS (RFC 7672 section 2.2)
		r.Problem, r.Publish = "no record is of a kind that SMTP uses", ZoneLine(base, chains[misfit][0].RawSubjectPublicKeyInfo)
	case c.Unsure:
		r.Problem = unsure
		return []Report{r}
	default:
		r.Works, r.Problem, r.Publish = false, "no record matches our certificate", ZoneLine(base, chains[misfit][0].RawSubjectPublicKeyInfo)
	}
	r.State = Wrong
	if !r.Works && authentic {
		r.Problem = "senders that use DANE deliver nothing here, as " + r.Problem
	} else if !r.Works {
		r.Works, r.Problem = true, r.Problem+" (our resolver does not confirm the record by DNSSEC; those of senders may)"
	}
	return []Report{r}
}

// lookUpUnconfirmed returns TLSA records without DNSSEC, which the Resolver never does. Our name server may just not
// validate, while those of senders do.
func (c *Checker) lookUpUnconfirmed(ctx context.Context, host string) (records []dns.TLSA, err error) {
	query := new(miekg.Msg).SetQuestion("_25._tcp."+host+".", miekg.TypeTLSA).SetEdns0(1232, false)
	for _, server := range c.Resolver.Servers() {
		answer, _, err := new(miekg.Client).ExchangeContext(ctx, query, server.Address)
		if err == nil && answer.Truncated {
			answer, _, err = (&miekg.Client{Net: "tcp"}).ExchangeContext(ctx, query, server.Address)
		}
		if err != nil || answer.Rcode != miekg.RcodeSuccess && answer.Rcode != miekg.RcodeNameError {
			continue
		}
		for _, rr := range answer.Answer {
			if r, is := rr.(*miekg.TLSA); is {
				records = append(records, dns.TLSA{Usage: r.Usage, Selector: r.Selector, Matching: r.MatchingType, Data: r.Certificate})
			}
		}
		return records, nil
	}
	return nil, errors.New("no resolver answers")
}
