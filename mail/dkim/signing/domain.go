package signing

import (
	"context"
	"net/netip"
	"slices"

	"sluice/mail/dkim"
)

// CheckDomain returns a Report for the SPF, DMARC and DKIM records of one sender. Unlike CheckRecords it
// asks for no other key, and changes nothing in r. A Report without a Problem is a record that fits.
func (r *Keyring) CheckDomain(ctx context.Context, resolver Resolver, s Sender) []Report {
	c := &recordCheck{resolver: resolver, addresses: map[Source][]netip.Addr{}}
	for _, source := range s.Sources {
		c.checkSource(ctx, source) // for its addresses: PTR records are not the sender's to publish
	}
	all := append(c.checkSPF(ctx, s), c.checkDMARC(ctx, s.Domain))
	keys, _ := r.findKeys(s.Domain)
	for _, k := range keys {
		report := Report{Record: "DKIM", Name: k.Name(), Works: true, Publish: k.ZoneLine()}
		texts, err := resolver.LookupTXT(ctx, k.Name())
		seen := k.Confirm(texts, err)
		if seen.Status == dkim.Pass && slices.Contains(choose(keys), k) { // a change of keys is left to Watch, which logs it
			k.seen.Store(&seen)
		}
		switch {
		case seen.Status == dkim.TempError:
			report.Works, report.Problem = false, unanswered
		case seen.Testing:
			report.Problem = "with t=y receivers ignore the signatures"
		case seen.Status != dkim.Pass:
			report.Works, report.Problem, report.Missing = false, seen.Reason, len(texts) == 0
		}
		all = append(all, report)
	}
	return all
}

// IsUnanswered reports whether the record was not checked, as the DNS has failed.
func (r Report) IsUnanswered() bool { return r.Problem == unanswered }
