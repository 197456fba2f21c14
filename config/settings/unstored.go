package settings

import (
	"context"
	"maps"
)

// A pod without a store has records that no store has, and they may be of any age. So a record from another pod counts
// as unstored until it is read from the store, or its author is seen to write there, or this pod has written a checkpoint.

// takeFromPod merges records by calling take, and notes the new ones as unstored.
func (b *Book) takeFromPod(records batch, take func(batch)) {
	b.receiving.Lock()
	defer b.receiving.Unlock()
	before := map[string]packed{}
	for owner := range records.all() {
		before[owner] = recordsOf(&b.memory, owner)
	}
	take(records)
	for _, j := range b.journals {
		for owner, old := range before {
			j.noteUnstored(old, recordsOf(&b.memory, owner))
		}
	}
}

// noteUnstored notes the records that an owner has gained. Book.receiving is held.
func (j *journal) noteUnstored(before, after packed) {
	old, before := before.next()
	for r, rest := after.next(); r.raw != nil; r, rest = rest.next() {
		for old.raw != nil && old.compare(r) < 0 {
			old, before = before.next()
		}
		if isNew := old.raw == nil || old.compare(r) != 0; isNew && !j.writers[r.version.origin] {
			j.unstored[r.version] = true
			select {
			case j.wake <- struct{}{}:
			default: // a round is due already
			}
		}
	}
}

// noteStored takes records that were read from the store off the unstored ones.
func (j *journal) noteStored(records batch) {
	j.book.receiving.Lock()
	defer j.book.receiving.Unlock()
	for _, p := range records.all() {
		for r, rest := p.next(); r.raw != nil; r, rest = rest.next() {
			delete(j.unstored, r.version)
		}
	}
}

// noteWriters notes the authors of the store's changes. If one of their writes has failed, lacksChanges finds that.
func (j *journal) noteWriters(there []version) {
	j.book.receiving.Lock()
	defer j.book.receiving.Unlock()
	for _, v := range there {
		j.writers[v.origin] = true
	}
	maps.DeleteFunc(j.unstored, func(v version, _ bool) bool { return j.writers[v.origin] })
	if len(j.unstored) == 0 {
		j.unstored = map[version]bool{} // a map never shrinks, and at the start it may have had all records
	}
}

func (j *journal) hasUnstored() bool {
	j.book.receiving.Lock()
	defer j.book.receiving.Unlock()
	return len(j.unstored) > 0
}

// extendCheckpoint writes a checkpoint with the unstored records. It merges the latest one first, which may have
// records that only its writer has got.
func (j *journal) extendCheckpoint(ctx context.Context, latest listedCheckpoint, there []version) error {
	if _, err := j.fetch(ctx, latest.pieces); err != nil || !j.hasUnstored() {
		return err
	}
	return j.writeCheckpoint(ctx, there...)
}
