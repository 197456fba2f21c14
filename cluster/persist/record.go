package persist

import (
	"bytes"
	"encoding/binary"
	"errors"
	"time"
)

// An id identifies a register.
type id struct {
	kind byte
	key  [16]byte
}

// A record is one change of a register. Times are microseconds since 1970.
//
//	kind u8, key 16 bytes, stamp i64, until i64, horizon i64, length u16, value
type record struct {
	id
	stamp int64 // when it was made; later than what it replaces, even if a clock is wrong
	until int64 // when the value expires
	// horizon is the latest expiry of this value and all that it has replaced. A value in the
	// register that lasts longer must have been written after them.
	horizon int64
	value   []byte // empty: removed
}

const (
	recordHead = 1 + 16 + 3*8 + 2
	// maxValue is the longest value of a register: 512 bytes.
	maxValue = 512
)

// replaces reports whether r is in force rather than other. All pods decide alike.
func (r *record) replaces(other *record) bool {
	if r.stamp != other.stamp {
		return r.stamp > other.stamp
	}
	return bytes.Compare(r.value, other.value) > 0
}

// valueAt returns the value, or nil if it has expired. r may be nil.
func (r *record) valueAt(now time.Time) []byte {
	if r == nil || r.until <= now.UnixMicro() {
		return nil
	}
	return r.value
}

// obsolete reports whether a record with this stamp is of no more use. Until then it is needed even
// if it has expired or is a removal, as an older object may have a value that lasts longer.
func obsolete(stamp int64, now time.Time) bool { return stamp < now.Add(-longestLife).UnixMicro() }

func (r *record) append(b []byte) []byte {
	b = append(append(b, r.kind), r.key[:]...)
	for _, t := range [...]int64{r.stamp, r.until, r.horizon} {
		b = binary.BigEndian.AppendUint64(b, uint64(t))
	}
	return append(binary.BigEndian.AppendUint16(b, uint16(len(r.value))), r.value...)
}

var errRecord = errors.New("a record is cut off or too long")

// parseRecords reads what append has written. The records do not refer to b.
func parseRecords(b []byte) (all []record, err error) {
	for len(b) > 0 {
		if len(b) < recordHead {
			return nil, errRecord
		}
		end := recordHead + int(binary.BigEndian.Uint16(b[recordHead-2:]))
		if end > min(len(b), recordHead+maxValue) {
			return nil, errRecord
		}
		number := func(at int) int64 { return int64(binary.BigEndian.Uint64(b[at:])) }
		all = append(all, record{id{b[0], [16]byte(b[1:])}, number(17), number(25), number(33), bytes.Clone(b[recordHead:end])})
		b = b[end:]
	}
	return all, nil
}
