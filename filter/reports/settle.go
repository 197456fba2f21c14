package reports

import (
	"maps"
	"slices"
	"time"

	"sluice/filter/reports/reported"
	"sluice/fingerprint"
)

// settle derives all that follows for one campaign from its votes and records: which of these are in force, who is
// overruled, its state in the catalogue, and what good mail has lost by it. The order in which they came does not matter.
func (b *book) settle(id fingerprint.ID) {
	b.sortRecords(id)
	before, known := b.standings[id]
	var now standing
	if len(b.votes[id]) > 0 {
		votes, wrong := b.listVotes(id)
		now = judge(votes)
		now.wrong = wrong
	}
	b.records.ReplaceSketch(id, before.sketch, now.sketch)
	state := now.state
	if b.catalogue.InFeed(id) { // a user's report must neither confine nor weaken the feed's effect
		now.audience = nil
		if state == fingerprint.Score {
			state = fingerprint.None
		}
	}
	if len(now.tenants) > 0 || now.audience != nil {
		b.tenants.Store(id, now)
	} else {
		b.tenants.Delete(id)
	}
	switch {
	case now.sketch == nil && known:
		delete(b.standings, id)
		b.retake(id, &before, &now)
		b.catalogue.Drop(id)
	case now.sketch != nil:
		b.standings[id] = now
		if !known || now.state != before.state || now.facts != before.facts || now.sketch.ID() != before.sketch.ID() || !now.taken.equal(before.taken) {
			b.retake(id, &before, &now)
			b.catalogue.Set(id, now.sketch, state, now.facts)
		}
	}
	b.countWrong(before.wrong, now.wrong)
}

// sortRecords leaves in the index those records on a campaign that are in force, and adds its votes without a record.
func (b *book) sortRecords(id fingerprint.ID) {
	all := slices.DeleteFunc(b.dormant[id], func(e *entry) bool { return b.all[e.key] != e })
	recorded := map[voteLink]bool{}
	for _, r := range b.records.OfCampaign(id) {
		if !r.Bare {
			all = append(all, b.all[b.listed[r.ID]])
		}
	}
	for _, e := range all {
		recorded[linkOf(e.record)] = true
	}
	held, bare := map[voteLink]bool{}, map[reported.Voice]bool{}
	ruled := map[bool]bool{} // by Ham
	for _, e := range b.votes[id] {
		ruled[e.Ham] = ruled[e.Ham] || e.Source == byOperator
	}
	for key, e := range b.votes[id] {
		links := e.links()
		if !e.Wrong || ruled[!e.Ham] { // else it is cancelled
			held[links[0]], held[links[1]] = true, true
		}
		if e.Source != byUser && e.Source != byOperator || e.Wrong || recorded[links[0]] || recorded[links[1]] {
			b.unlist(key)
		} else if bare[e.voice()] = true; b.records.Get(idOf(key)) == nil {
			b.list(key, e.asRecord())
		}
	}
	delete(b.dormant, id)
	for _, e := range all {
		// 0.4.0 ends a report by its vote alone. Ham needs no vote.
		switch r := e.record; {
		case r.Campaigns[0] != id:
		case r.Ham && bare[reported.Voice{Voter: r.Voter}], !r.Ham && !held[linkOf(r)]:
			b.unlist(e.key)
			b.dormant[id] = append(b.dormant[id], e)
		case b.records.Get(r.ID) != r:
			b.list(e.key, r)
		}
	}
}

// asRecord returns what is known of the report behind a vote that has no record.
func (e *entry) asRecord() *reported.Record {
	r := &reported.Record{
		ID: idOf(e.key), Time: e.made.Round(time.Second), Ham: e.Ham, Campaigns: []fingerprint.ID{e.Campaign}, Voter: e.Voter,
		Text: e.Sketch.ID(), Copies: canConvict(e.Sketch), Bare: true,
	}
	if e.Source == byOperator {
		r.Role, r.Everywhere = reported.Operator, true
	}
	return r
}

// listVotes returns the votes on a campaign as they count, and the users who were wrong about it. An operator overrules all
// opposite votes, but only users who had spoken before him were wrong.
func (b *book) listVotes(id fingerprint.ID) (votes []vote, wrong []reported.Voice) {
	for _, e := range b.votes[id] {
		votes = append(votes, e.vote)
	}
	rulings, first := map[bool]time.Time{}, map[reported.Voice]time.Time{} // the former by Ham
	for _, r := range b.records.OfCampaign(id) {
		v := vote{Campaign: id, Source: byUser, Ham: r.Ham, Voter: r.Voter}
		if _, seen := first[v.voice()]; !seen && !r.Bare {
			first[v.voice()] = r.Time
		}
		if r.Role == reported.Operator && !r.Gentle {
			v.Source, rulings[r.Ham] = byOperator, r.Time
		}
		if r.Ham && !r.Gentle && !r.Bare {
			votes = append(votes, v)
		}
	}
	erred := map[reported.Voice]bool{}
	for i := range votes {
		v := &votes[i]
		ruled, isOverruled := rulings[!v.Ham]
		if v.Source == byOperator || v.Source == byGentle {
			continue
		}
		if v.Source == byUser && (v.Wrong || isOverruled && !first[v.voice()].After(ruled)) {
			erred[v.voice()] = true
		}
		v.Wrong = v.Wrong || isOverruled
		if v.Source == byUser && b.records.IsMuted(v.voice()) {
			v.Source = byGentle
		}
	}
	return votes, slices.Collect(maps.Keys(erred))
}

// countWrong replaces the users who were wrong about one campaign. If that changes whether one is heard, all that she has
// voted on is settled anew.
func (b *book) countWrong(before, now []reported.Voice) {
	for _, v := range before {
		b.wrong[v]--
	}
	for _, v := range now {
		b.wrong[v]++
	}
	var changed []fingerprint.ID
	for _, v := range slices.Concat(before, now) {
		muted := b.wrong[v] > mostWrong
		if b.wrong[v] == 0 {
			delete(b.wrong, v)
		}
		if muted == b.records.IsMuted(v) {
			continue
		}
		b.records.Mute(v, muted)
		for _, e := range b.all {
			if e.record != nil && e.record.Voter == v.Voter || e.record == nil && e.Voter == v.Voter {
				changed = append(changed, e.campaigns()...)
			}
		}
	}
	b.settleEach(changed)
}

// settleEach settles each of some campaigns once. It overwrites changed.
func (b *book) settleEach(changed []fingerprint.ID) {
	slices.Sort(changed)
	for _, id := range slices.Compact(changed) {
		b.settle(id)
	}
}
