package reports

import (
	"slices"

	"sluice/fingerprint"
	"sluice/internal/filter/reported"
)

// A Result is the result of a report. It is a label of the metric as well.
type Result string

const (
	Counted  Result = "counted"
	Repeated Result = "repeated" // the same voter has reported it before
	Unknown  Result = "unknown"  // it is an undo or a report of ham, but there is no campaign
	Empty    Result = "empty"    // the message has nothing by which it could be recognised
	Unheard  Result = "unheard"  // the user has been wrong too often, or has too many votes
	Full     Result = "full"     // there is no room
	Failed   Result = "failed"   // the memory or the archive has failed, so the report is not saved
	Inline   Result = "inline"   // by mail: no message is attached
	Forged   Result = "forged"   // by mail: the reporter did not get the message, or uses another address
	Expired  Result = "expired"  // by mail: the message came more than 30 days ago
)

// A plan is what a vote changes. It is made before anything is changed, so that an Archive can have
// it first.
type plan struct {
	campaign fingerprint.ID // of the message
	result   Result         // Counted, or why the vote has no effect
	steps    []step
	record   *reported.Record   // of the report; nil: it gets none
	dropped  []*reported.Record // of the earlier reports that it ends
}

// A step writes one vote or record to its register, or removes it.
type step struct {
	key     voteKey
	vote    vote
	record  *reported.Record // nil: it is about the vote
	sealed  []byte           // the record
	removes bool
	adds    bool // the register is new, so another may be taken if there is no room
}

func (s *step) write() Write {
	switch {
	case s.removes:
		return Write{Key: s.key}
	case s.record != nil:
		return Write{s.key, s.sealed, voteLife}
	case s.vote.Source.isEvidence():
		return Write{s.key, s.vote.append(nil), evidenceLife}
	}
	return Write{s.key, s.vote.append(nil), voteLife}
}

// makePlan returns what follows from a report or from evidence, or from withdrawing it.
func (b *book) makePlan(by ballot, undo bool) plan {
	found := b.catalogue.Find(by.Sketch)
	if by.Campaign != 0 {
		found = slices.Insert(slices.DeleteFunc(found, func(id fingerprint.ID) bool { return id == by.Campaign }), 0, by.Campaign)
	}
	known := len(found) > 0
	if !known {
		found = []fingerprint.ID{by.Sketch.ID()}
		known = len(b.votes[found[0]]) > 0
	}
	p := b.planVotes(by, undo, found, known)
	if by.draft != nil {
		b.planRecords(&p, by, undo, found)
	}
	return p
}

// planVotes returns the plan for the votes on the campaigns of a message.
//
// A vote replaces the same voter's opposite vote. A vote of an operator also marks all opposite
// votes as wrong. If an operator wants the mail, the vote applies to every campaign that the
// message belongs to, as each of them could refuse it.
func (b *book) planVotes(by ballot, undo bool, found []fingerprint.ID, known bool) (p plan) {
	if !known && !by.Ham && !undo && !canConvict(by.Sketch) && len(by.Sketch.Links) == 0 {
		return plan{result: Empty}
	}
	if wanted := by.Source == byOperator && by.Ham != undo; !wanted {
		found = found[:1]
	}
	for i, id := range found {
		v := b.voteOn(id, by)
		result := b.mayVote(&v, known, undo)
		if i == 0 {
			p.campaign, p.result = id, result
		}
		if result != Counted {
			continue
		}
		steps, alone := b.revise(&v, v.Ham != undo)
		if p.steps = append(p.steps, steps...); !undo && !(alone && v.Ham && v.Source == byUser) {
			p.steps = append(p.steps, b.makeVoteStep(v))
		}
	}
	return p
}

// makeVoteStep returns the step that writes a vote, in place of the voter's earlier one.
func (b *book) makeVoteStep(v vote) step {
	key, before := b.find(&v)
	if !before {
		key = b.keyOf(&v, 0)
	}
	return step{key: key, vote: v, adds: !before}
}

// canConvict reports whether a sketch has enough to recognise a copy: a few words are too few, and a
// link only gives points.
func canConvict(s *fingerprint.Sketch) bool { return s.Exact != [16]byte{} || len(s.Files) > 0 }

// mayVote returns Counted, or the reason why the vote has no effect.
func (b *book) mayVote(v *vote, known, undo bool) Result {
	t := b.voters[v.Voter]
	_, before := b.find(v)
	switch {
	case v.Campaign == 0:
		return Empty
	case !known && (v.Ham || undo):
		return Unknown
	case v.Source == byGentle:
	case v.Source != byOperator && before && !undo:
		return Repeated // a wrong vote stays wrong
	case v.Source != byOperator && t.votes >= mostVotes && !undo, v.Source == byUser && !t.heard():
		return Unheard
	case v.Source.isEvidence() && b.evidence >= mostEvidence:
		return Full
	}
	return Counted
}

// revise returns the steps that withdraw the voter's own opposite votes. An operator's vote also
// marks which votes of others are wrong. alone reports whether the campaign has votes, all of them
// by this voter.
func (b *book) revise(by *vote, ham bool) (steps []step, alone bool) {
	alone = len(b.votes[by.Campaign]) > 0
	for key, e := range b.votes[by.Campaign] {
		v := e.vote
		own := v.Source == by.Source && v.Voter == by.Voter
		alone = alone && own
		switch wrong := v.Ham != ham; {
		case own && wrong:
			steps = append(steps, step{key: key, vote: v, removes: true})
		case !own && by.Source == byOperator && v.Source != byGentle && v.Wrong != wrong:
			v.Wrong = wrong
			steps = append(steps, step{key: key, vote: v})
		}
	}
	return steps, alone
}

// find returns the key of the voter's earlier vote with the same opinion on the campaign, if any.
func (b *book) find(v *vote) (key voteKey, ok bool) {
	for key, e := range b.votes[v.Campaign] {
		if e.Source == v.Source && e.Voter == v.Voter && e.Ham == v.Ham {
			return key, true
		}
	}
	return key, false
}
