package reports

import (
	"context"
	"errors"
	"hash/maphash"
	"slices"
	"time"

	"sluice/cluster"
	"sluice/fingerprint"
)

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
