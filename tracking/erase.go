package tracking

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"unsafe"

	"sluice/internal/store/sealed"
	"sluice/store"
)

// A subject is erased by overwriting it in a copy of its segment. Sizes, offsets and serials stay, so the copy takes the
// place of the segment in memory, and of its object in a store.

// An eraseQuestion is the call to other pods.
type eraseQuestion struct {
	Version   int // 1
	Addresses []string
	Tenures   map[string]*Tenure `json:",omitempty"`
	Former    bool               `json:",omitempty"`
}

// EraseSubjects erases the subjects of all mail to a person's addresses, and of the outgoing mail from them, in all pods
// and stores. A message that is held for somebody else too keeps its subject. With former, the person is whoever had the
// addresses before their present holder (SetTenures).
//
// It returns the pods and stores that may still have some. To call it again does no harm.
func (l *Log) EraseSubjects(ctx context.Context, addresses []string, former bool) (silent []string) {
	q := eraseQuestion{1, addresses, l.findTenures(addresses...), former}
	askPods := func() (silent []string) {
		for name, answer := range l.ask(ctx, eraseCall, q, l.answerErase) {
			if len(answer) == 0 {
				silent = append(silent, name)
			}
		}
		return silent
	}
	if silent = askPods(); l.archive != nil { // pods first, so that they store no subject afterwards
		var failed []string
		for _, one := range l.archive.Stores {
			if err := l.newEraser(&q).eraseStored(ctx, l.archive.objectsIn(one)); err != nil {
				l.archive.warn(ctx, "subjects in the history not erased", err)
				failed = append(failed, one.Name())
			}
		}
		silent = append(askPods(), failed...) // their caches may have what was stored
	}
	slices.Sort(silent)
	return silent
}

func (l *Log) answerErase(_ context.Context, body []byte) []byte {
	var q eraseQuestion
	if json.Unmarshal(body, &q) != nil || q.Version != 1 {
		return nil
	}
	for _, in := range allSeries {
		l.newEraser(&q).eraseRemembered(l.ring.of(in))
	}
	if l.archive != nil {
		l.archive.held.dropAll()
	}
	return []byte{1}
}

// An eraser erases the subjects that a question names. One goroutine at a time may use it.
type eraser struct {
	finder           // of the addresses, whoever had them
	present *matcher // of their present holder
	former  bool
}

func (l *Log) newEraser(q *eraseQuestion) *eraser {
	// Only Query.Next can be invalid.
	ever, _ := newMatcher(&Query{Owners: q.Addresses}, l.ring.config.hashers())
	present, _ := newMatcher(&Query{Owners: q.Addresses, Tenures: q.Tenures}, l.ring.config.hashers())
	return &eraser{finder{matcher: ever}, present, q.Former}
}

// covers reports whether an outcome's subject is to be erased.
func (e *eraser) covers(o *Outcome) bool {
	isHers := func(address, tenant string) bool {
		return e.hasOwner(address, tenant, o.Time) && e.present.hasOwner(address, tenant, o.Time) != e.former
	}
	if o.IsOutgoing() {
		return isHers(o.From, o.Tenant)
	}
	hers := false
	for _, to := range o.To {
		switch {
		case isHers(to.Address, cmp.Or(to.Tenant, o.Tenant)):
			hers = true
		case o.Hold != "" && endingOf(cmp.Or(to.Verdict, o.Verdict), false) == Held:
			return false
		}
	}
	return hers
}

// erase gives s a copy of its octets without the subjects, if it has any. It reports whether it had.
func (e *eraser) erase(s *segment) (changed bool) {
	var octets []byte
	d := newDecoder(s)
	for entry := range s.entries() {
		if !e.possible(entry, nil) || !d.read(entry) || d.Subject == "" || !e.covers(&d.Outcome) {
			continue
		}
		if octets == nil {
			octets = bytes.Clone(s.octets)
		}
		// Texts of a decoder point into the segment.
		at := int(uintptr(unsafe.Pointer(unsafe.StringData(d.Subject))) - uintptr(unsafe.Pointer(unsafe.SliceData(s.octets))))
		clear(octets[at : at+len(d.Subject)])
	}
	if octets != nil {
		s.octets = octets
	}
	return octets != nil
}

// eraseRemembered erases in a Ring. It locks that for one segment at a time, as new mail waits for it.
func (e *eraser) eraseRemembered(r *Ring) {
	all, _ := r.segments()
	for _, s := range all {
		r.mu.Lock()
		if r.active.count > 0 && r.active.serial == s.serial {
			e.erase(&r.active.segment)
		} else if i := slices.IndexFunc(r.older, func(k sealedSegment) bool { return k.serial == s.serial }); i >= 0 {
			e.erase(&r.older[i].segment)
		}
		r.mu.Unlock()
	}
}

// eraseRounds is how often the objects of a store are listed at most: 5. A pod may merge or store some meanwhile.
const eraseRounds = 5

var errStillChanging = errors.New("objects with such subjects are still being written")

// eraseStored erases in one store. It lists again until it finds no new object with such subjects.
func (e *eraser) eraseStored(ctx context.Context, objects sealed.Objects) error {
	done := map[string]bool{}
	for range eraseRounds {
		again := false
		for _, prefix := range seriesPrefixes {
			names, err := objects.List(ctx, prefix, "")
			if err != nil {
				return err
			}
			for _, o := range parseObjects(names) {
				if done[o.name] || o.class == classIndexed {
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
				}
				if err != nil {
					return err
				}
			}
		}
		if !again {
			return nil
		}
	}
	return errStillChanging
}
