package reports

import (
	"cmp"
	"slices"

	"sluice/filter/reports/reported"
	"sluice/fingerprint"
	"sluice/policy"
)

// makePlan returns what follows from a ballot: the reports that it ends, and the votes and the record that it adds.
// Nobody else's registers change, but for those that an operator cancels.
func (b *book) makePlan(by ballot) (p plan) {
	if by.act == review {
		b.planNeutral(&p, by.draft)
		p.result, p.record = Counted, p.steps[0].record
		b.planRemovals(&p)
		return p
	}
	found, known := b.findCampaigns(&by)
	var own []*reported.Record
	if by.mailbox != "" {
		own = b.records.OfPerson(by.mailbox)
		if len(own) > 0 {
			by.usual = own[len(own)-1].Voter
		}
	}
	p = plan{campaign: cmp.Or(found...), result: Counted}
	var same *reported.Record
	for _, old := range b.listRelated(&by, found, own) {
		switch isOwn := b.isOwn(&by, old, own); {
		case by.ends(old, isOwn):
			p.dropped = append(p.dropped, old)
		case isOwn && !old.Bare && isSameMessage(old, by.draft):
			same = old
		}
	}
	switch {
	case by.act == withdraw || by.act == cancel:
		b.planEnd(&p, &by, found, known)
	case by.act == testify:
		b.planTestimony(&p, &by, known)
	default:
		b.planOpinion(&p, &by, found, known, same)
	}
	b.planRemovals(&p)
	return p
}

// mostLures is the number of lures to which a report can belong: 8, for which its record has room.
const mostLures = 8

// findCampaigns returns the campaigns that a ballot's message belongs to, or else the one that it would begin. There is
// none if a message has nothing by which to recognise it.
func (b *book) findCampaigns(by *ballot) (found []fingerprint.ID, known bool) {
	if by.Sketch == nil {
		return nil, false
	}
	found = b.catalogue.Find(by.Sketch)
	if len(found) == 0 && (by.Source == byGentle || by.Ham || by.act == cancel) { // the others do not reach a lure's copies
		found = b.records.FindLures(by.Sketch)
		found = found[:min(len(found), mostLures)]
	}
	if by.Campaign != 0 {
		found = slices.Insert(slices.DeleteFunc(found, func(id fingerprint.ID) bool { return id == by.Campaign }), 0, by.Campaign)
	}
	id := by.Sketch.ID()
	switch {
	case len(found) > 0:
		return found, true
	case len(b.votes[id]) > 0:
		return []fingerprint.ID{id}, true
	case id == 0, !by.Ham && !canConvict(by.Sketch) && len(by.Sketch.Links) == 0:
		return nil, false
	}
	return []fingerprint.ID{id}, false
}

// listRelated returns the records on the message of a report, on its campaigns and, if a user wants it, her own on its author.
func (b *book) listRelated(by *ballot, campaigns []fingerprint.ID, own []*reported.Record) []*reported.Record {
	if by.draft == nil {
		return nil
	}
	all := b.records.OfMessage(by.draft.Message)
	for _, id := range campaigns {
		all = append(all, b.records.OfCampaign(id)...)
	}
	authors := []string{reported.Hide(by.draft.Author), reported.Hide(by.customer)}
	for _, r := range own {
		if by.Ham && r.TagsAuthor() && slices.Contains(authors, reported.Hide(r.Author)) {
			all = append(all, r)
		}
	}
	slices.SortFunc(all, reported.Compare)
	return slices.Compact(all)
}

// isOwn reports whether the one who casts a ballot has made an earlier report. own has those of a user.
func (b *book) isOwn(by *ballot, old *reported.Record, own []*reported.Record) bool {
	if old.Bare {
		return by.Source != byGentle && (old.Role == reported.Operator) == (by.Source == byOperator) && old.Voter == b.voteOn(old.Campaigns[0], *by).Voter
	}
	if _, ours := b.records.Names.TenantOf(policy.DomainOf(by.mailbox)); ours && by.mailbox != "" {
		return slices.Contains(own, old)
	}
	return old.Reporter() == by.draft.Reporter()
}

// ends reports whether a ballot ends an earlier report of its message or its campaign.
func (by *ballot) ends(old *reported.Record, isOwn bool) bool {
	switch by.act {
	case withdraw:
		return old.Ham == by.Ham && isOwn && !old.Bare && isSameMessage(old, by.draft)
	case cancel:
		return old.Ham == by.Ham && (isOwn || by.Source == byOperator)
	}
	// A customer's other mail may share the campaign only by the service's template.
	return old.Ham != by.Ham && isOwn && (!old.TagsCustomer || isSameMessage(old, by.draft))
}

func isSameMessage(a, b *reported.Record) bool {
	if a.Message != "" && b.Message != "" {
		return a.Message == b.Message
	}
	return a.Text == b.Text
}

// planEnd completes the plan of a ballot that only ends reports. The votes that an operator cancels stay, to count against
// their voters, and so that the same evidence does not count again.
func (b *book) planEnd(p *plan, by *ballot, found []fingerprint.ID, known bool) {
	switch {
	case len(p.dropped) > 0:
		p.campaign = cmp.Or(p.campaign, cmp.Or(p.dropped[0].Campaigns...))
	case by.act == withdraw:
		p.campaign, p.result = 0, Unknown
	case p.campaign == 0:
		p.result = Empty
	case !known:
		p.result = Unknown
	}
	if by.act != cancel || by.Source != byOperator {
		return
	}
	for _, id := range found {
		for key, e := range b.votes[id] {
			if v := e.vote; v.Ham == by.Ham && v.Source != byOperator && v.Source != byGentle {
				v.Wrong = true
				p.steps = append(p.steps, step{key: key, vote: v})
			}
		}
	}
}

