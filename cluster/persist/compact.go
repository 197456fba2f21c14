package persist

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"sluice/cluster/store/sealed"
)

const (
	// copyMark follows the name of a copy in the names of its pieces.
	copyMark = ".copy"
	// maxObjects is the largest number of objects after a store's latest copy: 200. A new pod reads
	// twice as many, in some seconds.
	maxObjects = 200
	// renewTime is the age at which a copy is replaced: a day. The one before it is kept, so
	// expired values and a secret that was replaced are gone from a store after two days.
	renewTime = day
	// lateTime is how long a record may take to get into a store before it counts as missing: 60 s.
	lateTime = time.Minute
)

// compact deletes objects that are no longer needed, and writes a copy of all records if the store
// lacks some, or has many or old objects. After a failure the next call tries again.
func (f *follower) compact(ctx context.Context) {
	if !f.current {
		return
	}
	now := f.registers.config.Now()
	latest, previous := f.findCopies()
	_ = f.stored.Delete(ctx, f.findNeedless(previous, now)...)
	if entries := f.registers.current(now); len(entries) > 0 && (f.isDue(latest, now) || f.lacks(entries, now)) {
		_ = f.writeCopy(ctx, entries, now)
	}
}

// findCopies returns where the last two copies begin in names, or 0 for one that does not exist.
func (f *follower) findCopies() (latest, previous int) {
	for i, name := range f.names {
		if strings.HasSuffix(name, copyMark+"0000") && f.objects[name].failed.IsZero() {
			latest, previous = i, latest
		}
	}
	return latest, previous
}

// findNeedless returns the objects to delete: those that are obsolete, and those before the index
// keep whose records were all read in later objects of this store. So an object goes only after
// two copies of it were written, and two pods that compact at once cannot both rely on what the
// other deletes.
func (f *follower) findNeedless(keep int, now time.Time) (needless []string) {
	later := f.stampsIn(f.names[keep:])
	for i, name := range f.names {
		o := f.objects[name]
		made, _ := sealed.TimeOf(registersPrefix, name)
		needed := slices.ContainsFunc(o.has, func(v version) bool {
			return !obsolete(v.stamp, now) && (i >= keep || later[v.id] < v.stamp)
		})
		if !needed && (o.failed.IsZero() || obsolete(made.UnixMicro(), now)) {
			needless = append(needless, name)
		}
	}
	return needless
}

// stampsIn returns the latest stamp of each register in some objects.
func (f *follower) stampsIn(names []string) map[id]int64 {
	stamps := map[id]int64{}
	for _, name := range names {
		for _, v := range f.objects[name].has {
			stamps[v.id] = max(stamps[v.id], v.stamp)
		}
	}
	return stamps
}

// isDue reports whether the objects from an index on are too many or too old.
func (f *follower) isDue(from int, now time.Time) bool {
	opened := slices.DeleteFunc(slices.Clone(f.names[from:]), func(name string) bool { return !f.objects[name].failed.IsZero() })
	if len(opened) == 0 {
		return false
	}
	made, _ := sealed.TimeOf(registersPrefix, opened[0])
	return len(opened) > maxObjects || now.Sub(made) > renewTime
}

// lacks reports whether records are missing in the store, because it was down or has lost them.
func (f *follower) lacks(entries map[id]*entry, now time.Time) bool {
	there := f.stampsIn(f.names)
	for id, e := range entries {
		if there[id] < e.stamp && now.Sub(e.learned) > lateTime {
			return true
		}
	}
	return false
}

func (f *follower) writeCopy(ctx context.Context, entries map[id]*entry, now time.Time) error {
	latest := ""
	if len(f.names) > 0 {
		latest = f.names[len(f.names)-1]
	}
	base, pieces, left := sealed.NewName(registersPrefix, now, latest)+copyMark, 0, len(entries)
	var plain []byte
	for _, e := range entries {
		one := e.record
		one.value = one.valueAt(now.Add(-clockSlack))
		plain = one.append(plain)
		left--
		if left > 0 && len(plain) < pieceSize {
			continue
		}
		if err := f.stored.Put(ctx, fmt.Sprintf("%s%04d", base, pieces), plain, 1); err != nil {
			return err
		}
		plain, pieces = plain[:0], pieces+1
	}
	return nil
}
