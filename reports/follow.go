package reports

import (
	"context"
	"hash/maphash"
	"slices"
	"time"

	"sluice/fingerprint"
	"sluice/internal/cluster/pace"
	"sluice/internal/cluster/persist"
)

// follow updates the catalogue from the votes of all pods, until ctx ends.
func (b *book) follow(ctx context.Context) {
	expire := time.NewTicker(expireEvery)
	defer expire.Stop()
	for {
		changed := b.registers.Changed(register)
		b.Renew()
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

// Renew reads all votes, and updates the campaigns whose votes have changed. If the votes cannot
// be read, all stays as it is.
func (b *book) Renew() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.reading++
	var fresh []*entry
	now := time.Now()
	err := b.registers.ReadAll(context.Background(), register, func(key voteKey, value []byte, left time.Duration) {
		sum := maphash.Bytes(sums, value)
		if e := b.all[key]; e != nil && e.sum == sum {
			e.reading = b.reading
		} else if r := b.openRecord(key, value); r != nil {
			fresh = append(fresh, &entry{key: key, record: r, made: r.Time, sum: sum})
		} else if v, err := parseVote(value); err == nil { // else a newer version wrote it
			fresh = append(fresh, &entry{key: key, vote: v, made: now.Add(min(0, left-voteLife)), sum: sum})
		}
	})
	if err != nil && !persist.IsStale(err) {
		return // the memory reports it, and signals a change when it works again
	}
	var changed []fingerprint.ID
	slices.SortFunc(fresh, func(x, y *entry) int { return x.made.Compare(y.made) }) // as the index has them
	for _, e := range fresh {
		b.enter(e)
		changed = append(changed, e.campaigns()...)
	}
	for key, e := range b.all {
		if e.reading != b.reading {
			b.remove(key)
			changed = append(changed, e.campaigns()...)
		}
	}
	slices.Sort(changed)
	for _, id := range slices.Compact(changed) {
		b.settle(id)
	}
}

var sums = maphash.MakeSeed()
