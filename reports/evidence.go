package reports

import (
	"slices"

	"sluice/filter"
	"sluice/fingerprint"
	"sluice/internal/filter/catalog"
	"sluice/policy"
)

// An evidence is a message that is spam even if nobody reports it.
type evidence struct {
	source  source
	network string // of the sender
	domain  string // that the text belongs to; empty: none
	sketch  *fingerprint.Sketch
}

// learn enters evidence as the vote of the network that the message came from.
func (d *Desk) learn(e *evidence) {
	v := ballot{vote: vote{Source: e.source, Sketch: e.sketch}, kind: ofNetwork, voter: e.network, domain: e.domain}
	_, _, result := d.cast(v)
	count(false, result)
	if e.source == byTrap && result == Counted { // module reputation counts refusals itself
		d.blame(e.network)
		d.blame(e.domain)
	}
}

// Rules whose findings are evidence.
const (
	infected = "antivirus.infected"
	forged   = "auth.forged"
	// leastLists is the number of DNS lists whose findings together are evidence: 2.
	leastLists = 2
)

// convicts reports whether a message was refused, or would have been without shadow mode, for
// reasons that do not depend on reports. Reports would otherwise confirm themselves.
func convicts(o *filter.Outcome) bool {
	if o.Common != nil && !convicts(o.Common) { // only its tenant refuses it
		return false
	}
	if o.Verdict != "rejected" && o.Shadow != policy.Reject || catalog.Find(o.Rule).IsIn(catalog.Fuzzy, catalog.Learned, catalog.Starter) {
		return false
	}
	lists := map[string]bool{}
	for _, f := range o.Findings {
		switch {
		case f.Rule == infected, f.Rule == forged:
			return true
		case catalog.Find(f.Rule).IsIn(catalog.DNSLists) && f.Score > 0:
			lists[f.Rule] = true
		}
	}
	return len(lists) >= leastLists
}

// claimed returns the domain in whose name a message was forged, or "". The text may be copied
// from real mail of that domain, which must not be refused.
func claimed(o *filter.Outcome) string {
	i := slices.IndexFunc(o.Identities, func(i filter.Identity) bool { return i.Method == "dmarc" && i.Result == "fail" })
	if i < 0 {
		return ""
	}
	return filter.RegisteredDomain(o.Identities[i].Domain)
}
