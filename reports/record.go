package reports

import (
	"cmp"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"sluice/filter"
	"sluice/fingerprint"
	"sluice/internal/filter/reported"
	"sluice/policy"
)

// Records are in the same kind of registers as votes. So a store gets both or neither, and earlier releases, which skip
// a first byte that they do not know, still pass them on and keep them.
const (
	// recordMark is that byte, for version 1 of a record. The sealed record follows.
	recordMark    = 0x81
	recordPurpose = "report"
)

// idOf returns the ID of the report in a register.
func idOf(key voteKey) string { return hex.EncodeToString(key[:8]) }

func (b *book) sealRecord(r *reported.Record) []byte {
	return append([]byte{recordMark}, b.seals.Load().Seal(recordPurpose, r.Encode())...)
}

// openRecord returns the record in a register, or nil if there is none that this pod can read.
func (b *book) openRecord(key voteKey, value []byte) *reported.Record {
	if b.records == nil || len(value) == 0 || value[0] != recordMark {
		return nil
	}
	plain, _ := b.seals.Load().Open(recordPurpose, value[1:]) // empty under another secret
	r, err := reported.Parse(plain)
	if err != nil {
		return nil
	}
	r.ID = idOf(key)
	return r
}

// A voteLink is what a vote on a campaign has in common with the records that rest on it. There are several if its
// voter has reported several copies.
type voteLink struct {
	voter       subject
	ham, gentle bool
}

func (v *vote) link() voteLink           { return voteLink{v.Voter, v.Ham, v.Source == byGentle} }
func linkOf(r *reported.Record) voteLink { return voteLink{r.Voter, r.Ham, r.Gentle} }

// listBareVotes makes the index show those votes of people on a campaign that are in force and have no record.
func (b *book) listBareVotes(id fingerprint.ID) {
	if b.records == nil {
		return
	}
	recorded := map[voteLink]bool{}
	for _, r := range b.records.OfCampaign(id) {
		recorded[linkOf(r)] = recorded[linkOf(r)] || !r.Bare
	}
	for key, e := range b.votes[id] {
		switch {
		case e.Source != byUser && e.Source != byOperator:
		case e.Wrong || recorded[e.link()]:
			b.unlist(key)
		case b.records.Get(idOf(key)) == nil:
			r := &reported.Record{
				ID: idOf(key), Time: e.made.Round(time.Second), Ham: e.Ham, Campaigns: []fingerprint.ID{id}, Voter: e.Voter,
				Text: e.Sketch.ID(), Copies: canConvict(e.Sketch), Bare: true,
			}
			if e.Source == byOperator {
				r.Role, r.Everywhere = reported.Operator, true
			}
			b.list(key, r)
		}
	}
}

func (b *book) list(key voteKey, r *reported.Record) {
	b.listed[r.ID] = key
	b.records.Put(r)
}

func (b *book) unlist(key voteKey) {
	if id := idOf(key); b.listed[id] == key && b.records != nil {
		delete(b.listed, id)
		b.records.Remove(id)
	}
}

// draftRecord returns the record of a report, as far as that does not depend on earlier ones. It returns nil if no
// records are kept.
func (d *Desk) draftRecord(r *Report) *reported.Record {
	x := d.records
	if x == nil {
		return nil
	}
	s := cmp.Or(r.Submission, &reported.Submission{})
	draft := &reported.Record{
		Time: d.config.Now().Truncate(time.Microsecond), Ham: r.Ham, Role: reported.Operator, Who: s.Staff, Everywhere: r.User == "" || s.Everywhere,
		Message: r.ID, Sender: r.Domain, Relayed: r.relayed, Author: r.address,
	}
	if r.Domain == "" && !r.traced {
		draft.Sender, draft.Claimed = r.author, true
	}
	if r.User != "" {
		domain := s.Domain
		if draft.Role = reported.Staff; s.Staff == "" {
			draft.Role, draft.Who = reported.User, x.Names.Mailbox(r.User)
			domain = policy.DomainOf(draft.Who)
		}
		if draft.Tenant, _ = x.Names.TenantOf(domain); draft.Tenant == "" {
			draft.Domain = r.Tenant
		}
		from := r.address[strings.LastIndexByte(r.address, '@')+1:]
		if tenant, ours := x.Names.TenantOf(from); filter.RegisteredDomain(from) == filter.RegisteredDomain(domain) || ours && tenant != "" && tenant == draft.Tenant {
			draft.Author = "" // a colleague's account was stolen for a day
		}
	}
	draft.Who, draft.Sender, draft.Author = x.Conceal(draft.Who), x.Conceal(draft.Sender), x.Conceal(draft.Author)
	return draft
}

