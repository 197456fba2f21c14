package settings

import (
	"encoding/binary"
	"time"
)

const (
	// auditTime is how long a change is remembered after it has ended: 90 days.
	auditTime = 90 * day
	// maxVersions is the largest number of changes that are remembered for one setting: 50. Some
	// program may change it all the time.
	maxVersions = 50
)

// horizon returns the time before which ended changes are forgotten, in microseconds. It stays
// the same for a day, so that all pods forget the same.
func horizon(now time.Time) int64 { return now.Add(-auditTime).Truncate(day).UnixMicro() }

// merge returns the records of a and b, which must have passed check and are not changed. The
// order and number of merges do not matter. Changes that ended before horizon are left out.
func merge(a, b packed, horizon int64) packed {
	out := make(packed, 0, len(a)+len(b))
	var newer record // the previous one
	versions := 0
	ra, a := a.next()
	rb, b := b.next()
	for ra.raw != nil || rb.raw != nil {
		order := -1
		if ra.raw == nil {
			order = 1
		} else if rb.raw != nil {
			order = ra.compare(rb)
		}
		r := ra
		if order > 0 {
			r = rb
		}
		if order <= 0 {
			ra, a = a.next()
		}
		if order >= 0 {
			rb, b = b.next()
		}
		stands := newer.raw == nil || newer.compareKey(r) != 0
		if stands {
			versions = 0
		}
		versions++
		forgotten := !stands && (newer.version.time < horizon || versions > maxVersions) ||
			stands && r.version.time < horizon && (len(r.value) == 0 || r.until != 0 && r.until < horizon)
		if !forgotten {
			out = append(out, r.raw...)
			mark(out[len(out)-len(r.raw):], !stands)
		}
		newer = r
	}
	return out
}

// mark sets or clears a record's flag replaced.
func mark(raw []byte, is bool) {
	_, size := binary.Uvarint(raw)
	raw[size+1] &= hasWho | hasUntil // records of older program versions have more flags
	if is {
		raw[size+1] |= replaced
	}
}
