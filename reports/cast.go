package reports

import (
	"context"
	"errors"
	"time"

	"sluice/cluster"
	"sluice/fingerprint"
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
}

// A step writes one vote to its register, or removes it.
type step struct {
	key     voteKey
	vote    vote
	removes bool
	adds    bool // the register is new, so another may be taken if there is no room
}

func (s *step) write() Write {
	switch {
	case s.removes:
		return Write{Key: s.key}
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

// castSaved is cast for a person who waits. Nothing changes before the archive has it all. If the
// memory fails after that, the result is Failed without an error, and the archive makes up for it.
func (b *book) castSaved(ctx context.Context, v ballot, undo bool) (id fingerprint.ID, state fingerprint.State, result Result, err error) {
	b.mu.Lock()
	p := b.makePlan(v, undo)
	b.mu.Unlock() // messages need it, and must not wait for a store
	var writes []Write
	for i := range p.steps {
		writes = append(writes, p.steps[i].write())
	}
	if len(writes) > 0 {
		err = b.archive.Save(ctx, register, writes...)
	}
	if err != nil {
		return p.campaign, b.catalogue.State(p.campaign), Failed, err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for i := 0; i < len(p.steps) && p.result != Failed; i++ {
		s := &p.steps[i]
		switch result := b.apply(s); {
		case result == Full && s.adds:
			b.archive.SaveLater(register, Write{Key: writes[i].Key})
			p.result = Full
		case result != Counted:
			p.result = result
		case s.key != writes[i].Key:
			b.archive.SaveLater(register, Write{Key: writes[i].Key}, s.write())
		}
	}
	return p.campaign, b.catalogue.State(p.campaign), p.result, nil
}

// makePlan returns what follows from a vote, or from withdrawing it.
//
// A vote replaces the same voter's opposite vote. A vote of an operator also marks all opposite
// votes as wrong. If an operator wants the mail, the vote applies to every campaign that the
// message belongs to, as each of them could refuse it.
func (b *book) makePlan(by ballot, undo bool) (p plan) {
	found := b.catalogue.Find(by.Sketch)
	known := len(found) > 0
	if !known {
		found = []fingerprint.ID{by.Sketch.ID()}
		known = len(b.votes[found[0]]) > 0
	}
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
			key, before := b.find(&v)
			if !before {
				key = b.keyOf(&v, 0)
			}
			p.steps = append(p.steps, step{key: key, vote: v, adds: !before})
		}
	}
	return p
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
	case v.Source != byOperator && before && !undo:
		return Repeated // a wrong vote stays wrong
	case v.Source != byOperator && t.votes >= mostVotes, v.Source == byUser && !t.heard():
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
		case !own && by.Source == byOperator && v.Wrong != wrong:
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
		s.key = b.keyOf(&s.vote, place)
		result = b.save(s.key, w.Value, w.Life)
	}
	switch {
	case result != Counted:
		return result
	case s.removes:
		b.remove(s.key)
	default:
		b.enter(s.key, s.vote, w.Value)
	}
	b.settle(s.vote.Campaign)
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
