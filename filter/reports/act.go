package reports

import (
	"cmp"

	"sluice/filter/reports/reported"
)

// An act is what a ballot asks for. The flags of a Report are read here, and nowhere else.
type act byte

const (
	testify  act = iota // evidence: a vote without a record
	opine               // a report of spam or of ham
	review              // staff have seen the message, and report nothing
	withdraw            // the reporter's own reports of this message end
	cancel              // his reports of its campaign end, and by an operator everybody's
)

func (r *Report) findAct() act {
	switch {
	case r.Neutral:
		return review
	case r.Undo && r.Gentle:
		return withdraw
	case r.Undo:
		return cancel
	}
	return opine
}

// nobody is the sender of a message that is known not to be authenticated. No domain has this name.
const nobody = "-"

func (d *Desk) makeBallot(r *Report) ballot {
	v := ballot{
		vote: vote{Campaign: r.campaign, Source: byOperator, Ham: r.Ham, Sketch: r.Sketch}, domain: r.Domain, judged: r.judged,
		act: r.findAct(), draft: d.draftRecord(r), customer: r.customer,
	}
	if r.User != "" {
		key, spelled := formsOf(r.User)
		v.Source, v.kind, v.voter, v.tenant = byUser, ofUser, key, foldTenant(r.Tenant)
		if spelled != key || r.Tenant != v.tenant {
			v.earlier = &ballot{kind: ofUser, voter: spelled, tenant: r.Tenant, domain: r.Domain}
		}
	} else if r.traced { // the sender in an operator's vote only says who loses the text
		v.domain = cmp.Or(r.Domain, nobody)
	} else {
		v.domain = cmp.Or(r.Domain, r.author)
	}
	if v.draft.Role == reported.User {
		v.mailbox = d.records.Names.Mailbox(r.User)
	} else if r.Gentle && !r.Ham {
		v.Source = byGentle
		v.draft.Thorough, v.draft.Short = true, r.Sketch != nil && reported.IsShort(r.Sketch)
		if r.TagsCustomer && v.draft.Author != "" {
			v.draft.TagsCustomer, v.draft.CustomerTenant = true, r.CustomerTenant
		}
	}
	return v
}
