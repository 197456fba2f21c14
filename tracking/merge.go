package tracking

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"

	"sluice/cluster/store"
)

// mergeSize is how much a merge reads before it writes: 4 MiB.
const mergeSize = 4 * segmentSize

// merge replaces small objects of a folder by as few as their outcomes need.
func (t *tidier) merge(ctx context.Context, f folder, small []object) error {
	slices.SortFunc(small, func(a, b object) int { return cmp.Compare(a.first, b.first) })
	var names []string
	var segments []segment
	size := 0
	for i := range small {
		s, err := t.get(ctx, &small[i])
		switch {
		case errors.Is(err, store.ErrNone):
			t.touch(f)
			return nil // another pod is merging them
		case err == nil:
			names, segments, size = append(names, small[i].name), append(segments, s), size+len(s.octets)
		case !isDamaged(err):
			return err
		}
		if len(names) < 2 || size < mergeSize && i < len(small)-1 {
			continue
		}
		for _, s := range mergeSegments(segments, f.series) {
			if err := t.own.Put(ctx, t.log.ring.config.nameWhole(f, &s), s.octets, 1); err != nil {
				return err
			}
		}
		if err := t.own.Delete(ctx, names...); err != nil {
			return err
		}
		t.touch(f) // the last of the new objects may be small, and another pod may have written the same
		names, segments, size = nil, nil, 0
	}
	return nil
}

// mergeSegments returns sealed segments that have each outcome of the given ones once, in the order of time.
// Of held mail they have the attempts that have to be kept.
func mergeSegments(segments []segment, in series) (merged []segment) {
	type entry struct {
		position
		octets  []byte
		decoder *decoder
	}
	var all []entry
	for i := range segments {
		d := newDecoder(&segments[i])
		for e := range segments[i].entries() {
			d.read(e) // tidier.get has checked it
			all = append(all, entry{position{d.at, d.id}, e, d})
		}
	}
	slices.SortFunc(all, func(a, b entry) int { return a.compare(b.position) })
	var p encoder
	p.begin(startSize, 0)
	kept := attempts{}
	for _, e := range slices.CompactFunc(all, func(a, b entry) bool { return a.position == b.position }) {
		e.decoder.read(e.octets)
		o := e.decoder.outcome()
		if (in == allMail || kept.note(&o, noteAgain)) && !p.add(&o) {
			merged = append(merged, sealMerged(p.segment))
			p.begin(startSize, 0)
			p.add(&o) // every outcome fits into an empty segment
		}
	}
	if p.count > 0 {
		merged = append(merged, sealMerged(p.segment))
	}
	return merged
}

// sealMerged gives a segment its serial. That of a full one follows from its content, so that pods which
// merge the same objects write the same. A small one gets a new serial: it will be deleted in its turn,
// and a pod that is late with that must not delete what a later merge has written under the same name.
func sealMerged(s segment) segment {
	s = s.compact()
	s.serial = newSerial()
	if !s.isSmall() {
		sum := sha256.Sum256(s.octets)
		s.serial = int64(binary.BigEndian.Uint64(sum[:]) >> 1)
	}
	s.seal()
	return s
}
