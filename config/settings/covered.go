package settings

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"

	"sluice/cluster/store/sealed"
)

// A checkpoint is written while changes arrive, so it may have only some records of a recent one. A new pod reads all of
// those again. If they are many, the writer saves which of them it had whole before it began:
//
//	checkpoint/TIME-ORIGIN.1/covered
//
// For each change it has a varint, its time less that of the one before, and a uvarint, its origin XOR that of the one
// before. The object only saves requests, so it may be missing or damaged.
const coveredSuffix = ".1/covered"

// leastCovered is the number of changes from which a checkpoint lists them: 100.
const leastCovered = 100

var errCovered = errors.New("not a list of changes")

func coveredName(checkpoint version) string {
	return checkpointPrefix + checkpoint.String() + coveredSuffix
}

func encodeVersions(all []version) (content []byte) {
	var last version
	for _, v := range all {
		content = binary.AppendUvarint(binary.AppendVarint(content, v.time-last.time), uint64(v.origin^last.origin))
		last = v
	}
	return content
}

func parseVersions(content []byte) (all []version, _ error) {
	for last := (version{}); len(content) > 0; all = append(all, last) {
		later, n := binary.Varint(content)
		other, m := binary.Uvarint(content[max(n, 0):])
		if n <= 0 || m <= 0 {
			return nil, errCovered
		}
		last, content = version{last.time + later, last.origin ^ uint32(other)}, content[n+m:]
	}
	return all, nil
}

// takeWhole is take for records that lack no part of their changes.
func (b *Book) takeWhole(records batch) {
	b.take(records)
	var all []version
	for _, p := range records.all() {
		for r, rest := p.next(); r.raw != nil; r, rest = rest.next() {
			all = append(all, r.version)
		}
	}
	b.noteWhole(all)
}

// noteWhole remembers that all records of some changes were merged.
func (b *Book) noteWhole(all []version) {
	recent := b.now().Add(-knownTime).UnixMicro()
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, v := range all {
		if len(b.journals) > 0 && v.time > recent {
			b.known[v] = true
		}
	}
}

// writeCovered saves the list for a checkpoint that is about to be written. there has the changes in the store.
func (j *journal) writeCovered(ctx context.Context, checkpoint version, there []version) error {
	b, overlap := j.book, checkpoint.before(overlapTime)
	b.mu.Lock()
	whole := slices.DeleteFunc(slices.Clone(there), func(v version) bool { return v.time <= overlap.time || !b.known[v] })
	b.mu.Unlock()
	if len(whole) < leastCovered {
		return nil
	}
	return j.putPiece(ctx, coveredName(checkpoint), encodeVersions(whole))
}

// readCovered reads the list of a checkpoint that has been merged.
func (j *journal) readCovered(ctx context.Context, checkpoint version) error {
	err := j.objects.Get(ctx, coveredName(checkpoint), func(content []byte) error {
		whole, err := parseVersions(content)
		j.book.noteWhole(whole)
		return err
	})
	if errors.Is(err, sealed.ErrUnopened) {
		return nil
	}
	return err
}
