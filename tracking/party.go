package tracking

import "slices"

// resolve sets the aliases and the tenures of a query.
func (l *Log) resolve(q *Query) {
	limited := slices.Clone(q.Owners)
	q.Aliases = map[string][]string{}
	if q.AliasesOf != nil {
		for _, address := range append([]string{q.Rcpt, q.From}, q.Addresses...) {
			if aliases := q.AliasesOf(address); len(aliases) > 0 {
				q.Aliases[address], limited = aliases, append(limited, aliases...)
			}
		}
	}
	q.Tenures = l.findTenures(limited...)
}

// A party matches an address or a domain that is searched for, and then its aliases. Each alias has its tenure, as it
// may have been somebody else's address before. A party only narrows what the owners may see.
type party []ownerFilter

func newParty(text string, q *Query, h []*hasher) party {
	p := party{newOwnerFilter(text, nil, h)}
	p[0].subdomains = true
	for _, alias := range q.Aliases[text] {
		p = append(p, newOwnerFilter(alias, q.Tenures[alias], h))
	}
	return p
}

func (p party) hasSender(o *Outcome) bool {
	return slices.ContainsFunc(p, func(f ownerFilter) bool { return f.hasSender(o) && f.covers(o.Tenant, o.Time) })
}

func (p party) hasRecipient(o *Outcome) bool {
	return slices.ContainsFunc(o.To, func(r Recipient) bool { return p.isRecipient(o, &r) })
}

func (p party) isRecipient(o *Outcome, r *Recipient) bool {
	return slices.ContainsFunc(p, func(f ownerFilter) bool { return f.matches(r.Address) && f.covers(o.tenantOf(r), o.Time) })
}
