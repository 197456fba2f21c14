package reports

import (
	"cmp"
	"context"
	"slices"

	"sluice/filter/reports/reported"
)

// Undo takes back all that the reports with these ids did, and overrules nobody. The result is Counted, Unknown if there
// are none, or Failed as for Submit.
func (d *Desk) Undo(ctx context.Context, ids ...string) (Result, error) {
	d.Renew()
	p, err := d.carryOut(ctx, func() plan {
		p := plan{result: Unknown}
		for _, id := range ids {
			if r := d.records.Get(id); r != nil {
				p.result, p.dropped = Counted, append(p.dropped, r)
			}
		}
		d.planRemovals(&p)
		return p
	})
	if err == nil {
		d.unteach(ctx, p.dropped)
	}
	return p.result, err
}

// planRemovals adds the steps that remove the records in p.dropped, and the votes that no other record needs. What the
// plan has for a register already, stays.
func (b *book) planRemovals(p *plan) {
	planned := map[voteKey]bool{}
	for _, s := range p.steps {
		planned[s.key] = true
	}
	add := func(s step) {
		if !planned[s.key] {
			planned[s.key], p.steps = true, append(p.steps, s)
		}
	}
	for _, r := range p.dropped {
		for _, id := range r.Campaigns {
			for key, e := range b.votes[id] {
				if planned[key] || !e.bears(r) || b.isVoteNeeded(&e.vote, p.dropped) {
					continue
				}
				add(step{key: key, vote: e.vote, removes: true})
				if e.Source == byOperator && r.Owner == nil {
					for _, s := range b.planUnmarking(&e.vote) {
						add(s)
					}
				}
			}
		}
		if !r.Bare {
			add(step{key: b.listed[r.ID], record: r, removes: true})
		}
	}
}

func (b *book) isVoteNeeded(v *vote, dropped []*reported.Record) bool {
	return slices.ContainsFunc(b.records.OfCampaign(v.Campaign), func(r *reported.Record) bool {
		return !r.Bare && v.bears(r) && !slices.Contains(dropped, r)
	})
}

// recallFromVotes gives a report the sketch of the earlier report or the campaign that it is like, and
// reports whether there is one.
func (d *Desk) recallFromVotes(r *Report) bool {
	id, like := r.LikeCampaign, d.records.Get(r.Like)
	if like != nil {
		id = cmp.Or(like.Campaigns...)
		r.address, r.relayed, r.traced = like.Author, like.Relayed, !like.Claimed && !like.Bare
		r.author = like.Sender
		if r.traced {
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
		if like != nil && e.bears(like) {
			r.Sketch = e.Sketch
		}
	}
	return true
}
