package antivirus

import (
	"hash/maphash"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"sluice/mail/dedup"
)

// A missed deadline may be due to the engine's load, or to the message. It is due to the message if it happens at
// lastAttempt attempts, and before each of them the engine has scanned soundRun messages in a row.
const (
	lastAttempt = 3
	soundRun    = 5
	maxRepeats  = 1024 // messages
)

// repeats finds the messages that an engine will never scan.
type repeats struct {
	mu       sync.Mutex
	run      int // messages scanned since the last failure
	attempts *simplelru.LRU[uint64, int]
}

// add counts the vote on a message, and reports whether a retry would fail in the same way.
func (r *repeats) add(message uint64, v Vote, kind Type) (lasting bool) {
	// ICAP services report a timeout like any other obstacle, so their limits count as missed deadlines.
	if v.Result == Unscannable && (v.Reason == TooLarge || v.Reason == Limit && kind != TypeICAP) {
		return true
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.attempts == nil {
		r.attempts, _ = simplelru.NewLRU[uint64, int](maxRepeats, nil) // fails only for a size below one
	}
	if v.Result == Clean || v.Result == Infected {
		r.run++
		r.attempts.Remove(message)
		return false
	}
	n, _ := r.attempts.Get(message)
	sound := r.run >= soundRun
	r.run = 0
	if !sound || v.Result == Failed && v.Reason != Deadline && v.Reason != Behind && v.Reason != NoMemory {
		return false
	}
	r.attempts.Add(message, n+1)
	return n+1 >= lastAttempt
}

var messageSeed = maphash.MakeSeed()

// identify returns a number that the message's retries have too. Their trace fields may differ in length.
func (s *scanner) identify() uint64 {
	key := struct {
		sender string
		size   int
	}{size: s.size >> 12}
	if s.envelope != nil {
		from := dedup.Sender(s.envelope.From)
		key.sender = from.Local() + "@" + from.Domain()
	}
	return maphash.Comparable(messageSeed, key)
}