// planRecords adds to the plan of a vote what happens to records: those that the report contradicts or withdraws go,
// and it gets its own. found has the campaigns of its message.
func (b *book) planRecords(p *plan, by ballot, undo bool, found []fingerprint.ID) {
	r := by.draft
	r.Text, r.Copies = by.Sketch.ID(), canConvict(by.Sketch)
	var same *reported.Record
	for _, old := range b.listRelated(r, found) {
		switch own := old.Reporter() == r.Reporter(); {
		case old.Ham == (r.Ham == undo) && (own || undo && r.Role == reported.Operator):
			p.dropped = append(p.dropped, old)
		case own && isSameMessage(old, r):
			same = old
		}
	}
	// A user's "not spam" gets a vote only once there is a campaign. A gentle report never weakens one that rejects.
	isRepeated := same != nil && (r.Role == reported.User && p.result != Counted || by.Source == byGentle && !same.Gentle)
	switch {
	case undo || by.implied:
	case isRepeated && b.isCurrent(same, by):
		p.record, p.steps = same, nil
		if p.result == Counted {
			p.result = Repeated
		}
	case same != nil || b.records.HasRoom(r):
		b.planOwnRecord(p, by, same)
	case by.Source != byOperator && !by.Ham:
		p.result, p.steps = Unheard, nil
	}
	b.planRemovals(p, r)
	for _, old := range p.dropped { // or opposite answers for two copies would bring each other back for review
		if !undo && old.IsReview() && old.Message != r.Message {
			p.steps = append(p.steps, b.planNeutral(old).steps...)
		}
	}
}

// planNeutral returns the plan that notes a review of the message of a record, by its reporter.
func (b *book) planNeutral(of *reported.Record) plan {
	r := of.AsNeutral()
	if !b.records.HasRoom(r) {
		return plan{result: Unheard}
	}
	s := step{record: r, sealed: b.sealRecord(r), adds: true}
	s.key = b.keyOfStep(&s, 0)
	return plan{result: Counted, steps: []step{s}, record: r}
}

// isCurrent reports whether a record is that of the voter, and not of an earlier holder of the mailbox.
func (b *book) isCurrent(r *reported.Record, by ballot) bool {
	return r.Role != reported.User || b.records.IsIn(reported.Scope{Mailbox: b.records.Names.Mailbox(by.voter)}, r)
}

func isSameMessage(a, b *reported.Record) bool {
	if a.Message != "" && b.Message != "" {
		return a.Message == b.Message
	}
	return a.Text == b.Text
}

// listRelated returns the records on the message of r, on its campaigns and, if a user wants it, on its author.
func (b *book) listRelated(r *reported.Record, campaigns []fingerprint.ID) []*reported.Record {
	all := b.records.OfMessage(r.Message)
	for _, id := range campaigns {
		all = append(all, b.records.OfCampaign(id)...)
	}
	if r.Ham && r.Role == reported.User {
		all = append(all, b.records.OfAuthor(r.Who, r.Author)...)
	}
	slices.SortFunc(all, reported.Compare)
	return slices.DeleteFunc(slices.Compact(all), func(r *reported.Record) bool { return r.Bare })
}

// planOwnRecord adds the step that writes a report's record, in place of same unless that is nil.
func (b *book) planOwnRecord(p *plan, by ballot, same *reported.Record) {
	r := by.draft
	if p.campaign == 0 && r.Message == "" {
		return // nothing could find it again
	}
	if !by.Ham && p.result == Unheard {
		by.Source = byGentle // it counts for nobody else, but still protects its reporter
	}
	v := b.voteOn(p.campaign, by)
	if !by.Ham && p.campaign != 0 && p.result != Counted { // the vote must last as long as the record
		s := b.makeVoteStep(v)
		if !s.adds {
			s.vote = b.all[s.key].vote
		}
		p.steps = append(p.steps, s)
	}
	if p.campaign != 0 {
		r.Campaigns = []fingerprint.ID{p.campaign}
	}
	for _, s := range p.steps {
		if !slices.Contains(r.Campaigns, s.vote.Campaign) {
			r.Campaigns = append(r.Campaigns, s.vote.Campaign)
		}
	}
	r.Voter, r.Gentle = v.Voter, v.Source == byGentle
	r.Weighs = r.Sender != "" && !r.Claimed && !r.Gentle && (p.result == Counted || p.result == Unknown)
	s := step{record: r, sealed: b.sealRecord(r), adds: same == nil}
	if s.key = b.keyOfStep(&s, 0); same != nil {
		s.key, p.dropped = b.listed[same.ID], append(p.dropped, same)
	}
	p.steps, p.record = append(p.steps, s), r
}
