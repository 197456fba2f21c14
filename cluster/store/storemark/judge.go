package storemark

import "time"

// renewEvery is the age at which a mark is replaced: 10 minutes. It must be less than stepBack, or a mark would
// be no witness.
const renewEvery = 10 * time.Minute

// An evidence is what a look has read, and what this process knew before.
type evidence struct {
	listing
	known   int64 // the highest number of a mark that the process has read or written
	isFirst bool  // it is the first look
	isUsed  bool  // the store has objects, but had no mark; only the first look asks
	isCopy  bool  // the file of a mark is not the one that was written
}

// A verdict is what follows from an evidence.
type verdict struct {
	isLost, isRestored bool
	// isNew: the store has not been filled. isInUse: it has. If neither is known, what was known before holds.
	isNew, isInUse bool
	// The last whole mark says when the store was last used before this process, or that another pod believes its clock.
	isLastUse, isWitness bool
}

// judge decides what has happened to a store.
func judge(e evidence) (v verdict) {
	last, whole := e.findLast()
	v.isLost = e.known > 0 && last.number == 0
	v.isRestored = !v.isLost && (e.isAnnounced || e.isCopy || last.number < e.known)
	switch {
	case last.number > 0:
		v.isNew, v.isInUse = !whole.whole, whole.whole
	case e.isFirst || v.isLost:
		v.isNew, v.isInUse = !e.isUsed, e.isUsed
	}
	v.isLastUse = whole.whole && e.isFirst
	v.isWitness = whole.whole && !e.isFirst && whole.ahead.IsZero() && whole.number > e.known
	return v
}

// needsMark reports whether a store needs a further mark. The times are those of Clock.describe.
func needsMark(l listing, isNew bool, expected, ahead time.Time) bool {
	last, whole := l.findLast()
	isStale := !whole.whole || expected.Sub(whole.time).Abs() >= renewEvery || ahead.IsZero() != whole.ahead.IsZero()
	return last.number == 0 || isStale && !isNew
}
