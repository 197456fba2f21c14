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

// cast carries out a ballot without waiting for the archive. It returns Counted, or why the vote has no effect.
// follow makes room for it.
func (b *book) cast(v ballot) Result {
	b.mu.Lock()
	defer b.mu.Unlock()
	p := b.makePlan(v)
	if v.Source.isEvidence() && p.result == Counted && b.isOver(floodShare) {
		return Full
	}
	if result := b.applyAll(p.steps, false); result != Counted {
		return result
	}
	for i := range p.steps {
		b.archive.SaveLater(register, p.steps[i].write())
	}
	return p.result
}

// carryOut is enact, but older reports give way if there is no room.
func (d *Desk) carryOut(ctx context.Context, makePlan func() plan) (plan, error) {
	d.makeRoom(ctx, lateShare, nil)
	p, err := d.enact(ctx, makePlan)
	if slices.ContainsFunc(p.steps, func(s step) bool { return s.adds }) {
		d.makeRoom(ctx, 0, p.record)
	}
	return p, err
}

// enact makes a plan and carries it out, for a person who waits. Nothing changes before the archive has it all. If
// the memory fails after that, the result is Failed without an error, and the archive makes up for it. If the memory
// refuses a step, the result is Full, and nothing has changed.
func (b *book) enact(ctx context.Context, makePlan func() plan) (plan, error) {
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
	defer b.records.WatchHam(append(slices.Clip(p.dropped), p.record)...)()
	switch b.applyAll(p.steps, true) {
	case Full:
		return plan{campaign: p.campaign, result: Full}, nil
	case Failed:
		p.result, p.record = Failed, nil
	}
	return p, nil
}

// applyAll carries out all steps or none, and then updates each of their campaigns once. Only steps that the archive
// has already are left half done when the memory fails, as it completes them. The result is Counted, Failed or Full.
func (b *book) applyAll(steps []step, isArchived bool) Result {
	before, changed := make([]*entry, len(steps)), []fingerprint.ID{}
	for i, s := range steps {
		before[i], changed = b.all[s.key], append(changed, (&entry{vote: s.vote, record: s.record}).campaigns()...)
		if before[i] != nil { // revert may bring it back
			changed = append(changed, before[i].campaigns()...)
		}
	}
	defer b.settleEach(changed)
	for i := range steps {
		if result := b.apply(&steps[i], steps[i].write()); result != Counted {
			if result == Full || !isArchived {
				b.revert(steps, before, isArchived)
			}
			return result
		}
	}
	return Counted
}

// revert gives the registers of some steps the entries that they had before, also in the archive if it has them.
func (b *book) revert(steps []step, before []*entry, isArchived bool) {
	for i, s := range slices.Backward(steps) {
		e, back := before[i], step{key: s.key, vote: s.vote, record: s.record, removes: true}
		if e != nil {
			back = (step{key: s.key, vote: e.vote, record: e.record})
			if e.record != nil {
				back.sealed = b.sealRecord(e.record)
			}
		}
		w := back.write()
		if e != nil {
			w.Life = max(w.Life-time.Since(e.made), time.Second)
		}
		if b.all[s.key] != e {
			b.apply(&back, w)
		}
		if isArchived {
			b.archive.SaveLater(register, w)
		}
	}
}

// apply shares a step with all pods.
func (b *book) apply(s *step, w Write) Result {
	e := &entry{key: s.key, vote: s.vote, record: s.record, made: time.Now(), sum: maphash.Bytes(sums, w.Value)}
	switch err := b.registers.Save(context.Background(), register, s.key, w.Value, w.Life); {
	case errors.Is(err, cluster.ErrNoRoom):
		return Full
	case err != nil:
		return Failed
	case s.removes:
		b.remove(s.key)
	default:
		if s.record != nil {
			s.record.ID, e.made = idOf(s.key), s.record.Time
		}
		b.enter(e)
	}
	return Counted
}
