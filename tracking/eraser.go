package tracking

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"unsafe"

	"sluice/cluster/store"
	"sluice/cluster/store/sealed"
)

// A subject is erased by overwriting it in a copy of its segment. Sizes, offsets and serials stay, so the copy takes the
// place of the segment in memory, and of its object in a store.

// An eraser erases the subjects that a question names. With keys, only one goroutine may use it.
type eraser struct {
	finder           // of the addresses, whoever had them
	present *matcher // of their present holder
	former  bool
	copies  map[groupPlace]bool
}

type groupPlace struct {
	key tenantKey
	at  int64
}

func (l *Log) newEraser(q *eraseQuestion) *eraser {
	// Only Query.Next can be invalid.
	ever, _ := newMatcher(&Query{Owners: q.Addresses}, l.ring.config.hashers())
	present, _ := newMatcher(&Query{Owners: q.Addresses, Tenures: q.Tenures}, l.ring.config.hashers())
	return &eraser{finder{matcher: ever}, present, q.Former, map[groupPlace]bool{}}
}

// isHers reports whether an address in an outcome is to be erased.
func (e *eraser) isHers(o *Outcome, address, tenant string) bool {
	if e.present.hasTenant(tenant, o.Time.UnixMilli()) {
		return !e.former
	}
	return e.hasOwner(address, tenant, o.Time) && e.present.hasOwner(address, tenant, o.Time) != e.former
}

// decide reports whether an outcome is hers, and whether another recipient keeps its subject.
func (e *eraser) decide(o *Outcome) (hers, kept bool) {
	if o.IsOutgoing() {
		return e.isHers(o, o.From, o.Tenant), false
	}
	for _, to := range o.To {
		if e.isHers(o, to.Address, o.tenantOf(&to)) {
			hers = true
		} else if to.hasSubject() {
			kept = true
		}
	}
	return hers, kept
}

// erase gives s a copy of its octets without the subjects, if it has any. It reports whether it had.
func (e *eraser) erase(s *segment) (changed bool) {
	if s.first >= e.until || !e.possible(s.octets[:s.used], nil) {
		return false
	}
	var octets []byte
	from := func(text string) []byte { // texts of a decoder point into the segment
		if octets == nil {
			octets = bytes.Clone(s.octets)
		}
		return octets[uintptr(unsafe.Pointer(unsafe.StringData(text)))-uintptr(unsafe.Pointer(unsafe.SliceData(s.octets))):]
	}
	d := newDecoder(s)
	for entry := range s.entries() {
		if !e.possible(entry, nil) || !d.read(entry) || d.at >= e.until {
			continue
		}
		hers, kept := e.decide(&d.Outcome)
		if hers && e.keys != nil && d.flags&entryShared != 0 {
			e.noteCopies(d)
		}
		switch {
		case !hers || !d.hasErasable():
		case !kept:
			for text := range d.yieldErasable {
				clear(from(*text)[:len(*text)])
			}
		default:
			for _, to := range d.To {
				if !to.Erased && markErased(to.Code) != to.Code && e.isHers(&d.Outcome, to.Address, d.tenantOf(&to)) {
					rest := from(to.Address)[len(to.Address):]
					_, tenant := binary.Uvarint(rest)
					binary.PutUvarint(rest[tenant:], uint64(markErased(to.Code)))
				}
			}
		}
	}
	if octets != nil {
		s.octets = octets
	}
	return octets != nil
}

// eraseObject is a sealed.EditFunc. It leaves alone what is no segment.
func (e *eraser) eraseObject(content []byte) []byte {
	if s, err := openHeader(content); err == nil && e.erase(&s) {
		return s.octets
	}
	return nil
}

// noteCopies notes where the groups of other tenants have an outcome too.
func (e *eraser) noteCopies(d *decoder) {
	e.copies[groupPlace{keyOf(d.Tenant), d.at}] = true
	for _, to := range d.To {
		e.copies[groupPlace{keyOf(cmp.Or(to.Tenant, d.Tenant)), d.at}] = true
	}
}

// mustRead reports whether an object may have her mail.
func (e *eraser) mustRead(o *object) bool {
	for p := range e.copies {
		if o.first <= p.at && p.at <= o.last && o.class == classGroup && o.hasKey(p.key) {
			return true
		}
	}
	return o.class != classIndexed && e.mayBeIn(o)
}

// eraseRemembered erases in a Ring. It locks that for one segment at a time, as new mail waits for it.
func (e *eraser) eraseRemembered(r *Ring) (changed bool) {
	all, _ := r.segments()
	for _, s := range all {
		r.mu.Lock()
		if r.active.count > 0 && r.active.serial == s.serial {
			changed = e.erase(&r.active.segment) || changed
		} else if i := slices.IndexFunc(r.older, func(k sealedSegment) bool { return k.serial == s.serial }); i >= 0 {
			changed = e.erase(&r.older[i].segment) || changed
		}
		r.mu.Unlock()
	}
	return changed
}

var errStillChanging = errors.New("objects with such subjects are still being written")

// eraseStored erases in one store. It lists again until it finds no new object with such subjects.
func (e *eraser) eraseStored(ctx context.Context, objects sealed.Objects) (changed bool, _ error) {
	done := map[string]bool{}
	for range eraseRounds {
		again, copies := false, len(e.copies)
		for _, prefix := range seriesPrefixes {
			names, err := objects.List(ctx, prefix, "")
			if err != nil {
				return changed, err
			}
			for _, o := range parseObjects(names) {
				if done[o.name] || !e.mustRead(&o) {
					continue
				}
				s, err := getSegment(ctx, objects, o.name)
				switch done[o.name] = true; {
				case errors.Is(err, store.ErrNone): // it was merged into a new one
					again, err = true, nil
				case isDamaged(err): // no search reads it
					err = nil
				case err == nil && e.erase(&s):
					again, err = true, objects.Put(ctx, o.name, s.octets, 1)
					changed = changed || err == nil
				}
				if err != nil {
					return changed, err
				}
			}
		}
		if !again && len(e.copies) == copies {
			return changed, nil
		}
	}
	return changed, errStillChanging
}
