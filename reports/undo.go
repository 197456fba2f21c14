package reports

import (
	"cmp"
	"context"
	"slices"

	"sluice/fingerprint"
	"sluice/internal/filter/reported"
)

// Undo takes back all that the reports with these ids did, and overrules nobody. The result is Counted, Unknown if there
// are none, or Failed as for Submit. The Desk must have Config.Records.
func (d *Desk) Undo(ctx context.Context, ids ...string) (Result, error) {
	if slices.ContainsFunc(ids, d.dependsOnOthers) {
		d.Renew()
	}
	p, err := d.carryOut(ctx, func() plan {
		p := plan{result: Unknown}
		for _, id := range ids {
			if r := d.records.Get(id); r != nil {
				p.result, p.dropped = Counted, append(p.dropped, r)
			}
		}
		d.planRemovals(&p, nil)
		return p
	})
	if err == nil {
		d.unteach(ctx, p.dropped)
	}
	return p.result, err
}

// dependsOnOthers reports whether the undo of a report must know what other pods have just done: its campaign has
// further reports, which may share its vote or have overruled it.
func (d *Desk) dependsOnOthers(id string) bool {
	r := d.records.Get(id)
	return r == nil || slices.ContainsFunc(r.Campaigns, func(c fingerprint.ID) bool { return len(d.records.OfCampaign(c)) > 1 })
}

// undoOwn is Undo for the reporter's own reports of a message. It needs no sketch if the message has an id.
func (d *Desk) undoOwn(ctx context.Context, r *Report) (id fingerprint.ID, _ fingerprint.State, _ Result, _ error) {
	draft := d.draftRecord(r)
	var campaigns []fingerprint.ID
	if r.Sketch != nil {
		draft.Text, campaigns = r.Sketch.ID(), append(d.catalogue.Find(r.Sketch), r.Sketch.ID())
	}
	var ids []string
	for _, old := range d.listRelated(draft, campaigns) {
		if old.Reporter() == draft.Reporter() && old.Ham == r.Ham && isSameMessage(old, draft) {
			ids, id = append(ids, old.ID), cmp.Or(old.Campaigns...)
		}
	}
	result, err := d.Undo(ctx, ids...)
	count(r.Ham, result)
	return id, d.catalogue.State(id), result, err
}

// planRemovals adds the steps that remove the records in p.dropped, and the votes that no other record needs. by is the
// report that ends them, or nil for an undo. What the plan has for a register already, stays.
func (b *book) planRemovals(p *plan, by *reported.Record) {
	planned := map[voteKey]bool{}
	for _, s := range p.steps {
		planned[s.key] = true
	}
	add := func(s step) {
		if !planned[s.key] {
			planned[s.key], p.steps = true, append(p.steps, s)
		}
	}
	var lifted []vote // of operators
	for _, r := range p.dropped {
		// A vote that an operator cancels stays, to count against its voter.
		stays := by != nil && by.Reporter() != r.Reporter() && !r.Gentle
		for _, id := range r.Campaigns {
			if stays || b.isVoteNeeded(id, linkOf(r), p.dropped) {
				continue
			}
			for key, e := range b.votes[id] {
				if e.link() != linkOf(r) || planned[key] {
					continue
				}
				if add(step{key: key, vote: e.vote, removes: true}); e.Source == byOperator {
					lifted = append(lifted, e.vote)
				}
			}
		}
		if !r.Bare {
			add(step{key: b.listed[r.ID], record: r, removes: true})
		}
	}
	for _, over := range lifted {
		for key, e := range b.votes[over.Campaign] {
			if v := e.vote; v.Wrong && v.Ham != over.Ham {
				v.Wrong = false
				add(step{key: key, vote: v})
			}
		}
	}
}

func (b *book) isVoteNeeded(id fingerprint.ID, l voteLink, dropped []*reported.Record) bool {
	return slices.ContainsFunc(b.records.OfCampaign(id), func(r *reported.Record) bool {
		return !r.Bare && linkOf(r) == l && !slices.Contains(dropped, r)
	})
}

// recallFromVotes gives a report the sketch of the earlier report or the campaign that its Submission names, and
// reports whether there is one.
func (d *Desk) recallFromVotes(r *Report) bool {
	id, like := r.Submission.Campaign, d.records.Get(r.Submission.Like)
	if like != nil {
		id = cmp.Or(like.Campaigns...)
		r.address, r.relayed, r.traced = like.Author, like.Relayed, !like.Claimed && !like.Bare
		if r.author = like.Sender; r.traced {
			r.Domain = like.Sender
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.votes[id]) == 0 {
		return false
	}
	r.Sketch, r.campaign = d.standings[id].sketch, id
	for _, e := range d.votes[id] {
		if like != nil && e.link() == linkOf(like) {
			r.Sketch = e.Sketch
		}
	}
	return true
}
