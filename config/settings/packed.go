package settings

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"strconv"
	"strings"
	"time"
)

// A packed has the records of one owner in one slice, without pointers: two million records take
// a few hundred megabytes. Records are sorted, by kind and name, the latest of each name first.
// So pods with the same records have the same bytes. Each record is
//
//	length   uvarint, of the rest
//	kind     1 byte
//	flags    1
//	time     8, microseconds since 1970
//	origin   4
//	name     uvarint and text
//	who      the same, if it is not the owner
//	until    8, microseconds since 1970, if it ends by itself
//	value    the rest
type packed []byte

const (
	hasWho   = 1 << iota
	hasUntil // it ends by itself
	replaced // a later record has the same kind and name
)

// A version identifies a change by its time. No two changes have the same version: each process
// has its own origin, and never uses a time twice.
type version struct {
	time   int64 // microseconds since 1970
	origin uint32
}

func (v version) compare(w version) int {
	return cmp.Or(cmp.Compare(v.time, w.time), cmp.Compare(v.origin, w.origin))
}

// timeForm is the format of times in object names, so that names sort by time.
const timeForm = "20060102T150405.000000"

// String returns the version in the form used in object names.
func (v version) String() string {
	return fmt.Sprintf("%s-%08x", time.UnixMicro(v.time).UTC().Format(timeForm), v.origin)
}

func parseVersion(s string) (v version, ok bool) {
	at, origin, ok := strings.Cut(s, "-")
	moment, err := time.Parse(timeForm, at)
	n, bad := strconv.ParseUint(origin, 16, 32)
	return version{moment.UnixMicro(), uint32(n)}, ok && err == nil && bad == nil && len(origin) == 8
}

// A record is one record of a packed, with slices into it.
type record struct {
	kind, flags byte
	version     version
	until       int64 // 0: never
	name        []byte
	who         []byte // nil: the owner
	value       []byte
	raw         []byte // the whole record
}

// errRecord is returned for bytes that are not valid records.
var errRecord = errors.New("not records of settings")

// recordHead is the size of kind, flags, time and origin.
const recordHead = 1 + 1 + 8 + 4

// next returns the first record and the rest. If the first is invalid, both are empty.
func (p packed) next() (r record, rest packed) {
	n, size := binary.Uvarint(p)
	if size <= 0 || n < recordHead || n > uint64(len(p)-size) {
		return record{}, nil
	}
	r.raw, rest = p[:size+int(n)], p[size+int(n):]
	b := r.raw[size:]
	r.kind, r.flags = b[0], b[1]
	r.version = version{int64(binary.BigEndian.Uint64(b[2:])), binary.BigEndian.Uint32(b[10:])}
	ok := true
	if r.name, b, ok = cutText(b[recordHead:]); !ok {
		return record{}, nil
	}
	if r.flags&hasWho != 0 {
		if r.who, b, ok = cutText(b); !ok {
			return record{}, nil
		}
	}
	if r.flags&hasUntil != 0 {
		if len(b) < 8 {
			return record{}, nil
		}
		r.until, b = int64(binary.BigEndian.Uint64(b)), b[8:]
	}
	r.value = b
	return r, rest
}

// cutText reads a length and then a text of that length. It returns the text and the rest.
func cutText(b []byte) (text, rest []byte, ok bool) {
	n, size := binary.Uvarint(b)
	if size <= 0 || n > uint64(len(b)-size) {
		return nil, nil, false
	}
	return b[size : size+int(n)], b[size+int(n):], true
}

func appendText[T ~string | ~[]byte](b []byte, text T) []byte {
	return append(binary.AppendUvarint(b, uint64(len(text))), text...)
}

// pack returns a change as a record.
func pack(c Change, number byte, who string, v version) packed {
	r := []byte{number, 0}
	r = binary.BigEndian.AppendUint64(r, uint64(v.time))
	r = binary.BigEndian.AppendUint32(r, v.origin)
	r = appendText(r, c.Name)
	if who != c.Owner {
		r[1] |= hasWho
		r = appendText(r, who)
	}
	if !c.Until.IsZero() {
		r[1] |= hasUntil
		r = binary.BigEndian.AppendUint64(r, uint64(c.Until.UnixMicro()))
	}
	return appendText(nil, append(r, c.Value...))
}

// compare orders records as in a packed.
func (r record) compare(s record) int {
	if c := r.compareKey(s); c != 0 {
		return c
	}
	return cmp.Or(-r.version.compare(s.version), bytes.Compare(r.value, s.value))
}

// compareKey orders records by kind and name. It returns 0 for records of the same setting.
func (r record) compareKey(s record) int {
	return cmp.Or(cmp.Compare(r.kind, s.kind), bytes.Compare(r.name, s.name))
}

// holds reports whether r is in force at a time, in microseconds.
func (r record) holds(now int64) bool {
	return r.flags&replaced == 0 && len(r.value) > 0 && (r.until == 0 || r.until > now)
}

// check returns errRecord unless p consists of valid records in the right order.
func (p packed) check() error {
	var last record
	for len(p) > 0 {
		r, rest := p.next()
		if r.raw == nil || r.kind == 0 || last.raw != nil && last.compare(r) >= 0 {
			return errRecord
		}
		last, p = r, rest
	}
	return nil
}

// A batch has records of several owners, in the format that pods send and stores keep: for each
// owner its name and its packed records, both preceded by their length.
type batch []byte

func (b batch) add(owner string, p packed) batch {
	return appendText(appendText(b, owner), p)
}

// all yields the records of each owner, as slices of b. b must have passed check.
func (b batch) all() iter.Seq2[string, packed] {
	return func(yield func(string, packed) bool) {
		for len(b) > 0 {
			owner, rest, _ := cutText(b)
			p, rest, _ := cutText(rest)
			if !yield(string(owner), packed(p)) {
				return
			}
			b = rest
		}
	}
}

// check returns errRecord unless b is valid.
func (b batch) check() error {
	for len(b) > 0 {
		owner, rest, ok := cutText(b)
		if !ok || len(owner) > maxOwner {
			return errRecord
		}
		p, rest, ok := cutText(rest)
		if !ok {
			return errRecord
		}
		if err := packed(p).check(); err != nil {
			return err
		}
		b = rest
	}
	return nil
}
