package reports

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"sync"

	"sluice/filter/reports/reported"
	"sluice/fingerprint"
)

// All pods have the same room for votes and records, and take more for a while. So a report is written first, and then others
// give way to it. Which ones depends only on the registers: pods that are full at once remove the same.

const (
	// mostSpare is the largest number of registers that are freed ahead of need: 512, and at most a 64th of the room.
	// Choosing them takes a look at all, and removing them one object in a store.
	mostSpare = 512
	// mostChosen is the largest number of reports that give way in one plan: 4,096, as messages may wait for that.
	mostChosen = 4096
	// A pod waits with making room for what others have written, as they do that themselves, until there is a 16th too much.
	lateShare = 16
	// floodShare is the excess from which there is no room for evidence: an 8th. Then follow fails to make any.
	floodShare = 8
)

// A room is what a book needs to keep within the room of its registers.
type room struct {
	making sync.Mutex // held while reports give way; taken before book.mu
	frozen int        // the room while Redis is full: what reports had by then, they keep. book.mu guards it
}

// measure returns how many registers are in use, and how many may be.
func (b *book) measure() (used, most int) {
	used = len(b.all)
	most, isRedisFull := b.registers.ReportRoom()
	if !isRedisFull {
		b.room.frozen = 0
		return used, most
	}
	if b.room.frozen == 0 {
		b.room.frozen = max(most, used+mostSpare)
	}
	return used, b.room.frozen
}

// isOver reports whether more registers are in use than the room, and a share of it unless that is 0.
func (b *book) isOver(share int) bool {
	used, most := b.measure()
	if share > 0 {
		most += most / share
	}
	return used > most
}

// makeRoom undoes reports until the rest fit, if isOver(share). kept never gives way, and may be nil. After a failure the
// next call tries again.
func (d *Desk) makeRoom(ctx context.Context, share int, kept *reported.Record) {
	d.mu.Lock()
	isOver := d.isOver(share)
	d.mu.Unlock()
	if !isOver {
		return
	}
	d.room.making.Lock()
	defer d.room.making.Unlock()
	for {
		p, err := d.enact(ctx, func() plan { return d.planRoom(kept) })
		if err != nil || p.result != Counted {
			return
		}
		d.unteach(ctx, p.dropped)
	}
}

// planRoom returns the plan that undoes the reports that have to give way. Its result is Unknown if there are none.
func (b *book) planRoom(kept *reported.Record) plan {
	p := plan{result: Unknown}
	used, most := b.measure()
	if used <= most {
		return p
	}
	for _, c := range chooseClaims(b.listClaims(kept), used-most, most) {
		if id, e := idOf(c.key), b.all[c.key]; b.listed[id] == c.key {
			p.dropped = append(p.dropped, b.records.Get(id))
		} else { // evidence, or what is not in force
			p.steps = append(p.steps, step{key: c.key, vote: e.vote, record: e.record, removes: true})
		}
	}
	b.planRemovals(&p)
	if len(p.steps) > 0 {
		p.result = Counted
	}
	return p
}

// A claim is what gives way as a whole: a record with its votes, or a vote that no record needs.
type claim struct {
	key    voteKey
	class  claimClass
	holder string // the reporter, among people
	made   int64  // in microseconds
	size   int    // in registers, if it shares no vote
}

type claimClass uint8

const (
	ofPeople claimClass = iota
	ofReviews
	ofEvidence
	ofOperators
)

// listClaims returns all claims but that of kept.
func (b *book) listClaims(kept *reported.Record) []claim {
	type need struct {
		campaign fingerprint.ID
		link     voteLink
	}
	needed, all := make(map[need]bool, len(b.all)/2), make([]claim, 0, len(b.all)/2)
	for key, e := range b.all {
		r := e.record
		if r == nil {
			continue
		}
		for _, id := range r.Campaigns {
			needed[need{id, linkOf(r)}] = true
		}
		c := claim{key: key, made: r.Time.UnixMicro(), size: 1 + len(r.Campaigns)}
		switch {
		case kept != nil && r.ID == kept.ID:
			continue
		case r.Neutral:
			c.class = ofReviews
		case r.Role == reported.Operator:
			c.class = ofOperators
		default:
			c.holder = r.Reporter()
		}
		all = append(all, c)
	}
	for key, e := range b.all {
		if links := e.links(); e.record != nil || needed[need{e.Campaign, links[0]}] || needed[need{e.Campaign, links[1]}] {
			continue
		}
		c := claim{key: key, made: e.made.UnixMicro(), size: 1}
		switch {
		case e.Source.isEvidence():
			c.class = ofEvidence
		case e.Voter == subject{}:
			c.class = ofOperators
		default:
			c.holder = string(e.Voter[:])
		}
		all = append(all, c)
	}
	return all
}

// chooseClaims returns the claims that give way, if excess registers do not fit into the room. It reorders all.
//
//	first  evidence beyond a third of the room, and reviews beyond an eighth
//	then   reports of users and staff, always the oldest of whoever has most
//	then   the other evidence and reviews, which would else go before the third report of each of many users
//	last   reports of operators, and only if the others have not been enough
func chooseClaims(all []claim, excess, room int) (chosen []claim) {
	slices.SortFunc(all, func(a, b claim) int {
		if a.made != b.made {
			return cmp.Compare(a.made, b.made)
		}
		return bytes.Compare(a.key[:], b.key[:])
	})
	type holder struct {
		class claimClass
		name  string
	}
	type turn struct{ round, newer, at int } // newer counts the holder's claims that stay longer
	counts, turns := map[holder]int{}, make([]turn, len(all))
	for at, c := range slices.Backward(all) {
		t := turn{round: 2, newer: counts[holder{c.class, c.holder}], at: at}
		switch counts[holder{c.class, c.holder}]++; {
		case c.class == ofEvidence && t.newer >= room/3, c.class == ofReviews && t.newer >= room/8:
			t.round = 0
		case c.class == ofPeople:
			t.round = 1
		case c.class == ofOperators:
			t.round = 3
		}
		turns[at] = t
	}
	slices.SortFunc(turns, func(a, b turn) int { return cmp.Or(a.round-b.round, b.newer-a.newer, a.at-b.at) })
	for i, t := range turns {
		c := all[t.at]
		isSpared := c.class == ofOperators && excess <= 0 && i > 0 && chosen[i-1].class != ofOperators
		if isSpared || excess <= -min(room/64, mostSpare) || i == mostChosen {
			break
		}
		chosen, excess = append(chosen, c), excess-c.size
	}
	return chosen
}
