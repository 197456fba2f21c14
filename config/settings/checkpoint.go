package settings

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"sluice/internal/pace"
)

const (
	// maxObjects is the largest number of changes after a store's latest checkpoint: 500, which take a
	// second or two to read. If there are more, a new checkpoint is written.
	maxObjects = 500
	// While more than 10 changes arrive in 2 s, a checkpoint waits for the end of that, or for burstObjects changes for
	// each piece of the last one: 3,000, about half as many as a piece has. So an import writes its records only a few times.
	burstChanges = 10
	burstTime    = 2 * time.Second
	burstObjects = 3000
	// A change is deleted if it is older than the latest checkpoint by more than keepTime: a day. For
	// checkpoints the limit is an hour (slack), as another pod may be reading an older one. The
	// checkpoint before the latest stays with all later changes, as the latest may be damaged.
	keepTime = day
	// maxDeletes is the largest number of objects of a kind that are deleted in one round: 1,000.
	maxDeletes = 1000
	// renewTime is the age at which a checkpoint is replaced: a day, as changes made since then
	// must not be older than knownTime.
	renewTime = day
	// pieceSize is about the size of a checkpoint's pieces: 1 MiB.
	pieceSize = 1 << 20
	// lastPiece ends the name of the last piece.
	lastPiece = "-end"
)

// A listedCheckpoint is one of which a store has all pieces.
type listedCheckpoint struct {
	version version
	pieces  []string
	covered bool // it has a list of its recent changes
}

// checkpoints are those of a store, the latest first.
type checkpoints []listedCheckpoint

// at returns the version of the i-th checkpoint, or the zero version if there are not so many.
func (all checkpoints) at(i int) version {
	if i >= len(all) {
		return version{}
	}
	return all[i].version
}

// listCheckpoints also returns the version of the latest one that has been begun.
func (j *journal) listCheckpoints(ctx context.Context) (all checkpoints, begun version, err error) {
	names, err := j.objects.List(ctx, checkpointPrefix, "")
	if err != nil {
		return nil, begun, err
	}
	for len(names) > 0 {
		last := names[len(names)-1]
		folder := last[:strings.LastIndexByte(last, '/')+1]
		first := slices.IndexFunc(names, func(name string) bool { return strings.HasPrefix(name, folder) })
		pieces := names[first:]
		names = names[:first]
		v, ok := parseVersion(strings.TrimSuffix(strings.TrimPrefix(folder, checkpointPrefix), "/"))
		if ok && begun == (version{}) {
			begun = v
		}
		if ok && last == pieceName(v, len(pieces)-1, true) {
			all = append(all, listedCheckpoint{v, pieces, slices.Contains(names, coveredName(v))})
		}
	}
	return all, begun, nil
}

// readCheckpoint merges the latest checkpoint. If that cannot be opened, it merges an earlier one.
func (j *journal) readCheckpoint(ctx context.Context, all checkpoints) error {
	var broken brokenCheckpoint
	for i, c := range all {
		missed, err := j.fetch(ctx, c.pieces)
		if err != nil {
			return err
		}
		if missed.Count() == 0 {
			broken.replaced = i > 0
			if c.covered {
				if err := j.readCovered(ctx, c.version); err != nil {
					return err
				}
			}
			break
		}
		if i == 0 {
			broken.Unopened, broken.version = missed, c.version
		}
		if !slices.Contains(j.unsound, c.version) {
			j.unsound = append(j.unsound, c.version)
		}
	}
	if broken.replaced {
		j.book.log.Warn("a checkpoint of people's changes cannot be opened; an earlier one is used",
			"store", j.store.Name(), "object", checkpointPrefix+broken.version.String())
	}
	j.broken = broken
	return nil
}

func pieceName(v version, i int, last bool) string {
	name := fmt.Sprintf("%s%s/%04d", checkpointPrefix, v, i)
	if last {
		name += lastPiece
	}
	return name
}

// tidy writes a checkpoint if the store needs one, and otherwise deletes old objects. there lists
// the changes in the store after its latest checkpoint, and perhaps those of the hour before.
func (j *journal) tidy(ctx context.Context, all checkpoints, there []version) error {
	b, now, checkpoint := j.book, j.book.now(), all.at(0)
	lacks := j.lacksChanges(checkpoint, there)
	j.mu.Lock()
	unsaved := j.unsaved // only another write shows whether the store accepts data again
	j.mu.Unlock()
	switch {
	case checkpoint == version{} && b.memory.empty() && !unsaved:
	case checkpoint == version{}, lacks, unsaved, j.broken.Count() > 0:
		return j.writeCheckpoint(ctx, there...)
	case j.hasUnstored():
		return j.extendCheckpoint(ctx, all[0], there)
	case all[0].isOutdated(there, now, j.read):
		if busy, err := j.isBeingReplaced(ctx, checkpoint, len(all[0].pieces)); err != nil || busy {
			return err
		}
		return j.writeCheckpoint(ctx, there...)
	case j.old:
		sound := slices.DeleteFunc(all, func(c listedCheckpoint) bool { return slices.Contains(j.unsound, c.version) })
		return j.deleteOld(ctx, checkpoint, sound.at(1))
	}
	return nil
}

