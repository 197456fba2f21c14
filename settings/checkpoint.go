package settings

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
)

const (
	// maxObjects is the largest number of changes after a store's latest checkpoint: 500, which take a
	// second or two to read. If there are more, a new checkpoint is written.
	maxObjects = 500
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

func (j *journal) listCheckpoints(ctx context.Context) (all checkpoints, err error) {
	names, err := j.objects.List(ctx, checkpointPrefix, "")
	if err != nil {
		return nil, err
	}
	for len(names) > 0 {
		last := names[len(names)-1]
		folder := last[:strings.LastIndexByte(last, '/')+1]
		first := slices.IndexFunc(names, func(name string) bool { return strings.HasPrefix(name, folder) })
		pieces := names[first:]
		names = names[:first]
		v, ok := parseVersion(strings.TrimSuffix(strings.TrimPrefix(folder, checkpointPrefix), "/"))
		if ok && last == pieceName(v, len(pieces)-1, true) {
			all = append(all, listedCheckpoint{v, pieces})
		}
	}
	return all, nil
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
// the changes in the store, from an hour before its latest checkpoint.
func (j *journal) tidy(ctx context.Context, all checkpoints, there []version) error {
	b, now, checkpoint := j.book, j.book.now(), all.at(0)
	has := make(map[version]bool, len(there))
	since := 0
	lacks := false
	b.mu.Lock()
	for _, v := range there {
		for i := range max(b.sizes[v], 1) {
			has[version{v.time + i, v.origin}] = true
		}
		if v.time > checkpoint.time {
			since++
		}
	}
	maps.DeleteFunc(b.sizes, func(v version, _ int64) bool { return v.time < now.Add(-knownTime).UnixMicro() })
	for v := range b.known {
		if v.time < now.Add(-knownTime).UnixMicro() {
			delete(b.known, v)
			delete(b.failed, v)
		} else if v.time > checkpoint.time && v.time < j.read.Add(-settled).UnixMicro() && !has[v] {
			lacks = true // the store was down, or has lost the change
		}
	}
	b.mu.Unlock()
	j.mu.Lock()
	unsaved := j.unsaved // only another write shows whether the store accepts data again
	j.mu.Unlock()
	switch {
	case checkpoint == version{} && b.memory.empty() && !unsaved:
	case checkpoint == version{}, lacks, unsaved, j.broken.Count() > 0, since > maxObjects, checkpoint.time < now.Add(-renewTime).UnixMicro():
		if err := j.writeCheckpoint(ctx); err != nil {
			return err
		}
		j.old = true
	default:
		if j.old {
			sound := slices.DeleteFunc(all, func(c listedCheckpoint) bool { return slices.Contains(j.unsound, c.version) })
			return j.deleteOld(ctx, checkpoint, sound.at(1))
		}
	}
	return nil
}

func (j *journal) writeCheckpoint(ctx context.Context) error {
	b := j.book
	v := b.newVersion(nil)
	var piece batch
	n := 0
	put := func(last bool) error {
		ctx, cancel := context.WithTimeout(ctx, saveTime)
		defer cancel()
		err := j.objects.Put(ctx, pieceName(v, n, last), piece, 1)
		n, piece = n+1, piece[:0]
		return j.noteWrite(err)
	}
	for i := range b.memory {
		if len(piece) >= pieceSize {
			if err := put(false); err != nil {
				return err
			}
		}
		piece = append(piece, b.memory.encode(i)...)
	}
	return put(true)
}

// deleteOld deletes objects that the latest checkpoint and the one before it both make unnecessary.
func (j *journal) deleteOld(ctx context.Context, latest, previous version) error {
	for _, first := range []string{ // checkpoints first: one that is left must have all later changes
		checkpointPrefix + min(latest.before(slack).String(), previous.String()),
		journalPrefix + min(latest.before(keepTime).String(), previous.before(slack).String()),
	} {
		prefix := first[:strings.IndexByte(first, '/')+1]
		names, err := j.objects.List(ctx, prefix, "")
		if err != nil {
			return err
		}
		old, _ := slices.BinarySearch(names, first)
		if err := j.objects.Delete(ctx, names[:min(old, maxDeletes)]...); err != nil || old > maxDeletes {
			return err // the rest follows next time
		}
	}
	j.old = false
	return nil
}

func (m *memory) empty() bool {
	for i := range m {
		if m[i].digest != 0 {
			return false
		}
	}
	return true
}
