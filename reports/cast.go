package reports

import (
	"context"
	"errors"
	"hash/maphash"
	"slices"
	"time"

	"sluice/cluster"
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

// cast enters a vote, or withdraws it, without waiting for the archive. It returns the message's
// campaign, the campaign's new state, and Counted or why the vote has no effect.
func (b *book) cast(v ballot, undo bool) (id fingerprint.ID, state fingerprint.State, result Result) {
	b.mu.Lock()
	defer b.mu.Unlock()
	p := b.makePlan(v, undo)
	for i := range p.steps {
		if result := b.apply(&p.steps[i]); result != Counted {
			return p.campaign, b.catalogue.State(p.campaign), result
		}
		b.archive.SaveLater(register, p.steps[i].write())
	}
	return p.campaign, b.catalogue.State(p.campaign), p.result
}

// carryOut makes a plan and carries it out, for a person who waits. Nothing changes before the archive has it all. If
// the memory fails after that, the result is Failed without an error, and the archive makes up for it.
func (b *book) carryOut(ctx context.Context, makePlan func() plan) (plan, error) {
	b.mu.Lock()
	p := makePlan()
	b.mu.Unlock() // messages need it, and must not wait for a store
	var writes []Write
	for i := range p.steps {
		writes = append(writes, p.steps[i].write())
	}
	if len(writes) > 0 {
		if err := b.archive.Save(ctx, register, writes...); err != nil {
			return plan{campaign: p.campaign, result: Failed}, err
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.records != nil {
		defer b.records.WatchHam(append(slices.Clip(p.dropped), p.record)...)()
	}
	for i := 0; i < len(p.steps) && p.result != Failed; i++ {
		s, result := &p.steps[i], Full
		if s.record == nil || !s.adds || p.result != Full { // no record without its vote
			result = b.apply(s)
		}
		switch {
		case result == Full && s.adds:
			b.archive.SaveLater(register, Write{Key: writes[i].Key})
			if s.record != nil && s.record.Neutral && s.record != p.record {
				continue // the report itself is in force
			}
			if p.record = nil; s.record == nil || s.record.Gentle || s.record.Neutral { // other votes count without a record
				p.result = Full
			}
		case result != Counted:
			p.result, p.record = result, nil
		case s.key != writes[i].Key:
			b.archive.SaveLater(register, Write{Key: writes[i].Key}, s.write())
		}
	}
	return p, nil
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

// mostPlaces is the number of registers that apply tries for a vote: 8. Some groups fill up early.
const mostPlaces = 8

// apply shares a step with all pods, and updates its campaign. It sets the step's key to that of the
// register with room. The result is Counted, Failed, or Full if no register has room.
func (b *book) apply(s *step) Result {
	w := s.write()
	result := b.save(s.key, w.Value, w.Life)
	for place := byte(1); result == Full && s.adds && place < mostPlaces; place++ {
		s.key = b.keyOfStep(s, place)
		result = b.save(s.key, w.Value, w.Life)
	}
	e := &entry{key: s.key, vote: s.vote, record: s.record, made: time.Now(), sum: maphash.Bytes(sums, w.Value)}
	switch {
	case result != Counted:
		return result
	case s.removes:
		b.remove(s.key)
	default:
		if s.record != nil {
			s.record.ID = idOf(s.key)
		}
		b.enter(e)
	}
	for _, id := range e.campaigns() {
		b.settle(id)
	}
	return Counted
}

// save writes a vote's register, or deletes it if octets is empty. It returns Counted, Full or Failed.
func (b *book) save(key voteKey, octets []byte, life time.Duration) Result {
	switch err := b.registers.Save(context.Background(), register, key, octets, life); {
	case errors.Is(err, cluster.ErrNoRoom):
		return Full
	case err != nil:
		return Failed
	}
	return Counted
}