// isOutdated reports whether the latest checkpoint is too old, or has too many changes around it. there has these as
// they were at the time listed.
func (c listedCheckpoint) isOutdated(there []version, now, listed time.Time) bool {
	since, age := countAfter(there, c.version), now.Sub(time.UnixMicro(c.version.time))
	if countAfter(there, version{time: listed.Add(-burstTime).UnixMicro()}) > burstChanges && age <= slack {
		return since > burstObjects*len(c.pieces)
	}
	// Changes are listed until a checkpoint is later by slack.
	return since > maxObjects || age > renewTime || age > slack && len(there)-since > maxObjects
}

// isBeingReplaced reports whether another pod has begun a later checkpoint, during this round or shortly before. A single
// piece is not worth a request.
func (j *journal) isBeingReplaced(ctx context.Context, latest version, pieces int) (bool, error) {
	if pieces == 1 {
		return false, nil
	}
	_, begun, err := j.listCheckpoints(ctx)
	return begun.compare(latest) > 0 && j.book.now().Sub(time.UnixMicro(begun.time)).Abs() < settled, err
}

// lacksChanges reports whether the store was down, or has lost a change after its checkpoint. It also forgets which old
// changes were read.
func (j *journal) lacksChanges(checkpoint version, there []version) (lacks bool) {
	b, since := j.book, countAfter(there, checkpoint)
	forgotten, late := b.now().Add(-knownTime).UnixMicro(), j.read.Add(-settled).UnixMicro()
	has := make(map[version]bool, since)
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, v := range there {
		for at := max(v.time, checkpoint.time); at < v.time+max(b.sizes[v], 1); at++ {
			has[version{at, v.origin}] = true
		}
	}
	maps.DeleteFunc(b.sizes, func(v version, _ int64) bool { return v.time < forgotten })
	for v := range b.known {
		if v.time < forgotten {
			delete(b.known, v)
			delete(b.failed, v)
		} else if v.time > checkpoint.time && v.time < late && !has[v] && (since <= maxObjects || v.origin == b.origin) { // see findUnsized
			lacks = true
		}
	}
	return lacks
}

func (j *journal) putPiece(ctx context.Context, name string, content []byte) error {
	ctx, cancel := context.WithTimeout(ctx, pace.Limit(saveTime))
	defer cancel()
	return j.noteWrite(j.objects.Put(ctx, name, content, 1))
}

// writeCheckpoint writes all records. there has recent changes in the store.
func (j *journal) writeCheckpoint(ctx context.Context, there ...version) error {
	b := j.book
	v := b.newVersion(nil)
	if err := j.writeCovered(ctx, v, there); err != nil {
		return err
	}
	b.receiving.Lock()
	included := maps.Clone(j.unstored)
	b.receiving.Unlock()
	var piece batch
	n := 0
	put := func(last bool) error {
		err := j.putPiece(ctx, pieceName(v, n, last), piece)
		n, piece, j.old = n+1, piece[:0], j.old || last && err == nil
		return err
	}
	for i := range b.memory {
		if len(piece) >= pieceSize {
			if err := put(false); err != nil {
				return err
			}
		}
		piece = append(piece, b.memory.encode(i)...)
	}
	if err := put(true); err != nil {
		return err
	}
	b.receiving.Lock()
	defer b.receiving.Unlock()
	maps.DeleteFunc(j.unstored, func(v version, _ bool) bool { return included[v] })
	return nil
}

// deleteOld deletes objects that the latest checkpoint and the one before it both make unnecessary.
func (j *journal) deleteOld(ctx context.Context, latest, previous version) error {
	for _, first := range []string{ // checkpoints first: one that is left must have all later changes
		checkpointPrefix + min(latest.before(slack).String(), previous.String()),
		journalPrefix + min(latest.before(keepTime).String(), previous.before(slack).String()),
	} {
		prefix, names := first[:strings.IndexByte(first, '/')+1], j.doomed
		if len(names) == 0 || !strings.HasPrefix(names[0], prefix) {
			var err error
			if names, err = j.objects.List(ctx, prefix, ""); err != nil {
				return err
			}
		}
		old, _ := slices.BinarySearch(names, first)
		if err := j.objects.Delete(ctx, names[:min(old, maxDeletes)]...); err != nil {
			return err
		}
		if old > maxDeletes {
			j.doomed = names[maxDeletes:old] // the rest follows next time
			return nil
		}
	}
	j.old, j.doomed = false, nil
	return nil
}

func (m *memory) empty() bool { return m.digests() == [shardCount]uint64{} }
