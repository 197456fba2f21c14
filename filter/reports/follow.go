package reports

import (
	"context"
	"hash/maphash"
	"slices"
	"time"

	"sluice/cluster/journal"
	"sluice/cluster/persist"
	"sluice/fingerprint"
	"sluice/internal/pace"
)

// followed says how far a book has read the registers.
type followed struct {
	position journal.Position
	keys     *[]Keys // with which records were opened
}

// follow updates the catalogue from the votes of all pods, until ctx ends.
func (d *Desk) follow(ctx context.Context) {
	expire := time.NewTicker(expireEvery)
	defer expire.Stop()
	for {
		changed := d.registers.Changed(register)
		d.Renew()
		d.makeRoom(ctx, lateShare, nil)
		if !pace.Sleep(ctx, renewEvery) { // collects further changes
			return
		}
		select {
		case <-changed:
		case <-expire.C:
		case <-ctx.Done():
			return
		}
	}
}

// Renew reads the votes and records that have changed, and updates their campaigns. That takes little time, unless the
// memory cannot tell which these are. If they cannot be read, all stays as it is.
func (b *book) Renew() {
	b.mu.Lock()
	defer b.mu.Unlock()
	f := &b.followed
	if keys := b.keys.Load(); keys != f.keys { // further records may open now
		f.keys, f.position = keys, nil
	}
	b.reading++
	var fresh []*entry
	var gone []voteKey
	now := time.Now()
	reading, err := b.registers.ReadSince(context.Background(), register, f.position, func(key voteKey, value []byte, left time.Duration) {
		sum := maphash.Bytes(sums, value)
		if e := b.all[key]; e != nil && e.sum == sum {
			e.reading = b.reading
		} else if r := b.openRecord(key, value); r != nil {
			fresh = append(fresh, &entry{key: key, record: r, made: r.Time, sum: sum})
		} else if v, err := parseVote(value); err == nil {
			fresh = append(fresh, &entry{key: key, vote: v, made: now.Add(min(0, left-lifeOf(v.Source))), sum: sum})
		} else { // or a newer version wrote it
			gone = append(gone, key)
		}
	})
	if err != nil && !persist.IsStale(err) {
		return // the memory reports it, and signals a change when it works again
	}
	f.position = reading.Next
	if reading.IsWhole {
		b.room.frozen = 0 // there may be many that this pod had not seen
	}
	var changed []fingerprint.ID
	slices.SortFunc(fresh, func(x, y *entry) int { return x.made.Compare(y.made) }) // as the index has them
	for _, e := range fresh {
		b.enter(e)
		changed = append(changed, e.campaigns()...)
	}
	if reading.IsWhole {
		for key, e := range b.all {
			if e.reading != b.reading {
				gone = append(gone, key)
			}
		}
	}
	for _, key := range gone {
		if e := b.all[key]; e != nil {
			b.remove(key)
			changed = append(changed, e.campaigns()...)
		}
	}
	b.settleEach(changed)
}

func lifeOf(s source) time.Duration {
	if s.isEvidence() {
		return evidenceLife
	}
	return voteLife
}

var sums = maphash.MakeSeed()
