package tracking

import (
	"cmp"
	"context"
	"time"
)

// flushEvery is how often new outcomes go to the stores: 5 s. A pod that is killed loses what is newer.
const flushEvery = 5 * time.Second

// A flusher writes the outcomes of one Ring to the stores: a sealed segment whole, the active one in
// parts. Outcomes that no store takes wait in the Ring, as long as it has room for them.
type flusher struct {
	archive *Archive
	ring    *Ring
	wrote   func(folder) // is called after each object

	serial int64 // of the active segment
	ends   []int // where its header ends, and then each part that a store has
	// end is where the part ends that no store has confirmed yet, or 0. It is repeated with the same entries, since a
	// store may have it all the same. They are read anew, as subjects may have been erased.
	end int
}

// run flushes until ctx ends.
func (f *flusher) run(ctx context.Context) {
	tick := time.NewTicker(flushEvery)
	defer tick.Stop()
	for failing := false; ; {
		err := f.flush(ctx)
		if !failing { // once for each outage
			f.archive.warn(ctx, "history of messages not stored; it waits in memory", err)
		}
		failing = err != nil
		if lost := f.ring.takeDropped(); lost > 0 && f.ring.series == allMail {
			f.archive.log().Warn("history of messages dropped from memory before a store had all of it", "messages", lost)
		}
		select {
		case <-f.ring.sealed:
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// flush writes all outcomes that no store has.
func (f *flusher) flush(ctx context.Context) error {
	for s, ok := f.ring.unstored(); ok; s, ok = f.ring.unstored() {
		in := f.ring.folderOf(&s)
		if err := f.put(ctx, in, f.ring.config.nameWhole(in, &s), &s); err != nil {
			return err
		}
		f.ring.markStored(s.serial)
	}
	active := f.ring.activeSegment()
	if active.serial != f.serial || f.ends == nil {
		f.serial, f.ends, f.end = active.serial, []int{headerSize}, 0
	}
	for active.count > 0 && f.ends[len(f.ends)-1] < active.used {
		f.end = cmp.Or(f.end, active.used)
		number, part := len(f.ends), active
		part.used = f.end
		part = part.tail(f.ends[number-reachOf(number)], active.serial+int64(number))
		in := f.ring.folderOf(&active)
		if err := f.put(ctx, in, in.name(classPart, part.first, part.last, part.serial), &part); err != nil {
			return err
		}
		f.ends, f.end = append(f.ends, f.end), 0
	}
	return nil
}

func (f *flusher) put(ctx context.Context, in folder, name string, s *segment) error {
	err := f.archive.objects().Put(ctx, name, s.octets, 1)
	if err == nil {
		f.wrote(in)
	}
	return err
}