// planTestimony adds the vote of evidence or of an implied report, if there is a use and room for it.
func (b *book) planTestimony(p *plan, by *ballot, known bool) {
	if p.campaign == 0 {
		p.result = Empty
		return
	}
	v := b.voteOn(p.campaign, *by)
	switch p.result = b.judgeVote(&v, known); {
	case p.result != Counted:
	case b.voters[v.Voter] >= mostVotes:
		p.result = Unheard
	case v.Source.isEvidence() && b.evidence >= mostEvidence:
		p.result = Full
	case !b.isRetraction(&v):
		p.steps = append(p.steps, b.makeVoteStep(v))
	}
}

// planOpinion adds the votes and the record of a report, in place of the reporter's record of the same message, if any.
func (b *book) planOpinion(p *plan, by *ballot, found []fingerprint.ID, known bool, same *reported.Record) {
	r := by.draft
	if by.Source != byOperator || !by.Ham { // mail that an operator wants must not be refused by any of its campaigns
		found = found[:min(len(found), 1)]
	}
	// A gentle report never weakens one that rejects.
	if same != nil && (r.Role == reported.User && slices.Equal(same.Campaigns, found) || by.Source == byGentle && !same.Gentle) {
		p.record, p.result = same, Repeated
		if by.Ham && !known {
			p.result = Unknown
		}
		return
	}
	v := b.voteOn(p.campaign, *by)
	p.result = b.judgeVote(&v, known)
	if p.campaign == 0 && r.Message == "" {
		return // nothing could find it again
	}
	if b.isCancelled(&v) {
		v.Source = byGentle // it counts for nobody else, but still protects its reporter
	}
	for i, id := range found {
		if i > 0 {
			v = b.voteOn(id, *by)
		}
		// Without a campaign, the record stands in for a vote of ham: the fingerprint of good mail need not be stored.
		if !by.Ham || known && v.Source != byGentle && !b.isRetraction(&v) {
			p.steps = append(p.steps, b.makeVoteStep(v))
		}
	}
	r.Campaigns, r.Voter, r.Owner, r.Gentle = found, v.Voter, &v.Owner, v.Source == byGentle
	r.Weighs = r.Sender != "" && !r.Claimed && !r.Gentle && p.campaign != 0
	if same != nil && same.Thorough && !r.TagsCustomer { // reporting it again, or rejecting its copies, takes no tag away
		r.Thorough, r.TagsCustomer, r.CustomerTenant = true, same.TagsCustomer && r.Author != "", same.CustomerTenant
	}
	contradicted := p.dropped
	p.record = r
	b.planRecord(p, r, same)
	for _, old := range contradicted { // or opposite answers for two copies would bring each other back for review
		if old.IsReview() && old.Message != r.Message {
			b.planNeutral(p, old)
		}
	}
}

// judgeVote returns Counted, or why a vote adds nothing to those on its campaign.
func (b *book) judgeVote(v *vote, known bool) Result {
	switch {
	case v.Campaign == 0:
		return Empty
	case v.Ham && !known:
		return Unknown
	case v.Source == byGentle || v.Source == byOperator:
	case b.hasVote(v.Campaign, v.isLike):
		return Repeated
	case b.records.IsMuted(v.voice()):
		return Unheard
	}
	return Counted
}

// isCancelled reports whether an operator has cancelled the voter's earlier vote with this opinion.
func (b *book) isCancelled(v *vote) bool {
	return v.Source == byUser && b.hasVote(v.Campaign, func(old *vote) bool { return old.Wrong && v.isLike(old) })
}

// isRetraction reports whether a user calls a campaign ham on which only she has voted. It then ends.
func (b *book) isRetraction(v *vote) bool {
	return v.Ham && v.Source == byUser && len(b.votes[v.Campaign]) > 0 &&
		!b.hasVote(v.Campaign, func(old *vote) bool { return old.Source != byUser || old.Voter != v.Voter })
}

func (b *book) hasVote(id fingerprint.ID, is func(*vote) bool) bool {
	for _, e := range b.votes[id] {
		if is(&e.vote) {
			return true
		}
	}
	return false
}

// makeVoteStep returns the step that writes a vote. One that the voter has cast before is renewed, as it must last as
// long as the new record.
func (b *book) makeVoteStep(v vote) step {
	for key, e := range b.votes[v.Campaign] {
		if e.Source == v.Source && e.link() == v.link() {
			v.Sketch = e.Sketch
			return step{key: key, vote: v}
		}
	}
	return step{key: b.keyOf(&v), vote: v, adds: true}
}

// planNeutral adds the step that notes a review of the message of a record, by its reporter.
func (b *book) planNeutral(p *plan, of *reported.Record) { b.planRecord(p, of.AsNeutral(), nil) }

// planRecord adds the step that writes a record, in place of same unless that is nil. A reporter who is at his limit
// loses his oldest.
func (b *book) planRecord(p *plan, r, same *reported.Record) {
	s := step{key: b.keyOfRecord(r), record: r, sealed: b.sealRecord(r), adds: same == nil}
	if same != nil {
		s.key, p.dropped = b.listed[same.ID], append(p.dropped, same)
	} else if oldest := b.records.FindSurplus(r); oldest != nil && !slices.Contains(p.dropped, oldest) {
		p.dropped = append(p.dropped, oldest)
	}
	p.steps = append(p.steps, s)
}
