package tracking

import (
	"cmp"
	"hash/maphash"
	"maps"
	"time"
)

// Held mail is listed far more often than other mail is searched, and for days. So its outcomes are
// kept a second time, by themselves: in Ring.held, and in the stores' series heldMail. A sender tries a
// hundred times; of these attempts only the first is kept there, each with another result, and one a day.
// Of the others, the pod that got them remembers the time of the latest.

const (
	// heldShare: held mail gets up to half of Config.Memory. By default that is room for some 100,000
	// attempts.
	heldShare = 2
	// noteAgain is the time after which an attempt is kept although it is like the last one: a day. Digests
	// look back for two.
	noteAgain = 24 * time.Hour
)

// attempts has the last attempt that was kept of each held message, by a hash of the message's key and
// recipients.
type attempts map[uint64]attempt

type attempt struct {
	at     int64  // in milliseconds
	result uint64 // a hash
	id     uint64 // a hash of Outcome.ID
}

var attemptSeed = maphash.MakeSeed()

// note reports whether an attempt has to be kept, and if so remembers it. again is the time after which
// any attempt is kept.
func (a attempts) note(o *Outcome, again time.Duration) bool {
	_, repeats := a.findRepeated(o, again)
	return !repeats
}

// findRepeated is note, but returns the kept attempt that o repeats.
func (a attempts) findRepeated(o *Outcome, again time.Duration) (kept attempt, repeats bool) {
	var message, result maphash.Hash
	message.SetSeed(attemptSeed)
	result.SetSeed(attemptSeed)
	message.WriteString(o.Hold)
	maphash.WriteComparable(&result, [...]string{o.Tenant, o.Verdict, o.Rule})
	waits, taken := false, false
	for _, r := range o.To {
		maphash.WriteComparable(&message, r.Address)
		r.Score, r.Weight.Withheld = 0, 0 // they change a little from one attempt to the next
		maphash.WriteComparable(&result, r)
		verdict := cmp.Or(r.Verdict, o.Verdict)
		waits, taken = waits || verdict == "held", taken || verdict == "quarantined"
	}
	if taken || !waits { // it is not tried again, so one with the same key is another message
		return attempt{}, false
	}
	this := attempt{o.Time.UnixMilli(), result.Sum64(), maphash.String(attemptSeed, o.ID)}
	last, known := a[message.Sum64()]
	switch {
	case known && this.at < last.at:
	case known && this.result == last.result && this.at-last.at < again.Milliseconds():
		return last, true
	default:
		a[message.Sum64()] = this
	}
	return attempt{}, false
}

// addHeld adds an attempt of a held message to the Ring of held mail, if it has to be kept.
func (r *Ring) addHeld(o *Outcome) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if kept, repeats := r.attempts.findRepeated(o, min(noteAgain, r.config.Keep/2)); repeats {
		r.repeats[kept.id] = repeat{kept.at, max(r.repeats[kept.id].last, o.Time.UnixMilli())}
	} else {
		r.add(o)
	}
}

// A repeat has the times of a kept attempt and of the latest like it, in milliseconds.
type repeat struct{ kept, last int64 }

// findRepeats returns answer.Repeated for some outcomes.
func (r *Ring) findRepeats(mail []Outcome) map[string]int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	found := map[string]int64{}
	for i := range mail {
		if one, ok := r.repeats[maphash.String(attemptSeed, mail[i].ID)]; ok {
			found[mail[i].ID] = one.last
		}
	}
	return found
}

// forgetAttempts makes the next attempt of a message count if the last one is no longer in memory. Call it
// with mu held.
func (r *Ring) forgetAttempts() {
	maps.DeleteFunc(r.attempts, func(_ uint64, a attempt) bool { return a.at < r.since })
	maps.DeleteFunc(r.repeats, func(_ uint64, one repeat) bool { return one.kept < r.since })
}

// extractHeld returns a sealed segment with this serial and those entries of s that belong into heldMail.
func extractHeld(s *segment, serial int64) segment {
	kept, d := attempts{}, newDecoder(s)
	return s.filter(headerSize, serial, func(entry []byte) bool {
		if !d.time(entry) || !d.head() || d.flags&entryHeld == 0 || !d.body() {
			return false
		}
		d.Time = time.UnixMilli(d.at)
		return kept.note(&d.Outcome, noteAgain)
	})
}
